//! Reads the `repr` of Python values token by token. An object may have any text as its `repr`. If the quotes or brackets
//! in it do not match, the text stays unchanged.

use std::{borrow::Cow, cmp::Ordering};

use super::strings;

/// The names in literals and in calls of builtin types.
const LITERAL_NAMES: [&str; 8] = ["True", "False", "None", "set", "frozenset", "float", "bytearray", "complex"];

/// Deeper nesting is not read. CPython's parser stops at 200.
pub(crate) const MAX_DEPTH: usize = 100;

/// The token at the start of the text: a string, a number, a name such as `datetime.date`, or any other character.
/// `None` at the end of the text, and at a string that does not end.
pub(crate) fn next_token(text: &str) -> Option<&str> {
    let bytes = text.as_bytes();
    let is_word = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | 0x80..);
    let length = match bytes.first()? {
        b'\'' | b'"' => strings::length(text)?,
        first if is_word(first) || (*first == b'-' && bytes.get(1).is_some_and(u8::is_ascii_digit)) => {
            // The sign in `1e-05` belongs to the number.
            let is_exponent = |pair: &[u8]| matches!(pair, [b'e', b'-' | b'+']);
            let ends = |pair: &[u8]| !is_word(&pair[1]) && !is_exponent(pair);
            bytes.windows(2).position(ends).map_or(bytes.len(), |last| last + 1)
        }
        _ => 1,
    };
    Some(&text[..length])
}

/// Whether the text consists only of literals and calls of builtin types, such as `[1, float('nan'), set()]`. Python can
/// read it without any import.
pub fn is_literal(text: &str) -> bool {
    // The closing brackets that are still to come.
    let (mut rest, mut open, mut depth) = (text, [0; MAX_DEPTH], 0);
    while let Some(token) = next_token(rest) {
        rest = &rest[token.len()..];
        let is_allowed = match token.as_bytes()[0] {
            b'\'' | b'"' | b'0'..=b'9' | b' ' | b',' | b'-' | b'+' => true,
            first @ (b'(' | b'[' | b'{') => {
                depth += 1;
                let close = if first == b'(' { b')' } else { first + 2 };
                open.get_mut(depth - 1).map(|expected| *expected = close).is_some()
            }
            close @ (b')' | b']' | b'}') if depth > 0 => {
                depth -= 1;
                open[depth] == close
            }
            b':' => depth > 0 && open[depth - 1] == b'}',
            b'b' if token == "b" => rest.starts_with(['\'', '"']),
            _ => LITERAL_NAMES.contains(&token),
        };
        if !is_allowed {
            return false;
        }
        let separators = rest.bytes().take_while(|byte| matches!(byte, b' ' | b',')).count();
        rest = &rest[separators..];
    }
    rest.is_empty() && depth == 0
}

/// Sorts the entries of sets and dicts, so that equal values have equal text.
pub fn canonical(repr: &str) -> Cow<'_, str> {
    rewrite(repr, false, memchr::memchr(b'{', repr.as_bytes()).is_some())
}

/// Turns a `repr` into Python source: sorts sets, and writes `nan` and `inf` as `float('nan')` and `float('inf')`.
pub fn to_source(repr: &str) -> Cow<'_, str> {
    let may_change = ["{", "nan", "inf"].iter().any(|changing| repr.contains(changing));
    match with_plain_dicts(repr) {
        Cow::Borrowed(repr) => rewrite(repr, true, may_change),
        Cow::Owned(plain) => rewrite(&plain, true, may_change).into_owned().into(),
    }
}

/// Writes each `defaultdict` as the equal dict, because the `repr` of its factory is no source.
pub fn with_plain_dicts(repr: &str) -> Cow<'_, str> {
    if !repr.contains("defaultdict(") {
        return repr.into();
    }
    let (mut text, mut rest) = (String::new(), repr);
    // For each open parenthesis, whether it is kept.
    let mut open = Vec::new();
    while let Some(token) = next_token(rest) {
        rest = &rest[token.len()..];
        match token {
            "defaultdict"
                if rest.starts_with('(')
                    && let Some(start) = rest.find('{') =>
            {
                rest = &rest[start..];
                open.push(false);
                continue;
            }
            "(" => open.push(true),
            ")" if open.pop() == Some(false) => continue,
            _ => {}
        }
        text.push_str(token);
    }
    (text + rest).into()
}

fn rewrite(repr: &str, is_source: bool, may_change: bool) -> Cow<'_, str> {
    let text = repr.trim_ascii();
    let rewritten = if may_change { rewritten(text, is_source) } else { None };
    rewritten.map_or(Cow::Borrowed(text), Cow::Owned)
}

/// An open bracket in the text that [`rewritten`] writes.
struct Bracket<'a> {
    close: &'a str,
    /// `separators[first_separator]` is its position in the text.
    first_separator: usize,
    is_dict: bool,
}

