//! Mutants that confuse `None` with an empty value or 0.

use python::syntax::{Nodes, compared_with_none, last_name, variable};
use records::MutantKind as Kind;
use ruff_python_ast::{Expr, ParameterWithDefault, UnaryOp};

use crate::sites::SiteFinder;

/// Types with an empty value, such as `''`, `[]` or 0. `bool` is left out: few functions tell `False` from `None`.
const WITH_EMPTY_VALUE: [&str; 15] = [
    "bytes", "dict", "Dict", "float", "int", "Iterable", "list", "List", "Mapping", "Sequence", "set", "Set", "str",
    "tuple", "Tuple",
];

/// Whether a caller may pass both `None` and an empty value, as for `a: str | None` or `a=None`.
pub fn may_be_none_or_empty(parameter: &ParameterWithDefault) -> bool {
    let Some(annotation) = parameter.annotation() else {
        return parameter.default().is_some_and(Expr::is_none_literal_expr);
    };

    let parts = Nodes::of_expression(annotation).expressions;
    let means_none = |part: &Expr| part.is_none_literal_expr() || last_name(part) == "Optional";
    let may_be_none = parts.iter().copied().chain(parameter.default()).any(means_none);
    may_be_none && parts.iter().any(|part| WITH_EMPTY_VALUE.contains(&last_name(part)))
}

impl SiteFinder<'_, '_> {
    /// Adds the mutants that test an optional parameter for `None` where the condition tests its truth, and vice versa.
    pub fn confuse_none(&mut self, condition: &Expr) {
        match condition {
            Expr::UnaryOp(negation) if negation.op == UnaryOp::Not => {
                self.replace_test(condition, &negation.operand, |name| format!("{name} is None"));
            }
            Expr::Compare(_) => {
                let Some((tested, is_none)) = compared_with_none(condition) else { return };
                let negation = if is_none { "not " } else { "" };
                self.replace_test(condition, tested, |name| format!("{negation}{name}"));
            }
            Expr::BoolOp(operation) => operation.values.iter().for_each(|operand| self.confuse_none(operand)),
            _ => self.replace_test(condition, condition, |name| format!("{name} is not None")),
        }
    }

    /// If `tested` is an optional parameter, replaces the condition with the test that `new_test` writes for its name.
    fn replace_test(&mut self, condition: &Expr, tested: &Expr, new_test: impl FnOnce(&str) -> String) {
        if let Some(name) = variable(tested)
            && self.optional.iter().any(|optional| optional == name)
        {
            self.replace(Kind::Comparison, condition, new_test(name));
        }
    }
}
