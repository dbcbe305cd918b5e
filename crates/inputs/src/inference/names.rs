//! What a value's name tells about the value.

use super::kind::ValueKind;
use crate::topics::{Topic, has_word};

/// These names suit other types as well as texts.
const AMBIGUOUS: &str =
    "bin bits block c col day digits duration flag id indent number pad row time timestamp val value";

/// These names say so little that the name of the function is a better guide.
const GENERAL: &str = "data identifier input key name s str string text val value word";

/// The usual range of integers with these names.
const RANGES: [(&str, i64, i64); 19] = [
    ("year", 1890, 2110),
    ("month", 1, 12),
    ("day", 1, 31),
    ("week", 1, 52),
    ("weekday", 0, 6),
    ("hh hour hours", 0, 23),
    ("minute mm second ss", 0, 59),
    ("age percent percentage score", 0, 100),
    ("byte octet red green blue", 0, 255),
    ("epoch mtime timestamp", 900_000_000, 1_900_000_000),
    ("port", 20, 9000),
    ("status", 100, 599),
    ("angle deg degrees", 0, 360),
    ("base radix", 2, 16),
    ("depth indent level margin padding", 0, 6),
    ("decimals digits ndigits places precision", 0, 5),
    ("columns height len length limit maxlen maxwidth width", 1, 24),
    ("col column count idx index lineno offset pos position", 0, 20),
    ("duration secs seconds", 0, 100_000),
];

/// Values whose name ends in one of these words are usually integers.
const INTEGER_NAMES: &str = "age axis cols columns count day depth height hi high hour i idx index j k length limit lo low m minute month n num \
         number rows size start step width year";
/// Values whose name ends in one of these words are usually lists.
const LIST_NAMES: &str = "arr array elements grid items list lst matrix numbers nums pairs points values seq sequence \
                          iterable xs heap stack vector";

/// What a name says about the kind of its value.
#[derive(Clone, Copy, Debug)]
pub(super) struct UsualKind {
    pub kind: ValueKind,
    /// The kinds that the name rules out. They are ruled out only if the code is compatible with `kind`.
    pub ruled_out: &'static [ValueKind],
}

pub(super) fn usual_kind(name: &str) -> Option<UsualKind> {
    let last = last_word(name);
    if has_word(INTEGER_NAMES, &last) {
        Some(UsualKind { kind: ValueKind::Int, ruled_out: &[ValueKind::Float, ValueKind::Str] })
    } else if has_word(LIST_NAMES, &last) {
        Some(UsualKind { kind: ValueKind::List, ruled_out: &[ValueKind::Str, ValueKind::Bytes] })
    } else {
        None
    }
}

/// The words of a name such as `file_name2` or `fileName`, in lower case.
pub(crate) fn words(name: &str) -> Vec<String> {
    let mut snake_case = String::new();
    let mut previous = '_';
    for character in name.chars() {
        if character.is_uppercase() && previous.is_lowercase() {
            snake_case.push('_');
        }
        snake_case.extend(character.to_lowercase());
        previous = character;
    }

    let without_number = |word: &str| word.trim_end_matches(['1', '2', '3']).to_owned();
    snake_case.split('_').map(without_number).filter(|word| !word.is_empty()).collect()
}

pub(super) fn last_word(name: &str) -> String {
    words(name).pop().unwrap_or_default()
}

/// Returns the smallest and the largest integer that suit a name. In `day_of_year` and `theday`, the word `day` decides.
pub(super) fn usual_range(name: &str) -> Option<(i64, i64)> {
    let last = if name == "day_of_week" { "weekday".into() } else { last_word(name.split("_of_").next()?) };
    let word = last.trim_start_matches("the");
    RANGES.iter().find(|(names, ..)| has_word(names, word)).map(|(_, min, max)| (*min, *max))
}

/// What a name says about a text.
pub(super) struct TextName {
    pub topic: &'static Topic,
    pub is_plural: bool,
    /// Whether values with this name are usually texts.
    pub is_text: bool,
}

/// Returns what a name says about a text, or `None` if no topic suits the name.
pub(super) fn text_name(name: &str) -> Option<TextName> {
    let last = last_word(name);
    let singular = last.strip_suffix('s').filter(|stem| stem.len() > 2 && Topic::named(&last).is_none());
    let word = singular.unwrap_or(&last);

    // A word such as `hostname` or `logdir` has the topic of its ending, unless it has one of its own.
    let ending = || ["name", "path", "text", "str", "dir", "line"].into_iter().find(|ending| word.ends_with(ending));
    let mut topic = Topic::named(word).or_else(|| Topic::named(ending()?))?;

    // In `version_string`, the last word is general, so an earlier word gives the topic. If the last word is `name`,
    // that holds only for a few first words, as in `file_name`. All others keep the topic of `name`.
    let is_plain_name = word == "name" && !has_word("file dir host module package user", &words(name)[0]);
    if has_word(GENERAL, word) && !is_plain_name {
        topic = special_topic(name).unwrap_or(topic);
    }
    Some(TextName { topic, is_plural: singular.is_some(), is_text: !has_word(AMBIGUOUS, word) })
}

/// The topic of a parameter of this function, if the parameter's own name says little.
pub(super) fn topic_by_function(function: &str, parameter: &str) -> Option<&'static Topic> {
    let topic = special_topic(function)?;

    // In `make_url`, the name describes the result.
    let names_result = words(function).first().is_some_and(|verb| has_word("build create generate get make", verb));
    let parameter_says_little = has_word(GENERAL, parameter) || text_name(parameter).is_none();
    if parameter_says_little && !names_result { Some(topic) } else { None }
}

/// Returns the topic of the first word in a name that has a topic. General words and closed topics are skipped.
fn special_topic(name: &str) -> Option<&'static Topic> {
    let words = words(name);

    // A word for a style of names, as in `to_camel_case`, counts wherever it stands.
    if let Some(styles) = Topic::named("camel")
        && words.iter().any(|word| has_word(styles.names, word))
    {
        return Some(styles);
    }

    // In `hex_to_rgb`, only the words before `to` describe the input.
    let before_result = words.iter().take_while(|word| !has_word("to as", word));
    let telling =
        before_result.filter(|word| !has_word(GENERAL, word) && !has_word("number digits prefix suffix word", word));
    telling.filter_map(|word| Topic::named(word)).find(|topic| !topic.is_closed)
}
