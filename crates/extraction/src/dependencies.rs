//! Finds the context of a function in its module. With these statements in front, the function runs on its own.

use std::collections::BTreeSet;

use foldhash::HashSet;
use python::imports::AllowedImports;
use ruff_python_ast::Stmt;

use super::Definition;
use crate::bindings::Bindings;

/// What a function needs from its module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependencies {
    /// The global names that the function reads, without builtins, sorted.
    pub free: Vec<String>,
    /// The global names that the function or its context reads and that the context cannot define, sorted. They are
    /// undefined, defined twice, or from imports that are not allowed. If a module is allowed only in part, the list
    /// has the full names of the forbidden parts that the code uses, such as `os.remove`.
    pub missing: Vec<String>,
    /// The lines of the context's statements, ascending.
    pub context_lines: Vec<u32>,
    /// The lines of context statements that use the function as soon as they run, and not only inside a function body.
    /// These statements would fail, because the context runs before the function is defined.
    pub circular_lines: Vec<u32>,
    /// Whether the search stopped early because the context became too long.
    pub is_truncated: bool,
    /// The indices of the context's statements, ascending.
    pub(super) context: Vec<usize>,
}

/// Returns the indices of the context's statements, followed by the index of the function itself.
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
        let (context, mut missing) = self.follow_reads(definition, max_statements);
        if self.allowed_imports.allows_further_names() {
            for index in context.iter().copied().chain([definition.index]) {
                missing.extend(self.forbidden_parts_of_imports(index));
            }
        }

        let line_of = |index: &usize| self.module.statement_line(*index);
        let context_lines: BTreeSet<u32> = context.iter().map(line_of).collect();
        let circular_statements = context.iter().filter(|index| self.reads_while_running(**index, &definition.name));
        let free_names = &self.module.statement(definition.index).facts().free_names;

        Dependencies {
            free: free_names.keys().map(|name| name.to_string()).collect(),
            missing: missing.into_iter().collect(),
            context_lines: context_lines.into_iter().collect(),
            circular_lines: circular_statements.map(line_of).collect(),
            is_truncated: context.len() > max_statements,
            context: context.into_iter().collect(),
        }
    }

    /// Follows each name that the function reads to the statement that defines it, and continues from there. Returns
    /// the indices of these statements, and the names that have no usable definition.
    fn follow_reads(&self, definition: &Definition, max_statements: usize) -> (BTreeSet<usize>, BTreeSet<String>) {
        let mut context = BTreeSet::new();
        let mut missing = BTreeSet::new();
        let mut pending = vec![definition.index];

        while context.len() <= max_statements
            && let Some(reader) = pending.pop()
        {
            for name in self.global_reads(reader).filter(|name| *name != definition.name) {
                let Some(index) = self.defining_statements.get(name).copied().flatten() else {
                    missing.insert(name);
                    continue;
                };
                if index != definition.index && !context.contains(&index) {
                    context.insert(index);
                    pending.push(index);
                }
            }
        }
        (context, missing.into_iter().map(str::to_owned).collect())
    }

    /// Returns the global names that a statement reads. These include builtins that the module replaces, as
    /// `from numpy import sum` does.
    fn global_reads(&self, index: usize) -> impl Iterator<Item = &str> {
        let facts = self.module.statement(index).facts();
        let is_replaced = |name: &&str| {
            self.allowed_imports.follows_replaced_builtins() && self.defining_statements.contains_key(name)
        };

        let replaced_builtins = facts.builtins.iter().map(|name| &**name).filter(is_replaced);
        facts.free_names.keys().map(|name| &**name).chain(replaced_builtins)
    }

    /// Returns the forbidden names that a statement uses through an allowed import, such as `os.remove` after
    /// `import os`. Imports that are not allowed at all are left out, because their names count as missing already.
    fn forbidden_parts_of_imports(&self, index: usize) -> impl Iterator<Item = String> {
        self.imported_names(index)
            .iter()
            .filter(|name| name.is_import_allowed && !self.allowed_imports.allows_name(&name.full_name))
            .map(|name| name.full_name.clone())
    }

    /// Whether a statement reads `name` as soon as it runs, and not only inside a function that it defines.
    fn reads_while_running(&self, index: usize, name: &str) -> bool {
        // `free_names` tells for each name whether it is read at once.
        self.module.statement(index).facts().free_names.get(name) == Some(&true)
    }

    /// Returns the flag of `collect` that would allow all names that a function lacks, if one flag is enough.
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

    /// Returns the source of a function's context, in file order.
    ///
    /// If the context has annotations, it starts with the module's `from __future__ import annotations`, if there is
    /// one.
    pub fn context(&self, dependencies: &Dependencies) -> String {
        let statements = &self.module.statements;
        let mut context: BTreeSet<usize> = dependencies.context.iter().copied().collect();

        let has_annotations = context.iter().any(|index| statements[*index].facts().has_annotation);
        if has_annotations {
            context.extend(statements.iter().position(|statement| postpones_annotations(statement.node)));
        }

        context.into_iter().map(|index| self.module.statement_source(index)).collect()
    }
}

/// Whether the statement is `from __future__ import annotations`.
pub(super) fn postpones_annotations(statement: &Stmt) -> bool {
    let Stmt::ImportFrom(import) = statement else { return false };
    import.module.as_deref() == Some("__future__")
        && import.names.iter().any(|alias| alias.name.as_str() == "annotations")
}
