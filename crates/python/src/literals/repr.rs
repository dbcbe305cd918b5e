//! Compares Python values by their `repr`. An object may have any text as its `repr`, so the text is not parsed. The
//! module `tokens` splits the text into tokens. The module `rewrite` makes it canonical: it sorts sets and dicts, so
//! that equal values have the same text.

mod rewrite;
mod tokens;

pub use rewrite::{canonical, to_expression, to_source, with_plain_dicts};
pub(crate) use tokens::{MAX_DEPTH, next_token};
pub use tokens::{is_literal, split_dict};

/// The text that precedes the digits of a memory address.
const ADDRESS: &str = " at 0x";

/// A Python value, to be compared by its `repr`. Values of different types are never equal: `1`, `1.0` and `True` are
/// three values.
#[derive(Clone, Debug)]
pub struct Value(String);

impl Value {
    /// Returns the value with this `repr`.
    pub fn parse(repr: &str) -> Self {
        Self(canonical(repr).into_owned())
    }

    /// Works like [`Self::parse`], but reads a lone integer of up to 32 bits as a float, so that `1` equals `1.0`.
    pub fn parse_as_number(repr: &str) -> Self {
        match repr.parse::<i32>() {
            Ok(integer) => Self::parse(&format!("{integer}.0")),
            Err(_) => Self::parse(repr),
        }
    }

    fn canonical_repr(&self) -> &str {
        &self.0
    }

    /// Whether both values have the same content. NaN equals NaN. Floats may differ by `tolerance`, which is relative
    /// to the larger number, or absolute if both are below 1.
    pub fn equals(&self, other: &Self, tolerance: f64) -> bool {
        let mut left = self.canonical_repr();
        let mut right = other.canonical_repr();

        while let (Some(left_token), Some(right_token)) = (next_token(left), next_token(right)) {
            if left_token != right_token && !is_near(left_token, right_token, tolerance) {
                return false;
            }
            left = &left[left_token.len()..];
            right = &right[right_token.len()..];
        }
        // At least one side has no further token. What is left must be the same text, which is usually empty.
        left == right
    }

    /// Whether the value contains a memory address, as in `<object object at 0x7f…>`. An address in a string does not
    /// count.
    pub fn has_address(&self) -> bool {
        let mut rest = self.canonical_repr();
        while let Some(token) = next_token(rest) {
            if rest.starts_with(ADDRESS) {
                return true;
            }
            rest = &rest[token.len()..];
        }

        // Text is left over after a quote that is never closed, as in `<it's a generator at 0x7f>`.
        rest.contains(ADDRESS)
    }
}

/// Whether both tokens are floats that differ at most by the tolerance. The tolerance is relative to the larger number,
/// or absolute if both numbers are below 1.
pub(crate) fn is_near(left: &str, right: &str, tolerance: f64) -> bool {
    let (Some(left), Some(right)) = (finite_float(left), finite_float(right)) else { return false };
    (left - right).abs() <= tolerance * left.abs().max(right.abs()).max(1.0)
}

/// Parses a token as a finite float. Returns `None` for any other token, including an integer.
fn finite_float(token: &str) -> Option<f64> {
    let is_integer = token.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-');
    if is_integer {
        return None;
    }
    token.parse().ok().filter(|float: &f64| float.is_finite())
}

/// Replaces every memory address in a text with `0x...`.
pub fn without_addresses(text: &str) -> String {
    let mut parts = text.split(ADDRESS);
    let mut result = parts.next().unwrap_or_default().to_owned();

    for part in parts {
        let after_digits = part.trim_start_matches(|c: char| c.is_ascii_hexdigit());
        let has_digits = after_digits.len() < part.len();
        result.extend([ADDRESS, if has_digits { "..." } else { "" }, after_digits]);
    }
    result
}

#[cfg(test)]
mod tests {
    use super::{Value, canonical, is_literal, split_dict, to_source, without_addresses};

    #[test]
    fn literals_need_no_import() {
        for literal in ["[1, -2.5e-05, b'x', None]", "{'a': {1, 2}}", "float('nan')", "set()", "(1+2j)"] {
            assert!(is_literal(literal), "{literal}");
        }
        for other in
            ["datetime.date(2020, 1, 1)", "<object>", "lambda x: x", "[x for x in y]", "1 if a else 2", "[1", "b"]
        {
            assert!(!is_literal(other), "{other}");
        }
    }

