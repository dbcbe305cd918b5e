//! Writes and edits texts word by word, so that they stay such as people would write them.

use basics::random::Random;
use python::literals::Literal;

use crate::topics::Topic;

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

/// What is known about the content of a text. Bytes count as Latin-1.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TextType {
    pub(crate) fragments: Vec<Fragment>,
    pub(crate) topic: Option<&'static Topic>,
    /// Whether the function converts it or its parts to numbers.
    pub(crate) is_numeric: bool,
    /// Whether the function looks inside it. Otherwise it is only compared or passed on.
    pub(crate) is_inspected: bool,
    /// Its role in another argument, if the function looks for it there.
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

pub fn bytes_of(text: &str) -> Literal {
    Literal::Bytes(text.chars().filter_map(|character| u8::try_from(character).ok()).collect())
}

/// Splits a text into words, numbers and single other characters.
pub fn tokens(text: &str) -> Vec<&str> {
    let (mut tokens, mut start, mut previous) = (Vec::new(), 0, ' ');
    for (at, next) in text.char_indices() {
        let continues =
            previous.is_alphabetic() && next.is_alphabetic() && (next.is_lowercase() || !previous.is_lowercase())
                || previous.is_ascii_digit() && next.is_ascii_digit();
        if at > 0 && !continues {
            tokens.push(&text[start..at]);
            start = at;
        }
        previous = next;
    }
    tokens.extend((start < text.len()).then(|| &text[start..]));
    tokens
}

fn is_word(token: &str) -> bool {
    token.starts_with(char::is_alphanumeric)
}

impl TextType {
    /// A text of which nothing is known.
    pub const ANY: Self =
        Self { fragments: Vec::new(), topic: None, is_numeric: false, is_inspected: false, piece: None };

    /// The texts that the function compares it with as a whole.
    pub fn compared(&self) -> Vec<&str> {
        self.fragments.iter().filter(|it| it.role == FragmentPosition::Whole).map(|it| it.text.as_str()).collect()
    }

    /// Whether only certain texts make sense, such as the names of modes.
    pub(crate) fn is_choice(&self) -> bool {
        self.topic.is_some_and(|topic| topic.is_closed)
            || !self.is_inspected && self.fragments.iter().all(|it| it.role == FragmentPosition::Whole)
    }

    /// A new text. `pieces` are other arguments that the function looks for in it.
    pub(crate) fn write(&self, pieces: &[Fragment], random: &mut Random) -> String {
        let (wholes, parts): (Vec<_>, Vec<_>) =
            self.fragments.iter().filter(|it| !it.text.is_empty()).partition(|it| it.role == FragmentPosition::Whole);
        if !wholes.is_empty()
            && random.chance(
                if self.is_inspected { 15 } else { 30 } * wholes.len().min(if self.is_inspected { 4 } else { 3 }),
            )
        {
            return random.pick(&wholes).text.clone();
        }
        let mut text = self.plain(&wholes, random);
        if self.topic.is_some_and(|topic| topic.is_closed) {
            return text;
        }
        // Most texts that are split have the separator.
        if let Some(first) = parts
            .iter()
            .find(|it| it.role == FragmentPosition::Separator)
            .filter(|it| !text.contains(&it.text) && random.chance(40))
        {
            text = self.with_fragment(&text, first, random);
        }
        if !pieces.is_empty() && self.piece.is_none() && random.chance(75) {
            text = self.with_fragment(&text, random.pick(pieces), random);
        }
        for percent in [75, 35] {
            let Some(part) = parts.get(random.below(parts.len())).filter(|_| random.chance(percent)) else { break };
            if part.role != FragmentPosition::Separator && part.role != FragmentPosition::Inside
                || !text.contains(&part.text)
            {
                text = self.with_fragment(&text, part, random);
            }
        }
        text
    }

