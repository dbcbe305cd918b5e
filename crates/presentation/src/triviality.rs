//! Recognises functions, parameters and arguments that teach nothing.
//!
//! A model is trained to infer a function from example calls, and a trivial function leaves nothing to infer. A pattern
//! is a regular expression. If it is too long to infer, the prompt gives it.

use python::{
    Module,
    literals::Literal,
    statement::is_import,
    syntax::{Nodes, assignment, compared_with_none, function, is_remark, last_name, text_length, variable},
    with_module,
};
use ruff_python_ast::{Expr, ExprCall, Stmt, UnaryOp};
use ruff_text_size::Ranged;

use super::inner_literals::{MAX_INNER_PATTERN_CHARS, MAX_PATTERN_CHARS};

const APPLIES_ONE_OPERATOR: &str = "applies one operator to its parameters";

/// This many `if` statements do not count as work, because even a trivial use of a regular expression may have one
/// check of the argument and one of the match.
const MAX_GUARDS: usize = 2;
/// A function whose patterns are all given is trivial if its number of patterns plus its number of other operations is
/// at most this.
const MAX_TRIVIAL_STEPS: usize = 2;
/// The calls that routinely accompany a regular expression. They do not count as operations.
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

/// Returns a sentence that says why the function is a getter or a bare wrapper, if it is one.
pub fn triviality(program: &str, name: &str) -> Option<String> {
    let activity = with_module(program, |module| trivial_activity(module, name)).ok()??;
    Some(format!("The function only {activity}."))
}

/// Whether the program defines a further function.
pub fn has_helper(program: &str) -> bool {
    let count = |module: &Module| module.statements.iter().filter(|it| it.node.is_function_def_stmt()).count();
    with_module(program, count).is_ok_and(|functions| functions > 1)
}

/// Describes what the function does, if that is trivial.
fn trivial_activity(module: &Module, name: &str) -> Option<&'static str> {
    let does_work = |statement: &&Stmt| !is_remark(statement) && !statement.is_assert_stmt() && !is_import(statement);
    let body: Vec<&Stmt> = function(module, name)?.body.iter().filter(does_work).collect();
    if only_applies_given_pattern(module, &body) {
        return Some("applies a regular expression that its prompt would give");
    }

    let (last, before_return) = body.split_last()?;
    let returned = last.as_return_stmt()?.value.as_deref()?;
    let computation = match before_return {
        [] => returned,
        // `a += b`, and then `return a`.
        [Stmt::AugAssign(update)] if update.value.is_name_expr() && returned.is_name_expr() => {
            return Some(APPLIES_ONE_OPERATOR);
        }
        // `a.sort()`, and then `return a`.
        [Stmt::Expr(effect)] if returned.is_name_expr() => &*effect.value,
        [only] => only_computation(only, returned)?,
        _ => return None,
    };
    activity_of(unwrapped(computation), has_short_pattern(module))
}

/// For a body that assigns to a variable and then returns, finds the one of the two expressions that computes
/// something.
fn only_computation<'a>(first_statement: &'a Stmt, returned: &'a Expr) -> Option<&'a Expr> {
    let (temporary, assigned) = assignment(first_statement)?;
    if variable(unwrapped(returned)) == Some(temporary) {
        Some(assigned)
    } else if is_plain(assigned) {
        Some(returned)
    } else {
        None
    }
}

/// Whether the program has regular expressions, and all are short enough to be inferred from examples.
fn has_short_pattern(module: &Module) -> bool {
    let longest = Nodes::of_module(module).patterns().into_iter().map(text_length).max().unwrap_or(0);
    (1..=MAX_INNER_PATTERN_CHARS).contains(&longest)
}

/// Whether all regular expressions are so long that the prompt gives them, and the program does almost nothing else.
fn only_applies_given_pattern(module: &Module, body: &[&Stmt]) -> bool {
    let program = Nodes::of_module(module);
    let patterns = Vec::from_iter(program.patterns().into_iter().filter(|pattern| text_length(pattern) > 0));
    let is_given = |pattern: &&Expr| {
        let is_in_function = body.iter().any(|statement| statement.range().contains_range(pattern.range()));
        let max_inferable = if is_in_function { MAX_INNER_PATTERN_CHARS } else { MAX_PATTERN_CHARS };
        text_length(pattern) > max_inferable
    };

    !patterns.is_empty()
        && patterns.iter().all(is_given)
        && patterns.len() + further_operations(&program) <= MAX_TRIVIAL_STEPS
}

