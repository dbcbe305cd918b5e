//! A top-level statement. Most of them are never needed, so they are analysed on demand.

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
    /// Its syntax tree.
    pub node: &'a Stmt,
    facts: OnceCell<StatementFacts<'a>>,
    /// Whether its text has `global` or `:=`. Only with these can code inside a definition bind a name of the module.
    may_bind_inside: OnceCell<bool>,
}

impl<'a> Statement<'a> {
    pub(super) fn new(node: &'a Stmt) -> Self {
        Self { node, facts: OnceCell::new(), may_bind_inside: OnceCell::new() }
    }

    pub(super) fn facts(&self) -> &StatementFacts<'a> {
        self.facts.get_or_init(|| StatementFacts::of(self.node))
    }

    /// The names that the statement binds, usually found without the full analysis. `source` is the module's source.
    pub fn bound_names(&self, source: &str) -> Vec<&str> {
        let (mut names, text) = (defined_names(self.node), &source[self.node.range()]);
        let may_bind_inside = || text.contains("global") || text.contains(":=");
        if names.is_empty() || self.facts.get().is_some() || *self.may_bind_inside.get_or_init(may_bind_inside) {
            return self.facts().bound_names.iter().map(|name| &**name).collect();
        }
        names.retain(|name| *name != "*");
        names.sort_unstable();
        names.dedup();
        names
    }
}

/// Whether `is_wanted` is true for the statement or for one inside it.
pub(super) fn contains_statement(statement: &Stmt, is_wanted: &dyn Fn(&Stmt) -> bool) -> bool {
    struct Search<'s> {
        is_wanted: &'s dyn Fn(&Stmt) -> bool,
        is_found: bool,
    }
    impl StatementVisitor<'_> for Search<'_> {
        fn visit_stmt(&mut self, statement: &Stmt) {
            self.is_found = self.is_found || (self.is_wanted)(statement);
            if !self.is_found {
                statement_visitor::walk_stmt(self, statement);
            }
        }
    }
    let mut search = Search { is_wanted, is_found: false };
    search.visit_stmt(statement);
    search.is_found
}

pub(super) fn is_import(statement: &Stmt) -> bool {
    matches!(statement, Stmt::Import(_) | Stmt::ImportFrom(_))
}
