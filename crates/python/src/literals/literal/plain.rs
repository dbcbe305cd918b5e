//! Reads the most common literals without building a syntax tree. It gives up on all
//! else, such as escapes, sets and comments, and the caller then asks the parser.

use super::Literal;
use crate::literals::repr::next_token;

const MAX_DEPTH: usize = 20;

/// The value of a text that is one such literal.
pub(crate) fn parse(text: &str) -> Option<Literal> {
    let mut reader = Reader(text);
    reader.value(0).filter(|_| reader.0.is_empty())
}

/// The text that is still to be read.
struct Reader<'a>(&'a str);

impl Reader<'_> {
    fn value(&mut self, depth: usize) -> Option<Literal> {
        let token = next_token(self.0).filter(|_| depth < MAX_DEPTH)?;
        self.0 = &self.0[token.len()..];
        Some(match token {
            "None" => Literal::None,
            "True" | "False" => Literal::Bool(token == "True"),
            "[" => Literal::List(self.items(']', |it| it.value(depth + 1))?.0),
            "(" => match self.items(')', |it| it.value(depth + 1))? {
                (mut items, false) if items.len() == 1 => items.pop()?,
                (items, _) => Literal::Tuple(items),
            },
            "{" => Literal::Dict(self.items('}', |it| it.pair(depth + 1))?.0),
            _ if token.starts_with(['\'', '"']) => {
                let is_plain = token.bytes().all(|byte| byte >= b' ' && byte != b'\\');
                Literal::Str(is_plain.then(|| token[1..token.len() - 1].to_owned())?)
            }
            _ => number(token)?,
        })
    }

    fn pair(&mut self, depth: usize) -> Option<(Literal, Literal)> {
        let key = self.value(depth).filter(Literal::is_hashable)?;
        self.takes(':').then(|| Some((key, self.value(depth)?)))?
    }

    /// The items up to the closing bracket, and whether a comma follows the last.
    fn items<T>(&mut self, close: char, item: impl Fn(&mut Self) -> Option<T>) -> Option<(Vec<T>, bool)> {
        let (mut items, mut has_comma) = (Vec::new(), true);
        while !self.takes(close) {
            items.push(has_comma.then(|| item(self))??);
            has_comma = self.takes(',');
        }
        Some((items, has_comma))
    }

    /// Skips white space. If `sign` comes next, skips it too and returns true.
    fn takes(&mut self, sign: char) -> bool {
        let rest = self.0.trim_start_matches([' ', '\n']);
        let after = rest.strip_prefix(sign);
        self.0 = after.map_or(rest, |after| if sign == ':' { after.trim_start_matches(' ') } else { after });
        after.is_some()
    }
}

fn number(token: &str) -> Option<Literal> {
    let digits = token.strip_prefix('-').unwrap_or(token);
    let is_whole = |digits: &str| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    match digits.split_once('.') {
        Some((whole, rest)) if is_whole(whole) && is_whole(rest) => {
            token.parse().ok().filter(|it: &f64| it.is_finite()).map(Literal::Float)
        }
        None if is_whole(digits) && (digits == "0" || !digits.starts_with('0')) => {
            digits.parse().ok().map(|it: i64| Literal::Int(if digits == token { it } else { -it }))
        }
        _ => None,
    }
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
                let parsed = with_module(text, |it| Literal::of(&it.statements[0].node.as_expr_stmt()?.value));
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