/// Counts the operations of a program, without those that belong to any use of a regular expression.
fn further_operations(program: &Nodes) -> usize {
    let is_operation = |expression: &&Expr| match expression {
        Expr::Call(_) => !AROUND_PATTERNS.contains(&last_name(expression)),
        Expr::Compare(_) => compared_with_none(expression).is_none(),
        // `|` joins the flags of a pattern.
        Expr::BinOp(operation) => !operation.op.is_bit_or(),
        Expr::FString(_) | Expr::Slice(_) | Expr::ListComp(_) | Expr::DictComp(_) | Expr::Generator(_) => true,
        _ => false,
    };
    let is_loop_or_update = |statement: &&Stmt| matches!(statement, Stmt::For(_) | Stmt::While(_) | Stmt::AugAssign(_));

    let in_expressions = program.expressions.iter().copied().filter(is_operation).count();
    let loops_and_updates = program.statements.iter().copied().filter(is_loop_or_update).count();
    let branches = program.statements.iter().filter(|statement| statement.is_if_stmt()).count();
    in_expressions + loops_and_updates + branches.saturating_sub(MAX_GUARDS)
}

/// Describes what an expression does, if that is trivial.
fn activity_of(result: &Expr, has_short_pattern: bool) -> Option<&'static str> {
    match result {
        Expr::Attribute(_) | Expr::Subscript(_) if is_plain(result) => Some("looks up an attribute or an item"),
        _ if is_plain(result) => Some("returns, converts or collects values that it is given"),
        _ if is_operator_on_variables(result) => Some(APPLIES_ONE_OPERATOR),
        Expr::Call(call) if last_name(result) == "isinstance" && call.arguments.args.first().is_some_and(is_plain) => {
            Some("checks a type")
        }
        Expr::Call(call) if is_plain_call(call) && !call_teaches_rule(result, has_short_pattern) => {
            Some("passes its parameters to one call")
        }
        _ => None,
    }
}

fn is_operator_on_variables(expression: &Expr) -> bool {
    match expression {
        Expr::BinOp(binary) => binary.left.is_name_expr() && binary.right.is_name_expr(),
        Expr::UnaryOp(unary) => unary.operand.is_name_expr(),
        Expr::BoolOp(boolean) => matches!(&boolean.values[..], [Expr::Name(_), Expr::Name(_)]),
        Expr::Compare(comparison) => {
            matches!(&comparison.operands[..], [Expr::Name(_), Expr::Name(_)])
        }
        _ => false,
    }
}

fn is_plain_call(call: &ExprCall) -> bool {
    let keyword_values = call.arguments.keywords.iter().map(|keyword| &keyword.value);
    is_plain(&call.func) && call.arguments.args.iter().chain(keyword_values).all(is_plain)
}

/// Whether a single call has logic that a reader can work out from examples, such as a short pattern or a format.
fn call_teaches_rule(call: &Expr, has_short_pattern: bool) -> bool {
    match last_name(call) {
        "sub" | "subn" | "findall" | "split" => has_short_pattern,
        // Examples fully show how a method changes the case of letters, and distinguish these methods from each other.
        "upper" | "lower" | "title" | "capitalize" | "swapcase" => true,
        "format" | "strftime" => Nodes::of_expression(call).expressions.into_iter().any(Expr::is_string_literal_expr),
        _ => false,
    }
}

/// Returns the expression without the conversions, `not` and `is None` around it.
fn unwrapped(expression: &Expr) -> &Expr {
    match expression {
        Expr::UnaryOp(unary) if unary.op == UnaryOp::Not => unwrapped(&unary.operand),
        Expr::Compare(_) if let Some((compared, _)) = compared_with_none(expression) => unwrapped(compared),
        Expr::Call(call) if matches!(variable(&call.func), Some("bool" | "list" | "str" | "tuple")) => {
            match &call.arguments.args[..] {
                [converted] => unwrapped(converted),
                _ => expression,
            }
        }
        other => other,
    }
}

