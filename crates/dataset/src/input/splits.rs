//! The column that marks the split of a row.

use runtime::output_folder::SampleFiles;
use serde_json::Value;
use tables::Columns;

/// The name of the column that has the split of a row.
pub const SPLIT: &str = "split";

/// Whether the column `split` marks the row as held out from training.
pub(super) fn is_held_out(row: &Columns) -> bool {
    row.get(SPLIT).and_then(Value::as_str).is_some_and(SampleFiles::is_held_out)
}

/// Returns the value of the column `split`, unless it is empty or just another name for training or validation.
pub(super) fn custom_split_label(row: &Columns) -> Option<&str> {
    const PLAIN_LABELS: [&str; 6] = ["", "train", "training", "val", "valid", "validation"];

    let label = row.get(SPLIT)?.as_str()?;
    let is_plain = PLAIN_LABELS.contains(&label.trim().to_lowercase().as_str());
    if is_plain { None } else { Some(label) }
}
