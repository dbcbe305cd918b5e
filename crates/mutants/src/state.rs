//! Checks whether a Python program keeps state between calls, for example in a global list or a cache. A name is shared
//! if several calls can reach the same object through it.

use python::{
    Module,
    syntax::{Nodes, assignment, first_name, last_name, variable},
};
use ruff_python_ast::{Expr, Stmt, StmtClassDef, StmtFunctionDef};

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

/// Whether a call of one of the program's functions may change what later calls see. Only names are compared, without
/// their scopes.
pub fn has_state(module: &Module) -> bool {
    let statements = Nodes::of_module(module).statements;
    if statements.iter().any(|statement| statement.is_global_stmt()) {
        return true;
    }

    let functions: Vec<_> = statements.iter().filter_map(|statement| statement.as_function_def_stmt()).collect();
    let classes: Vec<_> = statements.iter().filter_map(|statement| statement.as_class_def_stmt()).collect();
    if creates_object_with_memory(module, &functions, &classes) {
        return true;
    }

    let bodies = Nodes::of(functions.iter().flat_map(|function| function.body.iter()));
    let mut shared = names_that_outlive_calls(module, &functions, &classes);
    add_aliases(&mut shared, &bodies, &functions);
    changes_any(&shared, &bodies)
}

/// Whether a decorator, a global or a class attribute is an object that keeps state, such as a cache or an iterator.
fn creates_object_with_memory(module: &Module, functions: &[&StmtFunctionDef], classes: &[&StmtClassDef]) -> bool {
    let remembers = |value: &Expr| {
        let name = last_name(value);
        // A closure or an object that the program's own code makes may hold anything.
        let is_defined_in_program = functions.iter().any(|function| function.name.as_str() == name)
            || classes.iter().any(|class| class.name.as_str() == name);
        name.contains("cache")
            || name.contains("memo")
            || is_defined_in_program
            || matches!(name, "defaultdict" | "Random" | "iter" | "map" | "filter" | "zip")
    };

    let mut decorators = functions.iter().flat_map(|function| function.decorator_list.iter());
    if decorators.any(|decorator| remembers(&decorator.expression)) {
        return true;
    }

    let top_level = module.statements.iter().map(|statement| statement.node);
    let in_classes = classes.iter().flat_map(|class| class.body.iter());
    let mut assignments = top_level.chain(in_classes).filter_map(assignment);
    assignments.any(|(_, value)| value.is_generator_expr() || (value.is_call_expr() && remembers(value)))
}

/// Returns the names through which several calls reach the same object: globals, classes, and mutable defaults.
fn names_that_outlive_calls<'a>(
    module: &'a Module,
    functions: &[&'a StmtFunctionDef],
    classes: &[&StmtClassDef],
) -> Vec<&'a str> {
    let mut shared: Vec<&str> =
        module.statements.iter().flat_map(|statement| statement.bound_names(module.source)).collect();
    shared.push("cls");

    let mut class_attributes = classes.iter().flat_map(|class| class.body.iter()).filter_map(assignment);
    // A class attribute that may be mutable is shared by all objects, which reach it through `self`.
    if class_attributes.any(|(_, value)| !value.is_literal_expr()) {
        shared.push("self");
    }

    // A unary operation is usually a negative number, such as `-1`.
    let may_be_mutable = |default: &Expr| !default.is_literal_expr() && !default.is_unary_op_expr();
    for parameter in functions.iter().flat_map(|function| function.parameters.iter()) {
        if parameter.default().is_some_and(may_be_mutable) {
            shared.push(parameter.name().as_str());
        }
    }
    shared
}

/// Adds the variables that are assigned a shared object, and the parameters of functions that are passed one.
fn add_aliases<'a>(shared: &mut Vec<&'a str>, bodies: &Nodes<'a>, functions: &[&'a StmtFunctionDef]) {
    for (name, value) in bodies.statements.iter().copied().filter_map(assignment) {
        // Assume that a call returns a new object. The exception is `get`, whose result is still in the container.
        let is_new_object = value.is_call_expr() && last_name(value) != "get";
        if !is_new_object && shared.contains(&first_name(value)) {
            shared.push(name);
        }
    }

    for call in bodies.expressions.iter().filter_map(|expression| expression.as_call_expr()) {
        if call.arguments.args.iter().filter_map(variable).any(|argument| shared.contains(&argument)) {
            let callees = functions.iter().filter(|function| function.name.as_str() == last_name(&call.func));
            let parameters = callees.flat_map(|function| function.parameters.iter());
            shared.extend(parameters.map(|parameter| parameter.name().as_str()));
        }
    }
}

/// Whether the bodies of the functions change an object with one of the `shared` names.
fn changes_any(shared: &[&str], bodies: &Nodes) -> bool {
    let is_shared = |expression: &Expr| shared.contains(&first_name(expression));
    if bodies
        .statements
        .iter()
        .any(|statement| matches!(statement, Stmt::AugAssign(assign) if is_shared(&assign.target)))
    {
        return true;
    }

    bodies.expressions.iter().any(|expression| match expression {
        Expr::Attribute(attribute) => {
            let changes_object = !attribute.ctx.is_load() || CHANGING.contains(&&*attribute.attr);
            changes_object && is_shared(expression)
        }
        Expr::Subscript(item) => !item.ctx.is_load() && is_shared(expression),
        Expr::Call(call) => {
            let changes_argument = variable(&call.func).is_some_and(|callee| CHANGING.contains(&callee));
            changes_argument && call.arguments.args.first().is_some_and(is_shared)
        }
        _ => false,
    })
}
