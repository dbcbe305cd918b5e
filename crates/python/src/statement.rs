//! Wraps a top-level statement. Most statements of a module are never needed, so they are analysed on demand.

use std::cell::OnceCell;

use ruff_python_ast::{
    Stmt,
    statement_visitor::{self, StatementVisitor},
};
use ruff_text_size::Ranged;

use super::scope::{StatementFacts, defined_names};

/// A top-level statement.
#[derive(Debug)]
pub struct Statement<'a> {
    /// The syntax tree of the statement.
    pub node: &'a Stmt,
    facts: OnceCell<StatementFacts<'a>>,
    /// Whether the text has `global` or `:=`. Only with these can code inside a definition bind a name of the module.
    may_bind_inside: OnceCell<bool>,
}

impl<'a> Statement<'a> {
    /// Wraps a node. Its facts are found when they are first needed.
    pub fn new(node: &'a Stmt) -> Self {
        Self { node, facts: OnceCell::new(), may_bind_inside: OnceCell::new() }
    }

    /// The names that the statement binds and reads.
    pub fn facts(&self) -> &StatementFacts<'a> {
        self.facts.get_or_init(|| StatementFacts::of(self.node))
    }

    /// Returns the names that the statement binds in its module, sorted. `source` is the source of the module.
    pub fn bound_names(&self, source: &str) -> Vec<&str> {
        // A plain definition shows its names at once, which usually saves the full analysis. The analysis is used if
        // the statement is no plain definition, if it has been made anyway, or if inner code may bind further names.
        let mut names = defined_names(self.node);
        let is_analysed = self.facts.get().is_some();
        if names.is_empty() || is_analysed || self.may_bind_inside(source) {
            return self.facts().bound_names.iter().map(|name| &**name).collect();
        }

        names.retain(|name| *name != "*");
        names.sort_unstable();
        names.dedup();
        names
    }

    fn may_bind_inside(&self, source: &str) -> bool {
        let text = &source[self.node.range()];
        *self.may_bind_inside.get_or_init(|| text.contains("global") || text.contains(":="))
    }
}

/// Whether `is_wanted` is true for the statement or for one inside it.
pub fn contains_statement(statement: &Stmt, is_wanted: &dyn Fn(&Stmt) -> bool) -> bool {
    let mut search = StatementSearch { is_wanted, is_found: false };
    search.visit_stmt(statement);
    search.is_found
}

struct StatementSearch<'s> {
    is_wanted: &'s dyn Fn(&Stmt) -> bool,
    is_found: bool,
}

impl StatementVisitor<'_> for StatementSearch<'_> {
    fn visit_stmt(&mut self, statement: &Stmt) {
        if self.is_found {
            return;
        }

        if (self.is_wanted)(statement) {
            self.is_found = true;
        } else {
            statement_visitor::walk_stmt(self, statement);
        }
    }
}

/// Whether the statement is `import …` or `from … import …`.
pub fn is_import(statement: &Stmt) -> bool {
    matches!(statement, Stmt::Import(_) | Stmt::ImportFrom(_))
}
