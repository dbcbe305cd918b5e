//! Splits code into the pieces that a page colours.

use ruff_python_ast::token::TokenKind;
use ruff_python_parser::{Mode, ParseOptions, parse_unchecked};
use ruff_text_size::Ranged;

use crate::{code_blocks::OpeningFence, depth::max_depth_of_source};

/// Longer or deeper code stays plain.
const MAX_BYTES: usize = 1 << 16;
const MAX_DEPTH: u32 = 64;

/// A kind, such as `keyword` or the empty text, and a part of the source. The parts give the source again.
pub type Piece<'a> = (&'static str, &'a str);

/// The pieces of Python code, which may have syntax errors.
pub fn of_code(source: &str) -> Vec<Piece<'_>> {
    let (mut pieces, mut end, mut defines) = (Vec::new(), 0, false);
    if source.len() <= MAX_BYTES && max_depth_of_source(source).is_ok_and(|depth| depth <= MAX_DEPTH) {
        for token in parse_unchecked(source, ParseOptions::from(Mode::Module)).tokens().iter() {
            let kind = match token.kind() {
                TokenKind::Name if defines => "name",
                TokenKind::Comment => "comment",
                TokenKind::Int | TokenKind::Float | TokenKind::Complex => "number",
                TokenKind::String | TokenKind::FStringStart | TokenKind::FStringMiddle | TokenKind::FStringEnd => {
                    "string"
                }
                kind if kind.is_keyword() => "keyword",
                _ => "",
            };
            defines = matches!(token.kind(), TokenKind::Def | TokenKind::Class);
            let (start, stop) = (token.start().to_usize(), token.end().to_usize());
            if let (Some(before), Some(text), false) =
                (source.get(end..start), source.get(start..stop), kind.is_empty())
            {
                pieces.extend([("", before), (kind, text)]);
                end = stop;
            }
        }
    }
    pieces.push(("", &source[end..]));
    pieces
}

/// The pieces of a text whose fenced Python blocks are code.
pub fn of_text(text: &str) -> Vec<Piece<'_>> {
    let (mut pieces, mut rest) = (Vec::new(), text);
    while let Some(line) = rest.split_inclusive('\n').next() {
        pieces.push(("", line));
        rest = &rest[line.len()..];
        if let Some(fence) = OpeningFence::of(line) {
            let length = rest.split_inclusive('\n').take_while(|line| !fence.is_closed_by(line)).map(str::len).sum();
            let (block, after) = rest.split_at(length);
            let closing = after.split_inclusive('\n').next().unwrap_or_default();
            pieces.extend(if fence.is_python { of_code(block) } else { vec![("", block)] });
            pieces.push(("", closing));
            rest = &after[closing.len()..];
        }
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
