//! Scans the text of a `--where` condition to find out how each name of a column or field is used.
//!
//! A parameter called `code` is a condition that has passed [`mask_strings`], so nothing between quotes is taken for a name
//! or an operator.

const QUOTES: [char; 2] = ['\'', '"'];

/// The type of a constant in a condition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ConstantKind {
    Text,
    Number,
}

/// Replaces each byte between quotes by `_`. All positions in the result are the same as in `text`.
pub(super) fn mask_strings(text: &str) -> String {
    let mut code = String::new();
    let mut open_quote = None;
    let mut is_escaped = false;

    for char in text.chars() {
        match open_quote {
            None => {
                if QUOTES.contains(&char) {
                    open_quote = Some(char);
                }
                code.push(char);
            }
            Some(quote) if char == quote && !is_escaped => {
                open_quote = None;
                code.push(char);
            }
            Some(_) => {
                is_escaped = char == '\\' && !is_escaped;
                code += &"_".repeat(char.len_utf8());
            }
        }
    }
    code
}

/// Writes `meta['stars']` as `meta.stars`, the form in which minijinja lists the fields that it reads.
pub(super) fn with_dotted_fields(text: &str) -> String {
    let code = mask_strings(text);
    let mut rewritten = text.to_owned();

    // The loop goes from right to left, so that a replacement does not move the brackets that are still to come.
    for (start, _) in code.rmatch_indices('[') {
        // After anything but a name or another index, a bracket begins a list.
        let is_index = code[..start].ends_with(|char: char| char.is_alphanumeric() || char == '_' || char == ']');
        if !is_index {
            continue;
        }

        let Some(length) = code[start..].find(']') else { continue };
        let end = start + length;
        if let Some(field) = rewritten.get(start + 1..end).and_then(quoted_identifier) {
            let dotted_field = format!(".{field}");
            rewritten.replace_range(start..=end, &dotted_field);
        }
    }
    rewritten
}

/// Returns `stars` for `'stars'`. Returns `None` if the text is not in quotes, or could not stand after a dot.
fn quoted_identifier(text: &str) -> Option<&str> {
    let name = text.strip_prefix(QUOTES)?.strip_suffix(QUOTES)?;
    let is_identifier =
        name.starts_with(char::is_alphabetic) && name.chars().all(|char| char.is_ascii_alphanumeric() || char == '_');
    is_identifier.then_some(name)
}

/// Whether some use of `name` is followed by one of the `continuations`, which must be without spaces and in lower case.
pub(super) fn is_followed_by(code: &str, name: &str, continuations: &[&str]) -> bool {
    code_after_each_use(code, name).any(|rest| continuations.iter().any(|continuation| rest.starts_with(continuation)))
}

/// Returns the kind of the constant for each use of `name` that is followed by a comparison with a constant.
pub(super) fn compared_constants(code: &str, name: &str) -> Vec<ConstantKind> {
    code_after_each_use(code, name).filter_map(|rest| constant_after_operator(&rest)).collect()
}

/// If `code` begins with a comparison operator and a constant, returns the kind of that constant.
fn constant_after_operator(code: &str) -> Option<ConstantKind> {
    let operand = code.strip_prefix(['<', '>', '=', '!'])?.trim_start_matches('=');

    if operand.starts_with(|char: char| char.is_ascii_digit()) {
        Some(ConstantKind::Number)
    } else if operand.starts_with(QUOTES) {
        Some(ConstantKind::Text)
    } else {
        None
    }
}

/// Returns the rest of the code after each use of `name`, without spaces and in lower case.
fn code_after_each_use<'a>(code: &'a str, name: &'a str) -> impl Iterator<Item = String> + 'a {
    let is_end_of_longer_name =
        |start: usize| code[..start].ends_with(|char: char| char.is_alphanumeric() || char == '_' || char == '.');

    code.match_indices(name)
        .filter(move |(start, _)| !is_end_of_longer_name(*start))
        .map(|(start, _)| code[start + name.len()..].replace(' ', "").to_lowercase())
}
