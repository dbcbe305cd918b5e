//! Writes texts that look as if people had written them, and that contain what a function looks for.
//!
//! A *fragment* is a string that the function looks for in a text. A piece is a fragment that comes from another
//! argument, such as a separator that the caller passes. A *topic* is a set of sample texts that suit a parameter's
//! name, such as URLs. It is closed if only its own texts are valid.

use basics::random::Random;
use python::literals::Literal;

use crate::{draw::pick_if_any, topics::Topic};

/// The opening and the closing character of each kind of brackets and quotes.
const BRACKETS: [&str; 7] = ["()", "[]", "{}", "<>", "\"\"", "''", "``"];

pub const WORDS: [&str; 24] = [
    "apple", "river", "stone", "cat", "level", "blue", "main", "data", "hello", "world", "item", "test", "tree",
    "user", "home", "red", "page", "name", "box", "city", "green", "note", "alpha", "map",
];

/// Where a function expects a fragment in a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FragmentPosition {
    Whole,
    Prefix,
    Suffix,
    /// At one end or at both.
    Around,
    /// After this many characters.
    At(usize),
    Separator,
    Inside,
}

/// A text that a function looks for.
#[derive(Clone, Debug, PartialEq)]
pub struct Fragment {
    pub text: String,
    pub role: FragmentPosition,
}

impl Fragment {
    /// Whether the function compares the whole text with this fragment.
    pub fn is_whole(&self) -> bool {
        self.role == FragmentPosition::Whole
    }
}

/// What is known about the content of a text. Bytes count as Latin-1.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TextType {
    pub(crate) fragments: Vec<Fragment>,
    pub(crate) topic: Option<&'static Topic>,
    /// Whether the function converts it or its parts to numbers.
    pub(crate) is_numeric: bool,
    /// Whether the function looks inside it. Otherwise it is only compared or passed on.
    pub(crate) is_inspected: bool,
    /// If the function searches another argument for this text: the position at which it expects the text there.
    pub(crate) piece: Option<FragmentPosition>,
}

/// The content of a string, or of bytes as Latin-1.
pub fn text_in(value: &Literal) -> Option<String> {
    match value {
        Literal::Str(text) => Some(text.clone()),
        Literal::Bytes(bytes) => Some(bytes.iter().copied().map(char::from).collect()),
        _ => None,
    }
}

/// Encodes a text as Latin-1, and leaves out the characters that it lacks.
pub fn bytes_of(text: &str) -> Literal {
    Literal::Bytes(text.chars().filter_map(|character| u8::try_from(character).ok()).collect())
}

/// Splits a text into words, numbers and single other characters. In `camelCase`, the capital starts a new word.
pub fn tokens(text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    let mut start = 0;
    let mut previous = ' ';
    for (at, next) in text.char_indices() {
        if at > 0 && !belong_to_one_token(previous, next) {
            tokens.push(&text[start..at]);
            start = at;
        }
        previous = next;
    }

    if start < text.len() {
        tokens.push(&text[start..]);
    }
    tokens
}

fn belong_to_one_token(previous: char, next: char) -> bool {
    if previous.is_alphabetic() && next.is_alphabetic() {
        return next.is_lowercase() || !previous.is_lowercase();
    }
    previous.is_ascii_digit() && next.is_ascii_digit()
}

/// Whether a token is a word or a number.
pub fn is_word(token: &str) -> bool {
    token.starts_with(char::is_alphanumeric)
}

impl TextType {
    /// A text of which nothing is known.
    pub const ANY: Self =
        Self { fragments: Vec::new(), topic: None, is_numeric: false, is_inspected: false, piece: None };

    /// The texts that the function compares it with as a whole.
    pub fn compared(&self) -> Vec<&str> {
        self.fragments.iter().filter(|fragment| fragment.is_whole()).map(|fragment| fragment.text.as_str()).collect()
    }

    /// Whether only certain texts make sense, such as the names of modes.
    pub(crate) fn is_choice(&self) -> bool {
        let is_only_compared = !self.is_inspected && self.fragments.iter().all(Fragment::is_whole);
        self.has_closed_topic() || is_only_compared
    }

