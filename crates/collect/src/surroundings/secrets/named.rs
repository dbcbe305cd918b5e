//! Finds secrets that can be recognised by the name beside them, as in `password = "…"`.
//!
//! In this file, `before` and `after` are the whole text before and after such a name.

use std::ops::Range;

use super::lists::{self, ListedText, Place};
use super::text::{
    SecretSpan, count_changes, has_letter_and_digit, is_listed, is_message, is_placeholder, leading, skip_leading,
};

const QUOTES: [char; 2] = ['"', '\''];

const PASSWORD_ENDINGS: [&str; 5] = ["password", "passwd", "passphrase", "secret_key", "_secret"];
const CREDENTIAL_ENDINGS: [&str; 9] =
    ["pwd", "pw", "pass", "secret", "apikey", "api_key", "api-key", "access_key", "_token"];
const VAGUE_ENDINGS: [&str; 4] = ["key", "token", "auth", "credentials"];

/// A list whose name has one of these words holds the passwords that a program refuses, and nobody's own.
const PUBLIC_LISTS: &str = "common weak bad banned blocked forbidden blacklisted popular";

/// At most this much of the line before a name is searched for the start of a comment or a string.
const MAX_LINE_BYTES: usize = 200;

/// What a name says about its value. The vaguer the name is, the more the value has to look like a secret.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NameHint {
    Password,
    Credential,
    /// Names such as `key` and `token` have many other meanings.
    Vague,
}

impl NameHint {
    /// Judges a name by its ending, apart from a number as in `password_2`.
    fn of(name: &str) -> Option<Self> {
        let name = name.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '_').as_bytes();

        // This runs for every word of every file, so most words are ruled out quickly. The pairs are the last two
        // letters of all endings above.
        let [.., before_last, last] = name else { return None };
        let last_two = [before_last.to_ascii_lowercase(), last.to_ascii_lowercase()];
        if !matches!(&last_two, b"rd" | b"wd" | b"se" | b"ey" | b"et" | b"pw" | b"ss" | b"en" | b"th" | b"ls") {
            return None;
        }

        let has_ending = |ending: &&str| {
            let start = name.len().checked_sub(ending.len());
            start.is_some_and(|start| name[start..].eq_ignore_ascii_case(ending.as_bytes()))
        };
        if PASSWORD_ENDINGS.iter().any(has_ending) {
            Some(Self::Password)
        } else if CREDENTIAL_ENDINGS.iter().any(has_ending) {
            Some(Self::Credential)
        } else if VAGUE_ENDINGS.iter().any(has_ending) {
            Some(Self::Vague)
        } else {
            None
        }
    }

    /// Whether the value is a secret if it stands beside such a name.
    fn accepts(self, value: &str) -> bool {
        let is_random = looks_random(value);
        let looks_secret = match self {
            Self::Password => value.len() >= 4,
            Self::Credential if is_app_password(value) => true,
            Self::Credential => is_random || (value.len() >= 7 && has_letter_and_digit(value)),
            Self::Vague => is_random,
        };

        let is_path_or_pattern = !is_random && value.starts_with(['/', '^', '\\', '(', '[']);
        let is_url = value.contains("://");
        let is_prose = value.contains(' ') && (self == Self::Vague || is_message(value));
        looks_secret && !is_prose && !is_path_or_pattern && !is_url && !is_placeholder(value)
    }

    /// What a message calls such a secret.
    fn kind(self) -> &'static str {
        if self == Self::Password { "a password" } else { "a key or a password" }
    }
}

/// Whether a value is long, and its characters often alternate between digits and letters, or between upper and lower
/// case.
fn looks_random(value: &str) -> bool {
    if value.len() < 16 {
        return false;
    }

    let is_one_word = leading(value, "_-+/=.:") == value;
    let mixes_digits = is_one_word && has_letter_and_digit(value) && count_changes(value, u8::is_ascii_digit) >= 5;
    mixes_digits || count_changes(value, u8::is_ascii_uppercase) * 3 > value.len()
}

/// Whether a value has four groups of four letters, as the passwords that mail providers issue for programs do.
fn is_app_password(value: &str) -> bool {
    value.len() == 19 && value.split(' ').all(|group| group.len() == 4)
}

