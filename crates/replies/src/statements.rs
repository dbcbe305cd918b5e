//! Finds the top-level Python statements in a block, which may also hold prose and program output. Each becomes a
//! [`Piece`], which knows what kind of statement it is and which names it uses.

use std::collections::BTreeSet;

use markup::lexing::{CodeChar, code_chars, starts_with_any};
use python::{
    Module, Statement,
    changes::changed_names,
    scope::imported_name,
    statement::contains_statement,
    syntax::{Nodes, assignment},
    with_module,
};
use ruff_python_ast::{
    Alias, Expr, Stmt, StmtFunctionDef,
    visitor::{self, Visitor},
};
use ruff_text_size::Ranged;

pub(super) type Names = BTreeSet<String>;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum StatementKind {
    Import,
    /// The statement defines a function or a class.
    Definition,
    /// A function without a real body.
    Stub,
    /// A function with a syntax error.
    Broken,
    /// The statement may give a function another name, as `f = g` and `f = partial(g, 1)` do.
    Alias,
    /// The statement tests or demonstrates the code.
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
    pub kind: StatementKind,
    /// The global names that it defines or assigns to.
    pub binds: Names,
    /// The names whose values it changes, as `table[1] = 2` does.
    pub changes: Names,
    /// The global names that it reads outside of annotations.
    pub reads: Names,
    /// The names that it reads when the statement itself runs, and not only in the body of a function. Builtins are
    /// left out.
    pub reads_now: Names,
    /// The functions that it calls when the statement itself runs. The names of methods start with a dot.
    pub calls: Names,
    /// The global names that its functions assign when they are called.
    pub assigns_later: Names,
    /// Whether it gives a name a value that code can change, such as a list or a class.
    pub binds_state: bool,
    /// The names in its annotations.
    pub annotations: Names,
    pub has_annotation: bool,
}

/// Returns the statements in a text.
///
/// If the text does not parse as a whole, a statement is tried at each line. The bytes of these attempts are subtracted
/// from `budget_bytes`, and the result is `None` if the budget runs out.
pub(super) fn pieces(text: &str, budget_bytes: &mut usize) -> Option<Vec<Piece>> {
    if let Ok(pieces) = with_module(text, module_pieces) {
        return Some(pieces);
    }

    let mut pieces = Vec::new();
    let mut rest = text;
    while let Some(line) = rest.split_inclusive('\n').next() {
        let mut consumed = line;
        let may_begin_statement = line.trim().starts_with(|c: char| c.is_alphabetic() || "_@".contains(c));
        if may_begin_statement {
            let statement = &rest[..statement_length(rest)];
            *budget_bytes = budget_bytes.checked_sub(statement.len())?;
            if let Some(found) = statement_pieces(statement) {
                pieces.extend(found);
                consumed = statement;
            }
        }
        rest = &rest[consumed.len()..];
    }
    Some(pieces)
}

/// Reads one statement, which may be indented. Returns `None` if it is neither Python nor an attempt at a function.
fn statement_pieces(statement: &str) -> Option<Vec<Piece>> {
    let margin = &statement[..indent(statement)];
    let lines = statement.split_inclusive('\n');
    let source: String = lines.map(|line| line.strip_prefix(margin).unwrap_or(line)).collect();

    match with_module(&source, module_pieces) {
        Ok(pieces) => Some(pieces),
        Err(_) => Some(vec![broken_function(&source)?]),
    }
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start_matches([' ', '\t']).len()
}

/// Returns the length of the statement at the start of a text, judged by indentation and brackets.
fn statement_length(text: &str) -> usize {
    let margin = indent(text);
    let mut follows_decorator = text.trim_start().starts_with('@');

    for line_break in code_chars(text).filter(|code| code.character == '\n') {
        let line_start = line_break.offset + 1;
        let line_indent = indent(&text[line_start..]);
        let code = &text[line_start + line_indent..];

        let cannot_begin_statement = starts_with_any(code, &["\n", "#", "else:", "elif ", "except", "finally:"]);
        // `def` begins a new statement even if a bracket before it was never closed.
        let is_in_brackets = line_break.depth > 0 && !code.starts_with("def ");
        if cannot_begin_statement || line_indent > margin || is_in_brackets {
            continue;
        }

        if !follows_decorator {
            return line_start;
        }
        follows_decorator = code.starts_with('@');
    }
    text.len()
}

