//! Finds the decorators that keep a function from taking its arguments by keyword, as example calls pass them.

use python::{
    Module,
    syntax::{Nodes, last_name, variable},
};
use ruff_python_ast::{Expr, Parameters, Stmt, StmtFunctionDef};

/// Returns the name of such a decorator. Only those that the module defines are looked into.
pub(super) fn decorator_without_keywords<'a>(module: &Module, def: &'a StmtFunctionDef) -> Option<&'a str> {
    let refuses_keywords = |decorator: &&Expr| {
        let takes_all = |wrapper: &&Parameters| {
            let has_keyword = |name: &str| wrapper.args.iter().chain(&wrapper.kwonlyargs).any(|it| it.name() == name);
            let mut names = def.parameters.iter_non_variadic_params().map(|parameter| parameter.name().as_str());

            // `wrapper(n, *args, **kwargs)` needs a value for `n`, which the function may call something else.
            let mut required = wrapper.iter_non_variadic_params().filter(|parameter| parameter.default.is_none());
            let gets_required = required.all(|it| it.name() == "self" || def.parameters.includes(it.name()));
            gets_required && (wrapper.kwarg.is_some() || names.all(has_keyword))
        };
        last_name(decorator) == "singledispatch" || !wrappers_of(module, decorator).iter().all(takes_all)
    };

    def.decorator_list.iter().map(|decorator| &decorator.expression).find(refuses_keywords).map(last_name)
}

/// Returns the parameters of each callable that a decorator may put in place of the function.
fn wrappers_of<'a>(module: &Module<'a>, decorator: &Expr) -> Vec<&'a Parameters> {
    let name = last_name(decorator);
    let mut statements = module.statements.iter().map(|statement| statement.node);

    let called = statements.find_map(|statement| match statement {
        Stmt::FunctionDef(def) if def.name.as_str() == name => Some(returned_by(def)),
        Stmt::ClassDef(class) if class.name.as_str() == name => {
            let methods = class.body.iter().filter_map(Stmt::as_function_def_stmt);
            Some(methods.filter(|method| method.name.as_str() == "__call__").map(Callable::Function).collect())
        }
        _ => None,
    });
    let mut callables = called.unwrap_or_default();

    // With `@retry(3)`, those callables are the real decorators.
    if decorator.is_call_expr() {
        let definitions = callables.into_iter().filter_map(|callable| match callable {
            Callable::Function(def) => Some(def),
            Callable::Lambda(_) => None,
        });
        callables = definitions.flat_map(returned_by).collect();
    }

    let parameters_of = |callable| match callable {
        Callable::<'a>::Function(def) => &*def.parameters,
        Callable::Lambda(parameters) => parameters,
    };
    callables.into_iter().map(parameters_of).collect()
}

enum Callable<'a> {
    Function(&'a StmtFunctionDef),
    Lambda(&'a Parameters),
}

/// Returns the inner functions and lambdas that a function returns.
fn returned_by(def: &StmtFunctionDef) -> Vec<Callable<'_>> {
    let inner_functions = Vec::from_iter(def.body.iter().filter_map(Stmt::as_function_def_stmt));
    let own_statements = Nodes::of(def.body.iter().filter(|statement| !statement.is_function_def_stmt())).statements;

    let returned = own_statements.into_iter().filter_map(|statement| statement.as_return_stmt()?.value.as_deref());
    let callables = returned.filter_map(|value| match value {
        Expr::Lambda(lambda) => lambda.parameters.as_deref().map(Callable::Lambda),
        _ => inner_functions.iter().find(|inner| variable(value) == Some(&inner.name)).copied().map(Callable::Function),
    });
    callables.collect()
}
