//! Chooses names for the global variables and helper functions that a prompt shows. The prompt asks for one function
//! ("the function"), whose parameters and local variables must not shadow these names.

use python::{
    Module, Statement,
    editing::{edited, rewritten},
    stdlib::is_builtin,
    syntax::{Names, assignment, function, mentioned, name_tokens, reads},
};
use ruff_python_ast::{Stmt, StmtFunctionDef, token::TokenKind};
use ruff_text_size::{Ranged, TextRange};

/// Returns all names in a program, except those of attributes.
pub(super) fn all_names(module: &Module) -> Names {
    let tokens = module.statements.iter().flat_map(|statement| name_tokens(module, statement.node.range()));
    tokens.map(|token| token.name.to_owned()).collect()
}

/// Returns the first of `base`, `base_2`, `base_3`, … that is neither a builtin nor `taken`, and adds it to `taken`.
pub(super) fn take_free_name(base: &str, taken: &mut Names) -> String {
    let mut name = base.to_owned();
    let mut number = 1;
    while is_builtin(&name) || taken.contains(&name) {
        number += 1;
        name = format!("{base}_{number}");
    }

    taken.insert(name.clone());
    name
}

/// Renames each global variable or helper that is shadowed by a parameter or local variable of the function `name`, so
/// that the function can refer to it. A name that occurs in the example calls `examples` is not changed.
pub fn unshadowed(program: &str, name: &str, examples: &[&str]) -> String {
    rewritten(program, |module| {
        let Some(function_statement) = statement_of_function(module, name) else { return program.to_owned() };
        let mut edits = Vec::new();
        // Most programs hide nothing, so the taken names are collected only when they are needed.
        let mut taken = None;

        for definition in &module.statements {
            let Some((old_name, preferred_name)) = old_and_preferred_name(definition.node, name) else { continue };
            if !has_local(function_statement, old_name) {
                continue;
            }

            let in_examples: Names = examples.iter().flat_map(|example| mentioned(example)).collect();
            if let Some(ranges) = global_occurrences(module, old_name, definition, function_statement)
                && !in_examples.contains(old_name)
            {
                let taken = taken.get_or_insert_with(|| &all_names(module) | &in_examples);
                let new_name = take_free_name(&preferred_name, taken);
                edits.extend(ranges.into_iter().map(|range| (range, new_name.clone())));
            }
        }
        edited(program, edits)
    })
}

fn statement_of_function<'m, 'a>(module: &'m Module<'a>, name: &str) -> Option<&'m Statement<'a>> {
    let def = function(module, name)?;
    module.statements.iter().find(|statement| statement.node.range() == def.range())
}

/// If the statement defines a variable or a helper, returns its name and the base for a new name. A variable is renamed
/// in uppercase.
fn old_and_preferred_name<'a>(statement: &'a Stmt, function_name: &str) -> Option<(&'a str, String)> {
    if let Some((variable, _)) = assignment(statement) {
        return Some((variable, variable.to_uppercase()));
    }

    let helper = statement.as_function_def_stmt().filter(|def| def.name.as_str() != function_name)?;
    Some((helper.name.as_str(), helper.name.to_string()))
}

fn has_local(statement: &Statement, name: &str) -> bool {
    statement.facts().local_names.iter().any(|local| local == name)
}

/// Returns the ranges where `name` refers to the global that `definition` binds. Returns `None` if renaming is not
/// safe: another statement binds the name too, or a statement might use the name both for the global and for something
/// else.
fn global_occurrences<'a>(
    module: &Module<'a>,
    name: &str,
    definition: &Statement<'a>,
    function_statement: &Statement<'a>,
) -> Option<Vec<TextRange>> {
    let mut ranges = Vec::new();
    for statement in &module.statements {
        let is_definition = std::ptr::eq(statement, definition);
        if !is_definition && statement.bound_names(module.source).contains(&name) {
            return None;
        }
        if !is_definition && !reads(statement).contains(name) {
            continue;
        }

        let in_statement = match statement.node {
            Stmt::FunctionDef(def) if std::ptr::eq(statement, function_statement) => {
                global_occurrences_in_header(module, def, name)?
            }
            _ if has_local(statement, name) => return None,
            node => occurrences(module, name, node.range()),
        };

        // A name before `=` may be the keyword of an argument, which must not be renamed. The first occurrence in the
        // definition is skipped, because it is the name that is being defined.
        let mut uses = in_statement.iter().skip(if is_definition { 1 } else { 0 });
        if uses.any(|range| is_followed_by_equals(module, *range)) {
            return None;
        }
        ranges.extend(in_statement);
    }
    Some(ranges)
}

/// Returns the occurrences of `name` in the defaults, annotations and decorators of a function, where it is global.
///
/// Returns `None` unless the name is a parameter. If only an inner scope binds it, the body may read the global as
/// well.
fn global_occurrences_in_header(module: &Module, def: &StmtFunctionDef, name: &str) -> Option<Vec<TextRange>> {
    if !def.parameters.includes(name) {
        return None;
    }

    let in_parameters =
        def.parameters.iter().flat_map(|parameter| parameter.default().into_iter().chain(parameter.annotation()));
    let decorators = def.decorator_list.iter().map(|decorator| &decorator.expression);
    let expressions = in_parameters.chain(decorators).chain(def.returns.as_deref());
    Some(expressions.flat_map(|expression| occurrences(module, name, expression.range())).collect())
}

fn occurrences(module: &Module, name: &str, range: TextRange) -> Vec<TextRange> {
    name_tokens(module, range).into_iter().filter(|token| token.name == name).map(|token| token.range).collect()
}

fn is_followed_by_equals(module: &Module, range: TextRange) -> bool {
    module.tokens.after(range.end()).first().is_some_and(|next| next.kind() == TokenKind::Equal)
}
