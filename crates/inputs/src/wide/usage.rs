//! Finds out which names a program reads, and of which lists it reads only fixed entries.

use std::collections::BTreeSet;

use python::{
    syntax::{Nodes, text_of, variable},
    with_module,
};
use ruff_python_ast::{CmpOp, Expr};

/// Returns the variables that a program reads, and the attributes and texts in its code.
pub(super) fn read_names(program: &str) -> BTreeSet<String> {
    let names = with_module(program, |module| {
        let mut names = BTreeSet::new();
        for expression in Nodes::of_module(module).expressions {
            // A variable counts only where it is read, because a class also declares fields that nothing reads.
            if expression.as_name_expr().is_some_and(|name| name.ctx.is_load()) {
                names.extend(variable(expression).map(str::to_owned));
            }
            names.extend(expression.as_attribute_expr().map(|attribute| attribute.attr.to_string()));
            names.extend(text_of(expression));
        }
        names
    });
    names.unwrap_or_default()
}

/// Returns the variables of which a program reads only fixed entries, as in `args[2]` and `'PH' in days`. It may also
/// compare their length with a number. A longer list would show nothing more.
pub(super) fn names_with_fixed_entries(program: &str) -> BTreeSet<String> {
    let names = with_module(program, |module| {
        // These lists hold the name of a variable once for each use of their kind. A use in the second or third list is
        // also in the first, because the variable inside `args[2]` is visited as an expression of its own.
        let mut all_uses = Vec::new();
        let mut entry_reads = Vec::new();
        let mut length_checks = Vec::new();
        for expression in Nodes::of_module(module).expressions {
            match expression {
                Expr::Subscript(item) if item.slice.is_number_literal_expr() => {
                    entry_reads.extend(variable(&item.value))
                }
                Expr::Compare(test) => match (test.first_operand(), &test.ops[..], test.comparators()) {
                    (left, [CmpOp::In | CmpOp::NotIn], [list]) if left.is_literal_expr() => {
                        entry_reads.extend(variable(list))
                    }
                    (Expr::Call(call), _, [Expr::NumberLiteral(_)]) if variable(&call.func) == Some("len") => {
                        length_checks.extend(call.arguments.args.first().and_then(variable));
                    }
                    _ => {}
                },
                _ => all_uses.extend(variable(expression)),
            }
        }

        let count = |uses: &[&str], name: &str| uses.iter().filter(|used| **used == name).count();
        let has_no_other_use =
            |name: &str| count(&all_uses, name) == count(&entry_reads, name) + count(&length_checks, name);
        entry_reads.iter().filter(|name| has_no_other_use(name)).map(ToString::to_string).collect()
    });
    names.unwrap_or_default()
}
