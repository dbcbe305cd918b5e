//! Finds the indentation that a statement loses when it moves from a class or block to the top level.

use std::ops::Range;

use python::Module;
use ruff_python_ast::{Stmt, token::TokenKind};
use ruff_text_size::{Ranged, TextRange, TextSize};

/// Returns the ranges of the blanks that are to be removed from the second and later lines of a statement.
pub(super) fn indentation(module: &Module, node: &Stmt) -> Vec<TextRange> {
    let Range { start, end } = node.range().to_std_range();
    // Python counts the indentation anew after a form feed.
    let first_line_start = module.source[..start].rfind(['\n', '\x0c']).map_or(0, |newline| newline + 1);
    let indent = start - first_line_start;
    let strings = strings_except_docstring(module, node);

    let mut removed = Vec::new();
    for (newline, _) in module.source[start..end].match_indices('\n') {
        let line_start = start + newline + 1;
        if is_inside(&strings, line_start) {
            continue;
        }

        let first_bytes = module.source[line_start..end].bytes().take(indent);
        let blanks = first_bytes.take_while(|byte| matches!(byte, b' ' | b'\t')).count();
        if blanks > 0 {
            removed.push(TextRange::at(TextSize::new(line_start as u32), TextSize::new(blanks as u32)));
        }
    }
    removed
}

/// Returns the ranges of the strings in a statement, in order. The blanks inside a string belong to its value, so they
/// must stay. The docstring is left out, because it is indented like the code.
fn strings_except_docstring(module: &Module, node: &Stmt) -> Vec<Range<usize>> {
    let first_statement = node.as_function_def_stmt().and_then(|def| def.body.first());
    let docstring = first_statement.filter(|statement| is_lone_string(statement)).map(Ranged::range);

    let is_string = |kind| matches!(kind, TokenKind::String | TokenKind::FStringMiddle | TokenKind::TStringMiddle);
    let tokens = module.tokens.in_range(node.range()).iter();
    let strings = tokens.filter(|token| is_string(token.kind()) && Some(token.range()) != docstring);
    strings.map(|token| token.range().to_std_range()).collect()
}

/// Whether one of the sorted strings starts before the offset and reaches up to it.
fn is_inside(strings: &[Range<usize>], offset: usize) -> bool {
    let first_not_ended = strings.partition_point(|string| string.end < offset);
    strings.get(first_not_ended).is_some_and(|string| string.start < offset)
}

/// Whether the statement is nothing but a string, as a docstring is.
pub(super) fn is_lone_string(statement: &Stmt) -> bool {
    statement.as_expr_stmt().is_some_and(|expression| expression.value.is_string_literal_expr())
}
