//! Decides whether a result equals the expected one, given the `repr` of both.

mod numbers;
mod precision;
mod sorted_dicts;

use self::{numbers::Numbers, precision::Precision, sorted_dicts::Place};
use crate::{
    Module,
    literals::repr::{MAX_DEPTH, canonical, next_token},
    presentation::syntax::{Nodes, last_name},
    with_module,
};

/// The relative difference that rounding may cause between two floats.
pub const DEFAULT_TOLERANCE: f64 = 1e-9;
/// The first parts of the names in the `repr` of builtin and library values.
const LIBRARY_NAMES: &str =
    "True False None b set inf nan range deque Decimal Fraction datetime np pd array UUID PosixPath PurePosixPath";

/// Compares results with those of one function. What the function does on purpose counts, and accidents do not.
#[derive(Clone, Debug, Default)]
pub struct Equality {
    tolerance: f64,
    /// Where its result has a dict that it has sorted.
    sorted_dicts: Vec<Place>,
    /// Whether `min` or `max` decides between an int and an equal float.
    has_ties: bool,
    /// The lowest precision that its code computes with.
    precision: Precision,
    /// The size of the largest number in each field of its results.
    largest_results: Vec<f64>,
}

impl Equality {
    /// For the function `name` of `code`, which may be empty. `results` has the `repr` of some of its results.
    pub fn new<'a>(code: &str, name: &str, results: impl Iterator<Item = &'a str>, tolerance: f64) -> Self {
        let results: Vec<&str> = results.collect();
        Self {
            tolerance,
            sorted_dicts: sorted_dicts::places(code, name),
            has_ties: results.iter().any(|result| numbers::has_float(result)) && calls_min_or_max(code),
            precision: Precision::of_program(code),
            largest_results: numbers::largest_by_field(&results),
        }
    }

    /// Whether both texts stand for equal results of a call with the arguments `input`. `is_tuple` says for each which of
    /// its classes are named tuples.
    pub fn holds(&self, reprs: [&str; 2], is_tuple: [&dyn Fn(&str) -> bool; 2], input: &str) -> bool {
        if reprs[0] == reprs[1] {
            return true;
        }
        let numbers = self.numbers_of_call(input, reprs[0]);
        // As in Python, the order counts between two ordered dicts.
        let keeps_order = reprs[0].matches("OrderedDict(").count() == reprs[1].matches("OrderedDict(").count();
        let holds_with = |is_tuple: [&dyn Fn(&str) -> bool; 2]| {
            let [a, b] = [0, 1].map(|side| Simplifier { is_tuple: is_tuple[side], keeps_order }.text(reprs[side]));
            numbers.are_equal_in(&canonical(&a), &canonical(&b))
                && self.sorted_dicts.iter().all(|place| sorted_dicts::keys(&a, place) == sorted_dicts::keys(&b, place))
        };
        holds_with([&|_| false, &|_| false]) || holds_with(is_tuple)
    }

    fn numbers_of_call(&self, input: &str, expected: &str) -> Numbers<'_> {
        let precision = self.precision.max(Precision::of_values(input)).max(Precision::of_values(expected));
        Numbers {
            tolerance: self.tolerance,
            scale: numbers::scale_of(input),
            largest_results: &self.largest_results,
            has_ties: self.has_ties,
            precision: if self.tolerance > 0.0 { precision } else { Precision::Double },
        }
    }
}

fn calls_min_or_max(code: &str) -> bool {
    let names = ["min", "max"];
    let has_call = |module: &Module| {
        let mut calls = Nodes::of_module(module).expressions.into_iter().filter(|node| node.is_call_expr());
        calls.any(|call| names.iter().any(|name| last_name(call).ends_with(name)))
    };
    // Most programs need not be parsed.
    names.iter().any(|name| code.contains(name)) && with_module(code, has_call) == Ok(true)
}

