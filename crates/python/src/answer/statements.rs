//! Finds the top-level statements in a block, which may also hold prose and output.

use std::collections::BTreeSet;

use ruff_python_ast::{
    Expr, Stmt,
    visitor::{self, Visitor},
};
use ruff_text_size::Ranged;

use super::blocks::code_chars;
use crate::{
    Module, Statement, changes::changed_names, scope::imported_name, statement::contains_statement, with_module,
};

pub(super) type Names = BTreeSet<String>;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum StatementKind {
    Import,
    /// Defines a function or a class.
    Definition,
    /// A function without a real body.
    Stub,
    /// A function with a syntax error.
    Broken,
    /// Gives a function another name, as `f = g` and `f = partial(g, 1)` do.
    Alias,
    /// Tests or demonstrates the code.
    Usage,
    #[default]
    Other,
}

/// A top-level statement, or one name of an import.
#[derive(Default)]
pub(super) struct Piece {
    pub source: String,
    /// The index of its block.
    pub block: usize,
    pub role: StatementKind,
    pub binds: Names,
    /// The names whose values it changes, as `table[1] = 2` does.
    pub changes: Names,
    /// The global names that it reads outside of annotations.
    pub reads: Names,
    /// Those of them that it reads at once, without builtins.
    pub reads_now: Names,
    /// The functions that it calls at once. Methods start with a dot.
    pub calls: Names,
    /// The names in its annotations.
    pub annotations: Names,
    pub has_annotation: bool,
}

/// The statements in a text. Returns `None` if it would have to parse more than `budget` bytes.
pub(super) fn pieces(text: &str, budget: &mut usize) -> Option<Vec<Piece>> {
    if let Ok(pieces) = with_module(text, module_pieces) {
        return Some(pieces);
    }
    let (mut pieces, mut rest) = (Vec::new(), text);
    while let Some(line) = rest.split_inclusive('\n').next() {
        let (start, mut length) = (line.trim(), line.len());
        if start.starts_with(|c: char| c.is_alphabetic() || "_@".contains(c)) {
            let statement = &rest[..statement_length(rest)];
            *budget = budget.checked_sub(statement.len())?;
            let margin = &line[..indent(line)];
            let source: String =
                statement.split_inclusive('\n').map(|it| it.strip_prefix(margin).unwrap_or(it)).collect();
            if let Some(found) = with_module(&source, module_pieces).ok().or_else(|| Some(vec![broken(&source)?])) {
                pieces.extend(found);
                length = statement.len();
            }
        }
        rest = &rest[length..];
    }
    Some(pieces)
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start_matches([' ', '\t']).len()
}

/// The length of the statement at the start of a text, judged by indentation and brackets.
fn statement_length(text: &str) -> usize {
    let (margin, mut is_decorator) = (indent(text), text.trim_start().starts_with('@'));
    for (at, _, depth) in code_chars(text).filter(|(_, c, _)| *c == '\n') {
        let next = &text[at + 1..];
        let start = &next[indent(next)..];
        let continues = ["\n", "#", "else:", "elif ", "except", "finally:"].iter().any(|it| start.starts_with(it));
        if continues || indent(next) > margin || depth > 0 && !start.starts_with("def ") {
            continue;
        }
        if !is_decorator {
            return at + 1;
        }
        is_decorator = start.starts_with('@');
    }
    text.len()
}

/// Source that does not parse, if it is meant to be a function.
fn broken(source: &str) -> Option<Piece> {
    let (name, _) = source.strip_prefix("def ")?.split_once('(')?;
    let code: Vec<_> = code_chars(source).filter(|(_, c, _)| *c != '#').collect();
    let mut body = code.iter().skip_while(|(_, c, depth)| !(":\n".contains(*c) && *depth == 0)).skip(1);
    let is_cut_off = code.last().is_some_and(|(.., depth)| *depth > 0);
    let has_body = body.any(|(_, c, _)| c.is_alphanumeric());
    let role = if is_cut_off || has_body { StatementKind::Broken } else { StatementKind::Stub };
    Some(Piece { source: source.to_owned(), role, binds: [name.trim().to_owned()].into(), ..Piece::default() })
}

fn module_pieces(module: &Module) -> Vec<Piece> {
    let mut pieces = Vec::new();
    for statement in &module.statements {
        let (start, names) = match statement.node {
            Stmt::Import(import) => ("import".to_owned(), &import.names[..]),
            Stmt::ImportFrom(import) => match import.module.as_deref() {
                None | Some("__future__") => continue,
                Some(from) => (format!("from {from} import"), &import.names[..]),
            },
            // Prose such as `Output: 6` is valid Python.
            Stmt::AnnAssign(assign) if assign.value.is_none() => continue,
            _ => {
                pieces.push(piece(statement, &module.source[statement.node.range()]));
                continue;
            }
        };
        pieces.extend(names.iter().map(|alias| Piece {
            source: format!("{start} {}", &module.source[alias.range()]),
            role: StatementKind::Import,
            binds: [imported_name(alias).to_owned()].into(),
            ..Piece::default()
        }));
    }
    pieces
}

