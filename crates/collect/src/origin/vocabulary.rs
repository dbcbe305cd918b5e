//! The kinds of words around a licence. They are listed in `vocabulary.txt`.

use std::sync::LazyLock;

use foldhash::HashSet;

use super::words::written_words;

/// A name may have so many words in lower case that no list has, such as those of an account.
const MAX_LOWERCASE_WORDS: usize = 3;

#[derive(Clone, Copy, Debug)]
pub(super) enum Vocabulary {
    /// A licence text may have more or fewer of these.
    Minor,
    /// So may a notice.
    Notice,
    /// With only these, a sentence points to a licence and adds nothing to it.
    Neutral,
    /// These are in no name.
    Limiting,
    /// A comment with one of these speaks of the terms of use.
    Legal,
}

fn section(name: &str) -> &'static str {
    let (_, rest) = include_str!("vocabulary.txt").split_once(&format!("[{name}]")).expect("the file has this section");
    rest.split('[').next().unwrap_or_default().trim()
}

impl Vocabulary {
    /// `word` is in lower case.
    pub fn has(self, word: &str) -> bool {
        static LISTS: LazyLock<[HashSet<&str>; 5]> = LazyLock::new(|| {
            ["Minor", "Notice", "Neutral", "Limiting", "Legal"].map(|name| section(name).split_whitespace().collect())
        });
        LISTS[self as usize].contains(word)
    }
}

/// Whether a text speaks of the terms of use.
pub(super) fn is_legal(text: &str) -> bool {
    static PHRASES: LazyLock<Vec<&str>> = LazyLock::new(|| section("Phrases").split(['|', '\n']).collect());
    static FIRST_WORDS: LazyLock<HashSet<&str>> =
        LazyLock::new(|| PHRASES.iter().filter_map(|phrase| phrase.split(' ').next()).collect());
    let lower = text.to_lowercase();
    let words = Vec::from_iter(lower.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()));
    let begins_phrase = |at: usize| {
        let mut phrases = PHRASES.iter().filter(|phrase| phrase.starts_with(words[at]));
        phrases.any(|phrase| phrase.split(' ').zip(at..).all(|(own, at)| words.get(at) == Some(&own)))
    };
    words.iter().enumerate().any(|(at, word)| {
        // Some scripts have no spaces.
        let has_phrase = !word.is_ascii() && PHRASES.iter().any(|phrase| word.contains(phrase));
        has_phrase
            || Vocabulary::Legal.has(word.trim_end_matches(char::is_numeric))
            || FIRST_WORDS.contains(word) && begins_phrase(at)
    })
}

/// Whether the text only names people or programs, apart from the words that are `is_known`. A description may have any
/// number of ordinary words.
pub(super) fn is_name(text: &str, is_known: impl Fn(&str) -> bool, is_description: bool) -> bool {
    let is_own = |word: &&str| word.len() > 1 && !is_known(&word.to_lowercase());
    let own = Vec::from_iter(written_words(text).filter(is_own));
    // Companies have these words in their names.
    let is_limiting = |word: &&str| {
        !["Limited", "LIMITED", "Private"].contains(word) && Vocabulary::Limiting.has(&word.to_lowercase())
    };
    let spaced = text.split_whitespace().map(|word| word.trim_end_matches([',', '.', ';']));
    let lowercase: HashSet<&str> = spaced.filter(|word| word.chars().all(char::is_lowercase) && is_own(word)).collect();
    (is_description || lowercase.len() <= MAX_LOWERCASE_WORDS)
        && !own.iter().any(is_limiting)
        && !is_legal(&own.join(" "))
}