/// Whether a `repr` names only builtin types and well-known ones of libraries.
pub fn is_library_value(repr: &str) -> bool {
    let text = Simplifier { is_tuple: &|_| false, keeps_order: false }.text(repr);
    let mut rest = text.as_str();
    while let Some(token) = next_token(rest) {
        rest = &rest[token.len()..];
        let is_name = token.starts_with(|c: char| c.is_alphabetic() || "_<".contains(c)) && !rest.starts_with('=');
        if is_name && !LIBRARY_NAMES.split(' ').any(|name| token.split('.').next() == Some(name)) {
            return false;
        }
    }
    rest.is_empty()
}

/// Rewrites a `repr` with builtin types: `Counter({'a': np.int64(1)})` becomes `{'a': 1}`.
struct Simplifier<'a> {
    is_tuple: &'a dyn Fn(&str) -> bool,
    keeps_order: bool,
}

impl Simplifier<'_> {
    fn text(&self, repr: &str) -> String {
        let items = self.items(&mut { repr }, "", 0);
        items.map_or_else(|| repr.to_owned(), |items| items.join(", "))
    }

    /// Reads the items up to the bracket `close`. `None` if quotes or brackets do not match.
    fn items(&self, rest: &mut &str, close: &str, depth: usize) -> Option<Vec<String>> {
        let (mut items, mut item) = (Vec::new(), String::new());
        if depth > MAX_DEPTH {
            return None;
        }
        loop {
            let token = if rest.is_empty() { "" } else { next_token(rest)? };
            *rest = &rest[token.len()..];
            match token {
                "," => items.push(std::mem::take(&mut item)),
                " " if item.is_empty() => {}
                "" | ")" | "]" | "}" => {
                    items.push(item);
                    return (token == close).then_some(items);
                }
                "(" => item += &format!("({})", self.items(rest, ")", depth + 1)?.join(", ")),
                "[" => item += &format!("[{}]", self.items(rest, "]", depth + 1)?.join(", ")),
                "{" => item += &format!("{{{}}}", self.items(rest, "}", depth + 1)?.join(", ")),
                "np.True_" | "np.False_" | "np.inf" | "np.nan" | "np." => item += token[3..].trim_end_matches('_'),
                // The types of empty columns are accidents.
                ".astype" if item.contains(": []}") && rest.starts_with('(') => {
                    *rest = &rest[1..];
                    self.items(rest, ")", depth + 1)?;
                }
                name if rest.starts_with('(') && name.starts_with(|c: char| c.is_alphabetic() || c == '_') => {
                    *rest = &rest[1..];
                    let arguments = self.items(rest, ")", depth + 1)?;
                    item += &self.call(name, &arguments).unwrap_or_else(|| format!("{name}({})", arguments.join(", ")));
                }
                _ => item += token,
            }
        }
    }

    /// The builtin value that equals a call, if there is one.
    fn call(&self, name: &str, arguments: &[String]) -> Option<String> {
        let last = arguments.last()?;
        Some(match name.trim_end_matches(|c: char| name.starts_with("np.") && (c.is_ascii_digit() || c == '_')) {
            "Counter" | "OrderedDict" if last.is_empty() => "{}".to_owned(),
            "frozenset" if last.is_empty() => "set()".to_owned(),
            "Counter" | "defaultdict" | "frozenset" if last.starts_with('{') => last.clone(),
            "bytearray" | "np.int" | "np.uint" | "np.float" | "np.bool" | "np.str" | "np.bytes" | "np.complex" => {
                last.clone()
            }
            "np.array" | "pd.Series" | "pd.Index" if arguments[0] == "[]" => {
                let kept = arguments.iter().map(String::as_str).filter(|argument| !argument.starts_with("dtype="));
                format!("{name}({})", Vec::from_iter(kept).join(", "))
            }
            "namespace" => {
                let mut fields = arguments.to_vec();
                fields.sort();
                format!("{name}({})", fields.join(", "))
            }
            "float" => last.trim_matches('\'').to_owned(),
            "Decimal" => format!("Decimal('{}')", plain_decimal(last.trim_matches('\''))?),
            "OrderedDict" => {
                let mut entries = split(last)?.into_iter().map(str::to_owned).collect::<Vec<_>>();
                // Before Python 3.12, the entries are a list of pairs.
                if last.starts_with('[') {
                    entries = entries.iter().map(|pair| Some(split(pair)?.join(": "))).collect::<Option<_>>()?;
                }
                let entries = entries.join(", ");
                if self.keeps_order { format!("{name}({entries})") } else { format!("{{{entries}}}") }
            }
            _ if !name.contains('.') && (self.is_tuple)(name) => {
                let values = arguments.iter().map(|it| it[next_token(it)?.len()..].strip_prefix('='));
                let values = values.collect::<Option<Vec<_>>>()?;
                format!("({}{})", values.join(", "), if values.len() == 1 { ", " } else { "" })
            }
            _ => return None,
        })
    }
}

