//! Splits the blocks of a reply into sentences, and these into words, signs and terms. Prose and code are split alike, so
//! a line of code is a sentence too. Markdown, LaTeX's delimiters and the bodies of functions are left out.

use markup::{
    blocks::{Block, BlockKind},
    lexing::{starts_with_any, string_length},
};

use super::notation::{BOX, split_box};

/// A sign that begins like another one comes before it.
const SIGNS: [&str; 11] = ["==", "!=", "=>", "->", "→", "=", ",", ";", ":", "#", "?"];
/// Between spaces, these join two terms into one.
const OPERATORS: [&str; 14] = ["\\times", "\\cdot", "**", "//", "+", "-", "*", "/", "%", "×", "<=", ">=", "<", ">"];
const DECORATIONS: [&str; 9] = ["<answer>", "</answer>", "\\(", "\\)", "\\[", "\\]", "*", "$", "`"];
/// Further tokens of a sentence are left out, so that the time for a reply grows only with its length.
const MAX_TOKENS: usize = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TokenKind {
    /// A word or a sign of the text.
    Word,
    /// A value, a call or other Python.
    Term,
    /// A term in LaTeX's `\boxed{…}`.
    Boxed,
}

#[derive(Clone, Debug)]
pub(super) struct Token {
    pub kind: TokenKind,
    pub text: String,
}

impl Token {
    /// Whether this is one of the `words`, which are separated by spaces. Case does not matter.
    pub fn is(&self, words: &str) -> bool {
        self.kind == TokenKind::Word && words.split(' ').any(|word| word.eq_ignore_ascii_case(&self.text))
    }

    pub fn is_term(&self) -> bool {
        self.kind != TokenKind::Word
    }

    /// Whether this could be a variable.
    pub fn is_name(&self) -> bool {
        is_word(&self.text)
    }

    pub fn is_sign(&self) -> bool {
        SIGNS.contains(&self.text.as_str())
    }

    pub fn is_negation(&self) -> bool {
        self.is("not never cannot !=") || (!self.is_term() && self.text.replace('’', "'").ends_with("n't"))
    }
}

#[derive(Clone, Debug)]
pub(super) struct Sentence<'a> {
    pub tokens: Vec<Token>,
    pub source: &'a str,
    /// The index of its block.
    pub block: usize,
    /// Whether it stands in a code block or between tags.
    pub is_set_off: bool,
    pub begins_line: bool,
    /// Whether it has a full stop. Otherwise the next line or block may complete it.
    pub is_complete: bool,
}

/// Returns the sentences of the blocks.
pub(super) fn sentences(blocks: &[Block]) -> Vec<Sentence<'_>> {
    let mut sentences = Vec::new();
    for (index, block) in blocks.iter().enumerate() {
        let is_set_off = block.is_tagged || block.kind != BlockKind::Prose;
        let mut scanner =
            Scanner { text: &block.text, is_set_off, offset: 0, is_in_backticks: false, unclosed_until: 0 };

        scanner.begin_line();
        let mut begins_line = true;
        while !scanner.rest().is_empty() {
            let (tokens, source, is_complete) = scanner.read_sentence();
            if !tokens.is_empty() {
                sentences.push(Sentence { tokens, source, block: index, is_set_off, begins_line, is_complete });
            }
            begins_line = !is_complete;
        }
    }
    sentences
}

struct Scanner<'a> {
    text: &'a str,
    /// See [`Sentence::is_set_off`].
    is_set_off: bool,
    offset: usize,
    /// Words in inline code are terms.
    is_in_backticks: bool,
    /// A bracket has stayed open up to this offset. Until there, terms end with their line.
    unclosed_until: usize,
}

