//! Splits code into the pieces that a web page shows in different colours.

use markup::fences::OpeningFence;
use ruff_python_ast::token::TokenKind;
use ruff_python_parser::{Mode, ParseOptions, parse_unchecked};
use ruff_text_size::Ranged;

use crate::depth::max_depth_of_source;

// Code that is longer or nested more deeply than this gets no colours.
const MAX_BYTES: usize = 1 << 16;
const MAX_DEPTH: u32 = 64;

/// The kind of a piece that gets no colour.
const PLAIN: &str = "";

/// A kind, such as `keyword`, and a part of the source. The kind of plain text is empty. Joined in order, the parts
/// give the whole source.
pub type Piece<'a> = (&'static str, &'a str);

/// Splits Python code into pieces. The code may have syntax errors.
pub fn of_code(source: &str) -> Vec<Piece<'_>> {
    let is_small = source.len() <= MAX_BYTES && max_depth_of_source(source).is_ok_and(|depth| depth <= MAX_DEPTH);
    if !is_small {
        return vec![(PLAIN, source)];
    }

    let mut pieces = Vec::new();
    let mut copied_until = 0;
    let mut follows_def_or_class = false;
    for token in parse_unchecked(source, ParseOptions::from(Mode::Module)).tokens().iter() {
        let kind = kind_of_piece(token.kind(), follows_def_or_class);
        follows_def_or_class = matches!(token.kind(), TokenKind::Def | TokenKind::Class);
        if kind == PLAIN {
            continue;
        }

        let range = token.range().to_std_range();
        if let Some(text_before) = source.get(copied_until..range.start)
            && let Some(text) = source.get(range.clone())
        {
            pieces.extend([(PLAIN, text_before), (kind, text)]);
            copied_until = range.end;
        }
    }

    pieces.push((PLAIN, &source[copied_until..]));
    pieces
}

fn kind_of_piece(token: TokenKind, follows_def_or_class: bool) -> &'static str {
    match token {
        TokenKind::Identifier if follows_def_or_class => "name",
        TokenKind::Comment => "comment",
        TokenKind::Int | TokenKind::Float | TokenKind::Complex => "number",
        TokenKind::String | TokenKind::FStringStart | TokenKind::FStringMiddle | TokenKind::FStringEnd => "string",
        _ if token.is_keyword() => "keyword",
        _ => PLAIN,
    }
}

/// Splits Markdown text into pieces. Only its fenced Python blocks get colours.
pub fn of_text(text: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    let mut rest = text;

    while let Some(line) = rest.split_inclusive('\n').next() {
        pieces.push((PLAIN, line));
        rest = &rest[line.len()..];
        let Some(fence) = OpeningFence::of(line) else { continue };

        let block_lines = rest.split_inclusive('\n').take_while(|line| !fence.is_closed_by(line));
        let (block, after_block) = rest.split_at(block_lines.map(str::len).sum());
        if fence.is_python() {
            pieces.extend(of_code(block));
        } else {
            pieces.push((PLAIN, block));
        }

        let closing_fence = after_block.split_inclusive('\n').next().unwrap_or_default();
        pieces.push((PLAIN, closing_fence));
        rest = &after_block[closing_fence.len()..];
    }
    pieces
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_fenced_code_is_coloured_and_no_text_is_lost() {
        let text = "if so:\n```python\ndef é(x): return 'a' + 1 # c\n```\nfor\n```\nwhile (\"open";
        let pieces = super::of_text(text);
        assert_eq!(pieces.iter().map(|(_, text)| *text).collect::<String>(), text);
        let coloured: Vec<_> = pieces.into_iter().filter(|(kind, _)| !kind.is_empty()).map(|(_, text)| text).collect();
        assert_eq!(coloured[..7], ["def", "é", "return", "'a'", "1", "# c", "while"]);
    }
}
