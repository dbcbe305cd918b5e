//! Finds strings, comments and brackets in a text that mixes prose and Python, and that therefore cannot be parsed.

/// The prefixes and keywords that can stand directly before the opening quote of a string. After any other word, a
/// quote is an apostrophe.
const BEFORE_STRING: [&str; 15] =
    ["", "r", "b", "f", "u", "rb", "br", "rf", "fr", "return", "in", "if", "else", "and", "or"];

/// A character that is not inside a string or a comment.
#[derive(Clone, Copy)]
pub struct CodeChar {
    /// Its position in the text, in bytes.
    pub offset: usize,
    /// The character itself.
    pub character: char,
    /// The number of brackets that are open after it.
    pub depth: usize,
}

/// Returns the characters outside of strings and comments. A string is represented by its opening quote, and a comment
/// by its `#`.
pub fn code_chars(text: &str) -> impl Iterator<Item = CodeChar> {
    let mut next_offset = 0;
    let mut depth = 0usize;

    std::iter::from_fn(move || {
        let offset = next_offset;
        let rest = &text[offset..];
        let character = rest.chars().next()?;

        next_offset += match character {
            '\'' | '"' => string_length(&text[..offset], rest).unwrap_or(1),
            '#' => rest.find('\n').unwrap_or(rest.len()),
            '\\' if rest[1..].starts_with(['\n', '\'', '"']) => 2,
            _ => character.len_utf8(),
        };
        match character {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        Some(CodeChar { offset, character, depth })
    })
}

/// Returns what is inside the brackets with which `text` begins.
pub fn bracketed(text: &str) -> Option<&str> {
    let closing_bracket = code_chars(text).find(|code| code.depth == 0)?;
    text.get(1..closing_bracket.offset)
}

/// Returns the length of the string that the quote at the start of `rest` opens, or `None` if it opens no string.
/// `before` is the text in front of the quote.
pub fn string_length(before: &str, rest: &str) -> Option<usize> {
    let word_before = &before[before.trim_end_matches(char::is_alphanumeric).len()..];
    if !BEFORE_STRING.iter().any(|allowed| allowed.eq_ignore_ascii_case(word_before)) {
        return None;
    }

    let bytes = rest.as_bytes();
    let is_triple = bytes.starts_with(&[bytes[0]; 3]);
    let quote = &bytes[..if is_triple { 3 } else { 1 }];
    let mut end = quote.len();
    while !bytes.get(end..)?.starts_with(quote) {
        end += match bytes.get(end)? {
            b'\n' if !is_triple => return None,
            b'\\' => 2,
            _ => 1,
        };
    }

    // If the model abandons a draft of a function in the middle of a string, the next quotes usually open the docstring
    // of another function. So quotes that directly follow a `def` line do not close this string.
    let last_line = rest[..end].trim_end().rsplit_once('\n').map_or("", |(_, line)| line);
    if last_line.starts_with("def ") && last_line.ends_with(':') {
        return None;
    }
    Some(end + quote.len())
}

/// Returns the length of the comment at the start of `text`. A comment ends with its line, or before a fence that
/// closes the code block on the same line.
pub(super) fn comment_length(text: &str) -> usize {
    let line_end = text.find('\n').unwrap_or(text.len());
    let (line, next_lines) = text.split_at(line_end);
    let Some(fence) = line.rfind("```") else { return line_end };

    let after_fence = &line[fence + "```".len()..];
    let may_close_block = after_fence.is_empty() || after_fence.starts_with('<');
    let block_goes_on = ["\n ", "\n\t", "\n```\n"].iter().any(|start| next_lines.starts_with(start));
    if may_close_block && !block_goes_on { fence } else { line_end }
}

/// Returns the length of the inline code that the backtick at the start of `text` opens, if it is closed on that line.
pub(super) fn inline_code_length(text: &str) -> Option<usize> {
    let end = 1 + text[1..].find(['`', '\n'])?;
    let is_closed = text[end..].starts_with('`') && !text[end..].starts_with("``");
    is_closed.then_some(end + 1)
}

/// Returns the parts of a text that stand between single backticks.
pub fn inline_code(text: &str) -> impl Iterator<Item = &str> {
    text.lines().flat_map(|line| line.split('`').skip(1).step_by(2))
}

/// Whether `text` begins with one of the `prefixes`.
pub fn starts_with_any(text: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| text.starts_with(prefix))
}

/// Whether `text` contains one of the `needles`.
pub fn contains_any(text: &str, needles: &[&str]) -> bool {
    needles.iter().any(|needle| text.contains(needle))
}
