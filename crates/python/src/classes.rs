//! Finds out which classes a program defines. This decides how far the `repr` of its results can be trusted.

use ruff_python_ast::{Expr, Stmt};

use crate::{
    syntax::{Nodes, assignment, last_name},
    with_module,
};

/// Whether a program has a `class` statement, at any depth.
pub fn defines_class(program: &str) -> bool {
    // Searching the text first saves parsing most programs.
    program.contains("class") && has_statement(program, Stmt::is_class_def_stmt)
}

/// Whether a program defines a named tuple with this name.
pub fn defines_named_tuple(program: &str, name: &str) -> bool {
    let is_factory = |expression: &Expr| matches!(last_name(expression), "namedtuple" | "NamedTuple");
    has_statement(program, |statement| match statement {
        Stmt::ClassDef(class) => class.name.as_str() == name && class.bases().iter().any(is_factory),
        other => assignment(other).is_some_and(|(target, value)| target == name && is_factory(value)),
    })
}

/// Whether `is_wanted` is true for a statement at any depth. Returns false if the program does not parse.
fn has_statement(program: &str, is_wanted: impl Fn(&Stmt) -> bool) -> bool {
    with_module(program, |module| Nodes::of_module(module).statements.into_iter().any(is_wanted)) == Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_docstring_defines_no_class() {
        let program = "def f():\n    '''\n    class Pair(NamedTuple): as in the book\n    '''\n";
        assert!(!defines_class(program) && !defines_named_tuple(program, "Pair"));

        for program in ["class Pair(typing.NamedTuple):\n    a: int\n", "Pair = (\n    namedtuple('Pair', 'a'))\n"] {
            assert!(defines_named_tuple(program, "Pair") && !defines_named_tuple(program, "Other"), "{program}");
        }
    }
}