    /// Whether only the texts of its topic are valid.
    pub(crate) fn has_closed_topic(&self) -> bool {
        self.topic.is_some_and(|topic| topic.is_closed)
    }

    /// Writes a new text. `pieces` are other arguments that the function looks for in it.
    pub(crate) fn write(&self, pieces: &[Fragment], random: &mut Random) -> String {
        let fragments = self.fragments.iter().filter(|fragment| !fragment.text.is_empty());
        let (wholes, parts): (Vec<_>, Vec<_>) = fragments.partition(|fragment| fragment.is_whole());

        // The more constants the function compares this text with, the more often one of these constants is returned.
        let percent_of_wholes = if self.is_inspected { 15 * wholes.len().min(4) } else { 30 * wholes.len().min(3) };
        if !wholes.is_empty() && random.chance(percent_of_wholes) {
            return random.pick(&wholes).text.clone();
        }

        let text = self.plain(&wholes, random);
        if self.has_closed_topic() { text } else { self.with_some_fragments(text, &parts, pieces, random) }
    }

    /// Puts some of the `parts` and `pieces` that the function looks for into the text.
    fn with_some_fragments(
        &self,
        mut text: String,
        parts: &[&Fragment],
        pieces: &[Fragment],
        random: &mut Random,
    ) -> String {
        // Most texts that are split have the separator.
        if let Some(separator) = parts.iter().find(|part| part.role == FragmentPosition::Separator)
            && !text.contains(&separator.text)
            && random.chance(40)
        {
            text = self.with_fragment(&text, separator, random);
        }

        if !pieces.is_empty() && self.piece.is_none() && random.chance(75) {
            text = self.with_fragment(&text, random.pick(pieces), random);
        }

        // Up to two further parts follow. The second one is less likely.
        for percent in [75, 35] {
            let Some(part) = pick_if_any(parts, random) else { break };
            if !random.chance(percent) {
                break;
            }
            let may_be_anywhere = matches!(part.role, FragmentPosition::Separator | FragmentPosition::Inside);
            let is_present = may_be_anywhere && text.contains(&part.text);
            if !is_present {
                text = self.with_fragment(&text, part, random);
            }
        }
        text
    }

    /// Writes a text without adding any fragment. `wholes` are the texts that the function compares it with.
    fn plain(&self, wholes: &[&Fragment], random: &mut Random) -> String {
        let special_topic = self.topic.filter(|topic| *topic != Topic::general());

        // If the function converts the text to a number, a plain number is often returned. That is skipped if the topic
        // allows only its own texts, or if the topic's texts contain digits already.
        let topic_suffices =
            |topic: &Topic| topic.is_closed || topic.texts[0].contains(|character: char| character.is_ascii_digit());
        let percent_of_numbers = if special_topic.is_some() { 35 } else { 75 };
        if self.is_numeric && !special_topic.is_some_and(topic_suffices) && random.chance(percent_of_numbers) {
            return number(random);
        }

        let is_punctuation = |whole: &&Fragment| !whole.text.is_empty() && !whole.text.contains(char::is_alphanumeric);
        let is_mark = !self.is_inspected && !wholes.is_empty() && wholes.iter().all(is_punctuation);
        let is_separator = matches!(self.piece, Some(FragmentPosition::Separator | FragmentPosition::Around));
        let is_general_text = self.piece.is_none() && (self.is_inspected || self.topic.is_some());
        match special_topic {
            Some(topic) if topic.is_closed => random.pick(&topic.texts).clone(),
            _ if is_mark => (*random.pick(&["-", "_", "*", "."])).into(),
            Some(topic) => random.pick(&topic.texts).clone(),
            None if is_separator => (*random.pick(&[",", "-", ";", "/", "."])).into(),
            None if is_general_text => random.pick(&Topic::general().texts).clone(),
            None => (*random.pick(&WORDS)).into(),
        }
    }

