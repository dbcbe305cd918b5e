//! Reads and writes JSON Lines files. Every row must be valid. Skipping bad rows would silently change what is evaluated.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::Path,
};

use runtime::{error::Failure, saved_state};
use serde::{Serialize, de::DeserializeOwned};

/// Reads all rows of a file, or of stdin for `-`. Also returns the BLAKE3 hash of the bytes. Errors name `flag` and
/// `row_kind`.
pub fn read<T: DeserializeOwned>(flag: &str, path: &Path, row_kind: &str) -> Result<(Vec<T>, String), Failure> {
    let usage_error = |message: String| Failure::Usage(format!("{flag} {}{message}", path.display()));
    let mut input: Box<dyn BufRead> = if path.as_os_str() == "-" {
        Box::new(std::io::stdin().lock())
    } else {
        Box::new(BufReader::new(File::open(path).map_err(|error| usage_error(format!(": {error}")))?))
    };
    let (mut rows, mut hash, mut line, mut line_number) = (Vec::new(), blake3::Hasher::new(), Vec::new(), 0u64);
    loop {
        line.clear();
        line_number += 1;
        if input.read_until(b'\n', &mut line).map_err(|error| usage_error(format!(": {error}")))? == 0 {
            return Ok((rows, hash.finalize().to_hex().to_string()));
        }
        hash.update(&line);
        let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&line).trim_ascii_end();
        if !line.is_empty() {
            let row = serde_json::from_slice(line).or_else(|error| match replace_lone_surrogates(line) {
                Some(repaired) => {
                    tracing::warn!(
                        file = %path.display(),
                        line = line_number,
                        "replaced half of a surrogate pair, which is not valid text, with U+FFFD"
                    );
                    serde_json::from_slice(&repaired)
                }
                None => Err(error),
            });
            // The parser calls every line "line 1". The message has the real line number.
            let describe = |error: serde_json::Error| error.to_string().replace(" at line 1 column", " at column");
            rows.push(
                row.map_err(|error| usage_error(format!(":{line_number}: not a {row_kind}: {}", describe(error))))?,
            );
        }
    }
}

/// Writes a file with these rows. Replaces the file if it exists.
pub fn write(path: &Path, rows: impl IntoIterator<Item = impl Serialize>) -> anyhow::Result<()> {
    let mut lines = Vec::new();
    for row in rows {
        serde_json::to_writer(&mut lines, &row)?;
        lines.push(b'\n');
    }
    saved_state::replace(path, &lines)
}

/// Replaces surrogate escapes without their other half, which Python's `json.dumps` writes but JSON parsers reject.
/// Returns `None` if there are none.
pub(super) fn replace_lone_surrogates(json: &[u8]) -> Option<Vec<u8>> {
    let code_unit = |at: usize| {
        let digits = json.get(at..at + 6)?.strip_prefix(b"\\u")?;
        u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
    };
    let (mut repaired, mut at, mut is_changed) = (Vec::with_capacity(json.len()), 0, false);
    while at < json.len() {
        let length = match (code_unit(at), code_unit(at + 6)) {
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => 12,
            (Some(0xd800..=0xdfff), _) => {
                is_changed = true;
                repaired.extend(b"\\ufffd");
                at += 6;
                continue;
            }
            _ if json[at] == b'\\' => 2,
            _ => 1,
        };
        repaired.extend(&json[at..(at + length).min(json.len())]);
        at += length;
    }
    is_changed.then_some(repaired)
}

#[cfg(test)]
mod tests {
    use super::replace_lone_surrogates;

    #[test]
    fn halves_of_surrogate_pairs_are_replaced() {
        let cases = [
            (r#""\ud83d\ude00""#, None),
            (r#""\\ud83d""#, None),
            (r#""\ud83d.""#, Some(r#""\ufffd.""#)),
            (r#""\ude00\ud83d\ude00""#, Some(r#""\ufffd\ud83d\ude00""#)),
            (r#""\\\ud83d""#, Some(r#""\\\ufffd""#)),
        ];
        for (json, expected) in cases {
            let repaired = replace_lone_surrogates(json.as_bytes());
            assert_eq!(repaired.as_deref(), expected.map(str::as_bytes), "{json}");
        }
    }
}
