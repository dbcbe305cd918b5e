//! Rewrites a `repr` into a form that can be compared, or into Python source. If its quotes or brackets do not match,
//! the text stays unchanged.

use std::{borrow::Cow, cmp::Ordering};

use super::tokens::{MAX_DEPTH, closing_bracket, next_token};

/// The form into which a `repr` is rewritten.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReprForm {
    Canonical,
    Source,
}

/// Sorts the entries of sets and dicts, so that equal values have equal text.
pub fn canonical(repr: &str) -> Cow<'_, str> {
    let may_change = memchr::memchr(b'{', repr.as_bytes()).is_some();
    if may_change { in_form(repr, ReprForm::Canonical) } else { repr.trim_ascii().into() }
}

/// The value of an enum's member has at most this many tokens.
const MAX_MEMBER_TOKENS: usize = 100;

/// Turns a `repr` into Python source: sorts sets, and writes `nan` and `inf` as `float('nan')` and `float('inf')`.
pub fn to_source(repr: &str) -> Cow<'_, str> {
    let may_change = ["{", "nan", "inf"].iter().any(|changing| repr.contains(changing));
    if !may_change {
        return repr.trim_ascii().into();
    }

    match with_plain_dicts(repr) {
        Cow::Borrowed(repr) => in_form(repr, ReprForm::Source),
        Cow::Owned(plain) => in_form(&plain, ReprForm::Source).into_owned().into(),
    }
}

/// Like [`to_source`], but also writes a member of an enum, `<Color.RED: 1>`, as `Color.RED`.
pub fn to_expression(repr: &str) -> String {
    let source = to_source(repr);
    let mut text = String::new();

    let mut rest = &*source;
    while let Some(token) = next_token(rest) {
        rest = &rest[token.len()..];
        if token == "<"
            && let Some((member, after)) = split_enum_member(rest)
        {
            text.push_str(member);
            rest = after;
        } else {
            text.push_str(token);
        }
    }
    text + rest
}

/// Splits a text that begins like `Color.RED: 1>` into the member's name and what follows the `>`.
fn split_enum_member(text: &str) -> Option<(&str, &str)> {
    let member = next_token(text).filter(|name| name.contains('.'))?;
    let mut rest = text[member.len()..].strip_prefix(": ")?;
    for _ in 0..MAX_MEMBER_TOKENS {
        let token = next_token(rest)?;
        rest = &rest[token.len()..];
        if token == ">" {
            return Some((member, rest));
        }
    }
    None
}

/// Writes each `defaultdict` as the equal dict, because the `repr` of its factory, such as `<class 'list'>`, is not
/// valid Python.
pub fn with_plain_dicts(repr: &str) -> Cow<'_, str> {
    if !repr.contains("defaultdict(") {
        return repr.into();
    }

    let mut text = String::new();
    let mut rest = repr;
    // For each open parenthesis, this stack holds the text to write at the matching closing parenthesis.
    let mut closings = Vec::new();
    while let Some(token) = next_token(rest) {
        rest = &rest[token.len()..];
        let is_defaultdict = token == "defaultdict" && rest.starts_with('(');

        // Skips the factory, as in `(<class 'list'>, `. The opening parenthesis is skipped with it, so nothing is
        // written for the closing one.
        if is_defaultdict && let Some(brace) = rest.find('{') {
            rest = &rest[brace..];
            closings.push("");
        } else if token == "(" {
            text.push_str(token);
            closings.push(")");
        } else if token == ")" {
            text.push_str(closings.pop().unwrap_or(token));
        } else {
            text.push_str(token);
        }
    }
    (text + rest).into()
}

fn in_form(repr: &str, form: ReprForm) -> Cow<'_, str> {
    let repr = repr.trim_ascii();
    rewritten(repr, form).map_or(Cow::Borrowed(repr), Cow::Owned)
}

