//! Rewrites a `repr` so that equal values of different types get the same text. For example,
//! `Counter({'a': np.int64(1)})` becomes `{'a': 1}`.

use crate::literals::repr::{MAX_DEPTH, next_token};

pub(super) struct Simplifier<'a> {
    /// Tells from the name of a class whether it is a named tuple, which becomes a plain tuple.
    pub is_tuple: &'a dyn Fn(&str) -> bool,
    /// Whether an `OrderedDict` keeps its order. If not, it becomes a plain dict.
    pub keeps_order: bool,
}

impl Simplifier<'_> {
    /// Returns the simplified text. If its quotes or brackets do not match, the `repr` stays as it is.
    pub fn simplify(&self, repr: &str) -> String {
        let mut rest = repr;
        match self.read_items(&mut rest, "", 0) {
            Some(items) => items.join(", "),
            None => repr.to_owned(),
        }
    }

    /// Reads items that are separated by commas, and moves `rest` past the `closing` bracket. An empty `closing` stands
    /// for the end of the text. Returns `None` if quotes or brackets do not match, or are nested too deeply.
    fn read_items(&self, rest: &mut &str, closing: &str, depth: usize) -> Option<Vec<String>> {
        if depth > MAX_DEPTH {
            return None;
        }

        let mut items = Vec::new();
        let mut item = String::new();
        loop {
            let token = if rest.is_empty() { "" } else { next_token(rest)? };
            *rest = &rest[token.len()..];
            match token {
                "," => items.push(std::mem::take(&mut item)),
                " " if item.is_empty() => {}
                "" | ")" | "]" | "}" => {
                    items.push(item);
                    return (token == closing).then_some(items);
                }
                _ => self.extend_item(&mut item, token, rest, depth)?,
            }
        }
    }

    /// Appends the simplified `token` to `item`. If the token begins a bracket or a call, the rest of that is read too.
    fn extend_item(&self, item: &mut String, token: &str, rest: &mut &str, depth: usize) -> Option<()> {
        if let Some(number) = read_complex(token, rest) {
            *item += &number;
            return Some(());
        }

        let is_called = rest.starts_with('(');
        match token {
            "(" => match &self.read_items(rest, ")", depth + 1)?[..] {
                [number] if number.starts_with("complex(") => *item += number,
                items => *item += &format!("({})", items.join(", ")),
            },
            "[" => *item += &format!("[{}]", self.read_items(rest, "]", depth + 1)?.join(", ")),
            "{" => *item += &format!("{{{}}}", self.read_items(rest, "}", depth + 1)?.join(", ")),
            // These lose their `np.`, and `True_` becomes `True`.
            "np.True_" | "np.False_" | "np.inf" | "np.nan" | "np." => {
                *item += token["np.".len()..].trim_end_matches('_')
            }
            // The types of a data frame's empty columns are accidents, so the call that sets them is dropped.
            ".astype" if is_called && item.contains(": []}") => {
                self.read_arguments(rest, depth)?;
            }
            name if is_called && name.starts_with(|c: char| c.is_alphabetic() || c == '_') => {
                let arguments = self.read_arguments(rest, depth)?;
                *item += &self.simpler_call(name, &arguments).unwrap_or_else(|| call_text(name, &arguments));
            }
            _ => *item += token,
        }
        Some(())
    }

    /// Reads the arguments of a call. `rest` must begin with the opening parenthesis.
    fn read_arguments(&self, rest: &mut &str, depth: usize) -> Option<Vec<String>> {
        *rest = &rest["(".len()..];
        self.read_items(rest, ")", depth + 1)
    }

    /// Returns a simpler text for the value of a call, if there is one. A call without arguments has one empty
    /// argument.
    fn simpler_call(&self, name: &str, arguments: &[String]) -> Option<String> {
        let last = arguments.last()?;
        match without_numpy_suffix(name) {
            "Counter" | "OrderedDict" if last.is_empty() => Some("{}".to_owned()),
            "frozenset" if last.is_empty() => Some("set()".to_owned()),
            "Counter" | "defaultdict" | "frozenset" if last.starts_with('{') => Some(last.clone()),
            "bytearray" | "np.int" | "np.uint" | "np.float" | "np.bool" | "np.str" | "np.bytes" | "np.complex" => {
                Some(last.clone())
            }
            // The type of an empty array is an accident.
            "np.array" | "pd.Series" | "pd.Index" if arguments[0] == "[]" => {
                let kept = arguments.iter().filter(|argument| !argument.starts_with("dtype="));
                Some(call_text(name, &Vec::from_iter(kept.cloned())))
            }
            // Two `SimpleNamespace` objects are equal whatever the order of their fields.
            "namespace" => {
                let mut fields = arguments.to_vec();
                fields.sort();
                Some(call_text(name, &fields))
            }
            "float" => Some(last.trim_matches('\'').to_owned()),
            "Decimal" => Some(format!("Decimal('{}')", plain_decimal(last.trim_matches('\''))?)),
            "OrderedDict" => {
                // `canonical` later sorts whatever is in braces. So entries that must keep their order are written
                // without braces.
                let entries = ordered_dict_entries(last)?;
                Some(if self.keeps_order { format!("{name}({entries})") } else { format!("{{{entries}}}") })
            }
            _ if !name.contains('.') && (self.is_tuple)(name) => plain_tuple(arguments),
            _ => None,
        }
    }
}

