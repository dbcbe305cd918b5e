//! Splits a line of a list of calls, such as `1, 4-6 (absurd)`, into numbers, words and separators.

/// A part of a line that matters for a list of calls.
#[derive(Clone, Debug, PartialEq)]
pub enum ListToken {
    Number(usize),
    /// A word in lower case.
    Word(String),
    /// Any dash, `~` or `..`.
    Dash,
    /// A colon or an arrow.
    Colon,
    /// A comma, or another character that separates items.
    Comma,
}

use ListToken::{Colon, Comma, Dash, Number, Word};

/// Returns the tokens of a line. Markup such as `*` is skipped, as are remarks in parentheses and values such as `[1,
/// 2]` in a remark. A value such as `x=3` is one word, so that its number is not taken for a call.
pub fn tokenize(line: &str) -> Vec<ListToken> {
    // In `(1, 2)`, the parentheses hold the list itself, and not a remark.
    let is_list_in_parentheses = line.trim_start_matches([' ', '*', '`', '"']).starts_with('(');

    let mut tokens = Vec::new();
    let mut remark_depth = 0;
    let mut rest = line;
    while let Some(first) = rest.chars().next() {
        let (text, after) = rest.split_at(token_bytes(rest, first));
        rest = after;

        let opens_remark = match first {
            '(' => !is_list_in_parentheses,
            // Brackets hold the list itself, unless they stand in a remark or after a colon.
            '[' => remark_depth > 0 || tokens.contains(&Colon),
            _ => false,
        };
        if opens_remark {
            remark_depth += 1;
        } else if remark_depth == 0 {
            tokens.extend(token_of(text, first));
        } else if matches!(first, ')' | ']') {
            remark_depth -= 1;
        }
    }
    tokens
}

/// Returns the length of the number, word or sign at the start of `text`. `first` is the first character of `text`.
fn token_bytes(text: &str, first: char) -> usize {
    let end = if first.is_ascii_digit() {
        text.find(|character: char| !character.is_ascii_digit())
    } else if first.is_alphabetic() {
        text.find(|character: char| !character.is_alphanumeric() && !"_=/".contains(character))
    } else if text.starts_with("..") {
        Some(2)
    } else {
        Some(first.len_utf8())
    };
    end.unwrap_or(text.len())
}

/// Returns the token for a number, word or sign, or `None` for decoration. `first` is the first character of `text`.
fn token_of(text: &str, first: char) -> Option<ListToken> {
    match first {
        _ if first.is_ascii_digit() => Some(Number(text.parse().unwrap_or(usize::MAX))),
        _ if first.is_alphabetic() => Some(Word(text.to_lowercase())),
        '-' | '\u{2010}'..='\u{2015}' | '\u{2212}' | '~' => Some(Dash),
        '.' if text == ".." => Some(Dash),
        ':' | '→' => Some(Colon),
        ',' | ';' | '&' | '，' | '、' => Some(Comma),
        _ => None,
    }
}

impl ListToken {
    /// Whether the token is a *filler*: a comma or a word that can precede a call's number, as in `, and call 3`.
    pub fn is_filler(&self) -> bool {
        *self == Comma || self.is_any_of(&["and", "call", "calls"])
    }

    /// Whether the token is one of these words.
    pub fn is_any_of(&self, words: &[&str]) -> bool {
        matches!(self, Word(word) if words.contains(&word.as_str()))
    }

    pub fn as_number(&self) -> Option<usize> {
        match self {
            Number(number) => Some(*number),
            _ => None,
        }
    }
}

/// Skips the tokens at the start that are [fillers](ListToken::is_filler).
pub fn skip_fillers(tokens: &[ListToken]) -> &[ListToken] {
    let filler_count = tokens.iter().take_while(|token| token.is_filler()).count();
    &tokens[filler_count..]
}

/// Returns the number with which the tokens begin, apart from fillers.
pub fn leading_number(tokens: &[ListToken]) -> Option<usize> {
    skip_fillers(tokens).first()?.as_number()
}