/// Returns `None` if quotes or brackets do not match, or if the nesting is too deep.
fn rewritten(repr: &str, form: ReprForm) -> Option<String> {
    let mut writer =
        ReprWriter { form, text: String::with_capacity(repr.len()), open_brackets: Vec::new(), separators: Vec::new() };

    let mut rest = repr;
    while !rest.is_empty() {
        // Each level of nesting is sorted separately, and the `repr` of a hostile object may have thousands of levels.
        if writer.open_brackets.len() > MAX_DEPTH {
            return None;
        }

        let token = next_token(rest)?;
        rest = &rest[token.len()..];

        // In `f(inf=3)` and `inf(3)`, `inf` is a name and no float.
        let is_special_float = matches!(token, "nan" | "inf") && !rest.starts_with(['=', '(']);
        if is_special_float && form == ReprForm::Source {
            writer.text.push_str(&format!("float('{token}')"));
        } else {
            writer.write(token)?;
        }
    }
    writer.open_brackets.is_empty().then_some(writer.text)
}

/// Writes tokens, and sorts the entries between braces when the closing brace comes.
struct ReprWriter {
    form: ReprForm,
    text: String,
    open_brackets: Vec<OpenBracket>,
    /// The offsets in `text` of the open brackets, and of the commas directly inside them.
    separators: Vec<usize>,
}

struct OpenBracket {
    closing: u8,
    /// The index of the bracket itself in [`ReprWriter::separators`]. The offsets of its commas follow there.
    first_separator: usize,
    is_dict: bool,
}

impl ReprWriter {
    /// Returns `None` if the token is a closing bracket that does not match.
    fn write(&mut self, token: &str) -> Option<()> {
        match *token.as_bytes() {
            [opening @ (b'(' | b'[' | b'{')] => self.open(opening),
            [closing @ (b')' | b']' | b'}')] => self.close(closing)?,
            [b','] if !self.open_brackets.is_empty() => self.separators.push(self.text.len()),
            [b':'] => {
                if let Some(bracket) = self.open_brackets.last_mut() {
                    bracket.is_dict = true;
                }
            }
            _ => {}
        }
        self.text.push_str(token);
        Some(())
    }

    fn open(&mut self, opening: u8) {
        let first_separator = self.separators.len();
        self.open_brackets.push(OpenBracket { closing: closing_bracket(opening), first_separator, is_dict: false });
        self.separators.push(self.text.len());
    }

    fn close(&mut self, closing: u8) -> Option<()> {
        let bracket = self.open_brackets.pop().filter(|bracket| bracket.closing == closing)?;

        // A dict remembers the order of its entries, so source with sorted entries would build a different dict.
        let keeps_order = self.form == ReprForm::Source && bracket.is_dict;
        if closing == b'}' && !keeps_order {
            sort_entries(&mut self.text, &self.separators[bracket.first_separator..]);
        }

        self.separators.truncate(bracket.first_separator);
        Some(())
    }
}

/// Sorts the entries at the end of the text. Each entry follows one of the `separators`, which are the offsets of the
/// opening brace and of the commas.
fn sort_entries(text: &mut String, separators: &[usize]) {
    let starts = separators.iter().map(|separator| separator + 1);
    let ends = separators[1..].iter().copied().chain([text.len()]);
    let mut entries: Vec<&str> = starts.zip(ends).map(|(start, end)| text[start..end].trim()).collect();
    if entries.is_sorted_by(|left, right| compare_entries(left, right).is_le()) {
        return;
    }

    entries.sort_by(|left, right| compare_entries(left, right));
    let sorted = entries.join(", ");
    text.truncate(separators[0] + 1);
    text.push_str(&sorted);
}

/// Compares two entries. Numbers come first, ordered by value. All other entries follow, ordered by their text. The
/// entries of dicts are ordered by their keys.
fn compare_entries(left: &str, right: &str) -> Ordering {
    let number_of = |entry: &str| entry.split(':').next().and_then(|key| key.parse::<f64>().ok());
    let by_number = match (number_of(left), number_of(right)) {
        (Some(left_number), Some(right_number)) => left_number.total_cmp(&right_number),
        (Some(_), None) => Ordering::Less,
        (None, Some(_)) => Ordering::Greater,
        (None, None) => Ordering::Equal,
    };
    by_number.then_with(|| left.cmp(right))
}
