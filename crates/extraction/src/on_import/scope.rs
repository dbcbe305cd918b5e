//! Lists what the global names of a module stand for, before any of its code is followed.

use foldhash::HashMap;
use python::{AllowedImports, Module, imports_of, stdlib, syntax::assignment};
use ruff_python_ast::{
    Expr, Stmt,
    statement_visitor::{self, StatementVisitor},
};

use super::{library, mutability::Mutability};

/// The global names of a module.
#[derive(Default)]
pub(super) struct GlobalScope<'a> {
    /// The full name of each imported thing, such as `numpy` for `np`.
    pub imports: HashMap<&'a str, String>,
    /// The functions and classes of each name, also those under `if` or `try`.
    pub definitions: HashMap<&'a str, Vec<&'a Stmt>>,
    /// The values that can be copied, which are those whose names are bound once.
    pub mutability: HashMap<&'a str, Mutability>,
    /// How many top-level statements bind each name.
    binders: HashMap<&'a str, usize>,
    /// The module from which undefined names are taken to come.
    star_module: Option<&'a str>,
}

impl<'a> GlobalScope<'a> {
    pub fn of(module: &'a Module) -> Self {
        let mut scope = Self::default();
        for statement in &module.statements {
            scope.visit_stmt(statement.node);
            for name in statement.bound_names(module.source) {
                *scope.binders.entry(name).or_default() += 1;
            }
        }

        for statement in &module.statements {
            let (name, mutability) = match statement.node {
                Stmt::FunctionDef(def) => (def.name.as_str(), Mutability::of_definition(statement.node)),
                Stmt::ClassDef(class) => (class.name.as_str(), Mutability::Class),
                node if let Some((name, value)) = assignment(node) => (name, scope.mutability_of(value)),
                _ => continue,
            };
            if scope.binders.get(name) == Some(&1) {
                scope.mutability.insert(name, mutability);
            }
        }
        scope
    }

    pub fn add_imports(&mut self, statement: &'a Stmt) {
        for (name, import) in imports_of(statement, &AllowedImports::all()) {
            if name != "*" {
                self.imports.entry(name).or_insert_with(|| import.full_name());
            }
        }
    }

    /// Adds the variable of a top-level comprehension or lambda. It counts as a global one.
    pub fn add_variable(&mut self, name: &'a str) {
        self.binders.entry(name).or_default();
    }

    /// Returns the functions and classes of this name, if nothing else binds it.
    pub fn only_definitions(&self, name: &str) -> Option<&[&'a Stmt]> {
        let definitions = self.definitions.get(name)?;
        let is_assigned_too = self.binders.get(name).is_some_and(|count| *count > definitions.len());
        (!is_assigned_too).then_some(definitions)
    }

    /// Returns the full name of something that the module does not define, such as `builtins.len` or `os.path.join`.
    pub fn path_of(&self, expression: &Expr) -> Option<String> {
        match expression {
            Expr::Name(name) => self.path_of_name(&name.id),
            Expr::Attribute(attribute) => Some([&self.path_of(&attribute.value)?, ".", &attribute.attr].concat()),
            _ => None,
        }
    }

    fn path_of_name(&self, name: &str) -> Option<String> {
        if let Some(path) = self.imports.get(name) {
            return (!self.definitions.contains_key(name)).then(|| path.clone());
        }
        if self.binders.contains_key(name) {
            return None;
        }

        match name {
            "__builtins__" => Some("builtins".to_owned()),
            _ if stdlib::is_builtin(name) => Some(["builtins.", name].concat()),
            _ => Some([self.star_module?, ".", name].concat()),
        }
    }
}

impl<'a> StatementVisitor<'a> for GlobalScope<'a> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::FunctionDef(def) => self.definitions.entry(&def.name).or_default().push(statement),
            Stmt::ClassDef(class) => self.definitions.entry(&class.name).or_default().push(statement),
            Stmt::ImportFrom(import) if import.names.iter().any(|alias| alias.name.as_str() == "*") => {
                // Of several such imports, the one with settings matters. Any other is unknown code, called `*`.
                match import.module.as_deref() {
                    Some(module) if library::is_standard_with_settings(module) => self.star_module = Some(module),
                    _ => _ = self.star_module.get_or_insert("*"),
                }
            }
            Stmt::Import(_) | Stmt::ImportFrom(_) => self.add_imports(statement),
            _ => statement_visitor::walk_stmt(self, statement),
        }
    }
}
