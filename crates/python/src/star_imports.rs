//! Finds the names whose meaning `from MODULE import *` may have changed.

use foldhash::HashSet;
use ruff_python_ast::{Stmt, StmtImportFrom};

use super::{Module, statement::contains_statement};

/// The builtins that numerical modules often replace.
pub const NUMERICAL_BUILTINS: [&str; 9] = ["abs", "all", "any", "divmod", "max", "min", "pow", "round", "sum"];

impl Module<'_> {
    /// Returns the public names that are bound only before the last star import, and the builtins that star imports
    /// probably replace.
    pub fn names_hidden_by_star_imports(&self) -> HashSet<&str> {
        let mut hidden = HashSet::default();
        let Some(star_index) = self.last_star_import(may_change_meanings) else { return hidden };

        if self.last_star_import(may_be_numerical).is_some() {
            hidden.extend(NUMERICAL_BUILTINS);
        }
        // `math.pow` is the only function of `math` with the name of a builtin.
        if self.last_star_import(|import| module_of(import) == "math").is_some() {
            hidden.insert("pow");
        }

        for (index, statement) in self.statements.iter().enumerate() {
            // The name of a module, as in `import os`, means the same everywhere.
            if statement.node.is_import_stmt() {
                continue;
            }

            for name in statement.bound_names(self.source).into_iter().filter(|name| !name.starts_with('_')) {
                if index < star_index {
                    hidden.insert(name);
                } else {
                    hidden.remove(name);
                }
            }
        }
        hidden
    }

    /// Returns the index of the last statement that has a wanted star import, outside of functions and classes.
    fn last_star_import(&self, is_wanted: impl Fn(&StmtImportFrom) -> bool) -> Option<usize> {
        let is_wanted_star_import = |node: &Stmt| {
            node.as_import_from_stmt().is_some_and(|import| &import.names[0].name == "*" && is_wanted(import))
        };
        self.statements.iter().rposition(|statement| {
            let is_definition = statement.node.is_function_def_stmt() || statement.node.is_class_def_stmt();
            !is_definition && contains_statement(statement.node, &is_wanted_star_import)
        })
    }
}

/// Whether a star import may give names another meaning. A module such as `_heapq` does not, because it only has faster
/// versions of the same functions.
fn may_change_meanings(import: &StmtImportFrom) -> bool {
    import.level > 0 || !module_of(import).starts_with('_')
}

/// Whether the import is from a numerical package, or from a file of the project, whose names are unknown here.
fn may_be_numerical(import: &StmtImportFrom) -> bool {
    import.level > 0 || matches!(module_of(import), "numpy" | "pylab" | "scipy")
}

fn module_of(import: &StmtImportFrom) -> &str {
    import.module.as_deref().unwrap_or("")
}