/// `None` if quotes or brackets do not match, or if the nesting is too deep.
fn rewritten(repr: &str, is_source: bool) -> Option<String> {
    let (mut text, mut rest, mut open) = (String::with_capacity(repr.len()), repr, Vec::<Bracket>::new());
    // The positions of open brackets and of the commas in them.
    let mut separators = Vec::new();
    while !rest.is_empty() {
        // Sorting takes time for each level. The `repr` of a hostile object may have thousands.
        if open.len() > MAX_DEPTH {
            return None;
        }
        let token = next_token(rest)?;
        rest = &rest[token.len()..];
        match (token, open.last_mut()) {
            ("(" | "[" | "{", _) => {
                let close = if token == "(" {
                    ")"
                } else if token == "[" {
                    "]"
                } else {
                    "}"
                };
                open.push(Bracket { close, first_separator: separators.len(), is_dict: false });
                separators.push(text.len());
            }
            (")" | "]" | "}", _) => {
                let bracket = open.pop().filter(|bracket| bracket.close == token)?;
                // The order of a dict is part of its source.
                if token == "}" && !(is_source && bracket.is_dict) {
                    sort_entries(&mut text, &separators[bracket.first_separator..]);
                }
                separators.truncate(bracket.first_separator);
            }
            (",", Some(_)) => separators.push(text.len()),
            (":", Some(bracket)) => bracket.is_dict = true,
            // But not a name, as in `f(inf=3)` or `inf(3)`.
            ("nan" | "inf", _) if is_source && !rest.starts_with(['=', '(']) => {
                text.push_str(&format!("float('{token}')"));
                continue;
            }
            _ => {}
        }
        text.push_str(token);
    }
    open.is_empty().then_some(text)
}

/// Sorts the entries at the end of the text. Each one follows a separator.
fn sort_entries(text: &mut String, separators: &[usize]) {
    let start = separators[0] + 1;
    let ends = separators[1..].iter().copied().chain([text.len()]);
    let mut entries: Vec<&str> = separators.iter().zip(ends).map(|(start, end)| text[start + 1..end].trim()).collect();
    if !entries.is_sorted_by(|a, b| compare_entries(a, b).is_le()) {
        entries.sort_by(|a, b| compare_entries(a, b));
        let sorted = entries.join(", ");
        text.truncate(start);
        text.push_str(&sorted);
    }
}

/// Orders numbers by value, and everything else behind them by its text. Dicts are ordered by their keys.
fn compare_entries(a: &str, b: &str) -> Ordering {
    let number = |entry: &str| entry.split(':').next().and_then(|key| key.parse::<f64>().ok());
    match (number(a), number(b)) {
        (Some(x), Some(y)) => x.total_cmp(&y).then_with(|| a.cmp(b)),
        (x, y) => y.is_some().cmp(&x.is_some()).then_with(|| a.cmp(b)),
    }
}

/// Splits the `repr` of a dict whose keys are strings into each key and the `repr` of its value.
pub fn split_dict(repr: &str) -> Option<Vec<(String, String)>> {
    let mut rest = repr.trim().strip_prefix('{')?.strip_suffix('}')?;
    let mut pairs = Vec::new();
    while !rest.is_empty() {
        let key = next_token(rest)?;
        let value = rest[key.len()..].strip_prefix(": ")?;
        let (mut length, mut depth) = (0, 0u32);
        while length < value.len() {
            let token = next_token(&value[length..])?;
            match token {
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth = depth.checked_sub(1)?,
                "," if depth == 0 => break,
                _ => {}
            }
            length += token.len();
        }
        if depth > 0 {
            return None;
        }
        pairs.push((strings::value(key)?, value[..length].to_owned()));
        rest = value[length..].trim_start_matches([',', ' ']);
    }
    Some(pairs)
}

/// A Python value, to be compared by its `repr`. Values of different types are never equal: `1`, `1.0` and `True` are
/// three values.
#[derive(Clone, Debug)]
pub struct Value(String);

impl Value {
    /// The value with this `repr`.
    pub fn parse(repr: &str) -> Self {
        Self(canonical(repr).into_owned())
    }

    /// The same, but a lone integer equals its float.
    pub fn parse_as_number(repr: &str) -> Self {
        repr.parse::<i32>().map_or_else(|_| Self::parse(repr), |number| Self::parse(&format!("{number}.0")))
    }

    /// Whether both values have the same content. NaN equals NaN. Floats may differ by `tolerance`, which is relative
    /// to the larger number, or absolute if both are below 1.
    pub fn equals(&self, other: &Self, tolerance: f64) -> bool {
        let (mut a, mut b) = (self.0.as_str(), other.0.as_str());
        loop {
            let (Some(x), Some(y)) = (next_token(a), next_token(b)) else { return a == b };
            if x != y && !is_near(x, y, tolerance) {
                return false;
            }
            (a, b) = (&a[x.len()..], &b[y.len()..]);
        }
    }

    /// Whether the value contains a memory address, as in `<object object at 0x7f…>`.
    pub fn has_address(&self) -> bool {
        let mut rest = self.0.as_str();
        // An address in a string is text.
        while let Some(token) = next_token(rest).filter(|_| !rest.starts_with(ADDRESS)) {
            rest = &rest[token.len()..];
        }
        rest.contains(ADDRESS)
    }
}

/// Whether both tokens are floats that differ at most by the tolerance.
pub(crate) fn is_near(a: &str, b: &str, tolerance: f64) -> bool {
    let is_int = |token: &str| token.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-');
    let float = |token: &str| token.parse().ok().filter(|float: &f64| float.is_finite() && !is_int(token));
    let (Some(a), Some(b)) = (float(a), float(b)) else { return false };
    (a - b).abs() <= tolerance * a.abs().max(b.abs()).max(1.0)
}

/// What precedes the digits of a memory address.
const ADDRESS: &str = " at 0x";

/// Replaces every memory address in a text with `0x...`.
pub fn without_addresses(text: &str) -> String {
    let mut parts = text.split(ADDRESS);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let rest = part.trim_start_matches(|c: char| c.is_ascii_hexdigit());
        result.push_str(ADDRESS);
        result.push_str(if rest.len() < part.len() { "..." } else { "" });
        result.push_str(rest);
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
