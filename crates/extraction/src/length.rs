//! Measures the length of code by its syntax tree, so that layout and comments change nothing.

use python::{
    Module,
    syntax::{Nodes, text_of},
};
use ruff_text_size::Ranged;

use crate::{Definition, Dependencies};

/// This many expressions count as one statement. A full line has about as many.
const EXPRESSIONS_PER_STATEMENT: usize = 10;

/// A string literal counts as one more expression for every `BYTES_PER_EXPRESSION` bytes of its text.
const BYTES_PER_EXPRESSION: usize = 8;

/// Returns the number of statements in a function and the number in its context, without docstrings. A large
/// expression, such as a lookup table, counts as several statements.
pub fn statement_counts(module: &Module, definition: &Definition, dependencies: &Dependencies) -> (usize, usize) {
    let function_count = statement_count(module, definition.index);
    let context_count = dependencies.context.iter().map(|index| statement_count(module, *index)).sum();
    (function_count, context_count)
}

/// Counts the statements in one top-level statement.
fn statement_count(module: &Module, index: usize) -> usize {
    let statement = module.statement(index);
    let nodes = Nodes::of([statement.node]);
    let docstrings = &statement.facts().docstrings;

    let mut expression_count = 0;
    for expression in nodes.expressions.iter().filter(|expression| !docstrings.contains(&expression.range())) {
        let text_bytes = text_of(expression).map_or(0, |text| text.len());
        expression_count += 1 + text_bytes / BYTES_PER_EXPRESSION;
    }

    let statement_count = nodes.statements.len() - docstrings.len();
    statement_count.max(expression_count / EXPRESSIONS_PER_STATEMENT)
}

#[cfg(test)]
mod tests {
    use python::{AllowedImports, with_module};

    #[test]
    fn layout_and_comments_do_not_count() {
        let counts = |source: &str| {
            with_module(source, |module| {
                let definition = &crate::definitions(module)[0];
                super::statement_counts(
                    module,
                    definition,
                    &crate::Bindings::of(module, &AllowedImports::all()).needs(definition, 9),
                )
            })
        };
        let table = |separator: &str| format!("T = [{}]\n", ["1"; 50].join(separator));
        let compact = table(", ") + "def f(a):\n    if a: return T[a]\n";
        let wrapped = table(",\n")
            + "def f(\n    a,\n):\n    \"\"\"Doc.\n    \"\"\"\n    # Why.\n    if a:\n        return T[\n  a]\n";
        assert_eq!([counts(&compact), counts(&wrapped)], [Ok((3, 5)), Ok((3, 5))]);
    }
}
