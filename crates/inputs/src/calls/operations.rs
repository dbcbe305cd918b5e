//! Computes the results of operators, builtin functions and standard classes on known values. Whatever might raise, or
//! would give a very large value, has no result.

use python::literals::Literal;
use ruff_python_ast::Operator;

use super::value::{MAX_CALL_CHARS, MAX_PARTS, StaticArguments, StaticValue};

const MAX_RANGE_LEN: i64 = 1_000;

pub(super) fn binary_result(left: &StaticValue, operator: Operator, right: &StaticValue) -> Option<StaticValue> {
    if let Some(left) = left.integer()
        && let Some(right) = right.integer()
    {
        return arithmetic(left, operator, right).map(StaticValue::Literal);
    }
    match operator {
        Operator::Add => concatenated(left, right),
        Operator::Mult => repeated(left, right),
        _ => None,
    }
}

fn arithmetic(left: i64, operator: Operator, right: i64) -> Option<Literal> {
    Some(Literal::Int(match operator {
        Operator::Add => left.checked_add(right)?,
        Operator::Sub => left.checked_sub(right)?,
        Operator::Mult => left.checked_mul(right)?,
        Operator::Pow => left.checked_pow(right.try_into().ok()?)?,
        Operator::LShift => left.checked_mul(2i64.checked_pow(right.try_into().ok()?)?)?,
        Operator::BitOr => left | right,
        Operator::Div if right != 0 => return Some(Literal::Float(left as f64 / right as f64)),
        _ => return None,
    }))
}

/// Joins two lists or two texts.
fn concatenated(left: &StaticValue, right: &StaticValue) -> Option<StaticValue> {
    if let StaticValue::List(left) = left
        && let StaticValue::List(right) = right
    {
        return Some(StaticValue::List([&**left, &**right].concat().into()).limited(MAX_PARTS));
    }

    let left = left.text()?;
    let right = right.text()?;
    if left.len() + right.len() < MAX_CALL_CHARS { Some(StaticValue::of_text([left, right].concat())) } else { None }
}

/// Repeats a list or a text.
fn repeated(sequence: &StaticValue, count: &StaticValue) -> Option<StaticValue> {
    let count = usize::try_from(count.integer()?).ok()?;
    let stays_short = |length: usize| count < MAX_CALL_CHARS / length.max(1);
    match sequence {
        StaticValue::List(items) if stays_short(items.len()) => {
            Some(StaticValue::List(vec![&**items; count].concat().into()))
        }
        StaticValue::Literal(Literal::Str(text)) if stays_short(text.len()) => {
            Some(StaticValue::of_text(text.repeat(count)))
        }
        _ => None,
    }
}

pub(super) fn negated(value: StaticValue) -> Option<StaticValue> {
    Some(match value {
        StaticValue::Literal(Literal::Float(number)) => StaticValue::Literal(Literal::Float(-number)),
        StaticValue::Code(code) if code.starts_with("float(") => StaticValue::Code(format!("-{code}")),
        other => StaticValue::Literal(Literal::Int(other.integer()?.checked_neg()?)),
    })
}

/// Returns `collection[key]`.
pub(super) fn item_of(collection: &StaticValue, key: &StaticValue) -> Option<StaticValue> {
    if let StaticValue::Dict(entries) = collection {
        if !key.is_hashable() {
            return None;
        }
        // If a dict repeats a key, the last value counts.
        return entries.iter().rfind(|(other, _)| other == key).map(|(_, value)| value.clone());
    }

    let index = usize::try_from(key.integer()?).ok()?;
    collection.items()?.get(index).cloned()
}

/// Returns the numbers that `range` yields for these arguments.
pub(super) fn range(arguments: &[StaticValue]) -> Option<Vec<StaticValue>> {
    let (start, stop, step) = match integers(arguments)?[..] {
        [stop] => (0, stop, 1),
        [start, stop] => (start, stop, 1),
        [start, stop, step] => (start, stop, step),
        _ => return None,
    };

    // The length is the distance divided by the step, rounded up. Adding almost one step before dividing rounds up.
    let distance = stop.checked_sub(start)?;
    let length = distance.checked_add(step - step.signum())?.checked_div(step)?;
    if length > MAX_RANGE_LEN {
        return None;
    }
    Some((0..length).map(|at| StaticValue::Literal(Literal::Int(start + at * step))).collect())
}

