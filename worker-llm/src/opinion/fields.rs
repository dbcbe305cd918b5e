//! Finds the labelled values in a model's answer, such as `drop: 1, 4`.
//!
//! Models decorate labels in many ways: `**Drop:** 1`, `"drop": [1]`, `| drop | 1 |`, `<drop>1</drop>`, or the heading
//! `## Drop`. All of these are understood.

use markup::fences::OpeningFence;

const LABELS: [&str; 7] = ["verdict", "reason", "buggy", "trivial", "not_inferable", "mask", "drop"];

/// At most this many words may stand before a label, as in `My final verdict:`.
const MAX_LEADING_WORDS: usize = 2;

/// A label, and the text up to the next label.
#[derive(Debug, PartialEq)]
pub struct LabelledField {
    pub label: &'static str,
    pub text: String,
}

/// A line that is split at a label.
struct SplitLine<'a> {
    /// The text that still belongs to the previous field.
    before: &'a str,
    label: &'static str,
    /// The text after the label and its separator.
    after: &'a str,
}

/// Returns the fields of an answer in their order. Blocks of Python code are skipped.
pub fn fields(answer: &str) -> Vec<LabelledField> {
    let mut fields = Vec::new();
    let mut is_in_python_block = false;

    for line in answer.lines() {
        // A closing fence looks like an opening one without a language. Tildes may underline a heading in a docstring.
        let fence = OpeningFence::of(line.trim()).filter(|_| line.contains('`'));
        if let Some(fence) = &fence {
            is_in_python_block = fence.language.starts_with("py");
        }

        // A fence or a line of code counts as an empty line.
        let is_prose = fence.is_none() && !is_in_python_block;
        add_line(&mut fields, if is_prose { line } else { "" });
    }
    fields
}

/// Begins a new field at each label in the line. All other text is appended to the latest field.
fn add_line(fields: &mut Vec<LabelledField>, line: &str) {
    let mut rest = line;
    let mut begins_line = true;
    while let Some(split) = split_at_first_label(rest, begins_line) {
        if let Some(previous) = fields.last_mut() {
            previous.text += split.before;
        }
        fields.push(LabelledField { label: split.label, text: String::new() });
        rest = split.after;
        begins_line = false;
    }

    if let Some(field) = fields.last_mut() {
        let closing_tag = format!("</{}>", field.label);
        field.text += &rest.replace(&closing_tag, "");
        field.text.push('\n');
    }
}

/// Splits `text` at its first label. `begins_line` is false if `text` is the rest of a line after another label.
fn split_at_first_label(text: &str, begins_line: bool) -> Option<SplitLine<'_>> {
    let lowercase = text.to_ascii_lowercase().replace("not inferable", "not_inferable");
    let mut candidates = Vec::new();
    for label in LABELS {
        candidates.extend(lowercase.match_indices(label).map(|(start, _)| (start, label)));
    }
    candidates.sort_unstable();

    candidates.into_iter().find_map(|(start, label)| split_at_label(text, start, label, begins_line))
}

/// Splits `text` at the word `label`, which begins at the byte `start`. Returns `None` if it is an ordinary word there.
fn split_at_label<'a>(text: &'a str, start: usize, label: &'static str, begins_line: bool) -> Option<SplitLine<'a>> {
    let before = &text[..start];
    let after = text[start + label.len()..].trim_start_matches(is_decoration);

    // It is not a label if it is just the end of a longer word, or if it is in a closing tag.
    if before.ends_with(|character: char| character.is_alphanumeric() || character == '/') {
        return None;
    }
    if let Some(before_tag) = before.strip_suffix('<') {
        return Some(SplitLine { before: before_tag, label, after: after.strip_prefix('>')? });
    }
    // `mask=` is more likely a keyword argument in a Python call than a label.
    if label == "mask" && after.starts_with('=') {
        return None;
    }

    // Only a heading needs no separator after the label. A fault alone on its line is the text of a verdict.
    let is_fault = matches!(label, "buggy" | "trivial" | "not_inferable");
    let is_heading = begins_line && after.is_empty() && before.contains(['#', '*']) && !is_fault;
    let after = if is_heading { after } else { after.strip_prefix([':', '：', '=', '|'])? };

    let before = text_of_previous_field(before, begins_line)?;
    Some(SplitLine { before, label, after })
}

/// Returns the part of the text `before` a label that belongs to the previous field. Returns `None` if no label can
/// follow this text: a label must stand near the start of its line or clause, and not inside a remark.
fn text_of_previous_field(before: &str, begins_line: bool) -> Option<&str> {
    let clause_start = before.rfind([',', ';', '{', '|', '.']).map_or(0, |separator| separator + 1);
    let (earlier_clauses, lead_in) = before.split_at(clause_start);

    let begins_line_or_clause = begins_line || clause_start > 0;
    let leading_words = alphabetic_words(lead_in).count();
    let has_open_parenthesis = earlier_clauses.matches('(').count() > earlier_clauses.matches(')').count();
    let is_in_remark = lead_in.contains([':', '(']) || has_open_parenthesis;
    if !begins_line_or_clause || leading_words > MAX_LEADING_WORDS || is_in_remark {
        return None;
    }

    // In `2. drop: 1`, the number of the enumeration belongs to no field.
    let is_only_numbering = begins_line && !earlier_clauses.contains(char::is_alphabetic);
    Some(if is_only_numbering { "" } else { earlier_clauses })
}

/// Returns each run of letters in a text.
pub fn alphabetic_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character: char| !character.is_alphabetic()).filter(|word| !word.is_empty())
}

fn is_decoration(character: char) -> bool {
    character.is_whitespace() || "*_`\"'".contains(character)
}