/// Whether something with this name can hold a secret.
pub(super) fn is_telling(name: &str) -> bool {
    NameHint::of(name).is_some()
}

/// Whether a field with this name and value is a secret.
pub(super) fn is_secret(name: &str, value: &str) -> bool {
    NameHint::of(name).is_some_and(|hint| hint.accepts(value))
}

/// Finds the secret that is assigned to this word of the text, compared with it, or passed to it.
pub(super) fn value_after(text: &str, word: Range<usize>) -> Option<SecretSpan> {
    let before = &text[..word.start];
    let after = &text[word.end..];
    let name = &text[word];

    if let Some(password) = login_password(name, after) {
        return secret_span(text, password, NameHint::Password);
    }

    let hint = NameHint::of(name)?;
    let value = compared(before).or_else(|| unpacked(before, after)).or_else(|| assigned(before, after))?;
    secret_span(text, value, hint)
}

/// Finds the secrets in a list that is assigned to a telling name, or that such a name is looked up in. The name may be a
/// plural, such as `API_KEYS` or `password_list`.
pub(super) fn values_in_list(text: &str, word: Range<usize>) -> Vec<SecretSpan> {
    let name = &text[word.clone()];
    let singular = ["s", "S", "_list", "_LIST", "List"].iter().find_map(|ending| name.strip_suffix(ending));
    let plural_hint = singular.and_then(NameHint::of);
    let Some(hint) = plural_hint.or_else(|| NameHint::of(name)) else { return Vec::new() };
    let is_public = name.split('_').any(|part| is_listed(PUBLIC_LISTS, part));

    let secret_in = |ListedText { text: value, place }| {
        // A key may be a user's name, and `password = {"label": "…"}` describes a field.
        let is_named = place == Place::Item || (place == Place::Value && plural_hint.is_some());
        let hint = if is_named && !is_public { hint } else { NameHint::Vague };

        // Names of fields in camel case look random too, but have no digits.
        secret_span(text, value, hint).filter(|_| hint != NameHint::Vague || has_letter_and_digit(value))
    };
    lists::texts_after_name(&text[word.end..]).into_iter().filter_map(secret_in).collect()
}

/// Returns the place of `value`, which must be a slice of `text`, if the hint accepts it as a secret.
fn secret_span(text: &str, value: &str, hint: NameHint) -> Option<SecretSpan> {
    let start = value.as_ptr().addr() - text.as_ptr().addr();
    hint.accepts(value).then(|| SecretSpan::new(start, value, hint.kind()))
}

/// The second argument in `login(user, "…")` and `auth=(user, "…")`.
fn login_password<'a>(name: &str, after: &'a str) -> Option<&'a str> {
    if !matches!(name, "login" | "auth" | "HTTPBasicAuth" | "HTTPDigestAuth") {
        return None;
    }

    let arguments = after.trim_start_matches([' ', '=']).strip_prefix('(')?;
    let after_user = skip_leading(arguments, "_-.@'\" \n");
    literal(after_user.strip_prefix(',')?)
}

/// The text in `"…" == name` and `"…" != name`.
fn compared(before: &str) -> Option<&str> {
    let left_side = before.trim_end().strip_suffix('=')?.strip_suffix(['=', '!'])?.trim_end();
    left_side.strip_suffix(QUOTES)?.rsplit(QUOTES).next()
}

/// The second text in `user, name = "…", "…"`.
fn unpacked<'a>(before: &str, after: &'a str) -> Option<&'a str> {
    if !before.ends_with(", ") {
        return None;
    }

    let values = after.strip_prefix(" = ")?;
    let after_first = skip_leading(values, "_-.@'\"");
    literal(after_first.strip_prefix(',')?)
}