    /// Puts a fragment where the function expects it.
    pub(crate) fn with_fragment(&self, text: &str, fragment: &Fragment, random: &mut Random) -> String {
        let part = fragment.text.as_str();
        // A bracket or a quote usually comes with its counterpart.
        let brackets = BRACKETS.into_iter().find(|pair| part.len() == 1 && pair.contains(part));
        let belongs_at_word = (is_word(part) && part.len() > 1) || brackets.is_some();

        match fragment.role {
            FragmentPosition::Whole => part.to_owned(),
            FragmentPosition::At(start) => {
                let before = text.chars().chain(std::iter::repeat('0')).take(start);
                before.chain(part.chars()).chain(text.chars().skip(start + part.len())).collect()
            }
            FragmentPosition::Prefix | FragmentPosition::Suffix | FragmentPosition::Around
                if let Some(pair) = brackets
                    && random.chance(75) =>
            {
                enclosed(text, pair)
            }
            FragmentPosition::Prefix => [part, text.strip_prefix(part).unwrap_or(text)].concat(),
            // An extension replaces the one that is there.
            FragmentPosition::Suffix if part.len() > 1 && part.starts_with('.') => {
                [text.rsplit_once('.').map_or(text, |(stem, _)| stem), part].concat()
            }
            FragmentPosition::Suffix => [text.strip_suffix(part).unwrap_or(text), part].concat(),
            FragmentPosition::Around => random.pick(&[[part, text, part], [part, text, ""], ["", text, part]]).concat(),
            FragmentPosition::Inside if belongs_at_word && random.chance(75) => {
                with_word_replaced(text, part, brackets, random)
            }
            FragmentPosition::Inside if part.len() > 3 => [text, " ", part].concat(),
            FragmentPosition::Inside | FragmentPosition::Separator => self.with_separator(text, part, random),
        }
    }

    /// Puts the separator into gaps between the words of the text, or appends it with one or two further fields.
    fn with_separator(&self, text: &str, separator: &str, random: &mut Random) -> String {
        let mut tokens = tokens(text);
        let is_gap = |token: &str| matches!(token, " " | "_" | "-" | "\n") && token != separator;
        let inner_positions = 1..tokens.len().saturating_sub(1);
        let gaps: Vec<usize> = inner_positions.filter(|at| is_gap(tokens[*at])).collect();

        if !gaps.is_empty() && random.chance(75) {
            let chosen = *random.pick(&gaps);
            let fills_all = random.chance(40);
            for gap in gaps {
                if fills_all || gap == chosen {
                    tokens[gap] = separator;
                }
            }
            return tokens.concat();
        }

        if random.chance(35) {
            [text, separator, &self.field(random), separator, &self.field(random)].concat()
        } else {
            [text, separator, &self.field(random)].concat()
        }
    }

    /// Writes a word or a number that can follow a separator.
    fn field(&self, random: &mut Random) -> String {
        if self.is_numeric && random.chance(85) {
            random.between(0, 59).to_string()
        } else {
            (*random.pick(&WORDS)).to_owned()
        }
    }
}

/// Replaces a random word of the text with `part`. If `part` is one of a pair of `brackets`, they enclose the word instead.
fn with_word_replaced(text: &str, part: &str, brackets: Option<&str>, random: &mut Random) -> String {
    let tokens = tokens(text);
    let word_positions: Vec<usize> = (0..tokens.len()).filter(|at| is_word(tokens[*at])).collect();
    let Some(&at) = pick_if_any(&word_positions, random) else { return [text, part].concat() };

    let replacement = match brackets {
        Some(pair) => enclosed(tokens[at], pair),
        None => part.to_owned(),
    };
    [tokens[..at].concat(), replacement, tokens[at + 1..].concat()].concat()
}

fn enclosed(text: &str, brackets: &str) -> String {
    let (opening, closing) = brackets.split_at(1);
    [opening, text, closing].concat()
}

/// Writes a number with up to five digits.
pub fn number(random: &mut Random) -> String {
    let max = *random.pick(&[9, 60, 60, 999, 99_999]);
    random.between(0, max).to_string()
}
