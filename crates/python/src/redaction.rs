//! Finds the marks that the filters of a corpus leave in place of keys, names and addresses.

use ruff_python_ast::{Expr, ExprCall};
use ruff_text_size::{Ranged, TextRange, TextSize};

use crate::{
    presentation::syntax::{Nodes, variable},
    with_module,
};

/// Those of StarCoder data, of BigCode's and BigScience's filters, of the BFG Repo-Cleaner, and our own.
#[rustfmt::skip]
const MARKS: [&str; 11] = [
    "<KEY>", "<NAME>", "<EMAIL>", "<PASSWORD>", "<IP_ADDRESS>", "<USERNAME>", "PI:KEY", "PI:EMAIL", "PI:IP_ADDRESS",
    "***REMOVED***", "<masked>",
];

/// A mark in the strings that a program computes with. Docstrings and prints do not count. Neither does a mark that the
/// program itself fills in or puts in, as with `text.replace("<NAME>", name)`.
pub fn redaction_mark(program: &str) -> Option<&'static str> {
    let present = Vec::from_iter(MARKS.into_iter().filter(|mark| program.contains(mark)));
    if present.is_empty() {
        return None;
    }

    let found = with_module(program, |module| {
        let nodes = Nodes::of_module(module);
        let calls = || nodes.expressions.iter().filter_map(|expression| expression.as_call_expr());
        let strings = Vec::from_iter(nodes.expressions.iter().copied().filter(|node| is_string(node)).map(Expr::range));

        let lone_values = nodes.statements.iter().filter_map(|statement| Some(&*statement.as_expr_stmt()?.value));
        let docstrings = lone_values.filter(|value| is_string(value)).map(Expr::range);
        let prints = calls().filter(|call| variable(&call.func) == Some("print")).map(ExprCall::range);
        let unused = Vec::from_iter(docstrings.chain(prints));

        let replacements =
            calls().filter(|call| is_replacement(call)).flat_map(|call| call.arguments.args.iter().take(2));
        let replaced = Vec::from_iter(replacements.filter(|argument| is_string(argument)).map(Expr::range));

        present.into_iter().find(|mark| {
            let places = || program.match_indices(mark).filter_map(|(at, _)| TextSize::try_from(at).ok());
            let is_used = places().any(|at| is_in(&strings, at) && !is_in(&unused, at));
            is_used && !places().any(|at| is_in(&replaced, at))
        })
    });
    found.ok()?
}

fn is_in(ranges: &[TextRange], at: TextSize) -> bool {
    ranges.iter().any(|range| range.contains(at))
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