/// The value that follows a name, in one of the many ways to assign or compare it.
fn assigned<'a>(before: &str, after: &'a str) -> Option<&'a str> {
    // The name may be in quotes and brackets, as in `config["name"] = …`.
    let rest = after.trim_start_matches(['"', '\'', ']', ')', ' ', '\t']);
    if let Some(next_argument) = rest.strip_prefix(',') {
        return default_of_lookup(before, next_argument);
    }

    let operators = ["==", "!=", ":=", "=", ":", "or ", "in "];
    let value = operators.iter().find_map(|operator| rest.strip_prefix(operator))?;
    if let Some(content) = literal(value).or_else(|| fallback(value)).or_else(|| default_of_variable(value)) {
        // In `input("Password: ").strip()`, the quote after the name closes a string, but is read as opening one. The
        // supposed content is then the code `).strip()`, which can be recognised by its first character.
        let is_code = content.starts_with([')', ',', '+', '.', ']', ':', ';', '}']);
        return if is_code { None } else { Some(content) };
    }

    let has_colon = rest.starts_with(':');
    if has_colon && let Some(content) = after_annotation(value) {
        return Some(content);
    }

    // A value without quotes counts only after a colon or in plain text. Elsewhere it is a variable.
    if has_colon || is_in_plain_text(before) { unquoted(after, value) } else { None }
}

/// The second argument in `getenv("name", "…")`, `get("name", "…")` and `setdefault("name", "…")`.
fn default_of_lookup<'a>(before: &str, next_argument: &'a str) -> Option<&'a str> {
    let call = before.strip_suffix(QUOTES)?.trim_end();
    let is_lookup = ["env(", "get(", "setdefault("].iter().any(|function| call.ends_with(function));

    if is_lookup { default_argument(next_argument) } else { None }
}

/// The text in `given or "…"`.
fn fallback(value: &str) -> Option<&str> {
    let after_variable = skip_leading(value.trim_start(), "_.");
    literal(after_variable.strip_prefix(" or ")?)
}

/// The second text in `os.getenv("NAME", "…")`, or the one after `os.getenv("NAME") or`.
fn default_of_variable(value: &str) -> Option<&str> {
    let call = value.trim_start().trim_start_matches("os.");
    let arguments = ["getenv(", "environ.get("].iter().find_map(|function| call.strip_prefix(function))?;

    let after_name = skip_leading(arguments, "_'\" \r\n");
    let default = after_name.strip_prefix(',').or_else(|| after_name.strip_prefix(") or "))?;
    default_argument(default)
}

/// The text in `"…"` or `default="…"`.
fn default_argument(argument: &str) -> Option<&str> {
    literal(argument.trim_start().trim_start_matches("default="))
}

/// The text in `str = "…"`, which follows the colon of a type annotation.
fn after_annotation(value: &str) -> Option<&str> {
    let after_type = skip_leading(value, "_.[]| ");
    literal(after_type.strip_prefix('=')?)
}

/// Whether a name stands in a comment, in a string, in the query of a URL or in a connection string.
fn is_in_plain_text(before: &str) -> bool {
    let line_backwards = || before.bytes().rev().take(MAX_LINE_BYTES).take_while(|byte| *byte != b'\n');
    let is_in_comment = || line_backwards().any(|byte| byte == b'#');
    let is_in_string = || line_backwards().filter(|byte| b"\"'".contains(byte)).count() % 2 == 1;

    before.ends_with([';', '?', '&']) || is_in_comment() || is_in_string()
}

/// The word at the start of `value`, if it looks like a secret and not like code.
fn unquoted<'a>(after: &str, value: &'a str) -> Option<&'a str> {
    let value = value.trim_start_matches(' ');
    let word = leading(value, "_-+/!@#$%*");

    // In `"name": value1`, `name: value1(…)` and `name: value1[…]`, the word is a variable or a function.
    let is_code = after.starts_with(QUOTES) || value[word.len()..].starts_with(['(', '[']);
    let looks_secret = word.len() >= 7 && has_letter_and_digit(word);
    (looks_secret && !is_code).then_some(word)
}

/// The content of the string literal at the start of `text`. The literal may lack its closing quote.
fn literal(text: &str) -> Option<&str> {
    let text = text.trim_start_matches([' ', '\t']);
    // After `(` or `\`, the literal may be on the next line.
    let text = text.strip_prefix(['(', '\\']).map_or(text, str::trim_start);
    let text = text.trim_start_matches(['b', 'r', 'u', 'f']);

    let opening = ["\"\"\"", "'''", "\"", "'"].into_iter().find(|quote| text.starts_with(quote))?;
    let quote = opening.chars().next()?;
    text[opening.len()..].split([quote, '\n']).next().map(str::trim_end)
}
