//! Recognises the calls of a function among the tokens of a reply.

use markup::lexing::bracketed;
use python::literals::{Literal, repr::canonical};
use ruff_python_ast::Expr;
use ruff_text_size::Ranged;

use super::data::with_expression;

/// If `term` is a call of the function `name`, or prints one, returns what stands between its parentheses.
pub(super) fn arguments_in<'a>(term: &'a str, name: &str) -> Option<&'a str> {
    let call = term.strip_prefix("print(").and_then(|printed| printed.strip_suffix(')')).unwrap_or(term).trim();
    let parentheses = call.strip_prefix(name).filter(|rest| rest.starts_with('('))?;
    bracketed(parentheses).filter(|arguments| arguments.len() + "()".len() == parentheses.len())
}

/// Whether two lists of arguments may be the same. They count as different only if both have a literal for the same
/// parameter, and the two literals differ.
pub(super) fn may_be_same(arguments: &str, asked: &str) -> bool {
    let (Some(arguments), Some(asked)) = (literal_arguments(arguments), literal_arguments(asked)) else { return true };

    arguments.iter().enumerate().all(|(position, argument)| {
        let Some(asked_argument) = counterpart(argument, position, &asked) else { return true };
        let (Some(value), Some(asked_value)) = (&argument.value, &asked_argument.value) else { return true };
        canonical(&value.source()) == canonical(&asked_value.source())
    })
}

/// One argument of a call.
struct LiteralArgument {
    /// `None` for a positional argument.
    keyword: Option<String>,
    /// `None` for a variable, a call or other code.
    value: Option<Literal>,
}

/// Reads what stands between the parentheses of a call.
fn literal_arguments(text: &str) -> Option<Vec<LiteralArgument>> {
    let source = format!("f({text}\n)");
    let argument = |keyword, value: &Expr| LiteralArgument { keyword, value: Literal::parse(&source[value.range()]) };

    with_expression(&source, |call| {
        let arguments = &call.as_call_expr()?.arguments;
        let positional = arguments.args.iter().map(|value| argument(None, value));
        let keywords = arguments.keywords.iter();
        let named = keywords.map(|keyword| argument(keyword.arg.as_ref().map(ToString::to_string), &keyword.value));
        Some(positional.chain(named).collect())
    })
}

/// Finds the argument among `others` that is for the same parameter. It has the same keyword. Or it has the same
/// position, and one of the two has no keyword.
fn counterpart<'a>(
    argument: &LiteralArgument,
    position: usize,
    others: &'a [LiteralArgument],
) -> Option<&'a LiteralArgument> {
    if argument.keyword.is_none() {
        return others.get(position);
    }

    let with_same_keyword = others.iter().find(|other| other.keyword == argument.keyword);
    with_same_keyword.or(others.get(position).filter(|other| other.keyword.is_none()))
}
