//! Reads the field `verdict`, which keeps a function or names its fault, and the field `reason`, which explains that.

use records::reason::Reason;

use super::fields::{LabelledField, alphabetic_words};

/// The longest explanation that a rejection stores.
const MAX_SENTENCE_CHARS: usize = 400;

/// What a reviewer decides about a function.
#[derive(Clone, Copy, PartialEq)]
pub enum ReviewerVerdict {
    Keep,
    Reject(Reason),
}

/// The words that a reviewer may answer with, and their meanings.
pub const VERDICTS: [(&str, ReviewerVerdict); 4] = [
    ("keep", ReviewerVerdict::Keep),
    ("buggy", ReviewerVerdict::Reject(Reason::Buggy)),
    ("trivial", ReviewerVerdict::Reject(Reason::Trivial)),
    ("not_inferable", ReviewerVerdict::Reject(Reason::NotInferable)),
];

impl ReviewerVerdict {
    /// Reads the verdict at the start of a field's text, and returns it with the text after its line. Returns `None` if
    /// the line begins with no verdict, or contradicts itself.
    pub fn read(text: &str) -> Option<(Self, String)> {
        let mut lines = text.lines().skip_while(|line| !line.contains(char::is_alphabetic));
        let all_words = lowercase_words(lines.next()?);

        // Some models write `reject (buggy)`.
        let words = all_words.strip_prefix(&["reject".to_owned()]).unwrap_or(&all_words);
        let verdict = Self::named(words.first()?)?;
        if verdict.is_contradicted_by(words) {
            return None;
        }

        let prose = lines.flat_map(|line| [line, "\n"]).collect();
        Some((verdict, prose))
    }

    fn named(word: &str) -> Option<Self> {
        VERDICTS.iter().find(|(name, _)| *name == word).map(|(_, verdict)| *verdict)
    }

    /// The reason for which the function is rejected, or `None` if it is kept.
    pub fn fault(self) -> Option<Reason> {
        match self {
            Self::Keep => None,
            Self::Reject(reason) => Some(reason),
        }
    }

    /// Whether the words name a fault although the verdict is to keep, or the other way round. A word after `not` does
    /// not count.
    pub fn is_contradicted_by(self, words: &[String]) -> bool {
        let keeps = self == Self::Keep;
        words.iter().enumerate().any(|(position, word)| {
            let Some(other) = Self::named(word) else { return false };
            let other_keeps = other == Self::Keep;
            let is_negated = position > 0 && words[position - 1] == "not";
            other_keeps != keeps && !is_negated
        })
    }
}

/// Returns the words of a text in lower case. `not inferable` becomes one word. A text without letters gives one empty
/// word.
pub fn lowercase_words(text: &str) -> Vec<String> {
    let lowercase = text.to_lowercase();
    let joined = alphabetic_words(&lowercase).collect::<Vec<_>>().join(" ");
    joined.replace("not inferable", "not_inferable").split(' ').map(str::to_owned).collect()
}

/// Returns the first line of the field `reason`, without the decoration and the quotes around it.
pub fn explanation(reason: Option<&LabelledField>) -> String {
    let first_line = reason.and_then(|field| field.text.lines().find(|line| line.contains(char::is_alphanumeric)));
    let is_decoration = |character: char| character.is_whitespace() || "*|,}".contains(character);
    let sentence = first_line.unwrap_or("the model gave no reason").trim_matches(is_decoration);

    let unquoted = ['"', '\''].iter().find_map(|quote| sentence.strip_prefix(*quote)?.strip_suffix(*quote));
    unquoted.unwrap_or(sentence).chars().take(MAX_SENTENCE_CHARS).collect()
}
