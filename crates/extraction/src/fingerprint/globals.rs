//! Records what the global names of a program mean: which statement defines each, or what it imports.

use foldhash::HashMap;
use python::{
    scope::{self, imported_name},
    statement::is_import,
    syntax::variable,
};
use ruff_python_ast::{Stmt, StmtClassDef};

#[derive(Default)]
pub(super) struct Globals<'a> {
    /// The last statement that defines each name.
    pub definitions: HashMap<&'a str, &'a Stmt>,
    /// The full name of each imported name, such as `math.sqrt` for `sqrt`.
    pub imports: HashMap<&'a str, String>,
    /// The class around the function that is being written, if that is a method.
    pub class: Option<&'a StmtClassDef>,
}

impl<'a> Globals<'a> {
    pub fn of(statements: impl Iterator<Item = &'a Stmt>) -> Self {
        let mut globals = Self::default();
        for node in statements {
            if is_import(node) {
                globals.imports.extend(full_names(node));
            } else {
                globals.definitions.extend(defined_names(node).into_iter().map(|name| (name, node)));
            }
        }
        globals
    }

    /// Returns the method or constant with this name in the class around the function.
    pub fn member(&self, name: &str) -> Option<&'a Stmt> {
        self.class?.body.iter().rfind(|member| defined_names(member).contains(&name))
    }
}

/// Returns the names that a statement defines. Unlike [`scope::defined_names`], this includes the names in `A = B = 0`
/// and `A, B = 0, 9`.
pub(super) fn defined_names(node: &Stmt) -> Vec<&str> {
    let Stmt::Assign(assignment) = node else { return scope::defined_names(node) };

    let mut names = Vec::new();
    for target in &assignment.targets {
        let parts = target.as_tuple_expr().map_or(std::slice::from_ref(target), |tuple| &tuple.elts);
        names.extend(parts.iter().filter_map(variable));
    }
    names
}

/// Returns the names that an import binds, each with its full name.
pub(super) fn full_names(node: &Stmt) -> Vec<(&str, String)> {
    let (aliases, module) = match node {
        Stmt::Import(import) => (&import.names[..], None),
        Stmt::ImportFrom(import) => (&import.names[..], Some(import.module.as_deref().unwrap_or_default())),
        _ => return Vec::new(),
    };

    let mut names = Vec::new();
    for alias in aliases {
        let bound = imported_name(alias);
        let full = match module {
            Some(module) => format!("{module}.{}", alias.name),
            None if alias.asname.is_some() => alias.name.to_string(),
            // `import a.b` binds `a`, which means the package `a`.
            None => bound.to_owned(),
        };
        names.push((bound, full));
    }
    names
}