impl<'a> Scanner<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.offset..]
    }

    /// Skips the definitions of functions, and what marks the next line as a heading, an item or a prompt.
    fn begin_line(&mut self) {
        let indent = |line: &str| line.len() - line.trim_start().len();
        while self.rest().trim_start_matches([' ', '\t']).starts_with("def ") {
            let margin = indent(self.rest());
            let is_in_function = |(number, line): &(usize, &str)| *number == 0 || indent(line) > margin;
            let lines = self.rest().split_inclusive('\n').enumerate().take_while(is_in_function);
            self.offset += lines.map(|(_, line)| line.len()).sum::<usize>();
        }

        let line = self.rest().trim_start_matches([' ', '\t', '#', '>']);
        let after_number = line.trim_start_matches(|c: char| c.is_ascii_digit());
        let item = [". ", ") ", "- ", "• "].iter().find_map(|marker| after_number.strip_prefix(marker));
        let item = item.filter(|item| item.starts_with(|c: char| !c.is_whitespace()));
        self.offset = self.text.len() - item.unwrap_or(line).len();
        self.is_in_backticks = false;
    }

    /// Reads up to the next full stop or line break, or in code a semicolon. Returns the tokens, their text, and `true` after a full stop.
    fn read_sentence(&mut self) -> (Vec<Token>, &'a str, bool) {
        let start = self.offset;
        let mut tokens = Vec::new();

        while let Some(first) = self.rest().chars().next() {
            let ends_with_stop = is_full_stop(self.rest());
            if ends_with_stop || first == '\n' || (first == ';' && self.is_set_off) {
                let source = self.text[start..self.offset].trim();
                self.offset += 1;
                if !ends_with_stop {
                    self.begin_line();
                }
                return (tokens, source, ends_with_stop);
            }

            if first.is_whitespace() {
                self.offset += first.len_utf8();
            } else if let Some(decoration) = DECORATIONS.iter().find(|it| self.rest().starts_with(**it)) {
                self.is_in_backticks ^= first == '`';
                self.offset += decoration.len();
            } else {
                let token = self.read_token();
                tokens.extend((tokens.len() < MAX_TOKENS).then_some(token));
            }
        }
        (tokens, self.text[start..].trim(), false)
    }

    fn read_token(&mut self) -> Token {
        let rest = self.rest();
        if let Some(sign) = SIGNS.iter().find(|sign| rest.starts_with(**sign)) {
            self.offset += sign.len();
            return Token { kind: TokenKind::Word, text: (*sign).to_owned() };
        }

        self.skip_operand();
        if let Some((python, after)) = split_box(rest.get(..rest.len() - self.rest().len()).unwrap_or(rest)) {
            self.offset -= after.len();
            return Token { kind: TokenKind::Boxed, text: python };
        }
        while let Some(operand) = operand_after_operator(self.rest()) {
            self.offset = self.text.len() - operand.len();
            self.skip_operand();
        }

        let text = &rest[..rest.len() - self.rest().len()];
        let kind = if is_word(text) && !self.is_in_backticks { TokenKind::Word } else { TokenKind::Term };
        Token { kind, text: text.to_owned() }
    }

    /// Moves past a word or a piece of Python, with its strings and brackets.
    fn skip_operand(&mut self) {
        let start = self.offset;
        let mut depth = 0usize;

        while let Some(first) = self.rest().chars().next() {
            let rest = self.rest();
            let ends_paragraph =
                (rest.starts_with("\n\n") && !self.is_set_off) || (first == '\n' && self.offset < self.unclosed_until);
            let has_ended = if depth == 0 { self.offset > start && ends_operand(rest) } else { ends_paragraph };
            if has_ended {
                break;
            }

            match first {
                '(' | '[' | '{' => depth += 1,
                ')' | ']' | '}' => depth = depth.saturating_sub(1),
                _ => {}
            }
            let length = match first {
                '\'' | '"' => string_length(&self.text[start..self.offset], rest),
                '\\' if rest[1..].starts_with(['\'', '"']) => Some(2),
                '<' => printed_form_length(rest),
                _ => None,
            };
            self.offset += length.unwrap_or(first.len_utf8());
        }

        if depth > 0 && self.offset > self.unclosed_until {
            self.unclosed_until = self.offset;
            self.offset = self.text[start..self.offset].find('\n').map_or(self.offset, |line_end| start + line_end);
        }
    }
}

fn is_word(text: &str) -> bool {
    text.starts_with(char::is_alphabetic)
        && text.chars().all(|c| c.is_alphanumeric() || "_-'’".contains(c))
        && !text.ends_with('\'')
        && !["True", "False", "None"].contains(&text)
}

fn is_full_stop(text: &str) -> bool {
    let is_gap = |c: char| c.is_whitespace() || "*$`\\".contains(c);
    text.strip_prefix(['.', '!']).is_some_and(|next| next.chars().next().is_none_or(is_gap))
}

fn ends_operand(text: &str) -> bool {
    // A star between two operands multiplies them.
    let is_operator = text.starts_with('*')
        && text.trim_start_matches('*').starts_with(|c: char| c.is_alphanumeric() || "([".contains(c));
    let is_decoration = starts_with_any(text, &DECORATIONS) && !is_operator;

    text.starts_with(char::is_whitespace) || is_decoration || is_full_stop(text) || starts_with_any(text, &SIGNS)
}

fn operand_after_operator(text: &str) -> Option<&str> {
    let text = text.strip_prefix(' ')?;
    let operand = OPERATORS.iter().find_map(|operator| text.strip_prefix(operator)?.strip_prefix(' '))?;
    (!operand.is_empty() && !ends_operand(operand) && !operand.starts_with(BOX)).then_some(operand)
}

/// The length of a form such as `<Color.RED: 1>`, in which Python prints the member of an enum.
fn printed_form_length(text: &str) -> Option<usize> {
    let line = text[..text.floor_char_boundary(200)].lines().next()?;
    line[1..].starts_with(char::is_uppercase).then_some(line.find('>')? + 1)
}
