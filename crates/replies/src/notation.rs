//! Turns other notations of final answers into Python: LaTeX in `\boxed{…}`, and JSON in the format of CodeI/O, such as
//! `{"output": 4}`.

use markup::lexing::{bracketed, code_chars, code_offsets, string_length};
use python::literals::{Literal, strings::quote};

pub(super) const BOX: &str = "\\boxed{";

/// The LaTeX commands that only choose a font for their argument.
const FONTS: &str =
    "text texttt textbf textit textrm textsf mathbf mathit mathrm mathsf mathtt boldsymbol operatorname mbox";
/// The LaTeX commands that only choose a size or a distance.
const SIZES: &str = "left right big Big bigl bigr Bigl Bigr bigg Bigg displaystyle quad qquad , ; : !";
/// The LaTeX commands that stand for a symbol, each with its spelling in Python.
const SYMBOLS: [(&str, &str); 11] = [
    ("lbrack", "["),
    ("rbrack", "]"),
    ("lbrace", "{"),
    ("rbrace", "}"),
    ("infty", "inf"),
    ("emptyset", "set()"),
    ("varnothing", "set()"),
    ("textquotesingle", "'"),
    ("textquotedbl", "\""),
    ("textunderscore", "_"),
    ("textbackslash", "\\"),
];

/// At most this many boxes or JSON objects of a text are read, from its end.
const MAX_CANDIDATES: usize = 16;
/// LaTeX commands that are nested more deeply stay as they are.
const MAX_DEPTH: usize = 16;

/// Returns what is inside the last box of `text`.
pub(super) fn boxed(text: &str) -> Option<&str> {
    let opening_brace = text.rfind(BOX)? + BOX.len() - 1;
    bracketed(&text[opening_brace..])
}

/// Replaces the LaTeX inside the last boxes of `text` with one line of Python each.
pub(super) fn with_plain_boxes(text: &str) -> String {
    let boxes: Vec<usize> = code_offsets(text).filter(|offset| text[*offset..].starts_with(BOX)).collect();

    // The last box is replaced first, so that the offsets of the others stay valid.
    let mut text = text.to_owned();
    for offset in boxes.into_iter().rev().take(MAX_CANDIDATES) {
        let start = offset + BOX.len();
        let opening_brace = start - 1;
        let Some((latex, _)) = split_group(&text[opening_brace..]) else { continue };

        let end = start + latex.len();
        let python = without_latex(latex, 0);
        text.replace_range(start..end, python.trim());
    }
    text
}

/// If `text` begins with braces, returns what is inside them and what follows them.
fn split_group(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix('{')?;
    let mut depth = 0usize;
    let mut offset = 0;
    loop {
        let (before, rest) = inner.split_at(offset);
        let mut chars = rest.chars();
        offset += match chars.next()? {
            '\\' => 1 + chars.next()?.len_utf8(),
            // Braces in a Python string do not count. Quotes around a command such as `\text{…}` are no such string.
            '\'' | '"' => string_length(before, rest).filter(|length| !rest[..*length].contains("\\text")).unwrap_or(1),
            '}' if depth == 0 => return Some((before, &rest[1..])),
            '}' => {
                depth -= 1;
                1
            }
            '{' => {
                depth += 1;
                1
            }
            other => other.len_utf8(),
        };
    }
}

/// Turns LaTeX into one line of Python. `depth` is the number of commands around the text.
fn without_latex(text: &str, depth: usize) -> String {
    // `{,}` separates thousands, and `−` is the typographic minus sign.
    let line = text.replace("{,}", "").replace('−', "-").replace('\n', " ");
    if depth >= MAX_DEPTH {
        return line;
    }

    let mut python = String::new();
    let mut rest = line.as_str();
    while let Some((before, command)) = rest.split_once('\\') {
        let (name, after_name) = split_command_name(command);
        let (replacement, after_command) =
            command_as_python(name, after_name, depth).unwrap_or_else(|| (format!("\\{name}"), after_name));
        python.extend([before, &replacement]);
        rest = after_command;
    }
    python + rest
}

/// Splits the text that follows a backslash into the name of the command and the rest. A name is a run of letters, or
/// one other character.
fn split_command_name(text: &str) -> (&str, &str) {
    let letters = text.len() - text.trim_start_matches(|c: char| c.is_ascii_alphabetic()).len();
    let first_character = text.chars().next().map_or(0, char::len_utf8);
    text.split_at(letters.max(first_character))
}

/// Returns the Python for the command `name`, and what is left of `rest` after the command's arguments. Returns `None`
/// if the command is unknown. It may then be an escape of Python, such as `\n`.
fn command_as_python<'a>(name: &str, rest: &'a str, depth: usize) -> Option<(String, &'a str)> {
    let is_among = |names: &str| names.split(' ').any(|known| known == name);
    match name {
        "_" | "{" | "}" | "%" | "#" | "&" | "$" | " " => Some((name.to_owned(), rest)),
        "frac" | "dfrac" | "tfrac" => {
            let (numerator, rest) = split_group(rest)?;
            let (denominator, rest) = split_group(rest)?;
            let quotient = numerator.trim().parse::<f64>().ok()? / denominator.trim().parse::<f64>().ok()?;
            Some((format!("{quotient:?}"), rest))
        }
        _ if is_among(SIZES) => Some((String::new(), rest)),
        _ if is_among(FONTS) => {
            let (argument, rest) = split_group(rest)?;
            Some((without_latex(argument, depth + 1), rest))
        }
        _ => {
            let (_, symbol) = SYMBOLS.into_iter().find(|(known, _)| *known == name)?;
            Some((symbol.to_owned(), rest.strip_prefix("{}").unwrap_or(rest)))
        }
    }
}