/// Reads a complex number such as `-3j` or `2+0j`, whose first token is `token`. Writes it as `complex(2.0, 0.0)`, so that
/// its parts compare as floats.
fn read_complex(token: &str, rest: &mut &str) -> Option<String> {
    let imaginary_part = |text: &str| text.strip_suffix('j')?.parse::<f64>().ok();
    let written = |real: f64, imaginary: f64| format!("complex({real:?}, {imaginary:?})").to_lowercase();

    if let Some(imaginary) = imaginary_part(token) {
        return Some(written(0.0, imaginary));
    }

    let unsigned = rest.strip_prefix(['+', '-'])?;
    let length = "+".len() + next_token(unsigned)?.len();
    let number = written(token.parse().ok()?, imaginary_part(&rest[..length])?);
    *rest = &rest[length..];
    Some(number)
}

fn call_text(name: &str, arguments: &[String]) -> String {
    format!("{name}({})", arguments.join(", "))
}

/// Turns `np.int64` into `np.int`, and `np.str_` into `np.str`.
fn without_numpy_suffix(name: &str) -> &str {
    if name.starts_with("np.") { name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '_') } else { name }
}

/// Writes the argument of an `OrderedDict` as `key: value, key: value`.
fn ordered_dict_entries(argument: &str) -> Option<String> {
    let items = split_items(argument)?;
    if !argument.starts_with('[') {
        return Some(items.join(", "));
    }

    // Before Python 3.12, the argument is a list of pairs.
    let entries: Option<Vec<String>> = items.into_iter().map(|pair| Some(split_items(pair)?.join(": "))).collect();
    Some(entries?.join(", "))
}

/// Writes the fields of a named tuple, such as `x=1` and `y=2`, as a tuple of their values.
fn plain_tuple(fields: &[String]) -> Option<String> {
    let mut values = Vec::new();
    for field in fields {
        let name = next_token(field)?;
        values.push(field[name.len()..].strip_prefix('=')?);
    }

    // This is the form that the simplifier gives `(1,)`.
    let trailing_comma = if values.len() == 1 { ", " } else { "" };
    Some(format!("({}{trailing_comma})", values.join(", ")))
}

/// Returns one spelling for all decimals of the same value: `1.50` becomes `15E-1`. Returns `None` for infinities and
/// NaN.
fn plain_decimal(text: &str) -> Option<String> {
    let (signed, exponent) = text.split_once(['E', 'e']).unwrap_or((text, "0"));
    let (sign, unsigned) = signed.strip_prefix('-').map_or(("", signed), |rest| ("-", rest));
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));

    let digits = format!("{whole}{fraction}");
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }

    let trailing_zeros = digits.len() - digits.trim_end_matches('0').len();
    let exponent = i128::from(exponent.parse::<i64>().ok()?) + trailing_zeros as i128 - fraction.len() as i128;
    Some(match digits.trim_matches('0') {
        "" => "0".to_owned(),
        significant => format!("{sign}{significant}E{exponent}"),
    })
}

/// Splits a text in brackets, such as `[1, (2, 3)]`, into its items.
pub(super) fn split_items(text: &str) -> Option<Vec<&str>> {
    let inner = text.get(1..text.len().checked_sub(1)?)?;

    let mut items = Vec::new();
    let mut item_start = 0;
    let mut offset = 0;
    let mut depth = 0;
    while let Some(token) = next_token(&inner[offset..]) {
        match token {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            "," if depth == 0 => {
                items.push(inner[item_start..offset].trim());
                item_start = offset + token.len();
            }
            _ => {}
        }
        offset += token.len();
    }

    items.push(inner[item_start..].trim());
    Some(items)
}
