//! Makes one `run.json` of those of all parts.

use anyhow::ensure;
use dataset::output::counts::RunManifest;
use serde::Deserialize as _;
use serde_json::json;

use crate::progress::usage::RunUsage;

/// Adds another part to `run`. Fails if it has other input or settings, because shards would be missing or overlap.
pub fn add(run: &mut RunManifest, other: RunManifest) -> anyhow::Result<()> {
    run.identity = run.identity.of_whole_run()?;
    let differences = run.identity.differences_to_part(&other.identity).join(", ");
    ensure!(
        differences.is_empty(),
        "the parts have different inputs or settings; from part 0 to part {}: {differences}; make the wrong part again, as \
         docs/legacy.md says",
        other.identity.part
    );
    run.counts.add(&other.counts);
    // Otherwise each part has read all rows.
    if run.identity.shared_index {
        run.counts.skipped_rows += other.counts.skipped_rows;
    }
    if let (Ok(own), Ok(more)) = (RunUsage::deserialize(&run.usage), RunUsage::deserialize(&other.usage)) {
        run.usage = json!(own.with(more, run.counts.accepted));
    }
    for counted in other.workers.iter().cloned() {
        match run.workers.iter_mut().find(|known| known.worker == counted.worker) {
            Some(known) => known.functions += counted.functions,
            None => run.workers.push(counted),
        }
    }
    let seconds = |run: &RunManifest| run.last_process.map(|last| last.seconds);
    if seconds(&other) > seconds(run) {
        run.last_process = other.last_process;
    }
    let new: Vec<String> = other.versions.into_iter().filter(|version| !run.versions.contains(version)).collect();
    run.versions.extend(new);
    Ok(())
}