/// A JSON object in a text.
pub(super) struct JsonObject {
    /// The offset of its opening brace.
    pub start: usize,
    pub value: Literal,
}

/// Returns the last JSON object of `text` that has the field `key`.
pub(super) fn last_object(text: &str, key: &str) -> Option<JsonObject> {
    let quoted_key = format!("\"{key}\"");
    if !text.contains(&quoted_key) {
        return None;
    }

    let candidates = outermost_braces(text).into_iter().rev().filter(|(_, source)| source.contains(&quoted_key));
    for (start, source) in candidates.take(MAX_CANDIDATES) {
        if let Some(value) = Literal::parse(&json_as_python(source))
            && field(&value, key).is_some()
        {
            return Some(JsonObject { start, value });
        }
    }
    None
}

/// Returns the offset and the source of each pair of braces that is not inside other brackets. Braces after `=` are
/// left out, because they are a value in an equation.
fn outermost_braces(text: &str) -> Vec<(usize, &str)> {
    let mut found = Vec::new();
    let mut opening = None;
    for code in code_chars(text) {
        let opens = code.character == '{' && code.depth == 1;
        let closes = code.character == '}' && code.depth == 0;
        if opens && !text[..code.offset].trim_end().ends_with('=') {
            opening = Some(code.offset);
        } else if closes && let Some(start) = opening.take() {
            found.push((start, &text[start..=code.offset]));
        }
    }
    found
}

/// Returns the value of `key`, if `object` is a dict that has it.
pub(super) fn field<'a>(object: &'a Literal, key: &str) -> Option<&'a Literal> {
    let Literal::Dict(entries) = object else { return None };
    let (_, value) = entries.iter().find(|(name, _)| matches!(name, Literal::Str(name) if name == key))?;
    Some(value)
}

/// Rewrites the constants and strings of JSON as Python. All else stays as it is, because models mix both languages.
fn json_as_python(json: &str) -> String {
    let mut python = String::new();
    let mut rest = json;
    while let Some(token) = next_json_token(rest) {
        match token {
            "true" => python += "True",
            "false" => python += "False",
            "null" => python += "None",
            _ if let Ok(text) = serde_json::from_str::<String>(token) => python += &quote(&text),
            _ => python += token,
        }
        rest = &rest[token.len()..];
    }
    python
}

/// Returns the string, the word or the other character at the start of `text`.
fn next_json_token(text: &str) -> Option<&str> {
    let first = text.chars().next()?;
    if matches!(first, '"' | '\'')
        && let Some(length) = string_length("", text)
    {
        return Some(&text[..length]);
    }

    let word_length = text.len() - text.trim_start_matches(char::is_alphanumeric).len();
    Some(&text[..word_length.max(first.len_utf8())])
}

/// Restores the Python types that JSON cannot express: tuples, sets, and integer keys. A part of `value` is converted
/// if the corresponding part of `template` has such a type.
pub(super) fn with_types_of(value: &Literal, template: &Literal) -> Literal {
    match (value, template) {
        (Literal::List(items), Literal::List(templates)) => Literal::List(typed_items(items, templates)),
        (Literal::List(items), Literal::Tuple(templates)) => Literal::Tuple(typed_items(items, templates)),
        (Literal::List(items), Literal::Set(templates)) => Literal::Set(typed_items(items, templates)),
        (Literal::Dict(entries), Literal::Dict(templates)) => {
            Literal::Dict(entries.iter().map(|(key, value)| typed_entry(key, value, templates)).collect())
        }
        _ => value.clone(),
    }
}

/// Gives each item the types of the template with the same index. The last template serves all further items.
fn typed_items(items: &[Literal], templates: &[Literal]) -> Vec<Literal> {
    let typed = |(index, item): (usize, &Literal)| match templates.get(index).or(templates.last()) {
        Some(template) => with_types_of(item, template),
        None => item.clone(),
    };
    items.iter().enumerate().map(typed).collect()
}

/// Gives an entry of a dict the types of the template with the same key. The key `"1"` also finds the key `1`.
fn typed_entry(key: &Literal, value: &Literal, templates: &[(Literal, Literal)]) -> (Literal, Literal) {
    let is_key_as_number = |other: &Literal| match (key, other) {
        (Literal::Str(text), Literal::Int(number)) => *text == number.to_string(),
        _ => false,
    };
    let with_same_key = templates.iter().find(|(other, _)| other == key);

    match with_same_key.or_else(|| templates.iter().find(|(other, _)| is_key_as_number(other))) {
        Some((template_key, template)) => (template_key.clone(), with_types_of(value, template)),
        None => (key.clone(), value.clone()),
    }
}
