//! Describes the forms of a value: its type, and the special cases that it is, such as being empty or negative.
//!
//! Two functions that agree on ordinary values often differ in special cases. So a test is fair only if the prompt
//! shows each of its forms. Forms are recognized in the Python source of a value, without parsing it.

/// The form of a value with more than [`MAX_WORDS_OF_SHORT_VALUE`] words or numbers in it.
pub(crate) const LONG: &str = "long";

/// The form of a value without content, and of zero.
pub(crate) const EMPTY: &str = "empty";

/// The form of a number below zero.
pub(crate) const NEGATIVE: &str = "negative";

const MAX_WORDS_OF_SHORT_VALUE: usize = 8;

/// Only this many words of a value are searched for a repeated one.
const MAX_COMPARED_WORDS: usize = 60;

const QUOTES: [char; 2] = ['\'', '"'];

/// The name of a special case, and whether a value is that case.
type SpecialCase = (&'static str, bool);

/// Returns the special cases of the value with this source, followed by its type.
pub(crate) fn forms(source: &str) -> impl Iterator<Item = &'static str> {
    let type_name = type_of(source);
    let cases = cases_of_any_value(source, type_name).into_iter().chain(cases_of_text(source));

    cases.filter(|(_, applies)| *applies).map(|(name, _)| name).chain([type_name])
}

fn type_of(source: &str) -> &'static str {
    if source.ends_with(QUOTES) {
        return if source.starts_with('b') { "bytes" } else { "str" };
    }

    match source.chars().next() {
        Some('[') => "list",
        Some('(') => "tuple",
        Some('{') => "dict or set",
        Some('-' | '0'..='9') if source.contains(['.', 'e']) => "float",
        Some('-' | '0'..='9') => "int",
        _ if source == "None" => "None",
        _ if source == "True" || source == "False" => "bool",
        _ => "object",
    }
}

fn cases_of_any_value(source: &str, type_name: &str) -> [SpecialCase; 11] {
    let is_float = type_name == "float";
    let is_text = source.ends_with(QUOTES);

    let words: Vec<&str> = source.split(is_mark).filter(|word| !word.is_empty()).take(MAX_COMPARED_WORDS).collect();
    let repeats_earlier_word = |index: usize| words[..index].contains(&words[index]);
    // A float such as `1.1` splits into two equal words, but has no repeated element.
    let has_repeated_element = !is_float && (1..words.len()).any(repeats_earlier_word);

    // The source `[]` contains the text `[]`, but has no empty element. So the source must be longer than that.
    let may_have_elements = !is_text && source.len() > "[]".len();
    let has_empty_element = may_have_elements && ["''", "[]", "None"].iter().any(|empty| source.contains(empty));

    [
        ("repeated element", has_repeated_element),
        (LONG, words.len() > MAX_WORDS_OF_SHORT_VALUE),
        (EMPTY, matches!(source, "''" | "b''" | "[]" | "()" | "{}" | "set()" | "0" | "0.0")),
        ("empty element", has_empty_element),
        (NEGATIVE, source.starts_with('-')),
        ("exponent", is_float && source.contains('e')),
        ("NaN", source.contains("float('nan')")),
        ("infinite", source.contains("float('inf')") || source.contains("float('-inf')")),
        ("not ASCII", !source.is_ascii()),
        ("line break", source.contains("\\n")),
        ("other escape", source.replace("\\n", "").contains('\\')),
    ]
}

/// None of these cases applies to a value that is neither a string nor bytes.
fn cases_of_text(source: &str) -> [SpecialCase; 9] {
    let text = between_quotes(source).unwrap_or_default();
    let mut neighbours = text.chars().zip(text.chars().skip(1));
    let has_repeated_mark = neighbours.any(|(left, right)| left == right && is_mark(left));

    [
        ("space at an end", text.starts_with(' ') || text.ends_with(' ')),
        ("line break at the end", text.ends_with("\\n")),
        ("mark at the start", text.starts_with(is_mark)),
        ("mark at the end", text.ends_with(is_mark)),
        ("repeated mark", has_repeated_mark),
        ("quote", text.contains(QUOTES)),
        ("capital", text.contains(char::is_uppercase)),
        ("digit", text.contains(char::is_numeric)),
        ("space", text.contains(' ')),
    ]
}

/// Returns `abc` for `'abc'` and for `b'abc'`.
fn between_quotes(source: &str) -> Option<&str> {
    let after_opening_quote = source.trim_start_matches('b').get(1..)?;
    after_opening_quote.strip_suffix(QUOTES)
}

/// Whether the character is punctuation, white space, or anything else that is no letter or digit.
fn is_mark(character: char) -> bool {
    !character.is_alphanumeric()
}
