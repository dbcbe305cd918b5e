//! Splits a text into the words by which licences are compared.

use std::{borrow::Cow, ops::Range};

/// Spellings that mean the same in a licence.
const SYNONYMS: [(&str, &str); 8] = [
    ("licence", "license"),
    ("licences", "licenses"),
    ("licenced", "licensed"),
    ("expressed", "express"),
    ("merchantibility", "merchantability"),
    ("acknowledgement", "acknowledgment"),
    ("redistribution", "redistributions"),
    ("owner", "holder"),
];
const ROMAN_NUMBERS: [&str; 6] = ["ii", "iii", "iv", "vi", "vii", "viii"];

/// The words of a text in lower case, without addresses and the marks of lists.
#[derive(Default)]
pub(super) struct Words<'t> {
    pub words: Vec<Cow<'t, str>>,
    /// Where each word is in the text.
    pub places: Vec<Range<usize>>,
}

impl<'t> Words<'t> {
    pub fn of(text: &'t str) -> Self {
        let mut found = Self::default();
        for word in written_words(text) {
            let is_lowercase = word.bytes().all(|byte| byte.is_ascii_lowercase());
            let lower: Cow<str> = if is_lowercase { word.into() } else { word.to_lowercase().into() };
            let is_number = word.bytes().all(|byte| byte.is_ascii_digit());
            let is_version = is_number && found.words.last().is_some_and(|last| last == "version");
            if !is_version && (is_number || word.len() == 1 || ROMAN_NUMBERS.contains(&&*lower)) {
                continue;
            }
            let start = word.as_ptr().addr() - text.as_ptr().addr();
            let synonym = SYNONYMS.iter().find(|(other, _)| *other == lower);
            found.words.push(synonym.map_or(lower, |(_, usual)| (*usual).into()));
            found.places.push(start..start + word.len());
        }
        found
    }
}

/// The words as they are written, without addresses and the brackets of HTML.
pub(super) fn written_words(text: &str) -> impl Iterator<Item = &str> {
    let parts = parts(text).filter(|part| !is_address(part));
    parts
        .flat_map(|part| part.split(|letter: char| !letter.is_alphanumeric()))
        .filter(|word| !matches!(*word, "" | "lt" | "gt"))
}

/// The addresses of web pages and of e-mail.
pub(super) fn addresses(text: &str) -> impl Iterator<Item = &str> {
    parts(text).filter(|part| is_address(part))
}

fn parts(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| letter.is_whitespace() || matches!(letter, '(' | '<' | '['))
}

fn is_address(part: &str) -> bool {
    part.len() > 8
        && part.contains('.')
        && (part.contains("://") || part.starts_with("www.") || part.rfind('@') > Some(0))
}
