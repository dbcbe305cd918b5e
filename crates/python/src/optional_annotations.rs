//! Decides which annotations a program can do without.

use std::collections::BTreeSet;

use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

use crate::presentation::{
    annotations::annotations,
    syntax::{Nodes, variable},
};

/// Which annotations are copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Annotations {
    /// All, with the classes that they name.
    All,
    /// Only those that need no further code of the project.
    Needed,
}

pub(crate) fn names_in(annotation: &Expr) -> BTreeSet<&str> {
    Nodes::of_expression(annotation).expressions.into_iter().filter_map(variable).collect()
}

/// The annotations in a statement, each with the edit that removes it.
pub(crate) fn removals<'a>(statement: &'a Stmt, source: &str) -> Vec<(&'a Expr, (TextRange, String))> {
    let statements = Nodes::of([statement]).statements;
    let has_class = statements.iter().any(|inner| inner.is_class_def_stmt());
    let mut found = Vec::new();
    for inner in statements {
        // The annotation of a field defines it.
        let needs_one = matches!(inner, Stmt::AnnAssign(field) if has_class || field.value.is_none());
        for (annotation, range) in annotations(inner, source) {
            let replacement = match range.end() > annotation.end() {
                _ if needs_one => ": object",
                true => "=",
                false => "",
            };
            found.push((annotation, (range, replacement.to_owned())));
        }
    }
    found
}
