//! Recognises functions, parameters and arguments that teach nothing.

use ruff_python_ast::{Expr, Stmt, UnaryOp};
use ruff_text_size::Ranged;

use super::{
    given::{MAX_INNER_PATTERN, MAX_PATTERN, text_length},
    syntax::{Nodes, assignment, compared_with_none, function, is_remark, last_name, variable},
};
use crate::{Module, literals::Literal, statement::is_import, with_module};

/// Says why the function is a getter or a bare wrapper, if it is one.
pub fn triviality(program: &str, name: &str) -> Option<String> {
    let found = with_module(program, |module| {
        let counts = |it: &&Stmt| !is_remark(it) && !it.is_assert_stmt() && !is_import(it);
        let body: Vec<&Stmt> = function(module, name)?.body.iter().filter(counts).collect();
        if only_applies_given_pattern(module, &body) {
            return Some("applies a regular expression that its prompt would give");
        }
        let (last, before) = body.split_last()?;
        let returned = last.as_return_stmt()?.value.as_deref()?;
        let patterns = Nodes::of_module(module).patterns();
        let has_short_pattern =
            (1..=MAX_INNER_PATTERN).contains(&patterns.into_iter().map(text_length).max().unwrap_or(0));
        let result = match before {
            [] => returned,
            [Stmt::AugAssign(it)] if it.value.is_name_expr() && returned.is_name_expr() => return Some(OPERATOR),
            [Stmt::Expr(it)] if returned.is_name_expr() => &*it.value,
            [only] => match assignment(only)? {
                (temporary, value) if variable(unwrapped(returned)) == Some(temporary) => value,
                (_, value) if is_plain(value) => returned,
                _ => return None,
            },
            _ => return None,
        };
        kind(unwrapped(result), has_short_pattern)
    });
    found.ok().flatten().map(|what| format!("The function only {what}."))
}

/// Any use of a pattern may check its argument and its match.
const MAX_GUARDS: usize = 2;
/// The calls that any use of a pattern has around it.
const AROUND_PATTERNS: [&str; 17] = [
    "compile",
    "match",
    "fullmatch",
    "search",
    "findall",
    "finditer",
    "sub",
    "split",
    "group",
    "groups",
    "groupdict",
    "bool",
    "str",
    "list",
    "strip",
    "isinstance",
    "ValueError",
];

/// Whether all patterns are so long that the prompt gives them, and the program has at most one further operation.
fn only_applies_given_pattern(module: &Module, body: &[&Stmt]) -> bool {
    let program = Nodes::of_module(module);
    let is_given = |pattern: &&Expr| {
        let is_inside = body.iter().any(|statement| statement.range().contains_range(pattern.range()));
        text_length(pattern) > if is_inside { MAX_INNER_PATTERN } else { MAX_PATTERN }
    };
    let patterns = Vec::from_iter(program.patterns().into_iter().filter(|pattern| text_length(pattern) > 0));
    let is_operation = |expression: &&&Expr| match expression {
        Expr::Call(_) => !AROUND_PATTERNS.contains(&last_name(expression)),
        Expr::Compare(_) => compared_with_none(expression).is_none(),
        Expr::BinOp(operation) => !operation.op.is_bit_or(),
        Expr::FString(_) | Expr::Slice(_) | Expr::ListComp(_) | Expr::DictComp(_) | Expr::Generator(_) => true,
        _ => false,
    };
    let steps = program.statements.iter().filter(|it| matches!(it, Stmt::For(_) | Stmt::While(_) | Stmt::AugAssign(_)));
    let branches = program.statements.iter().filter(|statement| statement.is_if_stmt()).skip(MAX_GUARDS);
    let operations = program.expressions.iter().filter(is_operation).count() + steps.count() + branches.count();
    !patterns.is_empty() && patterns.iter().all(is_given) && operations + patterns.len() <= 2
}

/// Whether every `return` of the function gives the same literal, and it raises nothing.
pub fn has_one_result(program: &str, name: &str) -> bool {
    let found = with_module(program, |module| {
        let def = function(module, name).filter(|def| def.decorator_list.is_empty())?;
        let statements = Nodes::of_module(module).statements;
        let own = Nodes::of(def.body.iter()).statements.into_iter().filter_map(Stmt::as_return_stmt);
        let mut results: Vec<Literal> =
            own.map(|it| it.value.as_deref().map_or(Some(Literal::None), Literal::of)).collect::<Option<_>>()?;
        results.extend((!def.body.last()?.is_return_stmt()).then_some(Literal::None));
        results.dedup();
        let raises = statements.iter().any(|it| it.is_raise_stmt() || it.is_assert_stmt());
        Some(results == [Literal::None] || results.len() == 1 && !raises)
    });
    found.ok().flatten().unwrap_or(false)
}

const OPERATOR: &str = "applies one operator to its parameters";

