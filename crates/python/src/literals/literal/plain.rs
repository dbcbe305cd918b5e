//! Reads the most common literals quickly, without building a syntax tree. For any other text, such as one with
//! escapes, sets or comments, the result is `None`. The caller then uses the full Python parser.

use super::Literal;
use crate::literals::repr::next_token;

/// A literal that is nested more deeply is left to the parser.
const MAX_DEPTH: usize = 20;

/// Returns the value of a text that is exactly one common literal.
pub(crate) fn parse(text: &str) -> Option<Literal> {
    let mut reader = LiteralReader { rest: text };
    let value = reader.value(0)?;
    if reader.rest.is_empty() { Some(value) } else { None }
}

struct LiteralReader<'a> {
    /// The text that is still to be read.
    rest: &'a str,
}

/// What stands between a pair of brackets.
struct BracketItems<T> {
    items: Vec<T>,
    has_trailing_comma: bool,
}

impl LiteralReader<'_> {
    fn value(&mut self, depth: usize) -> Option<Literal> {
        if depth >= MAX_DEPTH {
            return None;
        }

        let token = next_token(self.rest)?;
        self.rest = &self.rest[token.len()..];
        match token {
            "None" => Some(Literal::None),
            "True" | "False" => Some(Literal::Bool(token == "True")),
            "[" => Some(Literal::List(self.items(']', |reader| reader.value(depth + 1))?.items)),
            "{" => Some(Literal::Dict(self.items('}', |reader| reader.dict_entry(depth + 1))?.items)),
            "(" => {
                let BracketItems { mut items, has_trailing_comma } =
                    self.items(')', |reader| reader.value(depth + 1))?;
                // `(1,)` is a tuple, but `(1)` is a number.
                if items.len() == 1 && !has_trailing_comma { items.pop() } else { Some(Literal::Tuple(items)) }
            }
            _ if token.starts_with(['\'', '"']) => string(token),
            _ => number(token),
        }
    }

    fn dict_entry(&mut self, depth: usize) -> Option<(Literal, Literal)> {
        let key = self.value(depth).filter(Literal::is_hashable)?;
        if !self.skip(':') {
            return None;
        }

        self.rest = self.rest.trim_start_matches(' ');
        Some((key, self.value(depth)?))
    }

    /// Reads items that are separated by commas, and the `closing` bracket after them.
    fn items<T>(&mut self, closing: char, read_item: impl Fn(&mut Self) -> Option<T>) -> Option<BracketItems<T>> {
        let mut items = Vec::new();
        let mut has_trailing_comma = false;
        while !self.skip(closing) {
            let lacks_comma = !items.is_empty() && !has_trailing_comma;
            if lacks_comma {
                return None;
            }

            items.push(read_item(self)?);
            has_trailing_comma = self.skip(',');
        }
        Some(BracketItems { items, has_trailing_comma })
    }

    /// Skips white space. If the punctuation character `sign` comes next, skips that character too and returns true.
    fn skip(&mut self, sign: char) -> bool {
        self.rest = self.rest.trim_start_matches([' ', '\n']);
        let Some(after_sign) = self.rest.strip_prefix(sign) else { return false };
        self.rest = after_sign;
        true
    }
}

/// Reads a string without escapes and control characters.
fn string(token: &str) -> Option<Literal> {
    if token.bytes().any(|byte| byte < b' ' || byte == b'\\') {
        return None;
    }
    Some(Literal::Str(token[1..token.len() - 1].to_owned()))
}

/// Reads a decimal integer, or a float with digits on both sides of its point and no exponent.
fn number(token: &str) -> Option<Literal> {
    let unsigned = token.strip_prefix('-').unwrap_or(token);
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());

    if let Some((whole, fraction)) = unsigned.split_once('.') {
        if !is_digits(whole) || !is_digits(fraction) {
            return None;
        }
        return token.parse().ok().filter(|value: &f64| value.is_finite()).map(Literal::Float);
    }

    // Python rejects an integer such as `007`, which Rust would read as 7.
    let has_leading_zero = unsigned.starts_with('0') && unsigned != "0";
    if !is_digits(unsigned) || has_leading_zero {
        return None;
    }
    let magnitude: i64 = unsigned.parse().ok()?;
    Some(Literal::Int(if token.starts_with('-') { -magnitude } else { magnitude }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::with_module;

    #[test]
    fn the_parser_agrees_on_all_short_texts() {
        let tokens = ["[", "]", "(", ")", "{", "}", ",", ":", " ", "\n", "-", "0", "1.5", "'a'", "None"];
        let (mut texts, mut read) = (vec![String::new()], 0);
        for _ in 0..5 {
            texts = texts.iter().flat_map(|text| tokens.map(|token| format!("{text}{token}"))).collect();
            for (text, value) in texts.iter().filter_map(|text| Some((text, parse(text)?))) {
                let parsed = with_module(text, |module| Literal::of(&module.statements[0].node.as_expr_stmt()?.value));
                assert_eq!(parsed, Ok(Some(value)), "{text:?}");
                read += 1;
            }
        }
        assert!(read > 400, "{read}");
    }

    #[test]
    fn it_gives_up_on_what_is_rare() {
        let deep = "[".repeat(30) + &"]".repeat(30);
        for text in
            ["'a\\n'", "'''a'''", "'a\nb'", "b'a'", "{1}", "{[]: 1}", "007", "1e5", "9223372036854775808", "→", &deep]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
