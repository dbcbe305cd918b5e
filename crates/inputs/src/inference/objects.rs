//! Objects of the standard library that functions often take, and how a program shows that it needs one.

use super::kind::ValueKind;
use crate::topics::has_word;

/// A type of object. The lists of words are separated by spaces.
pub struct StandardObject {
    /// The words that suggest this type, in lower case. A word is either a class name, as it appears in annotations and
    /// `isinstance`, or the last word of a variable's name.
    names: &'static str,
    /// The attributes and methods by which it is recognised.
    members: &'static str,
    /// Code that builds some such objects. The search for further inputs changes the literals in them.
    pub expressions: &'static [&'static str],
}

/// The index in [`STANDARD_OBJECTS`] of the entry for arguments that are classes themselves. `CLASS` is the kind of
/// such arguments.
pub(super) const CLASS_ROW: usize = 0;
pub(super) const CLASS: ValueKind = ValueKind::Standard(CLASS_ROW);

pub const STANDARD_OBJECTS: [StandardObject; 10] = [
    StandardObject {
        names: "class cls klass type",
        members: "__bases__ __mro__ __name__ __qualname__",
        expressions: &["int", "str", "float", "list", "dict", "bool", "object", "type", "ValueError"],
    },
    StandardObject {
        names: "baseexception exc exception oserror",
        members: "__cause__ __context__ __traceback__ errno strerror",
        expressions: &["ValueError('bad')", "KeyError('id')", "OSError(2, 'missing')", "SystemExit(1)"],
    },
    StandardObject {
        names: "datetime dt",
        members: "day hour isocalendar isoformat isoweekday microsecond minute month strftime timetuple toordinal tzinfo \
                  utcoffset weekday year",
        expressions: &[
            "__import__('datetime').datetime(2024, 2, 29, 23, 59, 1)",
            "__import__('datetime').datetime(1999, 12, 31, 7, 5)",
            "__import__('datetime').datetime(2021, 1, 3, 12, tzinfo=__import__('datetime').timezone.utc)",
            "__import__('datetime').datetime(2010, 10, 15, 16, 20)",
            "__import__('datetime').datetime(2018, 5, 1, 0, 0)",
            "__import__('datetime').datetime(2023, 7, 4, 9, 30)",
        ],
    },
    StandardObject {
        names: "date",
        members: "",
        expressions: &[
            "__import__('datetime').date(2023, 7, 4)",
            "__import__('datetime').date(2024, 2, 29)",
            "__import__('datetime').date(1999, 12, 31)",
            "__import__('datetime').date(2021, 1, 3)",
            "__import__('datetime').date(2010, 10, 16)",
        ],
    },
    StandardObject {
        names: "timedelta",
        members: "days microseconds seconds total_seconds",
        expressions: &[
            "__import__('datetime').timedelta(seconds=45)",
            "__import__('datetime').timedelta(hours=5, minutes=30)",
            "__import__('datetime').timedelta(days=3, seconds=7, microseconds=250)",
        ],
    },
    StandardObject {
        names: "match",
        members: "group groupdict groups span",
        expressions: &[
            "__import__('re').match('.(.*)', '#41')",
            "__import__('re').search('[0-9]+', 'room 12b')",
            "__import__('re').match('(.*)=(.*)', 'size=7')",
            "__import__('re').match('(-)?(.)(.*)', 'cat')",
        ],
    },
    StandardObject {
        names: "complex",
        members: "conjugate imag real",
        expressions: &["complex(1, 2)", "complex(-3, 0)", "complex(0.5, -1)"],
    },
    StandardObject {
        names: "fraction rational",
        members: "denominator numerator",
        expressions: &["__import__('fractions').Fraction(3, 4)", "__import__('fractions').Fraction(7, 2)"],
    },
    StandardObject {
        names: "decimal",
        members: "as_tuple quantize",
        expressions: &[
            "__import__('decimal').Decimal('12.50')",
            "__import__('decimal').Decimal('0.125')",
            "__import__('decimal').Decimal('300')",
        ],
    },
    StandardObject {
        names: "range slice",
        members: "stop",
        expressions: &["slice(1, 4)", "slice(None, 3)", "slice(2, None, 2)", "range(0, 6, 2)"],
    },
];

/// The kind of object that this class or name suggests.
pub(super) fn kind_named(name: &str) -> Option<ValueKind> {
    STANDARD_OBJECTS.iter().position(|object| has_word(object.names, name)).map(ValueKind::Standard)
}

/// The kind of object that has this attribute or method.
pub(super) fn kind_with_member(name: &str) -> Option<ValueKind> {
    STANDARD_OBJECTS.iter().position(|object| has_word(object.members, name)).map(ValueKind::Standard)
}
