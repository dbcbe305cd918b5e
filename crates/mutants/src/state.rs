//! Finds out whether a call may change what later calls see.

use python::{
    Module,
    presentation::syntax::{Nodes, assignment, first_name, last_name, variable},
};
use ruff_python_ast::{Expr, Stmt};

/// Methods and functions that change their object or their first argument.
const CHANGING: [&str; 22] = [
    "add",
    "append",
    "appendleft",
    "clear",
    "discard",
    "extend",
    "heappop",
    "heappush",
    "insert",
    "insort",
    "next",
    "pop",
    "popitem",
    "popleft",
    "remove",
    "reverse",
    "rotate",
    "setattr",
    "setdefault",
    "sort",
    "update",
    "write",
];

pub fn has_state(module: &Module) -> bool {
    let all = Nodes::of_module(module);
    let functions: Vec<_> = all.statements.iter().filter_map(|it| it.as_function_def_stmt()).collect();
    let classes = all.statements.iter().filter_map(|it| it.as_class_def_stmt());
    let own: Vec<&str> =
        functions.iter().map(|it| it.name.as_str()).chain(classes.clone().map(|it| it.name.as_str())).collect();
    // A closure or an object that the program's own code makes may hold anything.
    let remembers = |value: &Expr| {
        let name = last_name(value);
        name.contains("cache")
            || name.contains("memo")
            || own.contains(&name)
            || matches!(name, "defaultdict" | "Random" | "iter" | "map" | "filter" | "zip")
    };
    let outer = module.statements.iter().map(|it| it.node).chain(classes.clone().flat_map(|it| it.body.iter()));
    if all.statements.iter().any(|it| it.is_global_stmt())
        || functions.iter().flat_map(|it| it.decorator_list.iter()).any(|it| remembers(&it.expression))
        || outer.filter_map(assignment).any(|(_, it)| it.is_generator_expr() || (it.is_call_expr() && remembers(it)))
    {
        return true;
    }
    let mut shared: Vec<&str> = module.statements.iter().flat_map(|it| it.bound_names(module.source)).collect();
    shared.push("cls");
    if classes.flat_map(|it| it.body.iter()).filter_map(assignment).any(|(_, it)| !it.is_literal_expr()) {
        shared.push("self");
    }
    let parameters = functions.iter().flat_map(|it| it.parameters.iter());
    shared.extend(
        parameters
            .filter(|it| it.default().is_some_and(|it| !it.is_literal_expr() && !it.is_unary_op_expr()))
            .map(|it| it.name().as_str()),
    );
    let inner = Nodes::of(functions.iter().flat_map(|it| it.body.iter()));
    for (name, value) in inner.statements.iter().copied().filter_map(assignment) {
        if (!value.is_call_expr() || last_name(value) == "get") && shared.contains(&first_name(value)) {
            shared.push(name);
        }
    }
    for call in inner.expressions.iter().filter_map(|it| it.as_call_expr()) {
        if call.arguments.args.iter().filter_map(variable).any(|it| shared.contains(&it)) {
            let called = functions.iter().filter(|it| it.name.as_str() == last_name(&call.func));
            shared.extend(called.flat_map(|it| it.parameters.iter()).map(|it| it.name().as_str()));
        }
    }
    let is_shared = |it: &Expr| shared.contains(&first_name(it));
    inner.statements.iter().any(|it| matches!(it, Stmt::AugAssign(it) if is_shared(&it.target)))
        || inner.expressions.iter().any(|expression| match expression {
            Expr::Attribute(it) => (!it.ctx.is_load() || CHANGING.contains(&&*it.attr)) && is_shared(expression),
            Expr::Subscript(it) => !it.ctx.is_load() && is_shared(expression),
            Expr::Call(it) => {
                variable(&it.func).is_some_and(|it| CHANGING.contains(&it))
                    && it.arguments.args.first().is_some_and(is_shared)
            }
            _ => false,
        })
}
