//! Merges the manifests of all parts into the `run.json` of the whole run.

use anyhow::ensure;
use dataset::output::counts::RunManifest;
use llm::usage::RunUsage;
use serde::Deserialize as _;
use serde_json::json;

/// Adds another part to `run`. Fails if it has other input or settings, because shards would be missing or overlap.
pub fn add(run: &mut RunManifest, other: RunManifest) -> anyhow::Result<()> {
    run.identity = run.identity.of_whole_run()?;
    let differences = run.identity.differences_to_part(&other.identity).join(", ");
    ensure!(
        differences.is_empty(),
        "the parts have different inputs or settings; from part 0 to part {}: {differences}; delete the \
         files of the wrong part, and run it again",
        other.identity.part
    );

    // With a shared index, each part has read its own rows. Without one, each part has read all rows, and has the whole count.
    if run.identity.shared_index {
        run.counts.skipped_rows += other.counts.skipped_rows;
    }
    add_work(run, other);
    Ok(())
}

/// Adds the counts, the usage and the workers of `other`.
pub fn add_work(run: &mut RunManifest, other: RunManifest) {
    run.counts.add(&other.counts);
    if let (Ok(usage), Ok(other_usage)) = (RunUsage::deserialize(&run.usage), RunUsage::deserialize(&other.usage)) {
        run.usage = json!(usage.with(other_usage, run.counts.accepted));
    }
    add_workers(run, &other);

    // Each part records how long its last process ran. The whole run keeps the longest of these records.
    let seconds = |manifest: &RunManifest| manifest.last_process.map(|process| process.seconds);
    if seconds(&other) > seconds(run) {
        run.last_process = other.last_process;
    }

    let mut new_versions = other.versions;
    new_versions.retain(|version| !run.versions.contains(version));
    run.versions.extend(new_versions);
}

/// Adds the functions that each worker has processed for the `other` part.
fn add_workers(run: &mut RunManifest, other: &RunManifest) {
    for counted in &other.workers {
        match run.workers.iter_mut().find(|known| known.worker == counted.worker) {
            Some(known) => known.functions += counted.functions,
            None => run.workers.push(counted.clone()),
        }
    }
}