/// Returns the result of a builtin function. A list, tuple or dict is computed. For any other type of result, the
/// source code of the call is returned instead.
pub(super) fn builtin_result(name: &str, arguments: &StaticArguments) -> Option<StaticValue> {
    let StaticArguments { positional, keywords } = arguments;
    if name == "dict" && positional.is_empty() {
        let entries = keywords.iter().map(|(key, value)| (StaticValue::of_text(key.as_str()), value.clone()));
        return Some(StaticValue::Dict(entries.collect()));
    }
    if !keywords.is_empty() {
        return None;
    }

    match (name, &positional[..]) {
        // A range is kept as code and has no known items. So `list(range(5))` stays code too.
        ("list" | "tuple" | "set" | "iter", [StaticValue::Code(code)]) if code.starts_with("range(") => {
            call_as_code(name, arguments)
        }
        ("list", [iterable]) => Some(StaticValue::List(iterable.items()?.into())),
        ("tuple", [iterable]) => Some(StaticValue::Tuple(iterable.items()?.into())),
        ("zip", [left, right]) => {
            let pairs = left.items()?.into_iter().zip(right.items()?);
            Some(StaticValue::List(pairs.map(|(left, right)| StaticValue::Tuple([left, right].into())).collect()))
        }
        _ if builtin_accepts(name, positional) => call_as_code(name, arguments),
        _ => None,
    }
}

/// Whether a builtin function is certain to accept these positional arguments.
fn builtin_accepts(name: &str, arguments: &[StaticValue]) -> bool {
    match (name, arguments) {
        ("range", bounds) => range(bounds).is_some(),
        ("float", [number]) => number.text().is_some_and(|text| text.parse::<f64>().is_ok()),
        ("iter", [iterable]) => iterable.items().is_some(),
        ("set" | "frozenset", [iterable]) => {
            iterable.items().is_some_and(|items| items.iter().all(StaticValue::is_hashable))
        }
        ("set" | "frozenset" | "list" | "tuple", []) | ("bytearray", [StaticValue::Literal(Literal::Bytes(_))]) => true,
        _ => false,
    }
}

/// Writes a call as code, if all its arguments are known.
pub(super) fn call_as_code(callee: &str, arguments: &StaticArguments) -> Option<StaticValue> {
    let positional = arguments.positional.iter().map(|value| Some(value.literal()?.source()));
    let keywords = arguments.keywords.iter().map(|(name, value)| Some(format!("{name}={}", value.literal()?.source())));
    let sources: Vec<String> = positional.chain(keywords).collect::<Option<_>>()?;
    Some(StaticValue::Code(format!("{callee}({})", sources.join(", "))))
}

/// Whether a standard class is certain to accept the arguments.
pub(super) fn class_accepts(class: &str, arguments: &StaticArguments) -> bool {
    if class == "datetime.timedelta" {
        return is_duration(arguments);
    }
    if !arguments.keywords.is_empty() {
        return false;
    }

    match (class, &arguments.positional[..]) {
        ("collections.OrderedDict" | "collections.Counter", [] | [StaticValue::Dict(_)])
        | ("collections.deque", [] | [StaticValue::List(_)])
        | ("io.BytesIO", [StaticValue::Literal(Literal::Bytes(_))])
        | ("io.StringIO", [StaticValue::Literal(Literal::Str(_))]) => true,
        ("decimal.Decimal", [StaticValue::Literal(Literal::Str(text))]) => {
            text.len() < 20 && text.parse::<f64>().is_ok()
        }
        (_, positional) => integers(positional).is_some_and(|numbers| class_accepts_integers(class, &numbers)),
    }
}

fn class_accepts_integers(class: &str, numbers: &[i64]) -> bool {
    match (class, numbers) {
        ("datetime.date", &[year, month, day]) => is_date(year, month, day),
        ("datetime.datetime", [year, month, day, time @ ..]) => is_date(*year, *month, *day) && is_time(time),
        ("datetime.time", time) => is_time(time),
        ("fractions.Fraction", [_, denominator]) => *denominator > 0,
        ("fractions.Fraction" | "decimal.Decimal", [_]) => true,
        _ => false,
    }
}

/// Whether `timedelta` is certain to accept the arguments.
fn is_duration(StaticArguments { positional, keywords }: &StaticArguments) -> bool {
    const UNITS: [&str; 7] = ["days", "seconds", "microseconds", "milliseconds", "minutes", "hours", "weeks"];
    if positional.len() > 2 {
        return false;
    }

    // The positional arguments stand for the first entries of `UNITS`, so only the remaining units may be passed as
    // keywords.
    let remaining_units = &UNITS[positional.len()..];
    let mut amounts = positional.iter().chain(keywords.iter().map(|(_, amount)| amount));
    keywords.iter().all(|(unit, _)| remaining_units.contains(&unit.as_str()))
        && amounts.all(|amount| amount.integer().is_some_and(|number| number.unsigned_abs() < 100_000_000))
}

fn is_date(year: i64, month: i64, day: i64) -> bool {
    let is_leap_year = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    let days = match month {
        2 => 28 + i64::from(is_leap_year),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };
    (1..=9999).contains(&year) && (1..=12).contains(&month) && (1..=days).contains(&day)
}

/// `parts` are the hour, the minute, the second and the microsecond, or only the first ones of these.
fn is_time(parts: &[i64]) -> bool {
    parts.len() <= 4 && parts.iter().zip([24, 60, 60, 1_000_000]).all(|(part, end)| (0..end).contains(part))
}

fn integers(values: &[StaticValue]) -> Option<Vec<i64>> {
    values.iter().map(StaticValue::integer).collect()
}