/// Whether the expression is plain: a variable, a literal, a lookup of an attribute or item, or a collection of these.
fn is_plain(expression: &Expr) -> bool {
    match expression {
        Expr::Attribute(attribute) => is_plain(&attribute.value),
        Expr::Starred(starred) => is_plain(&starred.value),
        Expr::Subscript(item) => is_plain(&item.value) && is_plain(&item.slice),
        Expr::Tuple(tuple) => tuple.elts.iter().all(is_plain),
        Expr::List(list) => list.elts.iter().all(is_plain),
        Expr::Set(set) => set.elts.iter().all(is_plain),
        Expr::Dict(dict) => dict.items.iter().all(|item| item.key.iter().all(is_plain) && is_plain(&item.value)),
        other => other.is_name_expr() || Literal::of(other).is_some(),
    }
}

/// Whether the function always returns `None`, or always returns the same literal while the program raises nothing.
pub fn has_one_result(program: &str, name: &str) -> bool {
    let has_one = with_module(program, |module| {
        let Some(mut results) = literal_results(module, name) else { return false };
        results.dedup();

        let statements = Nodes::of_module(module).statements;
        let may_raise = statements.iter().any(|statement| statement.is_raise_stmt() || statement.is_assert_stmt());
        // An exception is a second outcome next to the one literal. It does not count if that literal is `None`.
        results == [Literal::None] || (results.len() == 1 && !may_raise)
    });
    has_one.unwrap_or(false)
}

/// Returns all results of the function, if each is a literal and no decorator can change them.
fn literal_results(module: &Module, name: &str) -> Option<Vec<Literal>> {
    let def = function(module, name).filter(|def| def.decorator_list.is_empty())?;

    let mut results = Vec::new();
    for statement in Nodes::of(&def.body).statements.into_iter().filter_map(Stmt::as_return_stmt) {
        results.push(match &statement.value {
            Some(value) => Literal::of(value)?,
            None => Literal::None,
        });
    }

    // A function that runs to its end returns `None`.
    if !def.body.last()?.is_return_stmt() {
        results.push(Literal::None);
    }
    Some(results)
}

/// Returns the parameters that the function's body never reads.
pub fn unused_parameters(program: &str, name: &str) -> Vec<String> {
    let unused = with_module(program, |module| {
        let def = function(module, name)?;
        let read = variables_read(&Nodes::of(&def.body));
        // `locals()` reads all parameters.
        if read.contains(&"locals") {
            return None;
        }

        let parameters = def.parameters.iter().map(|parameter| parameter.name().as_str());
        Some(parameters.filter(|parameter| !read.contains(parameter)).map(str::to_owned).collect())
    });
    unused.ok().flatten().unwrap_or_default()
}

/// Returns the variables that are read, including those that are updated as in `a += 1`.
fn variables_read<'a>(nodes: &Nodes<'a>) -> Vec<&'a str> {
    let names = nodes.expressions.iter().copied().filter_map(Expr::as_name_expr);
    let loaded = names.filter(|name| name.ctx.is_load()).map(|name| name.id.as_str());

    let updates = nodes.statements.iter().copied().filter_map(Stmt::as_aug_assign_stmt);
    loaded.chain(updates.filter_map(|update| variable(&update.target))).collect()
}

/// Whether an argument contains something that only stands in for a real object or function: a `SimpleNamespace`, or a
/// lambda that takes any arguments.
pub fn has_stand_in(argument: &str) -> bool {
    let is_stand_in = |part: &Expr| match part {
        Expr::Lambda(lambda) => lambda
            .parameters
            .as_ref()
            .is_some_and(|parameters| parameters.vararg.is_some() && parameters.args.is_empty()),
        _ => part.is_call_expr() && last_name(part) == "SimpleNamespace",
    };

    let has_one = |module: &Module| Nodes::of_module(module).expressions.into_iter().any(is_stand_in);
    with_module(&format!("({argument}\n)"), has_one).unwrap_or(false)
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