fn piece(statement: &Statement, source: &str) -> Piece {
    let (node, facts, mut found) = (statement.node, statement.facts(), NameVisitor::default());
    found.visit_stmt(node);
    let globals = facts.free_names.keys().chain(&facts.builtins).chain(&facts.bound_names);
    let now = facts.free_names.iter().filter(|(_, is_now)| **is_now).map(|(name, _)| name.to_string());
    let mut changes: Names = changed_names([node].into_iter()).into_iter().map(str::to_owned).collect();
    let mut binds: Names = facts.bound_names.iter().map(ToString::to_string).collect();
    match node {
        // The names that they declare `global` are bound only in a call.
        Stmt::FunctionDef(def) => binds = [def.name.to_string()].into(),
        Stmt::ClassDef(class) => binds = [class.name.to_string()].into(),
        // A loop needs no earlier value of its variables.
        Stmt::For(it) => {
            let mut variables = NameVisitor { is_in_function: true, ..NameVisitor::default() };
            variables.visit_expr(&it.target);
            found.reads.retain(|name| !variables.reads.contains(name));
        }
        Stmt::AugAssign(_) | Stmt::Delete(_) => changes.append(&mut binds),
        _ => {}
    }
    Piece {
        source: source.to_owned(),
        block: 0,
        role: role(node, source),
        binds,
        changes,
        reads: globals.map(ToString::to_string).filter(|name| found.reads.contains(name)).collect(),
        reads_now: now.filter(|name| found.reads.contains(name)).collect(),
        calls: found.calls,
        annotations: found.annotations,
        has_annotation: facts.has_annotation,
    }
}

fn role(node: &Stmt, source: &str) -> StatementKind {
    let of_value = |value: &Expr| match value {
        Expr::Lambda(_) => StatementKind::Definition,
        Expr::Name(_) | Expr::Attribute(_) => StatementKind::Alias,
        Expr::Call(_) if source.contains("partial(") => StatementKind::Alias,
        _ => StatementKind::Other,
    };
    let is_placeholder = |statement: &Stmt| match statement {
        Stmt::Expr(it) => it.value.is_literal_expr(),
        Stmt::Raise(_) => source.contains("raise NotImplementedError"),
        other => other.is_pass_stmt(),
    };
    match node {
        Stmt::FunctionDef(def) if def.body.iter().all(is_placeholder) || source.ends_with("  ...") => {
            StatementKind::Stub
        }
        Stmt::If(_) if source.lines().next().is_some_and(|it| it.contains("__main__") && it.contains("==")) => {
            StatementKind::Usage
        }
        Stmt::Assert(_) | Stmt::Raise(_) | Stmt::Return(_) => StatementKind::Usage,
        Stmt::Assign(assign) => of_value(&assign.value),
        Stmt::AnnAssign(assign) => assign.value.as_deref().map_or(StatementKind::Other, of_value),
        _ if contains_statement(node, &|it| it.is_function_def_stmt() || it.is_class_def_stmt()) => {
            StatementKind::Definition
        }
        _ => StatementKind::Other,
    }
}

#[derive(Default)]
struct NameVisitor {
    reads: Names,
    calls: Names,
    annotations: Names,
    is_in_function: bool,
}

impl Visitor<'_> for NameVisitor {
    fn visit_stmt(&mut self, statement: &Stmt) {
        let outer = self.is_in_function;
        self.is_in_function |= statement.is_function_def_stmt();
        visitor::walk_stmt(self, statement);
        self.is_in_function = outer;
    }

    fn visit_annotation(&mut self, annotation: &Expr) {
        let mut inner = Self::default();
        inner.visit_expr(annotation);
        self.annotations.extend(inner.reads);
    }

    fn visit_expr(&mut self, expression: &Expr) {
        let outer = self.is_in_function;
        match expression {
            // `count += 1` in a function needs the global as well.
            Expr::Name(name) if name.ctx.is_load() || outer => self.reads.extend([name.id.to_string()]),
            Expr::Call(call) if !outer => self.calls.extend(match &*call.func {
                Expr::Name(name) => Some(name.id.to_string()),
                Expr::Attribute(method) => Some(format!(".{}", method.attr)),
                _ => None,
            }),
            Expr::Lambda(_) => self.is_in_function = true,
            _ => {}
        }
        visitor::walk_expr(self, expression);
        self.is_in_function = outer;
    }
}
