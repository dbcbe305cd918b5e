//! Helps to leave out the annotations that a copied function can do without.

use std::collections::BTreeSet;

use presentation::annotations::annotations;
use python::syntax::{Nodes, variable};
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

/// Which annotations are copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Annotations {
    /// All, with the classes that they name.
    All,
    /// Only those that need no further code of the project.
    Needed,
}

/// Returns the variables that an annotation reads.
pub(crate) fn names_in(annotation: &Expr) -> BTreeSet<&str> {
    Nodes::of_expression(annotation).expressions.into_iter().filter_map(variable).collect()
}

/// Returns the annotations in a statement, each with the edit that removes it. An edit is a range of the source and the
/// text that replaces it.
pub(crate) fn removals<'a>(statement: &'a Stmt, source: &str) -> Vec<(&'a Expr, (TextRange, String))> {
    let statements = Nodes::of([statement]).statements;
    let has_class = statements.iter().any(|inner| inner.is_class_def_stmt());

    let mut found = Vec::new();
    for inner in statements {
        // A field of a class, or a variable without a value, is declared by its annotation. So it must keep one.
        let needs_annotation = matches!(inner, Stmt::AnnAssign(field) if has_class || field.value.is_none());

        for (annotation, range) in annotations(inner, source) {
            // For `a: int = 1`, the range includes the ` = `, so that the result is `a=1`.
            let includes_equals_sign = range.end() > annotation.end();
            let replacement = if needs_annotation {
                ": object"
            } else if includes_equals_sign {
                "="
            } else {
                ""
            };
            found.push((annotation, (range, replacement.to_owned())));
        }
    }
    found
}