    /// A text without any fragment.
    fn plain(&self, wholes: &[&Fragment], random: &mut Random) -> String {
        let topic = self.topic.filter(|topic| *topic != Topic::general());
        let has_numbers = |topic: &Topic| topic.is_closed || topic.texts[0].contains(|it: char| it.is_ascii_digit());
        let is_mark = |it: &&Fragment| !it.text.is_empty() && !it.text.contains(char::is_alphanumeric);
        match (topic, self.piece) {
            _ if self.is_numeric
                && !topic.is_some_and(has_numbers)
                && random.chance(if topic.is_some() { 35 } else { 75 }) =>
            {
                number(random)
            }
            (Some(topic), _) if topic.is_closed => random.pick(&topic.texts).clone(),
            _ if !self.is_inspected && !wholes.is_empty() && wholes.iter().all(is_mark) => {
                (*random.pick(&["-", "_", "*", "."])).into()
            }
            (None, Some(FragmentPosition::Separator | FragmentPosition::Around)) => {
                (*random.pick(&[",", "-", ";", "/", "."])).into()
            }
            (Some(topic), _) => random.pick(&topic.texts).clone(),
            (None, None) if self.is_inspected || self.topic.is_some() => random.pick(&Topic::general().texts).clone(),
            (None, _) => (*random.pick(&WORDS)).into(),
        }
    }

    /// Puts a fragment where the function expects it.
    pub(crate) fn with_fragment(&self, text: &str, fragment: &Fragment, random: &mut Random) -> String {
        let (part, mut tokens) = (fragment.text.as_str(), tokens(text));
        let inner = 1..tokens.len().saturating_sub(1);
        let gaps: Vec<usize> =
            inner.filter(|at| matches!(tokens[*at], " " | "_" | "-" | "\n") && tokens[*at] != part).collect();
        let other = |random: &mut Random| match self.is_numeric && random.chance(85) {
            true => random.between(0, 59).to_string(),
            false => (*random.pick(&WORDS)).to_owned(),
        };
        let closing = ["()", "[]", "{}", "<>", "\"\"", "''", "``"]
            .into_iter()
            .find(|pair| part.len() == 1 && pair.contains(part));
        match fragment.role {
            FragmentPosition::Whole => part.to_owned(),
            FragmentPosition::At(start) => {
                let before: String = text.chars().chain(std::iter::repeat('0')).take(start).collect();
                before.chars().chain(part.chars()).chain(text.chars().skip(start + part.len())).collect()
            }
            FragmentPosition::Prefix | FragmentPosition::Suffix | FragmentPosition::Around
                if let Some(pair) = closing.filter(|_| random.chance(75)) =>
            {
                [&pair[..1], text, &pair[1..]].concat()
            }
            FragmentPosition::Prefix => [part, text.strip_prefix(part).unwrap_or(text)].concat(),
            // An extension replaces the one that is there.
            FragmentPosition::Suffix if part.len() > 1 && part.starts_with('.') => {
                [text.rsplit_once('.').map_or(text, |it| it.0), part].concat()
            }
            FragmentPosition::Suffix => [text.strip_suffix(part).unwrap_or(text), part].concat(),
            FragmentPosition::Around => random.pick(&[[part, text, part], [part, text, ""], ["", text, part]]).concat(),
            FragmentPosition::Inside if (is_word(part) && part.len() > 1 || closing.is_some()) && random.chance(75) => {
                let words: Vec<usize> = (0..tokens.len()).filter(|at| is_word(tokens[*at])).collect();
                let Some(at) = words.get(random.below(words.len())).copied() else { return [text, part].concat() };
                let word = closing.map_or(part.to_owned(), |pair| [&pair[..1], tokens[at], &pair[1..]].concat());
                [tokens[..at].concat(), word, tokens[at + 1..].concat()].concat()
            }
            FragmentPosition::Inside if part.len() > 3 => [text, " ", part].concat(),
            _ if !gaps.is_empty() && random.chance(75) => {
                let (chosen, are_all) = (*random.pick(&gaps), random.chance(40));
                gaps.into_iter().filter(|at| are_all || *at == chosen).for_each(|at| tokens[at] = part);
                tokens.concat()
            }
            _ if random.chance(35) => [text, part, &other(random), part, &other(random)].concat(),
            _ => [text, part, &other(random)].concat(),
        }
    }

