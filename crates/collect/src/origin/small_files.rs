//! Reads the small files that describe a project.

use std::{fs, path::Path};

/// No licence text and no package metadata is longer than this.
const MAX_BYTES: u64 = 256 << 10;

/// Returns the text of a file, or `None` if it cannot be read, is no regular file, or is too long.
pub(super) fn read(path: &Path) -> Option<String> {
    let metadata = fs::metadata(path).ok()?;
    if !metadata.is_file() || metadata.len() > MAX_BYTES {
        return None;
    }

    let bytes = fs::read(path).ok()?;
    Some(markup::normalize(&runtime::text::decode_lossy(&bytes)).into())
}

/// A line of an INI file that sets a value.
pub(super) struct IniEntry<'t> {
    /// This is empty before the first section.
    pub section: &'t str,
    pub key: &'t str,
    pub value: &'t str,
    /// An indented line may also be the rest of the value before it.
    pub is_indented: bool,
}

pub(super) fn ini_entries(text: &str) -> Vec<IniEntry<'_>> {
    let mut section = "";
    let mut entries = Vec::new();

    for line in text.lines() {
        let is_indented = line.starts_with([' ', '\t']);
        let line = line.trim();
        if let Some(header) = line.strip_prefix('[') {
            section = header.split(']').next().unwrap_or_default();
        } else if let Some((key, value)) = line.split_once(['=', ':']) {
            entries.push(IniEntry { section, key: key.trim(), value: value.trim().trim_matches('"'), is_indented });
        }
    }
    entries
}
