//! Decides whether a result equals the expected one, given the `repr` of both.
//!
//! The results must agree in whatever the function does on purpose. They may differ in *accidents*: details that depend
//! only on how the result was computed, such as rounding errors, or `np.int64` instead of `int`. `simplify` removes
//! accidental types, `numbers` and `precision` allow for rounding, and `sorted_dicts` finds the dicts whose order is on
//! purpose.

mod numbers;
mod precision;
mod simplify;
mod sorted_dicts;

use self::{numbers::NumberComparison, precision::Precision, simplify::Simplifier, sorted_dicts::ResultPath};
use crate::{
    Module,
    literals::{
        Literal,
        repr::{canonical, next_token},
    },
    syntax::{Nodes, last_name},
    with_module,
};

/// The relative difference that rounding may cause between two floats.
pub const DEFAULT_TOLERANCE: f64 = 1e-9;
/// The names that occur in the `repr` of builtin and library values. Of a dotted name, only the first part is listed.
const LIBRARY_NAMES: &str = "True False None b set complex inf nan range deque Decimal Fraction datetime np pd array UUID PosixPath PurePosixPath";

/// Compares results with those of one function. What the function does on purpose counts, and accidents do not.
#[derive(Clone, Debug, Default)]
pub struct Equality {
    tolerance: f64,
    /// The places where the function's results have a dict that it has sorted.
    sorted_dicts: Vec<ResultPath>,
    /// Whether `min` or `max` may choose between an int and an equal float. Then the type of a number is an accident.
    has_ties: bool,
    /// The lowest precision that the function's code computes with.
    precision: Precision,
    /// The magnitude of the largest number in each field of the function's results.
    largest_results: Vec<f64>,
}

impl Equality {
    /// Prepares comparisons for the function `name` in `code`. The code may be empty. `results` has the `repr` of some
    /// of the function's results.
    pub fn new<'a>(code: &str, name: &str, results: impl Iterator<Item = &'a str>, tolerance: f64) -> Self {
        let results: Vec<&str> = results.collect();
        Self {
            tolerance,
            sorted_dicts: sorted_dicts::paths(code, name),
            has_ties: results.iter().any(|result| numbers::has_float(result)) && calls_min_or_max(code),
            precision: Precision::of_program(code),
            largest_results: numbers::largest_by_field(&results),
        }
    }

    /// Whether two results of a call with the arguments `input` are equal.
    ///
    /// In `reprs` and `is_tuple`, index 0 is for the expected result and index 1 for the actual one. Each `is_tuple`
    /// callback takes the name of a class in its result, and returns whether that class is a named tuple.
    pub fn holds(&self, reprs: [&str; 2], is_tuple: [&dyn Fn(&str) -> bool; 2], input: &str) -> bool {
        let [expected, actual] = reprs;
        if expected == actual {
            return true;
        }

        let numbers = self.number_comparison(input, expected);
        // As in Python, the order of an `OrderedDict` counts only if it is compared with another one. That is assumed
        // if both results have equally many.
        let keeps_order = expected.matches("OrderedDict(").count() == actual.matches("OrderedDict(").count();
        let holds_with = |[is_expected_tuple, is_actual_tuple]: [&dyn Fn(&str) -> bool; 2]| {
            let expected = Simplifier { is_tuple: is_expected_tuple, keeps_order }.simplify(expected);
            let actual = Simplifier { is_tuple: is_actual_tuple, keeps_order }.simplify(actual);
            numbers.are_equal_in(&canonical(&expected), &canonical(&actual))
                && self.are_sorted_alike(&expected, &actual)
        };

        // Named tuples are first compared as they are written, and then as plain tuples.
        holds_with([&|_| false, &|_| false]) || holds_with(is_tuple)
    }

    /// Whether each dict that the function sorts has the same order of keys in both results.
    fn are_sorted_alike(&self, expected: &str, actual: &str) -> bool {
        self.sorted_dicts.iter().all(|path| sorted_dicts::keys(expected, path) == sorted_dicts::keys(actual, path))
    }

    fn number_comparison(&self, input: &str, expected: &str) -> NumberComparison<'_> {
        // `Precision` is ordered from most to least exact, so `max` returns the lowest precision.
        let lowest_precision = self.precision.max(Precision::of_values(input)).max(Precision::of_values(expected));
        NumberComparison {
            tolerance: self.tolerance,
            scale: numbers::scale_of(input),
            largest_results: &self.largest_results,
            has_ties: self.has_ties,
            precision: if self.tolerance > 0.0 { lowest_precision } else { Precision::Double },
        }
    }
}

/// Whether the code calls `min` or `max`, or one of numpy's forms of them.
fn calls_min_or_max(code: &str) -> bool {
    let names = ["min", "max", "amin", "amax", "fmin", "fmax", "nanmin", "nanmax"];

    // Most programs need not be parsed.
    if !names.iter().any(|name| code.contains(name)) {
        return false;
    }

    let has_call = |module: &Module| {
        let mut calls = Nodes::of_module(module).expressions.into_iter().filter(|node| node.is_call_expr());
        calls.any(|call| names.contains(&last_name(call)))
    };
    with_module(code, has_call).unwrap_or(false)
}

/// Returns the value of a `repr` as a literal that Python counts as equal to it, if there is one. For example, a
/// `Counter` becomes a dict.
pub fn as_literal(repr: &str) -> Option<Literal> {
    Literal::parse(&Simplifier { is_tuple: &|_| false, keeps_order: false }.simplify(repr))
}

/// Whether a `repr` contains only builtin types and well-known types of libraries.
pub fn is_library_value(repr: &str) -> bool {
    let text = Simplifier { is_tuple: &|_| false, keeps_order: false }.simplify(repr);
    let is_library_name = |token: &str| LIBRARY_NAMES.split(' ').any(|name| token.split('.').next() == Some(name));

    let mut rest = text.as_str();
    while let Some(token) = next_token(rest) {
        rest = &rest[token.len()..];

        // `<` begins the `repr` of an arbitrary object.
        let is_name = token.starts_with(|c: char| c.is_alphabetic() || "_<".contains(c));
        let is_keyword_of_argument = rest.starts_with('=');
        if is_name && !is_keyword_of_argument && !is_library_name(token) {
            return false;
        }
    }

    // Text is left over if a string does not end.
    rest.is_empty()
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
    fn the_parts_of_complex_numbers_compare_as_floats() {
        for (expected, got) in [
            ("-3j", "(-0-3j)"),
            ("[(2+0j)]", "[(2-0j)]"),
            ("{'z': 1j}", "{'z': (6.123233995736766e-17+1j)}"),
            ("(0.3+2j)", "(0.30000000000000004+2.0000000000000004j)"),
            ("(1e-05+1e+20j)", "np.complex128(1e-05+1e+20j)"),
            ("((1+2j), 0j)", "((1+2j), (-0+0j))"),
        ] {
            assert!(holds("", "", expected, got), "{expected} {got}");
        }
        for (expected, got) in [("3j", "-3j"), ("(1+2j)", "(2+1j)"), ("(2+0j)", "2.0"), ("(1+2j)", "((1+2j),)")] {
            assert!(!holds("", "", expected, got), "{expected} {got}");
        }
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
        assert!(holds("def f(x): return np.nanmin([x, 100])", "x=100.0", "100.0", "100"));
        assert!(!holds("def f(x): return is_admin(x) / 1", "x=100.0", "100.0", "100"));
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
