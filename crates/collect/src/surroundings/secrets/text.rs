//! Small questions about a piece of text, which the searches by name and by shape both ask.

use std::ops::Range;

/// A value is a placeholder if it contains one of these, which are separated by spaces.
const PLACEHOLDER_PARTS: &str = "your example placeholder changeme change_me change-me dummy redacted xxxx *** ... %(";
/// A value that consists of plain words is a placeholder if one of them is in this list.
const PLACEHOLDER_WORDS: &str = "pass password passwd passphrase pwd secret token key none null true false test fake todo str \
                                 string text required optional hidden default unknown empty missing invalid weak strong";

/// A value with spaces is a message, and no passphrase, if it has one of these words.
const MESSAGE_WORDS: &str =
    "a an the is are be was must should not no to of for at in and or too enter please wrong incorrect";

/// The place of a secret in a text.
#[derive(Debug, PartialEq)]
pub(super) struct SecretSpan {
    pub range: Range<usize>,
    /// What a message calls the secret, such as "a password".
    pub kind: &'static str,
}

impl SecretSpan {
    pub fn new(start: usize, secret: &str, kind: &'static str) -> Self {
        Self { range: start..start + secret.len(), kind }
    }
}

/// Returns the start of `text` that consists of ASCII letters, digits and the ASCII characters in `others`.
pub(super) fn leading<'a>(text: &'a str, others: &str) -> &'a str {
    let is_allowed = |byte: &u8| byte.is_ascii_alphanumeric() || others.as_bytes().contains(byte);
    &text[..text.bytes().take_while(is_allowed).count()]
}

/// Returns what follows the [`leading`] part of `text`.
pub(super) fn skip_leading<'a>(text: &'a str, others: &str) -> &'a str {
    &text[leading(text, others).len()..]
}

/// Whether a list of words, which are separated by spaces, has this one.
pub(super) fn is_listed(list: &str, word: &str) -> bool {
    list.split(' ').any(|entry| entry.eq_ignore_ascii_case(word))
}

pub(super) fn has_letter_and_digit(text: &str) -> bool {
    text.bytes().any(|byte| byte.is_ascii_digit()) && text.bytes().any(|byte| byte.is_ascii_alphabetic())
}

/// Counts how often the text changes between bytes that are in a class, such as digits, and bytes that are not.
pub(super) fn count_changes(text: &str, is_in_class: impl Fn(&u8) -> bool) -> usize {
    text.as_bytes().windows(2).filter(|pair| is_in_class(&pair[0]) != is_in_class(&pair[1])).count()
}

/// Whether a value is a template, the name of a field, or a request to fill something in.
pub(super) fn is_placeholder(value: &str) -> bool {
    let value = value.to_ascii_lowercase();

    !value.contains(char::is_alphanumeric)
        || is_template(&value)
        || PLACEHOLDER_PARTS.split(' ').any(|part| value.contains(part))
        || has_placeholder_word(&value)
}

/// Whether a value with spaces is a label, a message or a piece of code.
pub(super) fn is_message(value: &str) -> bool {
    let mut words = value.split(|letter: char| !letter.is_alphanumeric());
    value.starts_with(' ')
        || value.ends_with([':', '.', '?', '>'])
        || value.contains(['(', ')', '=', '%', '\\'])
        || words.any(|word| is_listed(MESSAGE_WORDS, word) || is_listed(PLACEHOLDER_WORDS, word))
}

/// Whether a value looks like `{name}`, `<name>`, `[name]`, `$name` or `%s`.
fn is_template(value: &str) -> bool {
    let has_braces = value.contains('{') && value.contains('}');
    let is_in_brackets = value.starts_with(['<', '[']) && value.ends_with(['>', ']']);
    let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_');
    let is_variable = value.strip_prefix(['$', '%']).is_some_and(is_name);

    has_braces || is_in_brackets || is_variable
}

fn has_placeholder_word(value: &str) -> bool {
    const SEPARATORS: [char; 5] = ['_', '-', '.', ':', ' '];
    let has_only_words = value.chars().all(|letter| letter.is_ascii_alphabetic() || SEPARATORS.contains(&letter));

    has_only_words && value.split(SEPARATORS).any(|word| is_listed(PLACEHOLDER_WORDS, word))
}
