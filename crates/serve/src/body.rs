//! Reads the JSON of a request within a known amount of memory.
//!
//! A parsed value takes about 100 bytes, however short its text is. Trainers send lists of token ids with each turn, which a
//! response has to repeat. So these lists are never parsed: a placeholder stands for each, until the response is sent.

use axum::body::Bytes;
use serde_json::Value;

/// A list of numbers is not parsed if the name of its field ends with one of these.
const UNPARSED: [&str; 4] = ["token_ids", "log_probs", "logprobs", "routed_experts"];
/// The memory for one parsed value: about 100 bytes itself, and the rest for the copies that are made while a request
/// is answered.
const BYTES_PER_VALUE: usize = 300;
/// The memory for one byte of text, with its copies.
const BYTES_PER_TEXT_BYTE: usize = 3;

/// The body of a request.
pub(crate) struct RequestBody {
    /// The JSON with placeholders.
    text: Vec<u8>,
    /// An upper bound for the number of values in `text`.
    values: usize,
    pub lists: UnparsedLists,
}

/// The lists that are not parsed.
#[derive(Default)]
pub(crate) struct UnparsedLists {
    /// A placeholder is this text and the index of its list. No client can guess it.
    prefix: String,
    texts: Vec<Bytes>,
}

impl RequestBody {
    /// Copies the JSON with a placeholder for each unparsed list, and counts its values.
    pub fn of(bytes: &Bytes) -> Self {
        let prefix = format!("list-{:016x}-", getrandom::u64().unwrap_or_default());
        let mut lists = UnparsedLists { prefix, texts: Vec::new() };
        let mut text = Vec::new();
        let mut values = 1;

        // A token is a whole string, or any other single byte.
        let mut offset = 0;
        while let Some(&first) = bytes.get(offset) {
            let length = if first == b'"' { string_length(&bytes[offset..]) } else { 1 };
            let token = &bytes[offset..offset + length];
            text.extend_from_slice(token);
            // Counting these bytes gives an upper bound: each key or value, except the outermost, comes after one.
            values += usize::from(matches!(first, b',' | b':' | b'[' | b'{'));
            offset += length;

            // Any string may be the name of a field. Only the end of the name matters, so its opening quote can stay.
            let name = token.strip_suffix(b"\"").unwrap_or_default();
            if UNPARSED.iter().any(|ending| name.ends_with(ending.as_bytes()))
                && let Some((start, end)) = numbers_after_colon(&bytes[offset..])
            {
                text.extend_from_slice(format!(":\"{}{}\"", lists.prefix, lists.texts.len()).as_bytes());
                lists.texts.push(bytes.slice(offset + start..offset + end));
                offset += end;
            }
        }
        Self { text, values, lists }
    }

    /// The memory that the parsed request takes at most.
    pub fn cost_bytes(&self) -> usize {
        self.values * BYTES_PER_VALUE + self.text.len() * BYTES_PER_TEXT_BYTE
    }

    pub fn parse(self) -> serde_json::Result<(Value, UnparsedLists)> {
        let value = serde_json::from_slice(&self.text)
            .or_else(|error| serde_json::from_slice(&tables::replace_lone_surrogates(&self.text).ok_or(error)?))?;
        Ok((value, self.lists))
    }
}

impl UnparsedLists {
    /// `text` begins with the end of a placeholder: an index and a quote. Returns that list and the rest of `text`.
    fn list_named_by<'a>(&self, text: &'a str) -> Option<(&Bytes, &'a str)> {
        let (index, rest) = text.split_once('"')?;
        Some((self.texts.get(index.parse::<usize>().ok()?)?, rest))
    }

    /// The pieces of a response, with the lists in the places of their placeholders.
    pub fn restore(&self, response: String) -> Vec<Bytes> {
        if self.texts.is_empty() {
            return vec![response.into()];
        }

        let opening = format!("\"{}", self.prefix);
        let mut pieces = Vec::new();
        let mut rest = response.as_str();
        while let Some((before, after_opening)) = rest.split_once(&opening) {
            pieces.push(Bytes::copy_from_slice(before.as_bytes()));
            if let Some((list, after_placeholder)) = self.list_named_by(after_opening) {
                pieces.push(list.clone());
                rest = after_placeholder;
            } else {
                // Inside a text, such as the message of an error, the placeholder stays.
                pieces.push(opening.clone().into());
                rest = after_opening;
            }
        }
        pieces.push(Bytes::copy_from_slice(rest.as_bytes()));
        pieces
    }
}

/// The length of the string at the start of `text`, with its quotes. An unclosed string takes the whole text.
fn string_length(text: &[u8]) -> usize {
    let mut at = 1;
    while let Some(&byte) = text.get(at) {
        at += if byte == b'\\' { 2 } else { 1 };
        if byte == b'"' {
            break;
        }
    }
    at.min(text.len())
}

/// If `text` begins with a colon and a list of numbers, which may be nested, returns the byte range of that list.
fn numbers_after_colon(text: &[u8]) -> Option<(usize, usize)> {
    let list = text.trim_ascii_start().strip_prefix(b":")?.trim_ascii_start();
    let start = text.len() - list.len();

    let mut depth = 0_usize;
    for (at, byte) in list.iter().enumerate() {
        match byte {
            b'[' => depth += 1,
            b']' if depth == 1 => return Some((start, start + at + 1)),
            b']' => depth = depth.checked_sub(1)?,
            _ if depth > 0 && (byte.is_ascii_digit() || byte.is_ascii_whitespace() || b",.+-eE".contains(byte)) => {}
            _ => return None,
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn token_ids_cost_nothing_and_come_back_as_they_were() {
        let ids = Vec::from_iter(0..10_000);
        let turn = json!({ "prompt_token_ids": ids, "generation_log_probs": [-1.5e-7], "routed_experts": [[1], [2]] });
        let others = json!({ "text": "\"token_ids\": [1]", "token_ids": ["a"], "x_token_ids": null, "shown": [0] });
        let request = json!({ "output": [turn, others] });
        let body = RequestBody::of(&format!("{request:#}").into());
        assert!(body.cost_bytes() < 20_000 && RequestBody::of(&json!(ids).to_string().into()).cost_bytes() > 1_000_000);
        let (parsed, lists) = body.parse().expect("JSON");
        assert_eq!((&parsed["output"][1], lists.texts.len()), (&others, 3));
        let response: Value = serde_json::from_slice(&lists.restore(parsed.to_string()).concat()).expect("JSON");
        assert_eq!(response, request);
        for broken in ["{\"token_ids\": [1", "\"a\\", "{\"token_ids\": ]}"] {
            assert!(RequestBody::of(&Bytes::from_static(broken.as_bytes())).parse().is_err());
        }
    }
}
