//! Finds the statements of a module that one of its functions needs. They are the *context* of the function: with them in
//! front, it runs on its own.

use std::{cell::OnceCell, collections::BTreeSet};

use foldhash::{HashMap, HashSet};
use ruff_python_ast::{
    Expr, Stmt,
    visitor::{self, Visitor},
};

use super::{
    Definition, Module,
    changes::changed_names,
    imports::{AllowedImports, Import, imports_of},
    scope::defined_names,
};

/// What a function needs from its module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependencies {
    /// Global names that the function reads, without builtins, sorted.
    pub free: Vec<String>,
    /// Global names that the function or its context reads and that the context cannot define, sorted. They are undefined,
    /// defined twice, or from imports that are not allowed. Of a module that is allowed only in part, these are the full
    /// names that are not allowed.
    pub missing: Vec<String>,
    /// Lines of the context's statements, ascending.
    pub context_lines: Vec<u32>,
    /// Lines of context statements that use the function while they run. They fail, because the context runs before it.
    pub circular_lines: Vec<u32>,
    /// Whether the search stopped early because the context became too long.
    pub is_truncated: bool,
    /// Indices of the context's statements, ascending.
    pub(super) context: Vec<usize>,
}

/// The names that a module binds.
#[derive(Debug)]
pub struct Bindings<'m, 'a> {
    pub(super) module: &'m Module<'a>,
    pub(super) allowed_imports: &'m AllowedImports,
    /// Index of the statement that defines a name. None if the name is bound twice, or cannot be part of a context.
    pub(super) defining_statements: HashMap<&'m str, Option<usize>>,
    /// The import that binds a name. If there are several, it is one that is not allowed, or else the first.
    pub(super) imports: HashMap<&'m str, Import>,
    /// What each statement uses of imports, found when it is first needed.
    pub(super) imported_names: Vec<OnceCell<Vec<ImportedName>>>,
    /// The names whose values the module changes later.
    pub(super) changed_names: HashSet<&'m str>,
}

impl<'a> Module<'a> {
    /// Collects the names that the module binds. This visits all statements: call it once for each module.
    pub fn bindings<'m>(&'m self, allowed_imports: &'m AllowedImports) -> Bindings<'m, 'a> {
        let (mut defining_statements, mut imports) = (HashMap::<&str, Option<usize>>::default(), HashMap::default());
        for (index, statement) in self.statements.iter().enumerate() {
            let mut defined = defined_names(statement.node);
            for (name, import) in imports_of(statement.node, allowed_imports) {
                if import.is_allowed {
                    imports.entry(name).or_insert(import);
                } else {
                    defined.clear();
                    imports.insert(name, import);
                }
            }
            for name in statement.bound_names(self.source) {
                let definition = defined.contains(&name).then_some(index);
                defining_statements.entry(name).and_modify(|known| *known = None).or_insert(definition);
            }
        }
        // With all imports allowed, the caller only asks whether names are defined. A model's code may repeat an import.
        if allowed_imports.has_all {
            let is_repeated = |name: &str| imports.contains_key(name) && defining_statements[name].is_none();
            for (name, (index, _)) in self.repeated_imports(allowed_imports, is_repeated) {
                defining_statements.insert(name, Some(index));
            }
        }
        if allowed_imports.is_broad {
            defining_statements.extend(self.names_hidden_by_star_imports().into_iter().map(|name| (name, None)));
        }
        let changed_names = changed_names(self.statements.iter().map(|it| it.node));
        let imported_names = self.statements.iter().map(|_| OnceCell::new()).collect();
        Bindings { module: self, allowed_imports, defining_statements, imports, imported_names, changed_names }
    }
}

/// Indices of the context's statements, followed by that of the function itself.
pub(super) fn program_statements(
    definition: &Definition,
    dependencies: Option<&Dependencies>,
) -> impl Iterator<Item = usize> {
    let context = dependencies.map_or(&[][..], |dependencies| &dependencies.context);
    context.iter().copied().chain([definition.index])
}

