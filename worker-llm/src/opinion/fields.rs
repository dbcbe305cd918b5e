//! Finds the labelled values in a model's answer, such as `drop: 1, 4`. Markdown, JSON, tables and tags around a label
//! are decoration.

const LABELS: [&str; 6] = ["skip", "verdict", "reason", "mask", "drop", "invalid"];
/// So many words may stand before a label, as in `My final verdict:`.
const MAX_LEADING_WORDS: usize = 2;

/// A label, and the text up to the next one.
#[derive(Debug, PartialEq)]
pub struct Field {
    pub label: &'static str,
    pub text: String,
}

/// The fields outside of Python code, in order.
pub fn fields(answer: &str) -> Vec<Field> {
    let (mut fields, mut is_code) = (Vec::<Field>::new(), false);
    for mut line in answer.lines() {
        if let Some(language) = line.trim().strip_prefix("```").filter(|it| !it.contains('`')) {
            is_code = language.to_lowercase().starts_with("py");
            line = "";
        }
        let mut rest = if is_code { "" } else { line };
        let mut begins_line = true;
        while let Some((before, label, after)) = next_label(rest, begins_line) {
            fields.last_mut().into_iter().for_each(|field| field.text += before);
            fields.push(Field { label, text: String::new() });
            (rest, begins_line) = (after, false);
        }
        if let Some(field) = fields.last_mut() {
            field.text.extend([rest.replace(&format!("</{}>", field.label), "").as_str(), "\n"]);
        }
    }
    fields
}

fn is_decoration(it: char) -> bool {
    it.is_whitespace() || "*_`\"'".contains(it)
}

/// Splits a line at its first label: what belongs to the field before, the label, and its value.
fn next_label(line: &str, begins_line: bool) -> Option<(&str, &'static str, &str)> {
    let lower = line.to_ascii_lowercase();
    let mut found: Vec<_> =
        LABELS.iter().flat_map(|label| lower.match_indices(label).map(|(at, _)| (at, *label))).collect();
    found.sort_unstable();
    found.into_iter().find_map(|(at, label)| {
        let (before, after) = (&line[..at], line[at + label.len()..].trim_start_matches(is_decoration));
        if before.ends_with(|it: char| it.is_alphanumeric() || it == '/') {
            return None;
        }
        let is_heading = after.is_empty() && before.contains(['#', '*']);
        let value = match before.strip_suffix('<') {
            Some(before) => return Some((before, label, after.strip_prefix('>')?)),
            None if is_heading && begins_line => after,
            None if label == "mask" && after.starts_with('=') => return None, // an argument of a call
            None => after.strip_prefix([':', '：', '=', '|'])?,
        };
        // Within a line, a label follows the end of a sentence, or of another field.
        let clause = before.rfind([',', ';', '{', '|', '.']).map_or(0, |end| end + 1);
        let (earlier, leading) = before.split_at(clause);
        let words = leading.split(|it: char| !it.is_alphabetic()).filter(|it| !it.is_empty()).count();
        let is_in_remark = leading.contains([':', '(']) || earlier.matches('(').count() > earlier.matches(')').count();
        let is_label = (begins_line || clause > 0) && words <= MAX_LEADING_WORDS && !is_in_remark;
        // The number of an enumeration belongs to no field.
        is_label
            .then(|| (if begins_line && !earlier.contains(char::is_alphabetic) { "" } else { earlier }, label, value))
    })
}
