//! Splits the lines of a comment or a licence file into paragraphs and sentences. Many lines there are sentences
//! without a full stop, so the ends of sentences are guessed.

use super::words::written_words;

/// A line that ends with one of these words goes on in the next line.
#[rustfmt::skip]
const OPEN_ENDS: [&str; 16] = [
    "a", "an", "and", "at", "by", "general", "gnu", "in", "is", "lesser", "of", "or", "see", "the", "to", "under",
];

/// Returns the sentences of each paragraph. A line without letters and digits ends a paragraph. But a heading such as
/// `License:` belongs to the text that follows it.
pub(super) fn paragraphs(text: &str) -> Vec<Vec<String>> {
    let mut paragraphs = Vec::new();
    let mut sentences = Vec::<String>::new();

    for line in text.lines().map(str::trim) {
        let previous = sentences.last().map_or("", String::as_str).to_lowercase();

        if let Some(first_letter) = line.chars().find(|letter| letter.is_alphanumeric()) {
            let may_continue = is_unfinished(&previous) || seems_wrapped(&previous, line, first_letter);
            add_line(&mut sentences, line, may_continue && !is_copyright(line));
        } else if !is_heading(&previous) {
            paragraphs.push(std::mem::take(&mut sentences));
        }
    }

    paragraphs.push(sentences);
    paragraphs
}

/// Splits a line at its full stops, and adds the pieces to the sentences.
fn add_line(sentences: &mut Vec<String>, line: &str, line_continues_sentence: bool) {
    let mut is_sentence_open = line_continues_sentence;

    for (number, piece) in line.split_inclusive(". ").map(str::trim).enumerate() {
        let follows_abbreviation = number > 0 && piece.starts_with(char::is_lowercase);
        match sentences.last_mut() {
            Some(sentence) if is_sentence_open || follows_abbreviation => sentence.extend([" ", piece]),
            _ => sentences.push(piece.to_owned()),
        }

        // The full stop of an initial, or of the `v.` before a version, does not end a sentence.
        let word = last_word(piece);
        is_sentence_open = word.len() == 2 && word.starts_with(char::is_alphabetic);
    }
}

/// Whether a sentence in lower case is only the word "license".
fn is_heading(sentence: &str) -> bool {
    let words: Vec<&str> = written_words(sentence).collect();
    matches!(words[..], ["license" | "licence"]) && !sentence.ends_with('.')
}

/// Whether a sentence in lower case cannot end where it does.
fn is_unfinished(sentence: &str) -> bool {
    is_heading(sentence) || sentence.ends_with([',', ':']) || OPEN_ENDS.contains(&last_word(sentence))
}

/// Whether a line seems to be the rest of the `previous` sentence.
fn seems_wrapped(previous: &str, line: &str, first_letter: char) -> bool {
    // Fields are lines such as `:author: …`, `@author …`, `__author__ = …` and `author: …`.
    let is_field = line.starts_with([':', '@', '_']) || line.split(' ').next().is_some_and(|key| key.ends_with(':'));
    let declares_encoding = line.contains("coding:");

    !previous.ends_with('.') && !first_letter.is_uppercase() && !is_field && !declares_encoding
}

fn last_word(text: &str) -> &str {
    text.rsplit(' ').next().unwrap_or_default()
}

/// Whether a sentence says whose the code is.
pub(super) fn is_copyright(sentence: &str) -> bool {
    let lower = sentence.to_lowercase();
    if lower.contains("(c)") || lower.contains('©') {
        return true;
    }

    // In a sentence with a year, up to three other words may stand before a word such as "copyright".
    let has_year = lower.contains(" 20");
    let mut first_words = written_words(&lower).take(if has_year { 4 } else { 1 });
    first_words.any(|word| ["copyright", "author", "authors", "filecopyrighttext"].contains(&word))
}
