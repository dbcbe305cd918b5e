//! Reads the small files that describe a project.

use std::{fs, path::Path};

/// No licence text and no package metadata is longer.
const MAX_BYTES: u64 = 256 << 10;

/// `None` if it cannot be read, is no regular file, or is too long.
pub(super) fn read(path: &Path) -> Option<String> {
    fs::metadata(path).ok().filter(|file| file.is_file() && file.len() <= MAX_BYTES)?;
    // A byte order mark chooses UTF-16.
    let text = encoding_rs::UTF_8.decode(&fs::read(path).ok()?).0.into_owned();
    Some(python::normalize(&text).into())
}

/// The section, key and value of each line of an INI file that sets something.
pub(super) fn ini_entries(text: &str) -> Vec<(&str, &str, &str)> {
    let (mut section, mut entries) = ("", Vec::new());
    for line in text.lines().map(str::trim) {
        if let Some(header) = line.strip_prefix('[') {
            section = header.split(']').next().unwrap_or_default();
        } else if let Some((key, value)) = line.split_once(['=', ':']) {
            entries.push((section, key.trim(), value.trim().trim_matches('"')));
        }
    }
    entries
}