    /// Makes one change. `constants` are all texts of the program.
    pub(crate) fn edit(&self, text: &str, constants: &[String], random: &mut Random) -> String {
        if !self.fragments.is_empty() && random.chance(40) {
            let Fragment { text: part, role } = random.pick(&self.fragments).clone();
            // In another place, it shows that the place matters.
            let role = if random.chance(15) {
                *random.pick(&[FragmentPosition::Prefix, FragmentPosition::Suffix, FragmentPosition::Inside])
            } else {
                role
            };
            return self.with_fragment(text, &Fragment { text: part, role }, random);
        }
        if !constants.is_empty() && random.chance(15) {
            let role = *random.pick(&[
                FragmentPosition::Prefix,
                FragmentPosition::Suffix,
                FragmentPosition::Inside,
                FragmentPosition::Whole,
            ]);
            return self.with_fragment(text, &Fragment { text: random.pick(constants).clone(), role }, random);
        }
        let mut tokens: Vec<String> = tokens(text).into_iter().map(str::to_owned).collect();
        let at = random.below(tokens.len());
        let Some(token) = tokens.get(at).cloned() else { return self.write(&[], random) };
        match random.below(20) {
            0 => tokens.truncate(at),
            1 => _ = tokens.drain(..at),
            2 | 3 => _ = tokens.remove(at),
            4 => return if text.contains(char::is_uppercase) { text.to_lowercase() } else { text.to_uppercase() },
            5 => tokens[at] = capitalized(&token),
            6 => tokens[at] = token.chars().take(1 + random.below(token.len())).collect(),
            7 => return random.pick(&[[" ", text], [text, " "], [text, "\n"], [text, "2"], ["_", text]]).concat(),
            8 if is_word(&token) => {
                tokens[at] =
                    if token.starts_with(char::is_numeric) { (*random.pick(&WORDS)).into() } else { number(random) }
            }
            9 | 10 if !is_word(&token) => tokens.insert(at, token),
            // One more field.
            _ if !is_word(&token) => {
                let field = similar(tokens.get(at + 1).map_or("", String::as_str), random);
                tokens.insert(at, token + &field);
            }
            11..=15 => tokens[at] = similar(&token, random),
            _ => {
                let changed = tokens
                    .iter_mut()
                    .filter(|it| it.starts_with(char::is_numeric) == token.starts_with(char::is_numeric));
                changed.take(4).for_each(|it| *it = similar(it, random));
            }
        }
        tokens.concat()
    }
}

fn number(random: &mut Random) -> String {
    let max = *random.pick(&[9, 60, 60, 999, 99_999]);
    random.between(0, max).to_string()
}

fn capitalized(word: &str) -> String {
    word.chars().take(1).flat_map(char::to_uppercase).chain(word.chars().skip(1)).collect()
}

/// Another number with as many digits, or another word in the same case.
fn similar(token: &str, random: &mut Random) -> String {
    let mut characters: Vec<char> = token.chars().collect();
    let (at, word) = (random.below(characters.len()), *random.pick(&WORDS));
    match characters[..] {
        ['0'..='9', ..] => {
            let count = *random.pick(&[1, 2, characters.len()]);
            characters[at..].iter_mut().take(count).for_each(|it| *it = char::from(*random.pick(b"00112345678899")));
        }
        ['a'..='z'] => characters[0] = char::from(b'a' + random.below(26) as u8),
        ['A'..='Z'] => characters[0] = char::from(b'A' + random.below(26) as u8),
        // Codes such as `GATTACA` and `XIV` have an alphabet of their own.
        ['A'..='Z', 'A'..='Z', ..] if random.chance(50) => characters[at] = *random.pick(&characters),
        ['A'..='Z', 'A'..='Z', ..] => return word.to_uppercase(),
        ['A'..='Z', ..] => return capitalized(word),
        ['a'..='z', ..] => return word.to_owned(),
        _ => {}
    }
    characters.into_iter().collect()
}
