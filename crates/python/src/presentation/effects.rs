//! Finds the statements with which a function prints or changes its arguments.

use std::ops::Range;

use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::Ranged;

use super::syntax::{Nodes, first_name, function, last_name, variable};
use crate::with_module;

/// The methods with which builtin collections change.
#[rustfmt::skip]
pub(crate) const CHANGING_METHODS: &[&str] = &[
    "add", "append", "appendleft", "clear", "difference_update", "discard", "extend", "insert", "intersection_update",
    "pop", "popitem", "popleft", "remove", "reverse", "rotate", "setdefault", "sort", "update",
];
/// The functions of the standard library that change their first argument.
pub(crate) const CHANGING_FUNCTIONS: &[&str] = &["heapify", "heappop", "heappush", "insort", "setattr", "shuffle"];

/// How much work goes into printing: one for each call of `print`, and one for each operation in its arguments.
pub fn printing_work(program: &str) -> usize {
    let work = with_module(program, |module| {
        let is_print = |it: &&Expr| match it.as_call_expr().map(|call| &*call.func) {
            Some(Expr::Attribute(method)) => last_name(&method.value) == "stdout",
            called => called.and_then(variable) == Some("print"),
        };
        let is_operation = |it: &&Expr| {
            matches!(it, Expr::Call(_) | Expr::BinOp(_) | Expr::Subscript(_) | Expr::If(_) | Expr::FString(_))
        };
        let prints = Nodes::of_module(module).expressions.into_iter().filter(is_print);
        prints.flat_map(|it| Nodes::of_expression(it).expressions).filter(is_operation).count()
    });
    work.unwrap_or(0)
}

/// The bytes of the function's statements that change the value of one of these parameters in place.
pub fn changing_statements(program: &str, name: &str, parameters: &[&str]) -> Vec<Range<u32>> {
    let is_parameter = |it: &Expr| parameters.contains(&first_name(it));
    let is_part = |target: &Expr| match target {
        Expr::Tuple(targets) => targets.elts.iter().any(|it| !it.is_name_expr() && is_parameter(it)),
        _ => !target.is_name_expr() && is_parameter(target),
    };
    let is_changing_call = |it: &Expr| {
        let is_one_of = |names: &[&str]| names.contains(&last_name(it));
        it.as_call_expr().is_some_and(|call| {
            is_one_of(CHANGING_METHODS) && is_parameter(&call.func)
                || is_one_of(CHANGING_FUNCTIONS) && call.arguments.args.first().is_some_and(is_parameter)
        })
    };
    let changes = |statement: &&Stmt| match statement {
        Stmt::Assign(it) => it.targets.iter().any(is_part) || is_changing_call(&it.value),
        Stmt::AugAssign(it) => is_parameter(&it.target),
        Stmt::Delete(it) => it.targets.iter().any(is_part),
        Stmt::Expr(it) => is_changing_call(&it.value),
        _ => false,
    };
    let found = with_module(program, |module| {
        let statements = Nodes::of(function(module, name)?.body.iter()).statements.into_iter().filter(changes);
        Some(statements.map(|it| it.start().into()..it.end().into()).collect())
    });
    found.ok().flatten().unwrap_or_default()
}
