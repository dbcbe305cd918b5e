//! What a function does with the values that it is given.

use std::sync::LazyLock;

use foldhash::HashSet;
use ruff_python_ast::{Expr, Stmt, StmtFunctionDef};
use ruff_text_size::Ranged;

use crate::presentation::{
    effects::{CHANGING_FUNCTIONS, CHANGING_METHODS},
    syntax::{Nodes, compared_with_none, is_remark, last_name, variable},
};

/// The methods of values that an example can show, apart from those that change them.
static PLAIN_METHODS: LazyLock<HashSet<&str>> =
    LazyLock::new(|| include_str!("plain_methods.txt").split_whitespace().collect());

/// The value of which this one is a part: the `a` of `a.b`, `a[0]` and `a.get(0)`. A slice is a copy.
pub(super) fn inner_value(value: &Expr) -> Option<&Expr> {
    match value {
        Expr::Attribute(attribute) => Some(&attribute.value),
        Expr::Subscript(item) if !item.slice.is_slice_expr() || !item.ctx.is_load() => Some(&item.value),
        Expr::Call(call) if matches!(last_name(value), "get" | "values" | "items" | "keys") => inner_value(&call.func),
        _ => None,
    }
}

fn is_part_of(value: &Expr, names: &HashSet<&str>) -> bool {
    let whole = std::iter::successors(Some(value), |value| inner_value(value)).last();
    whole.and_then(variable).is_some_and(|name| names.contains(name))
}

/// The expressions that are assigned, deleted or changed in place, apart from variables that get a new value.
pub(super) fn changed_values<'a>(nodes: &Nodes<'a>) -> Vec<&'a Expr> {
    let changed = |expression: &'a Expr| match expression {
        Expr::Attribute(attribute) if !attribute.ctx.is_load() => Some(expression),
        Expr::Subscript(item) if !item.ctx.is_load() => Some(expression),
        Expr::Call(call) => match last_name(expression) {
            name if CHANGING_METHODS.contains(&name) => inner_value(&call.func),
            name if CHANGING_FUNCTIONS.contains(&name) || name == "next" => call.arguments.args.first(),
            _ => None,
        },
        _ => None,
    };
    nodes.expressions.iter().copied().filter_map(changed).collect()
}

/// Adds the variables that may hold a part of one of these.
fn with_aliases<'a>(mut names: HashSet<&'a str>, nodes: &Nodes<'a>) -> HashSet<&'a str> {
    let mut bindings: Vec<(&Expr, &Expr)> = Vec::new();
    let mut loops: Vec<(&Expr, &Expr)> = Vec::new();
    for statement in nodes.statements.iter().copied() {
        match statement {
            Stmt::Assign(assign) => match (&assign.targets[0], &*assign.value) {
                (Expr::Tuple(targets), Expr::Tuple(values)) => bindings.extend(targets.iter().zip(values)),
                (_, value) => bindings.extend(assign.targets.iter().map(|target| (target, value))),
            },
            Stmt::AnnAssign(assign) => bindings.extend(assign.value.as_deref().map(|value| (&*assign.target, value))),
            Stmt::For(each) => loops.push((&each.target, &each.iter)),
            _ => {}
        }
    }
    for expression in nodes.expressions.iter().copied() {
        let generators = match expression {
            Expr::ListComp(list) => &list.generators[..],
            Expr::SetComp(set) => &set.generators,
            Expr::DictComp(dict) => &dict.generators,
            Expr::Generator(generator) => &generator.generators,
            _ => continue,
        };
        loops.extend(generators.iter().map(|each| (&each.target, &each.iter)));
    }
    // A copy of a list has the same entries.
    while let Some((target, entries)) = loops.pop() {
        match entries {
            Expr::Call(call)
                if matches!(variable(&call.func), Some("enumerate" | "zip" | "reversed" | "sorted" | "list")) =>
            {
                loops.extend(call.arguments.args.iter().map(|argument| (target, argument)));
            }
            Expr::Subscript(slice) => loops.push((target, &slice.value)),
            _ => bindings.push((target, entries)),
        }
    }
    bindings.sort_by_key(|(target, _)| target.start());
    for (target, value) in bindings {
        if is_part_of(value, &names) {
            let bound = Nodes::of_expression(target).expressions.into_iter().filter_map(Expr::as_name_expr);
            names.extend(bound.filter(|name| name.ctx.is_store()).map(|name| name.id.as_str()));
        }
    }
    names
}