    #[test]
    fn reprs_become_source() {
        let table = [
            ("{3, 1, 10}", "{1, 3, 10}"),
            ("{'b', 2, 'a, b', (1, 0)}", "{2, 'a, b', 'b', (1, 0)}"),
            ("{'b': 1, 'a': nan}", "{'b': 1, 'a': float('nan')}"),
            ("[inf, -inf, 'inf']", "[float('inf'), -float('inf'), 'inf']"),
            ("(1,)", "(1,)"),
            ("{}", "{}"),
            ("<it's [>", "<it's [>"),
            (r"'it\'s, {b, a}'", r"'it\'s, {b, a}'"),
            ("Range(inf=3)", "Range(inf=3)"),
        ];
        for (repr, shown) in table {
            assert_eq!(to_source(repr), shown);
        }
        let deep = format!("{}{}", "[".repeat(50_000), "]".repeat(50_000));
        assert_eq!(to_source(&deep), deep);
    }

    #[test]
    fn members_of_enums_become_their_names() {
        let repr = "Card(suit=<Suit.HEARTS: 'h>'>, ranks=[<Rank.ACE: 1>], note='<a.b: 1>')";
        assert_eq!(super::to_expression(repr), "Card(suit=Suit.HEARTS, ranks=[Rank.ACE], note='<a.b: 1>')");
        assert_eq!(super::to_expression("<Node 3>"), "<Node 3>");
    }

    #[test]
    fn dicts_are_split_into_keys_and_values() {
        let pairs = split_dict(r#"{'a': {'x': [1, 2]}, 'b_1': "it's, {"}"#);
        let wanted = [("a", "{'x': [1, 2]}"), ("b_1", r#""it's, {""#)];
        assert_eq!(pairs, Some(wanted.map(|(k, v)| (k.to_owned(), v.to_owned())).to_vec()));
        assert_eq!(split_dict("{}"), Some(vec![]));
        assert_eq!(split_dict("{1, 2}"), None);
        assert_eq!(split_dict("{'a': [1}"), None);
    }

    fn same(a: &str, b: &str, tolerance: f64) -> bool {
        Value::parse(a).equals(&Value::parse(b), tolerance)
    }

    #[test]
    fn values_are_compared_by_content() {
        let equal = [
            ("{3, 1, 10}", "{10, 3, 1}"),
            ("{'a': {2, 1}, 'b': 0}", "{'b': 0, 'a': {1, 2}}"),
            ("[nan, inf]", "[nan, inf]"),
            ("0.0", "-0.0"),
            ("set()", "set()"),
            ("Counter({'x': 1, 'y': 1})", "Counter({'y': 1, 'x': 1})"),
            ("defaultdict(<class 'int'>, {1: 2, 3: 4})", "defaultdict(<class 'int'>, {3: 4, 1: 2})"),
            ("Point(x=1, y={2, 1})", "Point(x=1, y={1, 2})"),
            ("[{'}', '{'}]", "[{'{', '}'}]"),
            ("(1+2j)", "(1+2j)"),
            ("1.50", "1.5"),
            ("datetime.date(2020, 1, 2)", "datetime.date(2020, 1, 2)"),
            (r"'\ud800'", r"'\ud800'"),
        ];
        for (a, b) in equal {
            assert!(same(a, b, 0.0), "{a} {b}");
        }
        let different = [
            ("[1, 2]", "[2, 1]"),
            ("1", "1.0"),
            ("1", "True"),
            ("'1'", "1"),
            ("(1,)", "[1]"),
            ("(1,)", "1"),
            ("{1: 2}", "{2: 1}"),
            ("{1}", "{1: 1}"),
            ("{}", "set()"),
            ("b'a'", "'a'"),
            ("nan", "inf"),
            ("inf", "-inf"),
            ("0.1", "0.10000000000000002"),
            ("(1+2j)", "(1+3j)"),
            ("f(x=1)", "f(y=1)"),
            ("<a>", "<b>"),
            ("[1", "[1]"),
        ];
        for (a, b) in different {
            assert!(!same(a, b, 0.0), "{a} {b}");
            assert_ne!(canonical(a), canonical(b));
        }
    }

    #[test]
    fn floats_may_differ_by_the_tolerance() {
        for (a, b) in
            [("[0.1]", "[0.10000001]"), ("{1e300: 0.0}", "{1.0000001e300: 1e-7}"), ("{2.0, 1.0}", "{1.0, 2.0000001}")]
        {
            assert!(same(a, b, 1e-6), "{a} {b}");
            assert!(!same(a, b, 0.0), "{a} {b}");
        }
        for (a, b) in [("0.1", "0.2"), ("1", "1.0000001"), ("inf", "1e308"), ("nan", "0.0"), ("'0.1'", "'0.10000001'")]
        {
            assert!(!same(a, b, 1e-6), "{a} {b}");
        }
    }

    #[test]
    fn addresses_are_found() {
        assert!(Value::parse("[<object object at 0x7f>]").has_address());
        assert!(Value::parse("<it's a generator at 0x7f>").has_address());
        assert!(!Value::parse("'x at 0x7f'").has_address());
        assert_eq!(without_addresses("[<a at 0x7f>, ' at 0x', <b at 0x1>"), "[<a at 0x...>, ' at 0x', <b at 0x...>");
    }
}
