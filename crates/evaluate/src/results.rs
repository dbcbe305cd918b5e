//! Hands the results of `eval` and `benchmark` to the user.

use runtime::{error::Failure, output_folder::OutputFolder, print_note};
use serde::Serialize;

/// Writes `summary.json` and `report.html`.
pub(crate) fn save(folder: &OutputFolder, summary: &impl Serialize, page: &str) -> Result<(), Failure> {
    folder.write("summary.json", &(serde_json::to_string_pretty(summary)? + "\n"))?;
    Ok(folder.write("report.html", page)?)
}

/// Tells the user that stored answers were used again. They may be from another model, because a new checkpoint is often
/// served under the name of the old one.
pub(crate) fn note_old_answers(count: u64, folder: &OutputFolder) {
    if count > 0 {
        let out = folder.path().display();
        print_note!(
            "{count} answers are old ones from {out} or the cache; if the model has changed, choose other folders"
        );
    }
}
