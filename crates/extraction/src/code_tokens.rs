//! Lists the tokens of a statement that are code, as opposed to comments and docstrings.

use python::Module;
use ruff_python_ast::token::{Token, TokenKind};
use ruff_text_size::{Ranged, TextRange};

use super::Definition;

/// Counts the lines of a function, without blank lines, comments and docstrings.
pub fn code_lines(module: &Module, definition: &Definition) -> usize {
    let tokens = code_tokens(module, definition.index).filter(|token| !is_layout(token));

    // A string literal can span several lines.
    let mut lines: Vec<u32> = tokens.flat_map(|token| module.line(token.start())..=module.line(token.end())).collect();
    lines.dedup();
    lines.len()
}

/// Returns the tokens of a top-level statement, without comments and docstrings.
pub(super) fn code_tokens<'m>(module: &'m Module, index: usize) -> impl Iterator<Item = &'m Token> {
    let statement = module.statement(index);
    let tokens = module.tokens.in_range(statement.node.range()).iter();
    let mut docstrings = DocstringTracker { remaining: &statement.facts().docstrings, was_in_docstring: false };

    tokens
        .filter(|token| !matches!(token.kind(), TokenKind::Comment | TokenKind::NonLogicalNewline))
        .filter(move |token| !docstrings.advance_to(token))
}

/// Recognises the tokens of docstrings, when it is shown the tokens of a statement in order.
struct DocstringTracker<'a> {
    /// The docstrings that have not ended yet, in source order.
    remaining: &'a [TextRange],
    /// Whether the previous token was part of a docstring.
    was_in_docstring: bool,
}

impl DocstringTracker<'_> {
    /// Moves on to the next token. Returns whether it is part of a docstring, or the newline that ends one.
    fn advance_to(&mut self, token: &Token) -> bool {
        while let [first, later @ ..] = self.remaining
            && first.end() <= token.start()
        {
            self.remaining = later;
        }

        let is_in_docstring = self.remaining.first().is_some_and(|docstring| docstring.contains_range(token.range()));
        let ends_docstring = self.was_in_docstring && token.kind() == TokenKind::Newline;
        self.was_in_docstring = is_in_docstring;
        is_in_docstring || ends_docstring
    }
}

/// Whether only the presence of the token matters, and not its text.
pub(super) fn is_layout(token: &Token) -> bool {
    matches!(token.kind(), TokenKind::Newline | TokenKind::Indent | TokenKind::Dedent)
}