impl Bindings<'_, '_> {
    /// Finds everything that `definition` needs, directly or indirectly.
    ///
    /// The search stops after `max_statements`, so that long chains of functions do not take quadratic time.
    pub fn needs(&self, definition: &Definition, max_statements: usize) -> Dependencies {
        let (mut missing, mut context) = (BTreeSet::new(), BTreeSet::new());
        let mut pending = vec![definition.index];
        while context.len() <= max_statements
            && let Some(reader) = pending.pop()
        {
            let mut needed = Vec::new();
            for name in self.global_reads(reader).filter(|name| *name != definition.name) {
                match self.defining_statements.get(name).copied().flatten() {
                    Some(index) => needed.push(index),
                    None => _ = missing.insert(name),
                }
            }
            pending.extend(needed.into_iter().filter(|index| *index != definition.index && context.insert(*index)));
        }
        let mut missing: BTreeSet<String> = missing.into_iter().map(str::to_owned).collect();
        if self.allowed_imports.allows_further_names() {
            let used = context.iter().copied().chain([definition.index]);
            // Names from imports that are not allowed are in `missing` already.
            let used = used.flat_map(|index| self.imported_names(index)).filter(|name| name.is_import_allowed);
            let used = used.map(|name| name.full_name.clone());
            missing.extend(used.filter(|name| !self.allowed_imports.allows_name(name)));
        }
        let lines: BTreeSet<u32> = context.iter().map(|index| self.module.statement_line(*index)).collect();
        let reads_function =
            |index: &&usize| self.module.statement(**index).facts().free_names.get(&*definition.name) == Some(&true);
        let circular = context.iter().filter(reads_function);
        Dependencies {
            free: self
                .module
                .statement(definition.index)
                .facts()
                .free_names
                .keys()
                .map(|name| name.to_string())
                .collect(),
            missing: missing.into_iter().collect(),
            context_lines: lines.into_iter().collect(),
            circular_lines: circular.map(|index| self.module.statement_line(*index)).collect(),
            is_truncated: context.len() > max_statements,
            context: context.into_iter().collect(),
        }
    }

    /// The names of the module that a statement reads. With `--collect broad`, these include builtins that the module
    /// replaces, as `from numpy import sum` does.
    fn global_reads(&self, index: usize) -> impl Iterator<Item = &str> {
        let facts = self.module.statement(index).facts();
        let is_replaced = |name: &&str| self.allowed_imports.is_broad && self.defining_statements.contains_key(name);
        facts.free_names.keys().map(|name| &**name).chain(facts.builtins.iter().map(|name| &**name).filter(is_replaced))
    }

    /// The flag of `collect` that would allow all names that a function lacks, if one flag is enough.
    pub fn flag_for(&self, definition: &Definition, dependencies: &Dependencies) -> Option<String> {
        let is_rejected_import = |name: &String| self.imports.get(&**name).is_some_and(|import| !import.is_allowed);
        if !dependencies.missing.iter().all(is_rejected_import) {
            return None;
        }
        let reads_missing_name = |index: &usize| {
            let free_names = &self.module.statement(*index).facts().free_names;
            dependencies.missing.iter().any(|name| free_names.contains_key(&**name))
        };
        let readers = program_statements(definition, Some(dependencies)).filter(reads_missing_name);
        let used: HashSet<&str> =
            readers.flat_map(|index| self.imported_names(index)).map(|name| &*name.full_name).collect();
        let lacking = used.into_iter().filter(|name| !self.allowed_imports.allows_name(name));
        AllowedImports::flag_for(lacking)
    }

    /// The source of a function's context, in file order.
    ///
    /// If it has annotations, it starts with the module's `from __future__ import annotations`, if there is one.
    pub fn context(&self, dependencies: &Dependencies) -> String {
        let statements = &self.module.statements;
        let mut context: BTreeSet<usize> = dependencies.context.iter().copied().collect();
        if context.iter().any(|index| self.module.statement(*index).facts().has_annotation) {
            context.extend(statements.iter().position(|statement| postpones_annotations(statement.node)));
        }
        context.into_iter().map(|index| self.module.statement_source(index)).collect()
    }
}

/// Whether this is `from __future__ import annotations`.
pub(super) fn postpones_annotations(statement: &Stmt) -> bool {
    matches!(statement, Stmt::ImportFrom(import)
        if import.module.as_ref().is_some_and(|module| module.as_str() == "__future__")
            && import.names.iter().any(|alias| alias.name.as_str() == "annotations"))
}

impl Bindings<'_, '_> {
    /// The imported modules, functions and classes that a statement uses.
    pub(super) fn imported_names(&self, index: usize) -> &[ImportedName] {
        // Several functions may have the same large class in their context.
        self.imported_names[index].get_or_init(|| {
            let mut visitor = ImportVisitor { bindings: self, found: Vec::new() };
            visitor.visit_stmt(self.module.statement(index).node);
            visitor.found
        })
    }

    /// What a name means if an import binds it. `None` if the module binds the name again.
    pub(super) fn imported(&self, name: &str) -> Option<ImportedName> {
        let import = self.imports.get(name)?;
        let is_known = !import.is_allowed || self.defining_statements.get(name)?.is_some();
        is_known.then(|| ImportedName { full_name: import.full_name(), is_import_allowed: import.is_allowed })
    }
}

/// An imported module, function or class.
#[derive(Debug)]
pub(super) struct ImportedName {
    pub full_name: String,
    /// Whether a context may contain the import.
    pub is_import_allowed: bool,
}

/// Finds the imported names that a statement uses.
struct ImportVisitor<'b, 'a> {
    bindings: &'b Bindings<'b, 'a>,
    found: Vec<ImportedName>,
}

impl ImportVisitor<'_, '_> {
    /// What an expression like `a.b.c` means, if `a` is imported.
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
