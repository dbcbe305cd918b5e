//! Reformats source code from its syntax tree.

use ruff_python_ast::comparable::ComparableStmt;
use ruff_python_codegen::{Generator, Indentation};
use ruff_source_file::LineEnding;

use super::{Module, with_module};

/// Formats `code` uniformly, with four spaces for each level and without comments.
///
/// Returns `None` if `code` does not parse, or if the result would not have the same syntax tree.
pub fn reformatted(code: &str) -> Option<String> {
    with_module(code, reformatted_module).ok()?
}

fn reformatted_module(module: &Module) -> Option<String> {
    let indentation = Indentation::default();
    let mut text = String::new();
    for statement in &module.statements {
        text += &Generator::new(&indentation, LineEnding::Lf).stmt(statement.node);
        text.push('\n');
    }

    let keeps_tree = with_module(&text, |reparsed| have_same_tree(module, reparsed)) == Ok(true);
    keeps_tree.then_some(text)
}

fn have_same_tree(first: &Module, second: &Module) -> bool {
    let mut pairs = first.statements.iter().zip(&second.statements);
    first.statements.len() == second.statements.len()
        && pairs.all(|(one, other)| ComparableStmt::from(one.node) == ComparableStmt::from(other.node))
}
