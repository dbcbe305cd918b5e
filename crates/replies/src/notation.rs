//! Turns other notations of final answers into Python: LaTeX in `\boxed{…}`, and JSON in the format of CodeI/O, such as
//! `{"output": 4}`.

use markup::lexing::string_length;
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

/// LaTeX commands that are nested more deeply stay as they are.
const MAX_DEPTH: usize = 16;

/// If `text` begins with a box, returns its content as one line of Python, and what follows the box.
pub(super) fn split_box(text: &str) -> Option<(String, &str)> {
    let (latex, rest) = split_group(text.strip_prefix(BOX.trim_end_matches('{'))?)?;
    Some((without_latex(latex, 0).trim().to_owned(), rest))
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

/// Parses `text` as a JSON object. Returns `None` unless the object has the field `key`.
pub(super) fn json_object(text: &str, key: &str) -> Option<Literal> {
    let may_be_one = text.trim_start().starts_with('{') && text.contains(&format!("\"{key}\""));
    let object = Literal::parse(&json_as_python(may_be_one.then_some(text.trim())?))?;
    field(&object, key).is_some().then_some(object)
}

/// Writes `{"x": 2}` as `x=2`. Returns `None` unless the value is a dict whose keys are strings.
pub(super) fn as_keyword_arguments(object: &Literal) -> Option<String> {
    let Literal::Dict(entries) = object else { return None };

    let mut arguments = Vec::new();
    for (key, value) in entries {
        let Literal::Str(name) = key else { return None };
        arguments.push(format!("{name}={}", value.source()));
    }
    Some(arguments.join(", "))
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