/// One spelling for all decimals of the same value: `1.50` becomes `15E-1`. `None` for infinities and NaN.
fn plain_decimal(text: &str) -> Option<String> {
    let (number, exponent) = text.split_once(['E', 'e']).unwrap_or((text, "0"));
    let (sign, number) = number.strip_prefix('-').map_or(("", number), |rest| ("-", rest));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits = Some(format!("{whole}{fraction}")).filter(|it| it.bytes().all(|it| it.is_ascii_digit()))?;
    let zeros = digits.len() - digits.trim_end_matches('0').len();
    let exponent = i128::from(exponent.parse::<i64>().ok()?) + zeros as i128 - fraction.len() as i128;
    Some(match digits.trim_matches('0') {
        "" => "0".to_owned(),
        digits => format!("{sign}{digits}E{exponent}"),
    })
}

/// The items between a pair of brackets.
fn split(text: &str) -> Option<Vec<&str>> {
    let inner = text.get(1..text.len().checked_sub(1)?)?;
    let (mut items, mut start, mut at, mut depth) = (Vec::new(), 0, 0, 0);
    while let Some(token) = next_token(&inner[at..]) {
        at += token.len();
        match token {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            "," if depth == 0 => items.push(inner[std::mem::replace(&mut start, at)..at - 1].trim()),
            _ => {}
        }
    }
    items.push(inner[start..].trim());
    Some(items)
}

#[cfg(test)]
mod tests {
    use super::{DEFAULT_TOLERANCE, Equality};

    fn holds(code: &str, input: &str, expected: &str, got: &str) -> bool {
        let equality = Equality::new(code, "f", [expected, "1.5"].into_iter(), DEFAULT_TOLERANCE);
        equality.holds([expected, got], [&|_| false, &|_| false], input)
    }

    #[test]
    fn decimals_are_equal_as_in_python() {
        let equal =
            |a: &str, b: &str| holds("", "", &format!("{{1: Decimal('{a}')}}"), &format!("{{1: Decimal('{b}')}}"));
        assert!(equal("1.50", "1.5") && equal("1E+2", "100.0") && equal("-0.00", "0") && equal("Infinity", "Infinity"));
        assert!(!equal("1.5", "15") && !equal("-1", "1") && !equal("1.00000000001", "1") && !equal("10", "1"));
    }

    #[test]
    fn a_residue_is_as_large_as_the_numbers_of_its_call_allow() {
        assert!(holds("", "a=[70.1, 55.35]", "1.4210854715202004e-14", "0.0"));
        assert!(holds("", "a=[70.1, 55.35]", "[4.736951571734001e-15]", "[-7.105427357601002e-15]"));
        assert!(holds("", "price=1999.99, count=700", "2.3283064365386963e-10", "0"));
        assert!(!holds("", "a=0.5", "1.6e-19", "0.0") && !holds("", "a=70.1", "7.01e-11", "0.0"));
        assert!(!holds("", "n=45", "2.842170943040401e-14", "1.4210854715202004e-14"));
    }

