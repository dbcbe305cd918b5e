//! Small helpers for the text of prompts: code blocks, templates and words.

/// Wraps Python code in a Markdown code block. The fence is longer than any row of backticks in the code.
pub(crate) fn code_block(code: &str) -> String {
    let mut fence = "```".to_owned();
    // Most code has no backtick, which a search for a single character finds out quickly.
    while code.contains('`') && code.contains(&fence) {
        fence.push('`');
    }
    format!("{fence}python\n{}\n{fence}", code.trim_end())
}

/// Joins the lines of an error message, because prompts show it in a comment. A leading `__main__.` is dropped.
pub(crate) fn error_in_one_line(error: &str) -> String {
    let error = error.strip_prefix("__main__.").unwrap_or(error);
    error.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Replaces each `{key}` by its value. Other braces stay as they are, also those inside the values.
pub(crate) fn fill_template(template: &str, values: &[(&str, &str)]) -> String {
    let value_bytes: usize = values.iter().map(|(_, value)| value.len()).sum();
    let mut text = String::with_capacity(template.len() + value_bytes);

    let mut parts = template.split('{');
    text.push_str(parts.next().unwrap_or_default());

    for after_brace in parts {
        let placeholder = values.iter().find_map(|(key, value)| {
            let rest = after_brace.strip_prefix(key)?.strip_prefix('}')?;
            Some((*value, rest))
        });
        match placeholder {
            Some((value, rest)) => text.extend([value, rest]),
            None => text.extend(["{", after_brace]),
        }
    }
    text
}

/// Whether the text contains `word` as a whole word, and not just as a part of a longer name.
pub(crate) fn contains_word(text: &str, word: &str) -> bool {
    text.split(|character| !is_word_character(character)).any(|part| part == word)
}

pub(crate) fn is_word_character(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}