fn kind(result: &Expr, has_short_pattern: bool) -> Option<&'static str> {
    match result {
        Expr::Attribute(_) | Expr::Subscript(_) if is_plain(result) => Some("looks up an attribute or an item"),
        _ if is_plain(result) => Some("returns, converts or collects values that it is given"),
        Expr::BinOp(it) if it.left.is_name_expr() && it.right.is_name_expr() => Some(OPERATOR),
        Expr::UnaryOp(it) if it.operand.is_name_expr() => Some(OPERATOR),
        Expr::BoolOp(it) if matches!(&it.values[..], [Expr::Name(_), Expr::Name(_)]) => Some(OPERATOR),
        Expr::Compare(it) if it.left.is_name_expr() && matches!(&it.comparators[..], [Expr::Name(_)]) => Some(OPERATOR),
        Expr::Call(call) => {
            let teaches = match last_name(result) {
                "sub" | "subn" | "findall" | "split" => has_short_pattern,
                // Examples show the whole rule of a change of case, and tell it from the others.
                "upper" | "lower" | "title" | "capitalize" | "swapcase" => true,
                "format" | "strftime" => {
                    Nodes::of_expression(result).expressions.iter().any(|it| it.is_string_literal_expr())
                }
                "isinstance" if call.arguments.args.first().is_some_and(is_plain) => return Some("checks a type"),
                _ => false,
            };
            let mut arguments = call.arguments.args.iter().chain(call.arguments.keywords.iter().map(|it| &it.value));
            (!teaches && is_plain(&call.func) && arguments.all(is_plain)).then_some("passes its parameters to one call")
        }
        _ => None,
    }
}

/// The expression without conversions, `not` and `is None` around it.
fn unwrapped(expression: &Expr) -> &Expr {
    match expression {
        Expr::UnaryOp(it) if it.op == UnaryOp::Not => unwrapped(&it.operand),
        Expr::Compare(_) => compared_with_none(expression).map_or(expression, |(it, _)| unwrapped(it)),
        Expr::Call(it)
            if matches!(variable(&it.func), Some("bool" | "list" | "str" | "tuple"))
                && it.arguments.args.len() == 1 =>
        {
            unwrapped(&it.arguments.args[0])
        }
        other => other,
    }
}

/// Whether the expression is a name, a constant, a getter, or a collection of these.
fn is_plain(expression: &Expr) -> bool {
    match expression {
        Expr::Attribute(it) => is_plain(&it.value),
        Expr::Starred(it) => is_plain(&it.value),
        Expr::Subscript(it) => is_plain(&it.value) && is_plain(&it.slice),
        Expr::Tuple(it) => it.elts.iter().all(is_plain),
        Expr::List(it) => it.elts.iter().all(is_plain),
        Expr::Set(it) => it.elts.iter().all(is_plain),
        Expr::Dict(it) => it.items.iter().all(|item| item.key.iter().all(is_plain) && is_plain(&item.value)),
        other => other.is_name_expr() || Literal::of(other).is_some(),
    }
}

/// The parameters that the function's body never reads.
pub fn unused_parameters(program: &str, name: &str) -> Vec<String> {
    let found = with_module(program, |module| {
        let def = function(module, name)?;
        let nodes = Nodes::of(def.body.iter());
        let loaded =
            nodes.expressions.iter().copied().filter(|it| matches!(it, Expr::Name(name) if name.ctx.is_load()));
        let updated = nodes.statements.iter().filter_map(|it| it.as_aug_assign_stmt()).map(|it| &*it.target);
        let read: Vec<&str> = loaded.chain(updated).filter_map(variable).collect();
        let names = def.parameters.iter().map(|it| it.name().as_str());
        Some(names.filter(|it| !read.contains(it) && !read.contains(&"locals")).map(str::to_owned).collect())
    });
    found.ok().flatten().unwrap_or_default()
}

/// Whether an argument contains something that only stands in for a real object or function.
pub fn has_stand_in(argument: &str) -> bool {
    let is_stand_in = |part: &&Expr| match part {
        Expr::Lambda(it) => it.parameters.as_ref().is_some_and(|it| it.vararg.is_some() && it.args.is_empty()),
        _ => part.is_call_expr() && last_name(part) == "SimpleNamespace",
    };
    with_module(&format!("({argument}\n)"), |module| Nodes::of_module(module).expressions.iter().any(is_stand_in))
        == Ok(true)
}

#[cfg(test)]
mod tests {
    use super::has_one_result;

    #[test]
    fn one_result_means_one_literal_on_every_way() {
        let has_one = |body: &str| has_one_result(&format!("def f(n):\n    {body}\n"), "f");
        assert!(has_one("print(n)\n    return") && has_one("if n: return 0\n    return 0"));
        assert!(!has_one("if n: return 0") && !has_one("assert n\n    return True") && !has_one("return n"));
    }
}
