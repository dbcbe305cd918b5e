//! Charges steps for operations on large values, such as `2 ** n` and `[0] * n`.
//!
//! These can take long without any loop. If a time limit had to stop them, samples would depend on the machine's load.

use python::syntax::{Nodes, last_name};
use ruff_python_ast::{Expr, ExprCall, Operator};
use ruff_text_size::Ranged;

use crate::sites::{SiteFinder, Wrap, WrapLevel};

/// The work of these functions grows with their first argument.
const COUNTING_FUNCTIONS: [&str; 3] = ["factorial", "comb", "perm"];
/// These functions go through a `range` in one step.
const CONSUMERS: [&str; 8] = ["sum", "list", "tuple", "set", "sorted", "min", "max", "reduce"];

impl SiteFinder<'_, '_> {
    /// Weighs the operands of a binary operation, or of an assignment such as `a *= b`. Only the right one of an
    /// assignment can be wrapped.
    pub(crate) fn weigh_operation(&mut self, left: &Expr, operator: Operator, right: &Expr) {
        let source = self.module.source;
        let is_target = left.as_name_expr().is_some_and(|name| name.ctx.is_store())
            || left.as_subscript_expr().is_some_and(|item| item.ctx.is_store())
            || left.as_attribute_expr().is_some_and(|field| field.ctx.is_store());

        match operator {
            Operator::Pow | Operator::LShift => {
                self.weigh(right, "bits");
                if !is_target {
                    self.weigh(left, "size");
                }
            }
            Operator::Mult if self.holds_sequence(left) => self.weigh(right, "items"),
            Operator::Mult if self.holds_sequence(right) && !is_target => self.weigh(left, "items"),
            // In a loop, this doubles the size in each turn.
            Operator::Mult | Operator::Add if source[left.range()] == source[right.range()] => {
                self.weigh(right, "size")
            }
            _ => {}
        }
    }

    pub(crate) fn weigh_call(&mut self, whole: &Expr, call: &ExprCall) {
        let name = last_name(whole);
        match &call.arguments.args[..] {
            [base, exponent] if name == "pow" => self.weigh_operation(base, Operator::Pow, exponent),
            [count, ..] if COUNTING_FUNCTIONS.contains(&name) && !self.function_names.contains(&name) => {
                self.weigh(count, "bits");
            }
            arguments if CONSUMERS.contains(&name) => {
                let ranges =
                    arguments.iter().filter(|argument| argument.is_call_expr() && last_name(argument) == "range");
                ranges.for_each(|range| self.weigh(range, "size"));
            }
            _ => {}
        }
    }

    /// Wraps an operand in the function for this `unit`; see [`crate::Mutants::program`].
    ///
    /// Tables and operands without a variable are left out, because their work is the same for all inputs.
    fn weigh(&mut self, operand: &Expr, unit: &str) {
        let is_in_function = self.assigned.is_some();
        let has_variable = Nodes::of_expression(operand).expressions.iter().any(|part| part.is_name_expr());
        if is_in_function && has_variable && !operand.is_starred_expr() {
            let before = format!("(_weigh_{unit}_((");
            self.wraps.push(Wrap { range: operand.range(), level: WrapLevel::Weight, before, after: "), _steps_))" });
        }
    }
}