/// Returns a `Piece` for source with a syntax error, if that source is an attempt at a function.
fn broken_function(source: &str) -> Option<Piece> {
    let (name, _) = source.strip_prefix("def ")?.split_once('(')?;
    let characters: Vec<CodeChar> = code_chars(source).filter(|code| code.character != '#').collect();

    let ends_header = |code: &CodeChar| code.depth == 0 && matches!(code.character, ':' | '\n');
    let mut body = characters.iter().skip_while(|code| !ends_header(code)).skip(1);
    let has_body = body.any(|code| code.character.is_alphanumeric());
    let is_cut_off = characters.last().is_some_and(|code| code.depth > 0);

    let kind = if is_cut_off || has_body { StatementKind::Broken } else { StatementKind::Stub };
    Some(Piece { source: source.to_owned(), kind, binds: [name.trim().to_owned()].into(), ..Piece::default() })
}

fn module_pieces(module: &Module) -> Vec<Piece> {
    let mut pieces = Vec::new();
    for statement in &module.statements {
        match statement.node {
            Stmt::Import(import) => {
                pieces.extend(import.names.iter().map(|alias| import_piece("import", alias, module)));
            }
            // `from . import x` and imports from `__future__` get no piece.
            Stmt::ImportFrom(import) => {
                let Some(imported_module) = import.module.as_deref() else { continue };
                if imported_module != "__future__" {
                    let keywords = format!("from {imported_module} import");
                    pieces.extend(import.names.iter().map(|alias| import_piece(&keywords, alias, module)));
                }
            }
            // Prose such as `Output: 6` parses as an annotation without a value, so these are left out.
            Stmt::AnnAssign(assign) if assign.value.is_none() => {}
            other => pieces.push(piece_of(statement, &module.source[other.range()])),
        }
    }
    pieces
}

/// Makes an import of one name. `keywords` is the part of the statement before the names.
fn import_piece(keywords: &str, alias: &Alias, module: &Module) -> Piece {
    Piece {
        source: format!("{keywords} {}", &module.source[alias.range()]),
        kind: StatementKind::Import,
        binds: [imported_name(alias).to_owned()].into(),
        ..Piece::default()
    }
}

fn piece_of(statement: &Statement, source: &str) -> Piece {
    let node = statement.node;
    let facts = statement.facts();
    let used = NameVisitor::of(node);

    let mut changes: Names = changed_names([node].into_iter()).into_iter().map(str::to_owned).collect();
    let mut binds: Names = facts.bound_names.iter().map(ToString::to_string).collect();
    let all_bound = binds.clone();
    match node {
        // The names that a function or a method declares `global` are bound only when it is called.
        Stmt::FunctionDef(def) => binds = [def.name.to_string()].into(),
        Stmt::ClassDef(class) => binds = [class.name.to_string()].into(),
        // `x += 1` and `del x` change a name that another statement has bound.
        Stmt::AugAssign(_) | Stmt::Delete(_) => changes.append(&mut binds),
        _ => {}
    }

    // `facts` lists the global names, and `used` lists the names that are read outside of annotations. The piece's
    // reads are the names in both lists.
    let globals = facts.free_names.keys().chain(&facts.builtins).chain(&facts.bound_names);
    let immediate = facts.free_names.iter().filter(|(_, is_read_now)| **is_read_now).map(|(name, _)| name);
    Piece {
        source: source.to_owned(),
        block: 0,
        kind: kind_of(node, source),
        assigns_later: if node.is_aug_assign_stmt() { Names::new() } else { &all_bound - &binds },
        binds_state: binds_state(node),
        binds,
        changes,
        reads: globals.map(ToString::to_string).filter(|name| used.reads.contains(name)).collect(),
        reads_now: immediate.map(ToString::to_string).filter(|name| used.reads.contains(name)).collect(),
        calls: used.calls,
        annotations: used.annotations,
        has_annotation: facts.has_annotation,
    }
}

fn binds_state(node: &Stmt) -> bool {
    let is_scalar = |part: &&Expr| part.is_literal_expr() || matches!(part, Expr::BinOp(_) | Expr::UnaryOp(_));
    match assignment(node) {
        Some((_, value)) => !Nodes::of_expression(value).expressions.iter().all(is_scalar),
        None => !node.is_function_def_stmt(),
    }
}

