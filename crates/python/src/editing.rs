//! Changes source code by replacing ranges of it.

use crate::{Module, with_module};
use ruff_text_size::{Ranged, TextRange};

/// A range of the source, and the text that takes its place.
pub type Replacement = (TextRange, String);

/// The replacement that deletes a node.
pub fn removal(node: impl Ranged) -> Replacement {
    (node.range(), String::new())
}

/// Applies replacements to a source. If two of them overlap, only the one that starts first is applied.
pub fn edited(source: &str, mut edits: Vec<Replacement>) -> String {
    edits.sort_by_key(|(range, _)| range.start());

    let mut text = String::new();
    let mut copied_up_to = 0;
    for (range, replacement) in edits {
        // If this edit overlaps the previous one, it starts before `copied_up_to`. Then `get` returns `None`, and the
        // edit is skipped.
        if let Some(unchanged) = source.get(copied_up_to..range.start().to_usize()) {
            text.extend([unchanged, &replacement]);
            copied_up_to = range.end().to_usize();
        }
    }
    text + &source[copied_up_to..]
}

/// Returns what `rewrite` makes of the parsed source. Returns the source itself if it or the rewritten text does not
/// parse.
pub fn rewritten(source: &str, rewrite: impl FnOnce(&Module) -> String) -> String {
    match with_module(source, rewrite) {
        Ok(text) if text == source || with_module(&text, |_| ()).is_ok() => text,
        _ => source.to_owned(),
    }
}
