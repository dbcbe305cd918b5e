//! Lists the top-level functions of a module, and checks the basic requirements for collecting them.

use std::collections::BTreeSet;

use python::{
    imports::{AllowedImports, imports_of},
    module::Module,
    statement::{contains_statement, is_import},
    syntax::{Nodes, variable},
};
use records::reason::Reason;
use ruff_python_ast::{Stmt, StmtFunctionDef};

/// A top-level function that is not `async`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Definition {
    /// The function's name.
    pub name: String,
    /// Line of `def`, from 1.
    pub line: u32,
    /// Parameter names in order, without `*args` and `**kwargs`.
    pub parameters: Vec<String>,
    /// Source with decorators and the comments that belong to it, ending in a newline.
    pub code: String,
    /// Basic requirements that the function fails, for example to have parameters.
    pub reasons: Vec<Reason>,
    /// Index of its statement in the module.
    pub(super) index: usize,
}

/// Returns the module's top-level functions in order, without `async def`.
pub fn definitions(module: &Module) -> Vec<Definition> {
    (0..module.statements.len()).filter_map(|index| definition(module, index)).collect()
}

/// Like [`definitions`], but positional-only and keyword-only parameters count as arguments too. The Case2Code paper,
/// which [`definitions`] follows, counts only ordinary parameters.
pub fn definitions_with_all_parameters(module: &Module) -> Vec<Definition> {
    let mut definitions = definitions(module);
    for Definition { reasons, index, .. } in &mut definitions {
        let Stmt::FunctionDef(def) = module.statement(*index).node else { continue };
        // Look for functions that were rejected with `NoArguments` although they have parameters. `basic_reasons`
        // always puts that reason at index 0, where it is removed or replaced below.
        let has_only_unusual_parameters = reasons.first() == Some(&Reason::NoArguments) && !def.parameters.is_empty();
        if !has_only_unusual_parameters {
            continue;
        }

        let has_named = def.parameters.iter_non_variadic_params().next().is_some();
        let takes_variadic = def.parameters.vararg.is_some() && has_broad_rules(module);
        if has_named || takes_variadic {
            reasons.remove(0);
        } else {
            reasons[0] = Reason::UnwritableParameter;
        }
    }
    definitions
}

/// Returns the flag of `collect` that would allow the imports inside a function, if there is one.
pub fn flag_for_inner_imports(module: &Module, definition: &Definition) -> Option<String> {
    let allowed = module.inner_imports?;

    let statements = Nodes::of([module.statement(definition.index).node]).statements;
    let imports = statements.into_iter().flat_map(|statement| imports_of(statement, allowed));
    let full_names: Vec<String> = imports.map(|(_, import)| import.full_name()).collect();

    AllowedImports::flag_for(full_names.iter().map(String::as_str).filter(|name| !allowed.allows_name(name)))
}

fn definition(module: &Module, index: usize) -> Option<Definition> {
    let node = module.statement(index).node;
    let def = node.as_function_def_stmt().filter(|def| !def.is_async)?;

    Some(Definition {
        name: def.name.to_string(),
        line: module.statement_line(index),
        parameters: def.parameters.iter_non_variadic_params().map(|parameter| parameter.name().to_string()).collect(),
        code: module.statement_source(index),
        reasons: basic_reasons(module, node, def),
        index,
    })
}

/// Returns the basic requirements that a function fails. `node` is the statement of `def`.
fn basic_reasons(module: &Module, node: &Stmt, def: &StmtFunctionDef) -> Vec<Reason> {
    let mut reasons = Vec::new();

    let parameters = &def.parameters;
    let takes_variadic = parameters.vararg.is_some() && parameters.kwarg.is_none() && has_broad_rules(module);
    if parameters.args.is_empty() && !takes_variadic {
        reasons.push(Reason::NoArguments);
    }
    if !contains_statement(node, &Stmt::is_return_stmt) {
        reasons.push(Reason::NoReturn);
    }
    if contains_statement(node, &|statement| is_rejected_inner_import(module, statement)) {
        reasons.push(Reason::ImportInside);
    }
    if has_rejected_nested_function(module, node, def) {
        reasons.push(Reason::NestedDef);
    }
    reasons
}

fn is_rejected_inner_import(module: &Module, statement: &Stmt) -> bool {
    is_import(statement) && !module.inner_imports.is_some_and(|imports| imports.allows_inner_import(statement))
}

/// Only `--collect broad` accepts nested functions. Even then the outer function must not return one, because no
/// example can show a function as its result.
fn has_rejected_nested_function(module: &Module, node: &Stmt, def: &StmtFunctionDef) -> bool {
    let nested = def.body.iter().filter_map(Stmt::as_function_def_stmt).filter(|inner| !inner.is_async);
    let nested_names: BTreeSet<&str> = nested.map(|inner| inner.name.as_str()).collect();
    if nested_names.is_empty() {
        return false;
    }

    let returns_nested =
        |statement: &Stmt| returned_variable(statement).is_some_and(|name| nested_names.contains(name));
    !has_broad_rules(module) || contains_statement(node, &returns_nested)
}

/// Whether the run has `--collect broad`.
fn has_broad_rules(module: &Module) -> bool {
    // Only `--collect broad` allows any imports inside a function.
    module.inner_imports.is_some()
}

/// Returns the `name` of the statement `return name`.
fn returned_variable(statement: &Stmt) -> Option<&str> {
    variable(statement.as_return_stmt()?.value.as_ref()?)
}
