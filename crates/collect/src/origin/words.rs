//! Splits a text into the words by which licences are compared.

use std::{borrow::Cow, ops::Range};

/// Pairs of spellings that mean the same in a licence. The first is replaced with the second.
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
/// These may mark the entries of a list. "i" and "v" are not needed here, because all single letters are left out.
const ROMAN_NUMBERS: [&str; 6] = ["ii", "iii", "iv", "vi", "vii", "viii"];

/// The words of a text in lower case, without addresses, and without the numbers and letters that mark a list.
#[derive(Default)]
pub(super) struct Words<'t> {
    pub words: Vec<Cow<'t, str>>,
    /// The bytes of each word in the text.
    pub places: Vec<Range<usize>>,
}

impl<'t> Words<'t> {
    pub fn of(text: &'t str) -> Self {
        let mut words = Vec::<Cow<str>>::new();
        let mut places = Vec::new();

        for written in written_words(text) {
            let is_lowercase = written.bytes().all(|byte| byte.is_ascii_lowercase());
            let word: Cow<str> = if is_lowercase { written.into() } else { written.to_lowercase().into() };

            let is_number = written.bytes().all(|byte| byte.is_ascii_digit());
            let is_version = is_number && words.last().is_some_and(|previous| previous == "version");
            let may_mark_list = is_number || written.len() == 1 || ROMAN_NUMBERS.contains(&word.as_ref());
            if may_mark_list && !is_version {
                continue;
            }

            // The word is a slice of the text, so the difference of their pointers is its offset.
            let start = written.as_ptr().addr() - text.as_ptr().addr();
            words.push(usual_spelling(word));
            places.push(start..start + written.len());
        }

        Self { words, places }
    }

    /// The bytes of the text from the first to the last of these words. The range must not be empty.
    pub fn bytes_of(&self, words: Range<usize>) -> Range<usize> {
        self.places[words.start].start..self.places[words.end - 1].end
    }
}

fn usual_spelling(word: Cow<'_, str>) -> Cow<'_, str> {
    match SYNONYMS.iter().find(|(unusual, _)| *unusual == word) {
        Some((_, usual)) => Cow::Borrowed(usual),
        None => word,
    }
}

/// Returns the words as they are written, without addresses, and without the `&lt;` and `&gt;` of HTML.
pub(super) fn written_words(text: &str) -> impl Iterator<Item = &str> {
    pieces(text)
        .filter(|piece| !is_address(piece))
        .flat_map(|piece| piece.split(|letter: char| !letter.is_alphanumeric()))
        .filter(|word| !matches!(*word, "" | "lt" | "gt"))
}

/// Returns the web addresses and e-mail addresses in a text.
pub(super) fn addresses(text: &str) -> impl Iterator<Item = &str> {
    pieces(text).filter(|piece| is_address(piece))
}

/// Splits a text wherever an address can begin.
fn pieces(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| letter.is_whitespace() || matches!(letter, '(' | '<' | '['))
}

fn is_address(piece: &str) -> bool {
    if piece.len() <= 8 || !piece.contains('.') {
        return false;
    }

    let is_web_address = piece.contains("://") || piece.starts_with("www.");
    is_web_address || piece.rfind('@').is_some_and(|at| at > 0)
}
