//! Finds out what a function does with the values that it is given: which parts it changes, and which methods it calls.

use std::sync::LazyLock;

use foldhash::HashSet;
use presentation::effects::{CHANGING_FUNCTIONS, CHANGING_METHODS};
use python::syntax::{Nodes, last_name, variable};
use ruff_python_ast::{Comprehension, Expr, ExprAttribute, Stmt, StmtFunctionDef};
use ruff_text_size::Ranged;

/// The methods of plain values, which are those that can be written out as the input of an example, such as strings and
/// lists. The methods that change their value are in [`CHANGING_METHODS`] instead.
static PLAIN_METHODS: LazyLock<HashSet<&str>> =
    LazyLock::new(|| include_str!("plain_methods.txt").split_whitespace().collect());

/// Returns the expression that contains `value`: the `a` of `a.b`, `a[0]` and `a.get(0)`.
pub(super) fn container_of(value: &Expr) -> Option<&Expr> {
    match value {
        Expr::Attribute(attribute) => Some(&attribute.value),
        Expr::Subscript(item) => {
            // Reading a slice makes a copy, which is not a part of the original.
            let is_copy = item.slice.is_slice_expr() && item.ctx.is_load();
            if is_copy { None } else { Some(&item.value) }
        }
        Expr::Call(call) if matches!(last_name(value), "get" | "values" | "items" | "keys") => container_of(&call.func),
        _ => None,
    }
}

/// Returns the value and all values of which it is a part. For `a.b[0]`, these are `a.b[0]`, `a.b` and `a`.
pub(super) fn with_containers(value: &Expr) -> impl Iterator<Item = &Expr> {
    std::iter::successors(Some(value), |part| container_of(part))
}

/// Whether the value is one of these variables, or a part of one.
fn is_part_of(value: &Expr, variables: &HashSet<&str>) -> bool {
    with_containers(value).last().and_then(variable).is_some_and(|name| variables.contains(name))
}

/// Returns the expressions that are assigned, deleted or changed in place. A variable that gets a new value does not
/// count.
pub(super) fn changed_values<'a>(nodes: &Nodes<'a>) -> Vec<&'a Expr> {
    let changed = |expression: &'a Expr| match expression {
        Expr::Attribute(attribute) if !attribute.ctx.is_load() => Some(expression),
        Expr::Subscript(item) if !item.ctx.is_load() => Some(expression),
        Expr::Call(call) => match last_name(expression) {
            name if CHANGING_METHODS.contains(&name) => container_of(&call.func),
            name if CHANGING_FUNCTIONS.contains(&name) || name == "next" => call.arguments.args.first(),
            _ => None,
        },
        _ => None,
    };
    nodes.expressions.iter().copied().filter_map(changed).collect()
}

/// Returns the first part of these objects that the code changes, directly or through another variable.
pub(super) fn changed_part<'a>(nodes: &Nodes<'a>, objects: &[&'a str]) -> Option<&'a Expr> {
    let mut changed = changed_values(nodes);
    // `self.add(…)` is no change by itself. It calls a method of the class, whose own code is checked separately.
    changed.retain(|value| variable(value).is_none_or(|name| !objects.contains(&name)));
    if changed.is_empty() {
        return None;
    }

    let aliases = with_aliases(objects.iter().copied().collect(), nodes);
    changed.into_iter().find(|value| is_part_of(value, &aliases))
}

/// Returns a foreign method: one that the function calls on an argument or attribute, and that no plain value has.
/// `object` is the function's name for `self`.
pub(super) fn foreign_call<'a>(def: &'a StmtFunctionDef, nodes: &Nodes<'a>, object: Option<&str>) -> Option<&'a str> {
    let methods = nodes.expressions.iter().copied().filter_map(|call| call.as_call_expr()?.func.as_attribute_expr());
    let mut foreign =
        methods.filter(|method| !is_method_of_plain_value(method) && !is_method_of_class(method, object)).peekable();
    // Without such a call, the aliases need not be found.
    foreign.peek()?;

    let parameters = def.parameters.iter().map(|parameter| parameter.name().as_str()).collect();
    let given = with_aliases(parameters, nodes);
    foreign.find(|method| is_part_of(&method.value, &given)).map(|method| method.attr.as_str())
}

fn is_method_of_plain_value(method: &ExprAttribute) -> bool {
    let name = method.attr.as_str();
    PLAIN_METHODS.contains(name) || CHANGING_METHODS.contains(&name)
}

/// Whether the method is like `self.name` or `self.__class__.name`.
fn is_method_of_class(method: &ExprAttribute, object: Option<&str>) -> bool {
    object.is_some() && (variable(&method.value) == object || last_name(&method.value) == "__class__")
}

/// Adds the aliases of these variables: the variables that may hold one of them, or a part of one.
fn with_aliases<'a>(mut variables: HashSet<&'a str>, nodes: &Nodes<'a>) -> HashSet<&'a str> {
    for (target, value) in targets_with_origins(nodes) {
        if is_part_of(value, &variables) {
            let names = Nodes::of_expression(target).expressions.into_iter().filter_map(Expr::as_name_expr);
            variables.extend(names.filter(|name| name.ctx.is_store()).map(|name| name.id.as_str()));
        }
    }
    variables
}

/// Returns the targets of all assignments and loops in source order. Each comes with its value, or with a collection
/// from which the loop takes its values.
fn targets_with_origins<'a>(nodes: &Nodes<'a>) -> Vec<(&'a Expr, &'a Expr)> {
    let mut pairs: Vec<(&Expr, &Expr)> = Vec::new();
    let mut loops: Vec<(&Expr, &Expr)> = Vec::new();
    for statement in nodes.statements.iter().copied() {
        match statement {
            Stmt::Assign(assign) => match (&assign.targets[0], &*assign.value) {
                (Expr::Tuple(targets), Expr::Tuple(values)) => pairs.extend(targets.iter().zip(values)),
                (_, value) => pairs.extend(assign.targets.iter().map(|target| (target, value))),
            },
            Stmt::AnnAssign(assign) => pairs.extend(assign.value.as_deref().map(|value| (&*assign.target, value))),
            Stmt::For(for_loop) => loops.push((&for_loop.target, &for_loop.iter)),
            _ => {}
        }
    }
    let clauses = nodes.expressions.iter().copied().flat_map(for_clauses);
    loops.extend(clauses.map(|clause| (&clause.target, &clause.iter)));

    // A copy of a list has the same entries as the list. So a loop over `sorted(a)` or `a[1:]` counts as one over `a`.
    while let Some((target, collection)) = loops.pop() {
        match collection {
            Expr::Call(call)
                if matches!(variable(&call.func), Some("enumerate" | "zip" | "reversed" | "sorted" | "list")) =>
            {
                loops.extend(call.arguments.args.iter().map(|argument| (target, argument)));
            }
            Expr::Subscript(slice) => loops.push((target, &slice.value)),
            _ => pairs.push((target, collection)),
        }
    }

    pairs.sort_by_key(|(target, _)| target.start());
    pairs
}

/// Returns the `for` clauses of a comprehension or generator. Other expressions have none.
fn for_clauses(expression: &Expr) -> &[Comprehension] {
    match expression {
        Expr::ListComp(list) => &list.generators,
        Expr::SetComp(set) => &set.generators,
        Expr::DictComp(dict) => &dict.generators,
        Expr::Generator(generator) => &generator.generators,
        _ => &[],
    }
}
