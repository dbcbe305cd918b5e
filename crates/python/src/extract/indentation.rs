//! Moves a statement to the top level.

use std::ops::Range;

use ruff_python_ast::{Stmt, token::TokenKind};
use ruff_text_size::{Ranged, TextRange, TextSize};

use crate::Module;

/// The blanks that the later lines of a statement lose when it moves to the top level.
pub(super) fn indentation(module: &Module, node: &Stmt) -> Vec<TextRange> {
    let (start, end) = (node.start().to_usize(), node.end().to_usize());
    let indent = start - module.source[..start].rfind(['\n', '\x0c']).map_or(0, |newline| newline + 1);
    // The lines inside a text belong to its value. Those of a docstring are indented like the code.
    let is_text = |kind| matches!(kind, TokenKind::String | TokenKind::FStringMiddle | TokenKind::TStringMiddle);
    let first = node.as_function_def_stmt().and_then(|def| def.body.first());
    let docstring = first.filter(|first| is_docstring(first)).map(Ranged::range);
    let tokens = module.tokens.in_range(node.range());
    let texts = tokens.iter().filter(|token| is_text(token.kind()) && Some(token.range()) != docstring);
    let texts: Vec<Range<usize>> = texts.map(|token| token.range().to_std_range()).collect();
    let mut found = Vec::new();
    for (newline, _) in module.source[start..end].match_indices('\n') {
        let line = start + newline + 1;
        if texts.get(texts.partition_point(|text| text.end < line)).is_none_or(|text| line <= text.start) {
            let blanks = module.source[line..end].bytes().take(indent).take_while(|byte| matches!(byte, b' ' | b'\t'));
            found.push(TextRange::at(TextSize::new(line as u32), TextSize::new(blanks.count() as u32)));
        }
    }
    found.retain(|blanks| !blanks.is_empty());
    found
}

fn is_docstring(statement: &Stmt) -> bool {
    statement.as_expr_stmt().is_some_and(|first| first.value.is_string_literal_expr())
}