    #[test]
    fn large_arguments_excuse_no_error_in_a_small_result() {
        let holds_among = |code: &str, input: &str, results: [&str; 2], got: &str| {
            let equality = Equality::new(code, "f", results.into_iter(), DEFAULT_TOLERANCE);
            equality.holds([results[0], got], [&|_| false, &|_| false], input)
        };
        let single = "import numpy as np\ndef f(a): return np.float32(a)";

        for wrong in ["3.85e-05", "0.0"] {
            assert!(!holds_among(single, "a=[250.1, 300.2]", ["5.01e-05", "0.00028"], wrong));
        }
        for wrong in ["(300.2, 0.0006)", "(300.2, 3.85e-05)", "(300.2, 0.0)"] {
            assert!(!holds_among(single, "a=300.2", ["(300.2, 5.01e-05)", "(1.5, 2.5)"], wrong));
        }
        assert!(holds_among(single, "a=300.2", ["(1.5, 1.0172526e-05)", "(1.5, 48.5)"], "(1.5, 0.0)"));
        assert!(holds_among(single, "a=[250.1, 300.2]", ["1.0172526e-05", "48.5"], "0.0"));
        assert!(!holds_among("", "a=1e17", ["17.0", "3.0"], "16.0"));
        assert!(!holds_among("", "a=900000000.5", ["1.1e-07", "3.3e-07"], "2.2e-07"));
    }

    #[test]
    fn a_namespace_has_no_order() {
        assert!(holds("", "", "namespace(a=1, b=2)", "namespace(b=2, a=1)"));
        assert!(!holds("", "", "namespace(a=1, b=2)", "namespace(b=1, a=2)"));
    }

    #[test]
    fn arrays_are_as_exact_as_their_type() {
        let single = |values: &str| format!("np.array([{values}], dtype='float32')");
        assert!(holds("", "", &single("0.30000001192092896, 0.0"), &single("0.2999999821186066, 2.9e-08")));
        assert!(!holds("", "", &single("2000000.0, 0.75"), &single("2000000.0, 0.0")));
        assert!(holds("", &single("0.1, 0.7"), "np.float32(-2.98e-08)", "np.float32(0.0)"));
        assert!(!holds("import numpy  # no np.float16", "shape=(2,), dtype='float16'", "2000.0", "2004.0"));
        assert!(holds("", "", "np.float16(0.2998)", "np.float16(0.3)"));
        assert!(!holds("", "", "np.float16(0.29)", "np.float16(0.3)"));
        assert!(!holds("", "", &single("0.3"), &single("0.3001")));
        assert!(!holds("", "", "np.array([0.30000001])", "np.array([0.3])"));
        assert!(holds("", "", "pd.Series([], dtype='object')", "pd.Series([], dtype='float64')"));
        let empty = |dtype: &str| format!("pd.DataFrame({{'a': []}}).astype({{'a': '{dtype}'}})");
        assert!(holds("", "", &empty("object"), &empty("int64")));
    }

    #[test]
    fn the_type_of_a_tie_is_an_accident() {
        assert!(holds("", "x=0.0", "0", "0.0") && holds("", "x=0.0", "-0.0", "0"));
        assert!(holds("def f(x): return min(x, 100)", "x=100.0", "100.0", "100"));
        assert!(
            !holds("def f(x): return x / 1  # not min(x, 100)", "x=100.0", "100.0", "100")
                && !holds("", "", "False", "0")
        );
    }

    #[test]
    fn the_order_of_a_dict_counts_only_where_the_function_sorts_it() {
        let (sorted, other) = ("{'a': 2, 'b': 1}", "{'b': 1, 'a': 2}");
        for (body, counts) in [
            ("return dict(sorted(d.items()))", true),
            ("pairs = Counter(d).most_common(3)\n    return {k: v for k, v in pairs[:2]}", true),
            (
                "keys = list(d)\n    keys.sort()\n    out = {}\n    for k in keys:\n        out[k] = d[k]\n    return out",
                true,
            ),
            ("if not d:\n        return {}\n    return OrderedDict(sorted(d.items()))", true),
            ("return {k: sorted(v) for k, v in d.items()}", false),
            ("out = {}\n    for k in sorted(d):\n        d[k] -= 1\n        out[k] = len(out)\n    return out", false),
        ] {
            assert_eq!(holds(&format!("def f(d):\n    {body}\n"), "", sorted, other), !counts, "{body}");
        }
        let code = "def f(d):\n    return d, {'top': dict(sorted(d.items()))}\n";
        let result = |first, second| format!("({first}, {{'top': {second}}})");
        assert!(holds(code, "", &result(sorted, sorted), &result(other, sorted)));
        assert!(!holds(code, "", &result(sorted, sorted), &result(sorted, other)));
    }
}
