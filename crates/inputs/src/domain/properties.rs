//! The properties that all values in one place of the first inputs may have, such as being sorted.

use std::cmp::Ordering;

use python::literals::Literal;

use super::collections::{elements, order};
use crate::{facts::ProgramFacts, input::number, texts::tokens};

/// How often one word may occur in a text. The limit does not apply if one of the first inputs exceeds it.
const MAX_REPEATS: usize = 3;

/// A property of values.
pub struct Property {
    /// Tests a value. The result is `None` if the value says nothing about the property.
    pub holds: fn(&Literal) -> Option<bool>,
    /// The minimum number of distinct values that must have the property. With fewer values, the property may hold by
    /// chance.
    min_support: usize,
    /// Whether the program checks the property itself. Then callers may violate it.
    is_checked: fn(&ProgramFacts) -> bool,
}

static PROPERTIES: [Property; 13] = [
    Property { holds: |value| Some(number(value)? >= 0.0), min_support: 1, is_checked: |facts| facts.checks_signs },
    Property { holds: |value| Some(number(value)? <= 1.0), min_support: 4, is_checked: |facts| facts.checks_signs },
    Property { holds: is_interval, min_support: 6, is_checked: |_| false },
    Property { holds: is_sorted, min_support: 2, is_checked: |_| false },
    Property { holds: is_rectangular, min_support: 1, is_checked: |_| false },
    Property { holds: is_square, min_support: 3, is_checked: |_| false },
    Property { holds: is_binary_number, min_support: 3, is_checked: |facts| facts.validates },
    Property { holds: is_decimal_number, min_support: 1, is_checked: |facts| facts.validates },
    Property { holds: is_hexadecimal_number, min_support: 3, is_checked: |facts| facts.validates },
    Property { holds: is_gene_sequence, min_support: 3, is_checked: |facts| facts.validates },
    Property { holds: is_code, min_support: 1, is_checked: |facts| facts.validates || facts.changes_case },
    Property { holds: is_mostly_digits, min_support: 1, is_checked: |_| false },
    Property { holds: has_few_repeats, min_support: 0, is_checked: |_| false },
];

/// Returns the properties that enough of the values have, that none violates, and that the program does not check.
pub fn evident_properties(values: &[Literal], facts: &ProgramFacts) -> Vec<&'static Property> {
    let is_evident = |property: &&Property| {
        let results: Vec<bool> = values.iter().filter_map(property.holds).collect();
        results.len() >= property.min_support && !results.contains(&false) && !(property.is_checked)(facts)
    };
    PROPERTIES.iter().filter(is_evident).collect()
}

pub fn is_sorted(value: &Literal) -> Option<bool> {
    let items = elements(value)?;
    let orders: Vec<Ordering> = items.windows(2).map(|pair| order(&pair[0], &pair[1])).collect::<Option<_>>()?;
    if orders.contains(&Ordering::Greater) {
        return Some(false);
    }
    // Two elements may be in order by chance.
    if items.len() > 2 { Some(true) } else { None }
}

fn is_interval(value: &Literal) -> Option<bool> {
    let [start, end] = elements(value)? else { return None };
    Some(number(start)? <= number(end)?)
}

/// Returns the length of each row of a matrix, or `None` if the value is no matrix or has no rows.
fn row_lengths(value: &Literal) -> Option<Vec<usize>> {
    let rows = elements(value).filter(|rows| !rows.is_empty())?;
    rows.iter().map(|row| Some(elements(row)?.len())).collect()
}

fn is_rectangular(value: &Literal) -> Option<bool> {
    let lengths = row_lengths(value)?;
    Some(lengths.iter().all(|length| *length == lengths[0]))
}

fn is_square(value: &Literal) -> Option<bool> {
    let lengths = row_lengths(value)?;
    Some(lengths.iter().all(|length| *length == lengths.len()))
}

fn non_empty_text(value: &Literal) -> Option<&str> {
    match value {
        Literal::Str(text) if !text.is_empty() => Some(text),
        _ => None,
    }
}

fn consists_of(value: &Literal, is_allowed: fn(char) -> bool) -> Option<bool> {
    Some(non_empty_text(value)?.chars().all(is_allowed))
}

fn is_binary_number(value: &Literal) -> Option<bool> {
    consists_of(value, |character| matches!(character, '0' | '1'))
}

fn is_decimal_number(value: &Literal) -> Option<bool> {
    consists_of(value, |character| character.is_ascii_digit())
}

fn is_hexadecimal_number(value: &Literal) -> Option<bool> {
    consists_of(value, |character| character.is_ascii_hexdigit() || character == '#')
}

fn is_gene_sequence(value: &Literal) -> Option<bool> {
    consists_of(value, |character| "ACGTUN".contains(character))
}

/// Whether a text has digits, and at least as many as letters. That is true of dates, versions and account numbers.
pub fn is_mostly_digits(value: &Literal) -> Option<bool> {
    let text = non_empty_text(value)?;
    let digits = text.matches(char::is_numeric).count();
    let letters = text.matches(char::is_alphabetic).count();
    Some(digits > 0 && digits >= letters)
}

/// Whether a text is a code, such as a board or a serial number, and does not consist of words. Returns `None` for a
/// text that is too short to decide.
pub fn is_code(value: &Literal) -> Option<bool> {
    let text = non_empty_text(value).filter(|text| text.len() > 4)?;
    Some(!text.contains(char::is_lowercase))
}

/// Whether a text has no word that occurs often, and no long run of one character other than a space.
fn has_few_repeats(value: &Literal) -> Option<bool> {
    let tokens = tokens(non_empty_text(value)?);
    let is_frequent =
        |token: &&str| token.len() > 1 && tokens.iter().filter(|other| *other == token).count() > MAX_REPEATS;
    let is_run = |window: &[&str]| window[0] != " " && window.iter().all(|token| *token == window[0]);
    Some(!tokens.windows(MAX_REPEATS + 2).any(is_run) && !tokens.iter().any(is_frequent))
}
