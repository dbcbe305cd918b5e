//! Reads what a test expects of a value.

use ruff_python_ast::{CmpOp, Expr, ExprCall, UnaryOp};

use python::presentation::syntax::last_name;

/// The value that a test expects.
#[derive(Clone, Copy)]
pub(super) enum Expected<'a> {
    Truth(bool),
    EqualTo(&'a Expr),
}

/// Each expression of which a condition expects something. Either side of `==` may be the call.
pub(super) fn of_condition(condition: &Expr) -> Vec<(&Expr, Expected<'_>)> {
    match condition {
        Expr::Compare(comparison) => match (&comparison.ops[..], &comparison.comparators[..]) {
            ([CmpOp::Eq | CmpOp::Is], [right]) => of_equation(&comparison.left, right),
            _ => Vec::new(),
        },
        Expr::UnaryOp(negation) if negation.op == UnaryOp::Not => vec![(&*negation.operand, Expected::Truth(false))],
        _ => vec![(condition, Expected::Truth(true))],
    }
}

/// The same for an assertion of `unittest`.
pub(super) fn of_assertion(call: &ExprCall) -> Vec<(&Expr, Expected<'_>)> {
    match (last_name(&call.func), &call.arguments.args[..]) {
        ("assertTrue", [condition, ..]) => of_condition(condition),
        ("assertFalse", [subject, ..]) => vec![(subject, Expected::Truth(false))],
        (
            "assertEqual" | "assertEquals" | "assertAlmostEqual" | "assertIs" | "assertListEqual" | "assertDictEqual"
            | "assertTupleEqual" | "assertSetEqual" | "assert_equal",
            [left, right, ..],
        ) => of_equation(left, right),
        _ => Vec::new(),
    }
}

fn of_equation<'a>(left: &'a Expr, right: &'a Expr) -> Vec<(&'a Expr, Expected<'a>)> {
    let without_approx = |side: &'a Expr| match side {
        Expr::Call(call) if last_name(side) == "approx" => call.arguments.args.first().unwrap_or(side),
        _ => side,
    };
    vec![(left, Expected::EqualTo(without_approx(right))), (right, Expected::EqualTo(without_approx(left)))]
}
