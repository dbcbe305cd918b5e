//! Finds the names whose meaning `from MODULE import *` may have changed.

use foldhash::HashSet;
use ruff_python_ast::{Stmt, StmtImportFrom};

use super::{Module, statement::contains_statement};

/// The builtins that numerical modules often replace.
const NUMERICAL_BUILTINS: [&str; 9] = ["abs", "all", "any", "divmod", "max", "min", "pow", "round", "sum"];

impl Module<'_> {
    /// The public names that are bound before a star import, and the builtins that it probably replaces.
    pub(super) fn names_hidden_by_star_imports(&self) -> HashSet<&str> {
        let last_star_import = |is_wanted: &dyn Fn(&str, &StmtImportFrom) -> bool| {
            let is_match = |it: &Stmt| {
                it.as_import_from_stmt()
                    .is_some_and(|it| &it.names[0].name == "*" && is_wanted(it.module.as_deref().unwrap_or(""), it))
            };
            let is_definition = |it: &Stmt| it.is_function_def_stmt() || it.is_class_def_stmt();
            self.statements.iter().rposition(|it| !is_definition(it.node) && contains_statement(it.node, &is_match))
        };
        let mut hidden = HashSet::default();
        // A module such as `_heapq` has faster versions of the same functions.
        let Some(last) = last_star_import(&|module, import| import.level > 0 || !module.starts_with('_')) else {
            return hidden;
        };
        if last_star_import(&|module, import| import.level > 0 || matches!(module, "numpy" | "pylab" | "scipy"))
            .is_some()
        {
            hidden.extend(NUMERICAL_BUILTINS);
        }
        hidden.extend(last_star_import(&|module, _| module == "math").map(|_| "pow"));
        // The name of a module means the same everywhere.
        for (index, statement) in self.statements.iter().enumerate().filter(|(_, it)| !it.node.is_import_stmt()) {
            for name in statement.bound_names(self.source).into_iter().filter(|name| !name.starts_with('_')) {
                _ = if index < last { hidden.insert(name) } else { hidden.remove(name) };
            }
        }
        hidden
    }
}
