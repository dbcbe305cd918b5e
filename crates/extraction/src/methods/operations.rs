//! Counts how much a method computes, so that getters can be rejected.

use python::syntax::{Nodes, compared_with_none, is_remark, last_name};
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

/// These functions and methods only convert, copy or look up a value.
#[rustfmt::skip]
const TRIVIAL_CALLS: [&str; 16] = [
    "len", "str", "int", "float", "bool", "list", "tuple", "dict", "repr", "copy", "deepcopy", "format", "get", "keys",
    "values", "items",
];

/// Counts decisions, loops and computations. Messages, conversions and text that is pasted around values do not count.
pub(super) fn count(nodes: &Nodes) -> usize {
    let messages = nodes.statements.iter().filter(|statement| is_message(statement));
    let message_ranges: Vec<TextRange> = messages.map(|statement| statement.range()).collect();
    let is_in_message =
        |expression: &Expr| message_ranges.iter().any(|message| message.contains_range(expression.range()));

    let in_statements = nodes.statements.iter().copied().map(count_in_statement);
    let in_expressions =
        nodes.expressions.iter().copied().filter(|expression| !is_in_message(expression)).map(count_in_expression);
    in_statements.chain(in_expressions).sum()
}

/// Whether the statement is a docstring, writes a message, or reports an error.
fn is_message(statement: &Stmt) -> bool {
    is_remark(statement) || statement.is_raise_stmt() || statement.is_assert_stmt()
}

/// Counts the operations of the statement itself, without those of the code inside it.
fn count_in_statement(statement: &Stmt) -> usize {
    match statement {
        // An `if` that only raises an error checks the input, and computes nothing.
        Stmt::If(branch) if branch.body.iter().all(Stmt::is_raise_stmt) => 0,
        Stmt::If(branch) => 1 + branch.elif_else_clauses.iter().filter(|clause| clause.test.is_some()).count(),
        Stmt::Match(choice) => choice.cases.len(),
        Stmt::For(_) | Stmt::While(_) | Stmt::AugAssign(_) => 1,
        _ => 0,
    }
}

/// Counts the operations of the expression itself, without those of its operands.
fn count_in_expression(expression: &Expr) -> usize {
    match expression {
        // A comparison with `None` does not count.
        Expr::Compare(comparison) if compared_with_none(expression).is_none() => comparison.ops.len(),
        Expr::BoolOp(operation) => operation.values.len() - 1,
        // This only pastes text around a value, as in `'id' + name`.
        Expr::BinOp(operation)
            if operation.left.is_string_literal_expr() || operation.right.is_string_literal_expr() =>
        {
            0
        }
        Expr::Call(_) if TRIVIAL_CALLS.contains(&last_name(expression)) => 0,
        Expr::BinOp(_) | Expr::Call(_) => 1,
        Expr::ListComp(_) | Expr::SetComp(_) | Expr::DictComp(_) | Expr::Generator(_) => 1,
        Expr::If(_) | Expr::Slice(_) | Expr::Lambda(_) => 1,
        _ => 0,
    }
}
