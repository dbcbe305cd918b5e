//! Finds the statements with which a function prints or changes its arguments.

use std::ops::Range;

use python::{
    syntax::{Nodes, byte_range, first_name, function, last_name, variable},
    with_module,
};
use ruff_python_ast::{Expr, Stmt};

/// The methods with which builtin collections change.
#[rustfmt::skip]
pub const CHANGING_METHODS: &[&str] = &[
    "add", "append", "appendleft", "clear", "difference_update", "discard", "extend", "insert", "intersection_update",
    "pop", "popitem", "popleft", "remove", "reverse", "rotate", "setdefault", "sort", "update",
];
/// The functions of the standard library that change their first argument.
pub const CHANGING_FUNCTIONS: &[&str] = &["heapify", "heappop", "heappush", "insort", "setattr", "shuffle"];

/// Measures how much work goes into printing. Each call of `print` counts one, and so does each operation in its
/// arguments.
pub fn printing_work(program: &str) -> usize {
    let work = with_module(program, |module| {
        let prints = Nodes::of_module(module).expressions.into_iter().filter(|expression| is_print(expression));
        let parts = prints.flat_map(|print| Nodes::of_expression(print).expressions);
        parts.filter(|part| is_operation(part)).count()
    });
    work.unwrap_or(0)
}

/// Whether the expression calls `print` or a method of `stdout`.
pub(crate) fn is_print(expression: &Expr) -> bool {
    let Expr::Call(call) = expression else { return false };
    match &*call.func {
        Expr::Attribute(method) => last_name(&method.value) == "stdout",
        callee => variable(callee) == Some("print"),
    }
}

fn is_operation(expression: &Expr) -> bool {
    matches!(expression, Expr::Call(_) | Expr::BinOp(_) | Expr::Subscript(_) | Expr::If(_) | Expr::FString(_))
}

/// Returns the bytes of the function's statements that change the value of one of these parameters in place.
pub fn changing_statements(program: &str, name: &str, parameters: &[&str]) -> Vec<Range<u32>> {
    let ranges = with_module(program, |module| {
        let statements = Nodes::of(&function(module, name)?.body).statements;
        let changing = statements.into_iter().filter(|statement| changes_parameter(statement, parameters));
        Some(changing.map(byte_range).collect())
    });
    ranges.ok().flatten().unwrap_or_default()
}

fn changes_parameter(statement: &Stmt, parameters: &[&str]) -> bool {
    let changes_any = |targets: &[Expr]| targets.iter().any(|target| is_changing_target(target, parameters));
    match statement {
        Stmt::Assign(assign) => changes_any(&assign.targets) || is_changing_call(&assign.value, parameters),
        Stmt::AugAssign(assign) => parameters.contains(&first_name(&assign.target)),
        Stmt::Delete(delete) => changes_any(&delete.targets),
        Stmt::Expr(expression) => is_changing_call(&expression.value, parameters),
        _ => false,
    }
}

/// Whether the target of an assignment or of `del` has an item or an attribute of a parameter, as in
/// `a[0], b = b, a[0]`.
fn is_changing_target(target: &Expr, parameters: &[&str]) -> bool {
    let is_part_of_parameter = |target: &Expr| !target.is_name_expr() && parameters.contains(&first_name(target));
    match target {
        Expr::Tuple(targets) => targets.elts.iter().any(is_part_of_parameter),
        single => is_part_of_parameter(single),
    }
}

/// Whether the expression is a call such as `a.append(1)` or `heappush(a, 1)`, where `a` is one of the parameters.
fn is_changing_call(expression: &Expr, parameters: &[&str]) -> bool {
    let Expr::Call(call) = expression else { return false };
    let callee = last_name(expression);
    let starts_with_parameter = |operand: &Expr| parameters.contains(&first_name(operand));

    let changes_receiver = CHANGING_METHODS.contains(&callee) && starts_with_parameter(&call.func);
    let changes_argument =
        CHANGING_FUNCTIONS.contains(&callee) && call.arguments.args.first().is_some_and(starts_with_parameter);
    changes_receiver || changes_argument
}
