//! Finds what makes the results of a program differ between interpreters, although they are stable in one.

use ruff_python_ast::Expr;
use ruff_text_size::Ranged;

use super::syntax::{Nodes, first_name, last_name, variable};
use crate::with_module;

const OF_SYS: [&str; 8] =
    ["version", "version_info", "hexversion", "implementation", "executable", "prefix", "base_prefix", "getsizeof"];

/// The first expression whose value depends on the interpreter, unless it is only compared.
pub fn interpreter_detail(program: &str) -> Option<String> {
    let found = with_module(program, |module| {
        let expressions = Nodes::of_module(module).expressions;
        let is_detail = |expression: &Expr| match expression {
            Expr::Call(call) => matches!(variable(&call.func), Some("id" | "dir")),
            _ => first_name(expression).trim_start_matches('_') == "sys" && OF_SYS.contains(&last_name(expression)),
        };
        let is_compared = |inner: &Expr| {
            expressions.iter().any(|it| it.is_compare_expr() && it.range().contains_range(inner.range()))
        };
        expressions.iter().find(|it| is_detail(it) && !is_compared(it)).map(|it| program[it.range()].to_owned())
    });
    found.ok().flatten()
}
