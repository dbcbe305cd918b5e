//! Tells the user what a selection holds.

use std::path::Path;

use dataset::{input::Dataset, output::counts::RunManifest};
use runtime::{command::shell_word, output_folder::read_manifest, print_note};

use crate::{counts::SelectionCounts, settings::SelectSettings};

/// Prints the counts and the written files, and warns of what may surprise.
pub(crate) fn print(
    set: Option<&str>,
    counts: &SelectionCounts,
    inputs: &[Dataset],
    settings: &SelectSettings,
    out: &Path,
) {
    if let Some(name) = set {
        let percent = 100.0 * counts.samples as f64 / counts.items.max(1) as f64;
        print_note!("\nthe set {name} has {percent:.1}% of the samples that were read:");
    }
    print_note!("{counts}");
    print_note!("{}", counts.table_of_sizes().trim_end());

    if settings.conditions.iter().any(|condition| condition.contains("pass_rate")) {
        inputs.iter().for_each(|input| note_rejected_samples(&input.path, inputs));
    }
    if counts.removed.iter().any(|removal| removal.without_value > 0 && removal.condition.contains("tokens")) {
        tracing::warn!("the column `tokens` is empty until --tokenizer fills it");
    }
    if counts.samples == 0 {
        tracing::warn!("no sample is kept");
    }
    if let Some(wanted) = settings.max_samples.filter(|wanted| counts.samples < wanted.get()) {
        tracing::warn!("only {} of the {wanted} samples of --max-samples are left", counts.samples);
    }
    let has_passed_over = counts.removed.iter().any(|removal| removal.condition == "--max-tokens-total");
    if let Some(wanted) = settings.max_tokens_total.filter(|wanted| !has_passed_over && counts.length() < wanted.get())
    {
        tracing::warn!("only {} of the {wanted} tokens of --max-tokens-total are left", counts.length());
    }
    if counts.with_local_path > 0 {
        let count = counts.with_local_path;
        tracing::warn!(
            "{count} samples name their file or their model by an absolute path, which an upload would show"
        );
    }

    note_written_files(out);
}

fn note_written_files(out: &Path) {
    let episodes = out.join(dataset::output::episodes::FILE);
    if episodes.exists() {
        print_note!("episodes: {}", episodes.display());
    }
    print_note!("report: {}", out.join("report.html").display());
}

/// Tells the user about the samples that `solve` has rejected. A condition on the pass rate may ask for a wider range
/// than `solve` has kept, and those samples would then be missed.
fn note_rejected_samples(input: &Path, inputs: &[Dataset]) {
    let Ok(RunManifest { identity, counts, .. }) = read_manifest(input) else { return };

    let rejected = input.join("rejected");
    if identity.is_solved() && counts.rejected > 0 && !inputs.iter().any(|other| other.path == rejected) {
        let count = counts.rejected;
        let rejected = shell_word(&rejected);
        print_note!("`solve` has rejected {count} further samples; to choose from them too, add the input {rejected}");
    }
}
