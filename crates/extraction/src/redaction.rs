//! Finds the marks that the filters of a corpus leave in place of keys, names and addresses.

use python::{
    syntax::{Nodes, variable},
    with_module,
};
use ruff_python_ast::{Expr, ExprCall};
use ruff_text_size::{Ranged, TextRange, TextSize};

/// The marks of the StarCoder data, of BigCode's and BigScience's filters, of the BFG Repo-Cleaner, and of this
/// project.
#[rustfmt::skip]
const MARKS: [&str; 11] = [
    "<KEY>", "<NAME>", "<EMAIL>", "<PASSWORD>", "<IP_ADDRESS>", "<USERNAME>", "PI:KEY", "PI:EMAIL", "PI:IP_ADDRESS",
    "***REMOVED***", "<masked>",
];

/// Returns a mark that stands in a string with which the program computes. Docstrings and prints do not count. Neither
/// does a mark that the program itself replaces or inserts, as with `text.replace("<NAME>", name)`.
pub fn redaction_mark(program: &str) -> Option<&'static str> {
    let present = Vec::from_iter(MARKS.into_iter().filter(|mark| program.contains(mark)));
    if present.is_empty() {
        return None;
    }

    let strings = with_module(program, |module| StringRanges::of(&Nodes::of_module(module))).ok()?;
    present.into_iter().find(|mark| {
        let offsets = || program.match_indices(mark).filter_map(|(offset, _)| TextSize::try_from(offset).ok());
        let is_used = offsets().any(|offset| is_in(&strings.all, offset) && !is_in(&strings.without_effect, offset));
        is_used && !offsets().any(|offset| is_in(&strings.in_replacements, offset))
    })
}

/// Where the strings of a program are.
struct StringRanges {
    all: Vec<TextRange>,
    /// The docstrings and the calls of `print`. Strings in these ranges change no result.
    without_effect: Vec<TextRange>,
    /// The strings that `replace`, `sub` or `subn` searches for or inserts.
    in_replacements: Vec<TextRange>,
}

impl StringRanges {
    fn of(nodes: &Nodes) -> Self {
        let calls = || nodes.expressions.iter().filter_map(|expression| expression.as_call_expr());

        let lone_values = nodes.statements.iter().filter_map(|statement| Some(&*statement.as_expr_stmt()?.value));
        let prints = calls().filter(|call| variable(&call.func) == Some("print")).map(ExprCall::range);
        let replacement_arguments =
            calls().filter(|call| is_replacement(call)).flat_map(|call| call.arguments.args.iter().take(2));

        Self {
            all: ranges_of_strings(nodes.expressions.iter().copied()).collect(),
            without_effect: ranges_of_strings(lone_values).chain(prints).collect(),
            in_replacements: ranges_of_strings(replacement_arguments).collect(),
        }
    }
}

fn ranges_of_strings<'a>(expressions: impl Iterator<Item = &'a Expr>) -> impl Iterator<Item = TextRange> {
    expressions.filter(|expression| is_string(expression)).map(Expr::range)
}

fn is_in(ranges: &[TextRange], offset: TextSize) -> bool {
    ranges.iter().any(|range| range.contains(offset))
}

fn is_string(expression: &Expr) -> bool {
    matches!(expression, Expr::StringLiteral(_) | Expr::BytesLiteral(_) | Expr::FString(_))
}

fn is_replacement(call: &ExprCall) -> bool {
    call.func.as_attribute_expr().is_some_and(|method| matches!(method.attr.as_str(), "replace" | "sub" | "subn"))
}

#[cfg(test)]
mod tests {
    use super::redaction_mark;

    #[test]
    fn only_a_mark_that_changes_results_counts() {
        let cases = [
            ("DIGITS = '<KEY>'\ndef f(x):\n    return DIGITS[x]\n", Some("<KEY>")),
            ("def f(x):\n    return f'{x} by <NAME>'\n", Some("<NAME>")),
            ("def f(x, salt=b'PI:KEY'):\n    return x + salt\n", Some("PI:KEY")),
            ("def f(x):\n    return '<EMAIL>'.replace('@', x)\n", Some("<EMAIL>")),
            ("def f(x):\n    'By <NAME>.'\n    return x  # <EMAIL>\n", None),
            ("def f(x):\n    print('by <NAME>')\n    return x\n", None),
            ("def f(x):\n    return 'Dear <NAME>'.replace('<NAME>', x)\n", None),
            ("import re\ndef f(x):\n    return re.sub(r'\\S+@\\S+', '<EMAIL>', x)\n", None),
            ("def f(a, KEY, b):\n    return a<KEY>b\n", None),
        ];
        for (program, mark) in cases {
            assert_eq!(redaction_mark(program), mark, "{program}");
        }
    }
}
