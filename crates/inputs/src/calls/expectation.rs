//! Reads what a test expects of a value.

use python::syntax::last_name;
use ruff_python_ast::{CmpOp, Expr, ExprCall, UnaryOp};

/// The value that a test expects.
#[derive(Clone, Copy)]
pub(super) enum ExpectedValue<'a> {
    Truth(bool),
    EqualTo(&'a Expr),
}

/// Returns each expression of which an asserted condition expects something, with the expected value.
pub(super) fn of_condition(condition: &Expr) -> Vec<(&Expr, ExpectedValue<'_>)> {
    match condition {
        Expr::Compare(comparison) => match comparison.as_single() {
            Some((left, CmpOp::Eq | CmpOp::Is, right)) => of_equation(left, right),
            _ => Vec::new(),
        },
        Expr::UnaryOp(negation) if negation.op == UnaryOp::Not => {
            vec![(&*negation.operand, ExpectedValue::Truth(false))]
        }
        _ => vec![(condition, ExpectedValue::Truth(true))],
    }
}

/// Returns the expectations in an assertion of `unittest`, such as `self.assertEqual(f(1), 2)`.
pub(super) fn of_assertion(call: &ExprCall) -> Vec<(&Expr, ExpectedValue<'_>)> {
    match (last_name(&call.func), &call.arguments.args[..]) {
        ("assertTrue", [condition, ..]) => of_condition(condition),
        ("assertFalse", [subject, ..]) => vec![(subject, ExpectedValue::Truth(false))],
        (
            "assertEqual" | "assertEquals" | "assertAlmostEqual" | "assertIs" | "assertListEqual" | "assertDictEqual"
            | "assertTupleEqual" | "assertSetEqual" | "assert_equal",
            [left, right, ..],
        ) => of_equation(left, right),
        _ => Vec::new(),
    }
}

/// Either side of an equation may be the call, so each side is expected to equal the other.
fn of_equation<'a>(left: &'a Expr, right: &'a Expr) -> Vec<(&'a Expr, ExpectedValue<'a>)> {
    let without_approx = |side: &'a Expr| match side {
        Expr::Call(call) if last_name(side) == "approx" => call.arguments.args.first().unwrap_or(side),
        _ => side,
    };
    vec![(left, ExpectedValue::EqualTo(without_approx(right))), (right, ExpectedValue::EqualTo(without_approx(left)))]
}
