//! Orders the top-level imports of a program.

use std::collections::BTreeSet;

use ruff_python_ast::Stmt;
use ruff_text_size::{Ranged, TextRange, TextSize};

use super::{
    annotations::{annotations, quoted_names},
    syntax::{Names, Nodes, edited, name_tokens, reads},
};
use crate::{Module, statement::is_import, stdlib::is_builtin};

/// One name of an import statement.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Imported {
    pub from: Option<String>,
    pub name: String,
    pub alias: Option<String>,
}

impl Imported {
    pub fn of(statement: &Stmt) -> Vec<Self> {
        let (from, names) = match statement {
            Stmt::Import(it) => (None, &it.names),
            Stmt::ImportFrom(it) => {
                (Some(".".repeat(it.level as usize) + it.module.as_deref().unwrap_or_default()), &it.names)
            }
            _ => return Vec::new(),
        };
        names
            .iter()
            .map(|it| Self {
                from: from.clone(),
                name: it.name.to_string(),
                alias: it.asname.as_deref().filter(|alias| *alias != &*it.name).map(str::to_owned),
            })
            .collect()
    }

    pub fn all(module: &Module) -> Vec<Self> {
        module.statements.iter().flat_map(|it| Self::of(it.node)).collect()
    }

    pub fn bound(&self) -> &str {
        self.alias.as_deref().unwrap_or_else(|| self.name.split('.').next().unwrap_or_default())
    }

    pub fn module(&self) -> &str {
        self.from.as_deref().unwrap_or(&self.name)
    }

    pub fn is_future(&self) -> bool {
        self.from.as_deref() == Some("__future__")
    }

    /// Whether the two bind one name to different things.
    pub fn clashes_with(&self, other: &Self) -> bool {
        let is_plain = |it: &Self| it.from.is_none() && it.alias.is_none();
        self.bound() == other.bound() && self != other && !(is_plain(self) && is_plain(other))
    }
}

/// Import statements: sorted, one line for each module.
pub(super) fn written(imports: impl IntoIterator<Item = Imported>) -> String {
    let sorted: BTreeSet<_> = imports.into_iter().map(|it| (!it.is_future(), it)).collect();
    let (mut text, mut previous) = (String::new(), None);
    for (_, Imported { from, name, alias }) in sorted {
        let name = alias.map_or_else(|| name.clone(), |alias| format!("{name} as {alias}"));
        let line = match &from {
            None => format!("import {name}\n"),
            Some(_) if from == previous => {
                text.pop();
                format!(", {name}\n")
            }
            Some(from) => format!("from {from} import {name}\n"),
        };
        text.push_str(&line);
        previous = from.filter(|_| name != "*");
    }
    text
}

/// Turns `import re as _re` into `import re`, if neither name means something else anywhere.
pub(super) fn without_private_aliases(module: &Module) -> String {
    let mut all = Imported::all(module);
    let (imports, others): (Vec<_>, Vec<_>) = module.statements.iter().partition(|it| is_import(it.node));
    let mut edits = Vec::new();
    for statement in imports {
        let (mut names, count) = (Imported::of(statement.node), edits.len());
        for import in names.iter_mut().filter(|it| it.alias.as_ref().is_some_and(|alias| alias.starts_with('_'))) {
            let public = Imported { alias: None, ..import.clone() };
            let tokens: Vec<_> = others.iter().flat_map(|it| name_tokens(module, it.node.range())).collect();
            let is_rebound = |name: &str| {
                others.iter().any(|it| {
                    let is_named = tokens.iter().any(|(text, at)| *text == name && it.node.range().contains_range(*at));
                    it.bound_names(module.source).contains(&name) || (is_named && !reads(it).contains(name))
                }) || tokens.iter().any(|(text, at)| {
                    *text == name && module.source[at.end().to_usize()..].trim_start().starts_with('=')
                })
            };
            let is_taken = is_builtin(public.bound())
                || all.iter().any(|it| it.clashes_with(&public) || it.clashes_with(import))
                || (!all.contains(&public) && tokens.iter().any(|it| it.0 == public.bound()));
            if !is_taken && !is_rebound(import.bound()) && !is_rebound(public.bound()) {
                edits.extend(tokens.iter().filter(|it| it.0 == import.bound()).map(|it| (it.1, public.name.clone())));
                all.push(public.clone());
                *import = public;
            }
        }
        if edits.len() > count {
            edits.push((statement.node.range(), written(names).trim_end().to_owned()));
        }
    }
    edited(module.source, edits)
}

/// Moves the imports to the top, without those that are neither used nor `kept`. A name that is bound twice stays.
pub(super) fn at_the_top(module: &Module, kept: &Names) -> String {
    let (source, all) = (module.source, Imported::all(module));
    let (imports, others): (Vec<_>, Vec<_>) = module.statements.iter().partition(|it| is_import(it.node));
    let mut used: Names = others.iter().flat_map(|it| reads(it)).chain(kept.iter().cloned()).collect();
    for statement in Nodes::of_module(module).statements {
        used.extend(annotations(statement, source).into_iter().flat_map(|it| quoted_names(it.0)));
    }
    let bound: Vec<&str> = others.iter().flat_map(|it| it.bound_names(source)).collect();
    let must_stay = |it: &Imported| {
        bound.contains(&it.bound()) || all.iter().any(|other| other.name == "*" || other.clashes_with(it))
    };
    let (mut moved, mut edits) = (Vec::new(), Vec::new());
    for statement in imports {
        let names = Imported::of(statement.node);
        if !names.iter().any(must_stay) {
            moved.extend(names.into_iter().filter(|it| it.is_future() || used.contains(it.bound())));
            edits.push((statement.node.range(), String::new()));
        }
    }
    edits.insert(0, (TextRange::empty(docstring_end(module)), format!("\n\n{}\n", written(moved))));
    edited(source, edits)
}

pub(super) fn docstring_end(module: &Module) -> TextSize {
    let first = module.statements.first().and_then(|it| it.node.as_expr_stmt());
    first.filter(|it| it.value.is_string_literal_expr()).map(Ranged::end).unwrap_or_default()
}