fn kind_of(node: &Stmt, source: &str) -> StatementKind {
    let kind_of_assignment = |value: &Expr| match value {
        Expr::Lambda(_) => StatementKind::Definition,
        Expr::Name(_) | Expr::Attribute(_) => StatementKind::Alias,
        Expr::Call(_) if source.contains("partial(") => StatementKind::Alias,
        _ => StatementKind::Other,
    };
    let is_definition = |inner: &Stmt| inner.is_function_def_stmt() || inner.is_class_def_stmt();

    match node {
        Stmt::FunctionDef(def) if is_stub(def, source) => StatementKind::Stub,
        Stmt::If(_) if is_main_guard(source) => StatementKind::Usage,
        Stmt::Assert(_) | Stmt::Raise(_) | Stmt::Return(_) => StatementKind::Usage,
        Stmt::Assign(assign) => kind_of_assignment(&assign.value),
        Stmt::AnnAssign(assign) => assign.value.as_deref().map_or(StatementKind::Other, kind_of_assignment),
        _ if contains_statement(node, &is_definition) => StatementKind::Definition,
        _ => StatementKind::Other,
    }
}

/// Whether the body of a function has only placeholders, or trails off with `...`.
fn is_stub(def: &StmtFunctionDef, source: &str) -> bool {
    let is_placeholder = |statement: &Stmt| match statement {
        Stmt::Expr(expression) => expression.value.is_literal_expr(),
        Stmt::Raise(_) => source.contains("raise NotImplementedError"),
        other => other.is_pass_stmt(),
    };
    def.body.iter().all(is_placeholder) || source.ends_with("  ...")
}

/// Whether an `if` statement begins with `if __name__ == "__main__":`.
fn is_main_guard(source: &str) -> bool {
    source.lines().next().is_some_and(|line| line.contains("__main__") && line.contains("=="))
}

/// Collects the names that a statement uses, both global and local ones.
#[derive(Default)]
struct NameVisitor {
    reads: Names,
    /// The functions and methods that are called outside the bodies of functions.
    calls: Names,
    annotations: Names,
    is_in_function: bool,
}

impl NameVisitor {
    fn of(statement: &Stmt) -> Self {
        let mut visitor = Self::default();
        visitor.visit_stmt(statement);

        // A loop needs no earlier value of its variables, so they are removed from `reads`. A second visitor finds
        // them. That visitor starts with `is_in_function: true`, because only in this mode does it collect assigned
        // names too.
        if let Stmt::For(for_loop) = statement {
            let mut variables = Self { is_in_function: true, ..Self::default() };
            variables.visit_expr(&for_loop.target);
            visitor.reads.retain(|name| !variables.reads.contains(name));
        }
        visitor
    }
}

impl Visitor<'_> for NameVisitor {
    fn visit_stmt(&mut self, statement: &Stmt) {
        let was_in_function = self.is_in_function;
        self.is_in_function |= statement.is_function_def_stmt();
        visitor::walk_stmt(self, statement);
        self.is_in_function = was_in_function;
    }

    fn visit_annotation(&mut self, annotation: &Expr) {
        let mut inner = Self::default();
        inner.visit_expr(annotation);
        self.annotations.extend(inner.reads);
    }

    fn visit_expr(&mut self, expression: &Expr) {
        let was_in_function = self.is_in_function;
        match expression {
            // In a function, an assigned name counts as read, because `count += 1` needs the global `count` as well.
            Expr::Name(name) if name.ctx.is_load() || was_in_function => {
                self.reads.insert(name.id.to_string());
            }
            Expr::Call(call) if !was_in_function => self.calls.extend(callee_name(&call.func)),
            Expr::Lambda(_) => self.is_in_function = true,
            _ => {}
        }
        visitor::walk_expr(self, expression);
        self.is_in_function = was_in_function;
    }
}

/// Returns the name of a called function, or the name of a called method with a dot before it.
fn callee_name(callee: &Expr) -> Option<String> {
    match callee {
        Expr::Name(name) => Some(name.id.to_string()),
        Expr::Attribute(method) => Some(format!(".{}", method.attr)),
        _ => None,
    }
}
