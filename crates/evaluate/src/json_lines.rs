//! Writes JSON Lines files.

use std::path::Path;

use runtime::saved_state;
use serde::Serialize;

/// Writes a file with these rows. Replaces the file if it exists.
pub fn write(path: &Path, rows: impl IntoIterator<Item = impl Serialize>) -> anyhow::Result<()> {
    let mut lines = Vec::new();
    for row in rows {
        serde_json::to_writer(&mut lines, &row)?;
        lines.push(b'\n');
    }
    saved_state::replace(path, &lines)
}
