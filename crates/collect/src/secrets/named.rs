//! Secrets that the name beside them reveals, as in `password = "…"`.

use std::ops::Range;

use super::text::{Finding, has_letter_and_digit, is_placeholder, leading};

const QUOTES: [char; 2] = ['"', '\''];

/// What a name says about its value. The vaguer the name, the more the value has to look like a secret.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NameHint {
    Password,
    Credential,
    /// `key` and `token` have many other meanings.
    Vague,
}

impl NameHint {
    fn of(name: &str) -> Option<Self> {
        let name = name.trim_end_matches(|it: char| it.is_ascii_digit() || it == '_').as_bytes();
        // Most words end otherwise than all of the names below.
        let [.., before_last, last] = name else { return None };
        let ending = [before_last.to_ascii_lowercase(), last.to_ascii_lowercase()];
        if !matches!(&ending, b"rd" | b"wd" | b"se" | b"ey" | b"et" | b"pw" | b"ss" | b"en" | b"th" | b"ls") {
            return None;
        }
        let ends = |end: &&str| {
            name.len().checked_sub(end.len()).is_some_and(|at| name[at..].eq_ignore_ascii_case(end.as_bytes()))
        };
        if ["password", "passwd", "passphrase", "secret_key", "_secret"].iter().any(ends) {
            Some(Self::Password)
        } else if ["pwd", "pw", "pass", "secret", "apikey", "api_key", "api-key", "access_key", "_token"]
            .iter()
            .any(ends)
        {
            Some(Self::Credential)
        } else {
            ["key", "token", "auth", "credentials"].iter().any(ends).then_some(Self::Vague)
        }
    }

    fn accepts(self, value: &str) -> bool {
        let changes =
            |class: fn(&u8) -> bool| value.as_bytes().windows(2).filter(|it| class(&it[0]) != class(&it[1])).count();
        let is_random = value.len() >= 16
            && leading(value, "_-+/=.:") == value
            && has_letter_and_digit(value)
            && changes(u8::is_ascii_digit) >= 5
            || value.len() >= 16 && changes(u8::is_ascii_uppercase) * 3 > value.len();
        let fits = match self {
            Self::Password => value.len() >= 4,
            Self::Credential => is_random || value.len() >= 7 && has_letter_and_digit(value),
            Self::Vague => is_random,
        };
        let is_path_or_pattern = !is_random && value.starts_with(['/', '^', '\\', '(', '[']) || value.contains("://");
        fits && !value.contains(' ') && !is_path_or_pattern && !is_placeholder(value)
    }
}

/// Whether something with this name can hold a secret.
pub(super) fn is_telling(name: &str) -> bool {
    NameHint::of(name).is_some()
}

/// Whether a field with this name and value is a secret.
pub(super) fn is_secret(name: &str, value: &str) -> bool {
    NameHint::of(name).is_some_and(|role| role.accepts(value))
}

/// The secret that is assigned to this word, compared with it, or passed to it.
pub(super) fn value_after(text: &str, word: Range<usize>) -> Option<Finding> {
    let (before, name, rest) = (&text[..word.start], &text[word.clone()], &text[word.end..]);
    let (role, value) = match login_password(name, rest) {
        Some(value) => (NameHint::Password, value),
        None => (
            NameHint::of(name)?,
            compared(before).or_else(|| unpacked(before, rest)).or_else(|| assigned(before, rest))?,
        ),
    };
    let start = value.as_ptr().addr() - text.as_ptr().addr();
    let kind = if role == NameHint::Password { "a password" } else { "a key or a password" };
    role.accepts(value).then_some((start..start + value.len(), kind))
}

/// The random texts in a list that is assigned to a word such as `API_KEYS`.
pub(super) fn values_in_list(text: &str, word: Range<usize>) -> Vec<Finding> {
    let is_plural = text[word.clone()].strip_suffix(['s', 'S']).and_then(NameHint::of).is_some();
    let mut findings = Vec::new();
    if is_plural
        && let Some(value) = text[word.end..].trim_start_matches(['"', '\'', ' ']).strip_prefix(['=', ':'])
        && let Some(list) = value.trim_start().strip_prefix(['[', '(', '{'])
    {
        for value in leading(list, "_-+/=.:,'\" \t\r\n").split(QUOTES).skip(1).step_by(2) {
            let start = value.as_ptr().addr() - text.as_ptr().addr();
            if has_letter_and_digit(value) && NameHint::Vague.accepts(value) {
                findings.push((start..start + value.len(), "a key or a password"));
            }
        }
    }
    findings
}

