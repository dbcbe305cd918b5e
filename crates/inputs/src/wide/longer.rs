//! Makes a text or a collection longer, with parts of the values that are known at its place.

use basics::random::Random;
use python::literals::Literal;

use super::named::NamedValues;
use crate::{
    domain::{elements, sort},
    draw::pick_if_any,
    texts::{is_word, tokens},
};

/// The length of a text, a list, a set or a dict. A tuple has none, because its places have their own meanings.
pub(super) fn length_of(value: &Literal) -> Option<usize> {
    match value {
        Literal::Str(text) => Some(text.chars().count()),
        Literal::List(items) | Literal::Set(items) => Some(items.len()),
        Literal::Dict(entries) => Some(entries.len()),
        _ => None,
    }
}

/// Cuts a value to this length.
pub(super) fn truncate(value: &mut Literal, length: usize) {
    match value {
        Literal::Str(text) => *text = text.chars().take(length).collect(),
        Literal::List(items) | Literal::Set(items) => items.truncate(length),
        Literal::Dict(entries) => entries.truncate(length),
        _ => {}
    }
}

/// Gives a collection this length, and a text at least this length, as far as the `known` values have parts for that.
pub(super) fn lengthen(
    value: &mut Literal,
    length: usize,
    known: &[&Literal],
    named: &NamedValues,
    random: &mut Random,
) {
    let mut others = known.to_vec();
    random.shuffle(&mut others);

    match value {
        Literal::Str(text) => lengthen_text(text, length, &others, named, random),
        Literal::Set(items) => add_new(items, entries_of(&others), length, |item| item),
        Literal::Dict(entries) => {
            let known_entries =
                others.iter().flat_map(|other| if let Literal::Dict(all) = other { &all[..] } else { &[] });
            add_new(entries, known_entries, length, |(key, _)| key);
        }
        Literal::List(items) => {
            lengthen_list(items, length, &others, random);
            sort_some(value, known, random);
        }
        _ => {}
    }
}

fn entries_of<'a>(collections: &[&'a Literal]) -> impl Iterator<Item = &'a Literal> + Clone {
    collections.iter().copied().filter_map(elements).flatten()
}

/// Adds the candidates whose keys are new, until there are `length` items.
fn add_new<'a, T: Clone + 'a>(
    items: &mut Vec<T>,
    candidates: impl Iterator<Item = &'a T>,
    length: usize,
    key_of: fn(&T) -> &Literal,
) {
    for candidate in candidates {
        if items.len() < length && items.iter().all(|item| key_of(item) != key_of(candidate)) {
            items.push(candidate.clone());
        }
    }
}

fn lengthen_list(items: &mut Vec<Literal>, length: usize, others: &[&Literal], random: &mut Random) {
    // The rows of another matrix may have another width.
    let own_rows = items.clone();
    if matches!(own_rows.first(), Some(Literal::List(_))) && random.chance(50) {
        items.resize_with(length, || random.pick(&own_rows).clone());
        return;
    }

    // Entries may repeat only if they do in a known list. Some lists begin without repeats all the same, so that a repeat
    // at their end decides the result.
    let has_repeat = |items: &[Literal]| (1..items.len()).any(|at| items[..at].contains(&items[at]));
    let may_repeat = others.iter().copied().filter_map(elements).any(has_repeat);
    if !may_repeat {
        return add_new(items, entries_of(others), length, |item| item);
    }
    if random.chance(40) {
        add_new(items, entries_of(others), length - 1, |item| item);
        items.extend(items.last().cloned());
    }
    items.extend(entries_of(others).cycle().take(length.saturating_sub(items.len())).cloned());
}

/// Sorts a list if all known ones are sorted. Otherwise it sometimes sorts all but the last entry, which then decides
/// whether the list is in order.
fn sort_some(list: &mut Literal, known: &[&Literal], random: &mut Random) {
    let is_sorted = |value: &&Literal| {
        let mut sorted = (*value).clone();
        sort(&mut sorted);
        sorted == **value
    };
    if known.iter().all(is_sorted) {
        return sort(list);
    }

    if random.chance(25)
        && let Literal::List(items) = list
        && let Some(last) = items.pop()
    {
        sort(list);
        if let Literal::List(items) = list {
            items.push(last);
        }
    }
}

/// Appends known texts if the texts are sequences of parts. Otherwise one word grows, so that an address stays an address.
fn lengthen_text(text: &mut String, length: usize, others: &[&Literal], named: &NamedValues, random: &mut Random) {
    let known: Vec<&str> = others
        .iter()
        .filter_map(|other| match other {
            Literal::Str(other) if !other.is_empty() => Some(other.as_str()),
            _ => None,
        })
        .collect();

    if let Some(separator) = separator_of(text, &known) {
        for other in known.iter().cycle() {
            if text.chars().count() >= length {
                break;
            }
            *text += separator;
            *text += other;
        }
        return;
    }

    let mut parts: Vec<String> = tokens(text).into_iter().map(str::to_owned).collect();
    let free_positions: Vec<usize> = (0..parts.len()).filter(|&at| named.is_free_word(&parts[at])).collect();
    let Some(&position) = pick_if_any(&free_positions, random) else { return };

    let is_in_capitals = !parts[position].contains(char::is_lowercase);
    let known_words = known.iter().flat_map(|other| tokens(other)).filter(|word| named.is_free_word(word));
    let mut missing = length.saturating_sub(text.chars().count());
    for word in known_words.cycle() {
        if missing == 0 {
            break;
        }
        parts[position] += &if is_in_capitals { word.to_uppercase() } else { word.to_lowercase() };
        missing = missing.saturating_sub(word.chars().count());
    }
    *text = parts.concat();
}

/// Returns what joins the parts of a text: a mark of this text that known texts have more or less often, or nothing if
/// the text has only digits or only marks.
fn separator_of(text: &str, known: &[&str]) -> Option<&'static str> {
    let own_tokens = tokens(text);
    if text.chars().all(|character| character.is_ascii_digit()) || !own_tokens.iter().copied().any(is_word) {
        return Some("");
    }

    let is_repeatable = |mark: &&str| {
        let counts = || known.iter().map(|other| other.matches(*mark).count()).filter(|count| *count > 0);
        counts().min() != counts().max()
    };
    let separators = ["\n", ", ", ",", ";", "/", " ", "_", "-"];
    separators.into_iter().filter(|mark| text.contains(mark)).find(is_repeatable)
}
