//! Tidies a program: removes what is unused or repeated, and lays out the rest as people do.

use python::{
    Module, Removals, Statement,
    editing::{edited, removal, rewritten},
    statement::is_import,
    syntax::{Names, Nodes, mentioned},
    with_module,
};
use ruff_python_ast::{Expr, Stmt, comparable::ComparableStmt, token::TokenKind};
use ruff_source_file::LineRanges as _;
use ruff_text_size::Ranged;

use super::{annotations, blank_lines::with_usual_blank_lines, effects::is_print, imported::GlobalNames, imports};

/// Returns the program as people write it: with the imports that it uses at the top, no annotations with undefined
/// names, and the blank lines of PEP 8.
pub fn tidy(program: &str) -> String {
    let program = rewritten(program, annotations::without_undefined);
    let program = rewritten(&program, imports::without_private_aliases);
    arranged(&program, &Names::new())
}

/// Removes the imports that neither the program nor one of the `texts` uses.
pub fn without_unused_imports(program: &str, texts: &[&str]) -> String {
    arranged(program, &texts.iter().flat_map(|text| mentioned(text)).collect())
}

/// Moves the imports to the top and sets the blank lines. Unused imports are removed, unless they bind one of the
/// `kept` names.
pub(super) fn arranged(program: &str, kept: &Names) -> String {
    let program = rewritten(program, |module| imports::at_the_top(module, kept));
    rewritten(&program, with_usual_blank_lines)
}

/// Removes from `source` each top-level statement that also occurs in the program `other`. Imports are kept.
pub fn without_statements_of(source: &str, other: &str) -> String {
    let without_copies = |other: &Module| {
        let known: Vec<ComparableStmt> = other.statements.iter().map(|statement| statement.node.into()).collect();
        rewritten(source, |module| {
            let nodes = module.statements.iter().map(|statement| statement.node);
            let copies = nodes.filter(|node| !is_import(node) && known.contains(&(*node).into()));
            edited(source, copies.map(removal).collect())
        })
    };
    with_module(other, without_copies).unwrap_or_else(|_| source.to_owned())
}

/// Removes the classes of `source` that `program` defines too. An instance of such a copy would not be one of the original.
pub fn without_redefinitions(source: &str, program: &str) -> String {
    let names_of_program = GlobalNames::of(program).defined;

    let is_redefinition = |statement: &&Statement| {
        statement.node.as_class_def_stmt().is_some_and(|class| names_of_program.contains(class.name.as_str()))
    };
    rewritten(source, |module| {
        let redefinitions = module.statements.iter().filter(is_redefinition);
        edited(source, redefinitions.map(|statement| removal(statement.node)).collect())
    })
}

/// Returns the program as the model that rewrites it sees it: tidied, without comments, and without strings that are
/// statements of their own. Docstrings stay.
pub fn for_rewriting(program: &str) -> String {
    let keeps_docstrings = true;
    let removed = Removals { comments: true, docstrings: false, annotations: false };
    let program = with_module(program, |module| module.without(removed)).unwrap_or_default();
    tidy(&without_needless_pass(&without_loose_texts(&program, keeps_docstrings)))
}

/// Like [`for_rewriting`], but also without prints, which a small model takes for bugs.
pub fn for_reviewer(program: &str) -> String {
    for_rewriting(&without_prints(program))
}

/// Puts `pass` in place of each statement that only prints. One whose arguments call a method stays, because that may
/// change a value, as `pop` does.
fn without_prints(program: &str) -> String {
    let calls_method = |part: &&Expr| part.as_call_expr().is_some_and(|call| is_changing_method(&call.func));

    rewritten(program, |module| {
        let statements = Nodes::of_module(module).statements.into_iter().filter_map(Stmt::as_expr_stmt);
        let prints = statements.filter(|statement| is_print(&statement.value));
        let removable = prints.filter(|print| !Nodes::of_expression(&print.value).expressions.iter().any(calls_method));
        edited(module.source, removable.map(|print| (print.range(), "pass".to_owned())).collect())
    })
}

/// Whether a callee may change a value. These are all methods, except for those that write or format a text.
fn is_changing_method(callee: &Expr) -> bool {
    callee.as_attribute_expr().is_some_and(|method| !["format", "join", "write"].contains(&method.attr.as_str()))
}

/// Puts `pass` in place of each string that is a statement of its own.
pub fn without_loose_texts(program: &str, keeps_docstrings: bool) -> String {
    rewritten(program, |module| {
        let docstrings = Vec::from_iter(module.statements.iter().flat_map(|statement| &statement.facts().docstrings));
        let statements = Nodes::of_module(module).statements.into_iter().filter_map(Stmt::as_expr_stmt);

        let mut edits = Vec::new();
        for string in statements.filter(|statement| statement.value.is_string_literal_expr()) {
            let stays = keeps_docstrings && docstrings.contains(&&string.range());
            if !stays {
                edits.push((string.range(), "pass".to_owned()));
            }
        }
        edited(module.source, edits)
    })
}

/// Removes each line `pass`, unless its block would become empty.
fn without_needless_pass(program: &str) -> String {
    rewritten(program, |module| {
        let tokens = Vec::from_iter(module.tokens.iter().filter(|token| !token.kind().is_trivia()));
        let mut edits = Vec::new();
        // Whether no token has been kept since the current block began.
        let mut is_block_empty = false;

        for [previous, token, next, after_next] in tokens.array_windows() {
            let starts_line = matches!(previous.kind(), TokenKind::Newline | TokenKind::Indent | TokenKind::Dedent);
            let is_line_with_pass = token.kind() == TokenKind::Pass && starts_line && next.kind() == TokenKind::Newline;
            let is_all_of_block = is_block_empty && after_next.kind() == TokenKind::Dedent;

            if is_line_with_pass && !is_all_of_block {
                edits.push(removal(module.source.full_line_range(token.start())));
            } else if token.kind() != TokenKind::Newline {
                is_block_empty = token.kind() == TokenKind::Indent;
            }
        }
        edited(module.source, edits)
    })
}
