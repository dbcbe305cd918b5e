//! Finds a Python value in a line or a sentence, such as the `4` in "So it returns **4**."
//!
//! Each value is returned as the only argument of a call, so that it runs in the same way as other [`Arguments`].

use std::borrow::Cow;

use markup::lexing::{code_chars, code_offsets, inline_code, offsets_outside_brackets, starts_with_any};
use python::literals::repr::to_expression;

use super::{
    data::{Arguments, Purpose, is_expression},
    equations::Equation,
    names::ProgramNames,
    notation::boxed,
};

/// The signs and words that lead to a value in a sentence or an equation.
const LEADS: [&str; 8] = ["=", ":", "->", "=>", "→", " is ", " returns ", " be "];
/// The words that lead to the result of a call in a sentence. The sentence may go on after the result.
pub(super) const RESULT_LEADS: [&str; 11] = [
    "answer:",
    "answer is",
    "result:",
    "result is",
    "output:",
    "output is",
    "return value is",
    "returns",
    "outputs",
    "will return",
    "evaluates to",
];
/// A value is incomplete if one of these words follows it: "4 or 5" and "4 times 2" do not give the value 4.
pub(super) const CONTINUATIONS: [&str; 6] = ["or ", "times ", "plus ", "minus ", "divided ", "multiplied "];
/// At most this many lines or calls of a block are tried, from its end.
pub(super) const MAX_TRIES: usize = 16;

/// Reads a text that is exactly one value. The value must be data, so a calculation such as `1 + 2` is rejected.
pub fn value(text: &str, names: &ProgramNames) -> Option<Arguments> {
    // Python prints an enum's member and a `defaultdict` in forms that are no code.
    let is_printed_form = text.contains("defaultdict(") || (text.contains('<') && !is_expression(text.trim()));
    let text = if is_printed_form { Cow::Owned(to_expression(text)) } else { Cow::Borrowed(text) };
    if !is_expression(text.trim()) {
        return None;
    }
    Arguments::read(&format!("({text}\n)"), Purpose::Result, names).filter(Arguments::is_data)
}

/// Removes Markdown and the full stop around a value.
pub(super) fn undecorated(text: &str) -> &str {
    let is_decoration = |c: char| c.is_whitespace() || "`*$".contains(c);
    text.trim_start_matches(is_decoration).trim_end_matches(|c| is_decoration(c) || c == '.')
}

/// Returns the last value of a block that has no equation about the call whose result the model was asked for.
pub(super) fn last_value(text: &str, names: &ProgramNames) -> Option<Arguments> {
    if let Some(whole) = value(text, names) {
        return Some(whole);
    }

    // Indented lines are left out, because a block that repeats the function's code is no answer.
    let is_indented = |line: &str| line.starts_with("    ");
    let last_line = last_logical_line(text);
    if !is_indented(last_line)
        && let Some(found) =
            result_in_sentence(last_line.trim_end(), names).or_else(|| value_after_lead(last_line, names))
    {
        return Some(found);
    }

    let lines = text.trim().lines().rev().filter(|line| !is_indented(line));
    lines.take(MAX_TRIES).find_map(|line| value_in_line(line, names))
}

/// Returns the last line that is not blank. Line breaks inside brackets and strings do not count.
fn last_logical_line(text: &str) -> &str {
    let text_end = text.trim_end().len();
    let line_breaks = offsets_outside_brackets(text).filter(|offset| text[*offset..].starts_with('\n'));
    let last_start = line_breaks.map(|offset| offset + 1).take_while(|start| *start < text_end).last();
    &text[last_start.unwrap_or(0)..]
}

/// Looks for a value in the line itself, and then in its `\boxed{...}`, its comment or its last inline code.
fn value_in_line(line: &str, names: &ProgramNames) -> Option<Arguments> {
    if let Some(found) = result_in_sentence(line, names).or_else(|| value_after_lead(line, names)) {
        return Some(found);
    }

    let comment_sign = code_chars(line).find(|code| code.character == '#');
    let comment = comment_sign.map(|sign| line[sign.offset..].trim_start_matches('#'));
    let marked_part = boxed(line).or(comment).or_else(|| inline_code(line).last())?;
    value_after_lead(marked_part, names)
}

/// Reads the value after the last of the [`LEADS`]. If the text has no lead, all of it must be the value.
fn value_after_lead(text: &str, names: &ProgramNames) -> Option<Arguments> {
    let split_at_lead = |offset: usize| {
        // The list `LEADS` is tried from its end, so that `=>` matches before `=` does.
        let after_lead = LEADS.iter().rev().find_map(|lead| text[offset..].strip_prefix(lead))?;
        Some((&text[..offset], after_lead))
    };
    let (before_lead, after_lead) =
        offsets_outside_brackets(text).filter_map(split_at_lead).last().unwrap_or(("", text));

    // `!=`, `<=` and `>=` do not say what the value is.
    if before_lead.ends_with(['!', '<', '>']) {
        return None;
    }
    value(undecorated(after_lead), names)
}

/// Reads the value after one of the [`RESULT_LEADS`]. In "it returns 4 for x=2", that is 4 and not the last value.
pub(super) fn result_in_sentence(line: &str, names: &ProgramNames) -> Option<Arguments> {
    let lowercase = line.to_ascii_lowercase();
    let end_of_lead_at = |offset: usize| {
        let lead = RESULT_LEADS.iter().find(|lead| lowercase[offset..].starts_with(**lead))?;
        Some(offset + lead.len())
    };
    let value_starts: Vec<usize> = code_offsets(line).filter_map(end_of_lead_at).collect();

    // The result usually stands before its reason, which may name the results of single steps.
    let reason_start = [" because ", " since "].iter().filter_map(|word| lowercase.find(word)).min();
    let last_before_reason = reason_start.and_then(|reason| value_starts.iter().rfind(|start| **start < reason));
    let start = last_before_reason.or(value_starts.last())?;
    first_value(&line[*start..], names)
}

/// Reads the value at the start of a text that may go on with words.
fn first_value(text: &str, names: &ProgramNames) -> Option<Arguments> {
    let text = undecorated(text);
    if let Some(whole) = value(text, names) {
        return Some(whole);
    }

    let words_begin = |offset: &usize| {
        let after_punctuation = text[*offset..].trim_start_matches(['`', '*', '$', ',', ';', '.']);
        let after_space = after_punctuation.strip_prefix(' ');
        after_space.is_some_and(|words| words.starts_with(|c: char| c.is_alphabetic() || c == '('))
    };
    let end = offsets_outside_brackets(text).find(words_begin)?;

    let next_words = text[end..].trim_start_matches(['`', '*', '$', ',', ' ']);
    if starts_with_any(next_words, &CONTINUATIONS) {
        return None;
    }
    value(&text[..end], names)
}

/// Returns the values that an equation gives its call. Intermediate steps such as `1 + 2` are skipped. Reading stops at
/// the first side of the equation that contains prose.
pub(super) fn values_of(equation: &Equation, names: &ProgramNames) -> Vec<Arguments> {
    let left_value = equation.left.iter().find_map(|side| value(side, names));
    let mut values = Vec::from_iter(left_value);

    for side in &equation.right {
        let side = boxed(side).unwrap_or(side);
        if let Some(whole) = value(undecorated(side), names) {
            values.push(whole);
        } else if let Some(value_before_words) = first_value(side, names) {
            values.push(value_before_words);
            break;
        } else if !is_expression(undecorated(side)) {
            break;
        }
    }
    values
}