/// The first part of these objects that the code changes.
pub(super) fn changed_part<'a>(nodes: &Nodes<'a>, objects: &[&'a str]) -> Option<&'a Expr> {
    let mut changed = changed_values(nodes);
    // `self.add(…)` calls a method of the class, whose own code decides.
    changed.retain(|value| variable(value).is_none_or(|name| !objects.contains(&name)));
    changed.first()?;
    let aliases = with_aliases(objects.iter().copied().collect(), nodes);
    changed.into_iter().find(|value| is_part_of(value, &aliases))
}

/// A method that the function calls on an argument or attribute, and that no plain value has.
pub(super) fn foreign_call<'a>(def: &'a StmtFunctionDef, nodes: &Nodes<'a>, object: Option<&str>) -> Option<&'a str> {
    let methods = nodes.expressions.iter().copied().filter_map(|call| call.as_call_expr()?.func.as_attribute_expr());
    let mut foreign = methods
        .filter(|method| {
            !PLAIN_METHODS.contains(method.attr.as_str()) && !CHANGING_METHODS.contains(&method.attr.as_str())
        })
        .filter(|method| {
            object.is_none() || variable(&method.value) != object && last_name(&method.value) != "__class__"
        })
        .peekable();
    foreign.peek()?;
    let given = with_aliases(def.parameters.iter().map(|parameter| parameter.name().as_str()).collect(), nodes);
    foreign.find(|method| is_part_of(&method.value, &given)).map(|method| method.attr.as_str())
}

/// Counts decisions, loops and computations. Messages, conversions and text that is pasted around values do not count.
pub(super) fn operations(nodes: &Nodes) -> usize {
    let is_message =
        |statement: &&&Stmt| is_remark(statement) || statement.is_raise_stmt() || statement.is_assert_stmt();
    let messages: Vec<_> = nodes.statements.iter().filter(is_message).map(|statement| statement.range()).collect();
    let of_statement = |statement: &&Stmt| match statement {
        Stmt::If(branch) if branch.body.iter().all(Stmt::is_raise_stmt) => 0,
        Stmt::If(branch) => 1 + branch.elif_else_clauses.iter().filter(|clause| clause.test.is_some()).count(),
        Stmt::Match(choice) => choice.cases.len(),
        Stmt::For(_) | Stmt::While(_) | Stmt::AugAssign(_) => 1,
        _ => 0,
    };
    let of_expression = |expression: &&Expr| match expression {
        _ if messages.iter().any(|message| message.contains_range(expression.range())) => 0,
        Expr::Compare(comparison) if compared_with_none(expression).is_none() => comparison.ops.len(),
        Expr::BoolOp(joined) => joined.values.len() - 1,
        Expr::BinOp(pair) => usize::from(!pair.left.is_string_literal_expr() && !pair.right.is_string_literal_expr()),
        Expr::Call(_) => {
            const FREE: [&str; 16] = [
                "len", "str", "int", "float", "bool", "list", "tuple", "dict", "repr", "copy", "deepcopy", "format",
                "get", "keys", "values", "items",
            ];
            usize::from(!FREE.contains(&last_name(expression)))
        }
        Expr::ListComp(_) | Expr::SetComp(_) | Expr::DictComp(_) | Expr::Generator(_) => 1,
        Expr::If(_) | Expr::Slice(_) | Expr::Lambda(_) => 1,
        _ => 0,
    };
    nodes.statements.iter().map(of_statement).chain(nodes.expressions.iter().map(of_expression)).sum()
}