/// The second argument in `login(user, "…")` and `auth=(user, "…")`.
fn login_password<'a>(name: &str, rest: &'a str) -> Option<&'a str> {
    if !matches!(name, "login" | "auth" | "HTTPBasicAuth" | "HTTPDigestAuth") {
        return None;
    }
    let arguments = rest.trim_start_matches([' ', '=']).strip_prefix('(')?;
    literal(arguments[leading(arguments, "_-.@'\" \n").len()..].strip_prefix(',')?)
}

/// The text in `"…" == name`.
fn compared(before: &str) -> Option<&str> {
    let left = before.trim_end().strip_suffix('=')?.strip_suffix(['=', '!'])?.trim_end();
    left.strip_suffix(QUOTES)?.rsplit(QUOTES).next()
}

/// The second text in `user, name = "…", "…"`.
fn unpacked<'a>(before: &str, after: &'a str) -> Option<&'a str> {
    let values = after.strip_prefix(" = ").filter(|_| before.ends_with(", "))?;
    literal(values[leading(values, "_-.@'\"").len()..].strip_prefix(',')?)
}

/// The value that belongs to the name between `before` and `after`.
fn assigned<'a>(before: &str, after: &'a str) -> Option<&'a str> {
    let rest = after.trim_start_matches(['"', '\'', ']', ')', ' ', '\t']);
    if let Some(default) = rest.strip_prefix(',') {
        let call = before.strip_suffix(QUOTES)?.trim_end();
        let is_lookup = ["env(", "get(", "setdefault("].iter().any(|name| call.ends_with(name));
        return literal(default.trim_start().trim_start_matches("default=")).filter(|_| is_lookup);
    }
    let value = ["==", "!=", ":=", "=", ":", "or ", "in "].iter().find_map(|operator| rest.strip_prefix(operator))?;
    let fallback = || value.trim_start()[leading(value.trim_start(), "_.").len()..].strip_prefix(" or ");
    if let Some(content) = literal(value).or_else(|| literal(fallback()?)).or_else(|| default_of_variable(value)) {
        // In `input("Password: ").strip()`, the quote ends a string.
        return Some(content).filter(|it| !it.starts_with([')', ',', '+', '.', ']', ':', ';', '}']));
    }
    let has_colon = rest.starts_with(':');
    if has_colon && let Some(annotated) = value[leading(value, "_.[]| ").len()..].strip_prefix('=').and_then(literal) {
        return Some(annotated);
    }
    // A value without quotes counts only in a comment, a query or a connection string. Elsewhere it is a variable.
    let line = before.bytes().rev().take(200).take_while(|it| *it != b'\n');
    let is_in_text = before.ends_with([';', '?', '&'])
        || line.clone().any(|it| it == b'#')
        || line.filter(|it| b"\"'".contains(it)).count() % 2 == 1;
    let value = value.trim_start_matches(' ');
    let bare = leading(value, "_-+/!@#$%*");
    let is_code = after.starts_with(QUOTES) || value[bare.len()..].starts_with(['(', '[']);
    ((is_in_text || has_colon) && !is_code && bare.len() >= 7 && has_letter_and_digit(bare)).then_some(bare)
}

/// The second text in `os.getenv("NAME", "…")`, or the one after `os.getenv("NAME") or`.
fn default_of_variable(value: &str) -> Option<&str> {
    let call = value.trim_start().trim_start_matches("os.");
    let arguments = ["getenv(", "environ.get("].iter().find_map(|name| call.strip_prefix(name))?;
    let rest = &arguments[leading(arguments, "_'\" \r\n").len()..];
    let default = rest.strip_prefix(',').or_else(|| rest.strip_prefix(") or "))?;
    literal(default.trim_start().trim_start_matches("default="))
}

/// The content of the string literal at the start of `text`. It may be cut off.
fn literal(text: &str) -> Option<&str> {
    let text = text.trim_start_matches([' ', '\t']);
    let text = text.strip_prefix(['(', '\\']).map_or(text, str::trim_start);
    let text = text.trim_start_matches(['b', 'r', 'u', 'f']);
    let quote = ["\"\"\"", "'''", "\"", "'"].into_iter().find(|quote| text.starts_with(quote))?;
    text[quote.len()..].split([quote.chars().next()?, '\n']).next().map(str::trim_end)
}
