//! The kinds of words that occur around a licence. They are listed in `vocabulary.txt`.

use std::sync::LazyLock;

use foldhash::HashSet;

use super::words::written_words;

/// A name may have this many unknown words in lower case, such as the name of an account.
const MAX_LOWERCASE_WORDS: usize = 3;
/// These are limiting words, but companies have them in their names.
const COMPANY_WORDS: [&str; 3] = ["Limited", "LIMITED", "Private"];

/// Phrases that speak of the terms of use, such as "written permission".
static PHRASES: LazyLock<Vec<&str>> = LazyLock::new(|| section("Phrases").split(['|', '\n']).collect());

/// A list of words in `vocabulary.txt`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Vocabulary {
    /// A copy of a licence may add or lack these words.
    Minor,
    /// A copy of a licence's notice may also add or lack these words.
    Notice,
    /// A sentence that has only these words points to a licence, and adds nothing to it.
    Neutral,
    /// These words may limit the use of the code. They are in no name.
    Limiting,
    /// A comment with one of these words speaks of the terms of use.
    Legal,
}

impl Vocabulary {
    /// Whether the list has a word, which must be in lower case.
    pub fn has(self, word: &str) -> bool {
        // The lists are in the order of the variants.
        static LISTS: LazyLock<[HashSet<&str>; 5]> = LazyLock::new(|| {
            ["Minor", "Notice", "Neutral", "Limiting", "Legal"].map(|name| section(name).split_whitespace().collect())
        });
        LISTS[self as usize].contains(word)
    }
}

/// Returns the text below the heading `[name]` in `vocabulary.txt`.
fn section(name: &str) -> &'static str {
    let (_, rest) = include_str!("vocabulary.txt").split_once(&format!("[{name}]")).expect("the file has this section");
    rest.split('[').next().unwrap_or_default().trim()
}

pub(super) fn has_limiting_word(text: &str) -> bool {
    written_words(text).any(|word| Vocabulary::Limiting.has(&word.to_lowercase()))
}

/// Whether a text speaks of the terms of use.
pub(super) fn is_legal(text: &str) -> bool {
    let lower = text.to_lowercase();
    let words = Vec::from_iter(lower.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()));

    words.iter().enumerate().any(|(at, word)| is_legal_word(word) || begins_with_phrase(&words[at..]))
}

fn is_legal_word(word: &str) -> bool {
    // Some scripts have no spaces, so that one word can contain a whole phrase.
    let has_phrase = !word.is_ascii() && PHRASES.iter().any(|phrase| word.contains(phrase));
    // A version may follow the word, as in `gplv3`.
    has_phrase || Vocabulary::Legal.has(word.trim_end_matches(char::is_numeric))
}

fn begins_with_phrase(words: &[&str]) -> bool {
    static FIRST_WORDS: LazyLock<HashSet<&str>> =
        LazyLock::new(|| PHRASES.iter().filter_map(|phrase| phrase.split(' ').next()).collect());
    let Some(first_word) = words.first().filter(|word| FIRST_WORDS.contains(*word)) else { return false };

    let is_at_start = |phrase: &str| phrase.split(' ').enumerate().all(|(at, word)| words.get(at) == Some(&word));
    PHRASES.iter().any(|phrase| phrase.starts_with(first_word) && is_at_start(phrase))
}

/// Whether the text only names people or programs, apart from the words that `is_known` accepts. With
/// `is_description`, the text describes a program, and may have any number of words in lower case.
pub(super) fn is_name(text: &str, is_known: impl Fn(&str) -> bool, is_description: bool) -> bool {
    let is_unknown = |word: &str| word.len() > 1 && !is_known(&word.to_lowercase());

    let lowercase_words: HashSet<&str> = text
        .split_whitespace()
        .map(|word| word.trim_end_matches([',', '.', ';']))
        .filter(|word| word.chars().all(char::is_lowercase) && is_unknown(word))
        .collect();
    if !is_description && lowercase_words.len() > MAX_LOWERCASE_WORDS {
        return false;
    }

    let unknown_words: Vec<&str> = written_words(text).filter(|word| is_unknown(word)).collect();
    let is_limiting = |word: &&str| !COMPANY_WORDS.contains(word) && Vocabulary::Limiting.has(&word.to_lowercase());
    !unknown_words.iter().any(is_limiting) && !is_legal(&unknown_words.join(" "))
}
