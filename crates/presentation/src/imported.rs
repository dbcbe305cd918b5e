//! Reads and writes import statements, name by name.

use std::collections::BTreeSet;

use python::{Module, statement::is_import, syntax::Names, with_module};
use ruff_python_ast::Stmt;

/// One name of an import statement: `import name as alias`, or `from module import name as alias`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ImportItem {
    /// The module after `from`, with the dots of a relative import.
    pub from: Option<String>,
    /// The name after `import`.
    pub name: String,
    /// The name after `as`. This is `None` if there is no alias, or if the alias only repeats `name`.
    pub alias: Option<String>,
}

impl ImportItem {
    /// Returns one item for each name that a statement imports. The list is empty if the statement is not an import.
    pub fn of(statement: &Stmt) -> Vec<Self> {
        let (from, items) = match statement {
            Stmt::Import(import) => (None, &import.names),
            Stmt::ImportFrom(import) => {
                let dots = ".".repeat(import.level as usize);
                (Some(dots + import.module.as_deref().unwrap_or_default()), &import.names)
            }
            _ => return Vec::new(),
        };

        items
            .iter()
            .map(|item| Self {
                from: from.clone(),
                name: item.name.to_string(),
                alias: item.asname.as_deref().filter(|alias| *alias != item.name.as_str()).map(str::to_owned),
            })
            .collect()
    }

    /// Returns the names of all top-level imports.
    pub fn all(module: &Module) -> Vec<Self> {
        module.statements.iter().flat_map(|statement| Self::of(statement.node)).collect()
    }

    /// Returns the variable that the import binds. For `import a.b`, that is `a`.
    pub fn bound_name(&self) -> &str {
        self.alias.as_deref().unwrap_or_else(|| self.name.split('.').next().unwrap_or_default())
    }

    pub(crate) fn module(&self) -> &str {
        self.from.as_deref().unwrap_or(&self.name)
    }

    pub(crate) fn is_future(&self) -> bool {
        self.from.as_deref() == Some("__future__")
    }

    pub(crate) fn is_star(&self) -> bool {
        self.name == "*"
    }

    /// Whether the two imports bind one name to different things. `import a.b` and `import a.c` do not.
    pub fn clashes_with(&self, other: &Self) -> bool {
        let binds_package = |import: &Self| import.from.is_none() && import.alias.is_none();
        let bind_same_thing = self == other || (binds_package(self) && binds_package(other));
        self.bound_name() == other.bound_name() && !bind_same_thing
    }
}

/// What the global names of a program stand for.
#[derive(Default)]
pub(super) struct GlobalNames {
    pub imports: Vec<ImportItem>,
    /// The names that are bound by top-level statements other than imports.
    pub defined: Names,
}

impl GlobalNames {
    pub fn of(program: &str) -> Self {
        let names = with_module(program, |module| {
            let definitions = module.statements.iter().filter(|statement| !is_import(statement.node));
            let defined = definitions.flat_map(|statement| statement.bound_names(program)).map(str::to_owned).collect();
            Self { imports: ImportItem::all(module), defined }
        });
        names.unwrap_or_default()
    }

    /// Whether the import would give one of the names another meaning.
    pub fn clashes_with(&self, import: &ImportItem) -> bool {
        self.defined.contains(import.bound_name()) || self.imports.iter().any(|present| present.clashes_with(import))
    }
}

/// Writes sorted import statements, with one line for each module. The imports from `__future__` come first.
pub(super) fn import_statements(imports: impl IntoIterator<Item = ImportItem>) -> String {
    let sorted: BTreeSet<ImportItem> = imports.into_iter().collect();
    let (from_future, others): (Vec<_>, Vec<_>) = sorted.into_iter().partition(ImportItem::is_future);

    let mut text = String::new();
    // The module of the last line, if that line is a `from` import to which more names can be added.
    let mut open_module = None;
    for ImportItem { from, name, alias } in from_future.into_iter().chain(others) {
        let item = match alias {
            Some(alias) => format!("{name} as {alias}"),
            None => name,
        };

        match &from {
            None => text += &format!("import {item}\n"),
            Some(_) if from == open_module => {
                // The name goes before the line break.
                text.pop();
                text += &format!(", {item}\n");
            }
            Some(module) => text += &format!("from {module} import {item}\n"),
        }
        // No name may follow the `*` of a star import.
        open_module = if item == "*" { None } else { from };
    }
    text
}
