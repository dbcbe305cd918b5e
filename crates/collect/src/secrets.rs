//! Keeps passwords, keys and e-mail addresses out of functions and rejections. `docs/input.md` lists what is found.
//!
//! The search reads plain text, so that it also covers comments and sources that do not parse.

mod known;
mod named;
mod passed;
mod project;
mod shapes;
#[cfg(test)]
mod tests;
mod text;

use std::collections::BTreeSet;

use records::{Function, Origin, RawCode, Rejection, reason::Reason};
use serde_json::Value;

use self::text::Finding;
pub(super) use self::{known::KnownSecrets, project::ProjectSecrets};
use super::{CollectProfile, CollectSettings};

pub(super) const MASK: &str = "<masked>";

/// This many values of a text are also masked where they are repeated. Each takes a pass over the text.
const MAX_REPEATED_VALUES: usize = 32;
/// So many secrets of a file are looked for in its other code.
const MAX_FILE_VALUES: usize = 256;

/// For each byte, whether it continues a word.
const IS_IN_WORD: [bool; 256] = {
    let (mut table, mut byte) = ([false; 256], 0u8);
    while byte < 128 {
        table[byte as usize] = byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
        byte += 1;
    }
    table
};

pub(super) fn is_active(settings: &CollectSettings) -> bool {
    settings.collect != CollectProfile::Reference
        && !settings.without_screens.iter().any(|off| off == "all" || off == Reason::Secret.as_str())
}

pub(super) fn has_secret(text: &str) -> bool {
    !find(text).is_empty()
}

/// The secrets of a file. Its other code may use or repeat them without a telling name.
pub(super) fn values_in(source: &str, settings: &CollectSettings) -> Vec<String> {
    if !is_active(settings) {
        return Vec::new();
    }
    let passed = if settings.has_current_rules() { passed::in_source(source) } else { Vec::new() };
    let named = find(source).into_iter().map(|(range, _)| &source[range]);
    let values = BTreeSet::from_iter(named.chain(passed.iter().map(String::as_str)));

    // A list of addresses must not push the keys out.
    let (addresses, others): (Vec<&str>, Vec<&str>) = values.into_iter().partition(|value| value.contains('@'));
    others.into_iter().chain(addresses).take(MAX_FILE_VALUES).map(str::to_owned).collect()
}

/// The secrets of a file or row, also in those of its parts that are rejected.
pub(super) fn values_in_all<'a>(
    codes: impl Iterator<Item = &'a Result<RawCode, Box<Rejection>>>,
    settings: &CollectSettings,
) -> Vec<String> {
    let text_of = |code: &'a Result<RawCode, Box<Rejection>>| match code {
        Ok(raw) => Some(raw.content.as_str()),
        Err(rejection) => rejection.record["content"].as_str().filter(|_| settings.has_current_rules()),
    };
    codes.filter_map(text_of).flat_map(|text| values_in(text, settings)).take(MAX_FILE_VALUES).collect()
}

/// Those of a file's secrets that a text repeats. A password that is a plain word may occur by chance.
fn repeated_in<'a>(text: &'a str, of_file: &'a [String]) -> impl Iterator<Item = &'a String> {
    let is_unusual = |value: &str| value.len() >= 6 && text::has_letter_and_digit(value) || value.len() >= 16;
    of_file.iter().filter(move |value| is_unusual(value) && text.contains(value.as_str()))
}

/// Masks each of the file's secrets that `text` repeats.
pub(super) fn without_repeats(text: &str, of_file: &[String]) -> String {
    repeated_in(text, of_file).fold(text.to_owned(), |text, value| text.replace(value, MASK))
}

/// Says which secret a function contains.
pub(super) fn secret_in(function: &Function, of_file: &[String], settings: &CollectSettings) -> Option<String> {
    if is_active(settings) {
        for (part, text) in [("code", &function.code), ("context", &function.context)] {
            if let Some((_, kind)) = find(text).first() {
                return Some(format!("its {part} contains {kind}"));
            }
            if repeated_in(text, of_file).next().is_some() {
                return Some(format!("its {part} repeats a secret of its project"));
            }
        }
    }
    None
}

/// Drops the calls that contain a secret, and masks those in the notes and doctests.
pub(super) fn clean_hints(function: &mut Function, of_file: &[String], settings: &CollectSettings) {
    let is_clean = |(name, source): &(String, String)| {
        find(&format!("{name}={source}")).is_empty() && repeated_in(source, of_file).next().is_none()
    };
    if is_active(settings) {
        // In a doctest, only the name of the parameter may tell.
        let documented = function.calls.iter().filter(|call| call.origin == Origin::Doctest);
        for (name, source) in documented.flat_map(|call| &call.arguments) {
            let values = values_in(&format!("{name}={source}"), settings);
            function.code = without_repeats(&function.code, &values);
        }
        function.calls.retain(|call| call.arguments.iter().all(is_clean));
        for call in &mut function.calls {
            call.expected.take_if(|result| !is_clean(&(function.name.clone(), result.clone())));
        }
        if let Some(extraction) = &mut function.extraction {
            mask_text(&mut extraction.notes, &mut Vec::new());
            extraction.notes = without_repeats(&extraction.notes, of_file);
        }
    }
}

fn mask_value(value: &mut Value, values: &mut Vec<String>) {
    match value {
        Value::String(text) => mask_text(text, values),
        Value::Array(entries) => entries.iter_mut().for_each(|entry| mask_value(entry, values)),
        Value::Object(table) => {
            for (name, entry) in table {
                match entry.as_str() {
                    Some(text) if named::is_secret(name, text) => *entry = MASK.into(),
                    _ => mask_value(entry, values),
                }
            }
        }
        _ => {}
    }
}

/// `values` holds the secrets that were found so far.
fn mask_text(text: &mut String, values: &mut Vec<String>) {
    let (mut result, mut end) = (String::new(), 0);
    for (range, _) in find(text) {
        if range.len() >= 6 && values.len() < MAX_REPEATED_VALUES {
            values.push(text[range.clone()].to_owned());
        }
        if range.start >= end {
            result.extend([&text[end..range.start], MASK]);
        }
        end = end.max(range.end);
    }
    text.replace_range(..end, &result);
    for value in values {
        *text = text.replace(value.as_str(), MASK);
    }
}

/// The secrets of a text, in order. They can overlap.
fn find(text: &str) -> Vec<Finding> {
    let mut findings = scan(text);
    // Code in a string or in a broken line of JSON has escapes. These replacements keep all positions.
    if text.match_indices('\\').any(|(at, _)| text[at + 1..].starts_with(['"', 'n', 't'])) {
        findings.extend(scan(&text.replace("\\\"", " \"").replace("\\n", " \n").replace("\\t", "  ")));
    }
    findings.sort_by_key(|(range, _)| range.start);
    findings
}

fn scan(text: &str) -> Vec<Finding> {
    let (mut findings, mut at) = (Vec::new(), 0);
    while let Some(&byte) = text.as_bytes().get(at) {
        let (end, finding) = match byte {
            b'@' => (at + 1, shapes::address(text, at)),
            b':' => (at + 1, shapes::url_password(text, at)),
            _ if byte.is_ascii_alphanumeric() => {
                let end = at + text.as_bytes()[at..].iter().take_while(|it| IS_IN_WORD[usize::from(**it)]).count();
                findings.extend(named::values_in_list(text, at..end));
                (end, shapes::key(text, at..end).or_else(|| named::value_after(text, at..end)))
            }
            _ => {
                at += 1;
                continue;
            }
        };
        at = end;
        findings.extend(finding);
    }
    findings
}
