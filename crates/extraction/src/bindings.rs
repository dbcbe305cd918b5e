//! Finds out what each top-level name of a module is bound to, and which imported names a statement uses.

use std::cell::OnceCell;

use foldhash::HashMap;
use python::{
    Module,
    imports::{AllowedImports, Import, imports_of},
    scope::defined_names,
};
use ruff_python_ast::{
    Expr,
    visitor::{self, Visitor},
};

/// The names that a module binds.
#[derive(Debug)]
pub struct Bindings<'m, 'a> {
    /// The module that binds them.
    pub module: &'m Module<'a>,
    /// The imports that may be copied in front of a function.
    pub allowed_imports: &'m AllowedImports,
    /// For each name, the index of the statement that defines it. The value is `None` if the name is bound twice, or if
    /// its statement cannot be copied into another program.
    pub defining_statements: HashMap<&'m str, Option<usize>>,
    /// The import that binds each name. If several imports bind the name, a forbidden one takes precedence. Otherwise
    /// the first is kept.
    pub imports: HashMap<&'m str, Import>,
    /// For each statement, the imported names that it uses. They are found when they are first needed.
    imported_names: Vec<OnceCell<Vec<ImportedName>>>,
}

/// An imported module, function or class.
#[derive(Debug)]
pub struct ImportedName {
    pub full_name: String,
    /// Whether the import may be copied in front of a function.
    pub is_import_allowed: bool,
}

impl<'m, 'a> Bindings<'m, 'a> {
    /// Collects the names that the module binds. This visits all statements, so call it only once for each module.
    pub fn of(module: &'m Module<'a>, allowed_imports: &'m AllowedImports) -> Self {
        let mut bindings = Self {
            module,
            allowed_imports,
            defining_statements: HashMap::default(),
            imports: HashMap::default(),
            imported_names: module.statements.iter().map(|_| OnceCell::new()).collect(),
        };
        for index in 0..module.statements.len() {
            bindings.add_statement(index);
        }

        // With all imports allowed, the caller only asks whether names are defined. A model's code may repeat an
        // import, and that must not make the name count as bound twice.
        if allowed_imports.allows_all {
            bindings.accept_repeated_imports();
        }
        if allowed_imports.follows_replaced_builtins() {
            for name in module.names_hidden_by_star_imports() {
                bindings.defining_statements.insert(name, None);
            }
        }
        bindings
    }
}

impl Bindings<'_, '_> {
    fn add_statement(&mut self, index: usize) {
        let module = self.module;
        let statement = module.statement(index);

        let mut copyable_names = defined_names(statement.node);
        for (name, import) in imports_of(statement.node, self.allowed_imports) {
            if import.is_allowed {
                self.imports.entry(name).or_insert(import);
            } else {
                // One forbidden import keeps the whole statement from being copied.
                copyable_names.clear();
                self.imports.insert(name, import);
            }
        }

        for name in statement.bound_names(module.source) {
            let definition = copyable_names.contains(&name).then_some(index);
            // A name that is bound a second time has no defining statement.
            self.defining_statements.entry(name).and_modify(|earlier| *earlier = None).or_insert(definition);
        }
    }

    /// If the module imports a name several times with the same meaning, records the first import as its defining
    /// statement.
    fn accept_repeated_imports(&mut self) {
        let module = self.module;
        let is_repeated = |name: &str| self.imports.contains_key(name) && self.defining_statements[name].is_none();
        for (name, repeated) in module.repeated_imports(self.allowed_imports, is_repeated) {
            self.defining_statements.insert(name, Some(repeated.first_index));
        }
    }

    /// Returns the imported modules, functions and classes that a statement uses.
    pub fn imported_names(&self, index: usize) -> &[ImportedName] {
        // The result is kept, because several functions may need the same large class.
        self.imported_names[index].get_or_init(|| {
            let mut visitor = ImportVisitor { bindings: self, found: Vec::new() };
            visitor.visit_stmt(self.module.statement(index).node);
            visitor.found
        })
    }

    /// Returns what an import binds to `name`. Returns `None` if no import binds the name, or if an allowed import does
    /// and the module binds the name again.
    pub fn imported(&self, name: &str) -> Option<ImportedName> {
        let import = self.imports.get(name)?;
        if import.is_allowed && self.defining_statements.get(name)?.is_none() {
            return None;
        }
        Some(ImportedName { full_name: import.full_name(), is_import_allowed: import.is_allowed })
    }
}

/// Finds the imported names that a statement uses.
struct ImportVisitor<'b, 'a> {
    bindings: &'b Bindings<'b, 'a>,
    found: Vec<ImportedName>,
}

impl ImportVisitor<'_, '_> {
    /// Returns what an expression like `a.b.c` means, if `a` is imported.
    fn imported(&self, expression: &Expr) -> Option<ImportedName> {
        match expression {
            Expr::Name(name) => self.bindings.imported(&name.id),
            Expr::Attribute(attribute) => {
                let mut imported = self.imported(&attribute.value)?;
                imported.full_name.extend([".", &attribute.attr]);
                Some(imported)
            }
            _ => None,
        }
    }
}

impl<'a> Visitor<'a> for ImportVisitor<'_, '_> {
    fn visit_expr(&mut self, expression: &'a Expr) {
        match self.imported(expression) {
            Some(imported) => self.found.push(imported),
            None => visitor::walk_expr(self, expression),
        }
    }
}
