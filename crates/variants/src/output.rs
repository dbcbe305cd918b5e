//! Writes a range of tasks to an output folder, in numbered shards. A restart skips the shards that are finished.
//!
//! A task is one variant, and yields one or more samples. A shard holds the samples of a fixed range of tasks.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::Range,
};

use dataset::output::{Layout, ShardFileWriter, rows::Row};
use records::Sample;
use runtime::{error::Failure, output_folder::OutputFolder, progress::ProgressDisplay, saved_state::Journal};
use serde::{Deserialize, Serialize};

use crate::sequence::{Sequence, Task};

/// Shard N begins with the task at the index `N * PART_TASKS`, whichever range a command asks for.
const SHARD_TASKS: u64 = 1_000;

/// The field `counts` of `run.json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct VariantCounts {
    /// The number of samples, plus the number of tasks that could not be made.
    pub items: u64,
    /// The tasks that could not be made, by their causes.
    pub removed: Vec<Removed>,
    /// The number of samples.
    pub samples: u64,
    /// The number of samples in the validation split.
    pub validation: u64,
    /// The number of samples whose function a model has reviewed.
    pub reviewed: u64,
    /// The number of samples that are variants. Here it always equals `samples`.
    pub variants: u64,
    /// The number of functions.
    pub functions_with_switches: u64,
    /// For the id of each function, a map from the number of rules that are on to the number of such samples.
    pub by_function: BTreeMap<String, BTreeMap<u32, u64>>,
}

/// Tasks that could not be made for one reason.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Removed {
    /// The reason.
    pub condition: String,
    /// The number of these tasks.
    pub rows: u64,
}

impl VariantCounts {
    fn add(&mut self, task: &Task) {
        let samples = task.samples.as_deref().unwrap_or_default();
        for sample in samples {
            self.add_samples(&task.source.id, sample.traits.rules.unwrap_or(0), 1);
            self.validation += u64::from(task.source.is_for_validation);
            self.reviewed += u64::from(sample.traits.reviewed);
        }
        if let Err(cause) = &task.samples {
            self.add_removed(Removed { condition: cause.clone(), rows: 1 });
        }
    }

    fn add_samples(&mut self, function: &str, rules: u32, count: u64) {
        *self.by_function.entry(function.to_owned()).or_default().entry(rules).or_default() += count;
        self.items += count;
        self.samples += count;
        self.variants += count;
        self.functions_with_switches = self.by_function.len() as u64;
    }

    fn add_removed(&mut self, removed: Removed) {
        self.items += removed.rows;
        match self.removed.iter_mut().find(|known| known.condition == removed.condition) {
            Some(known) => known.rows += removed.rows,
            None => self.removed.push(removed),
        }
    }

    fn merge(&mut self, other: Self) {
        for (function, by_rules) in other.by_function {
            by_rules.into_iter().for_each(|(rules, count)| self.add_samples(&function, rules, count));
        }
        other.removed.into_iter().for_each(|removed| self.add_removed(removed));
        self.validation += other.validation;
        self.reviewed += other.reviewed;
    }
}

impl fmt::Display for VariantCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { samples, functions_with_switches: functions, validation, .. } = self;
        let plural = if *functions == 1 { "" } else { "s" };
        write!(f, "{samples} samples are variants of {functions} function{plural} ({validation} for validation)")?;

        for Removed { rows, condition } in &self.removed {
            write!(f, "\n{rows} variants could not be made: {condition}")?;
        }
        Ok(())
    }
}

/// Writes the tasks with these indices, which must exist. `on_first` gets the first sample as soon as it is made.
///
/// # Errors
/// The sandboxes failed, or the folder cannot be written.
pub async fn write(
    sequence: &Sequence<'_>,
    indices: Range<u64>,
    folder: &OutputFolder,
    layout: Layout,
    on_first: impl FnOnce(&Sample) -> Result<(), Failure>,
) -> Result<VariantCounts, Failure> {
    let (mut journal, finished) = Journal::open_records::<(u64, VariantCounts)>(&folder.state_file("parts.jsonl"))?;
    let finished_shards = BTreeSet::from_iter(finished.iter().map(|(shard, _)| *shard));
    let mut counts = VariantCounts::default();
    for (shard, shard_counts) in finished {
        folder.ensure_has_shard(shard, shard_counts.samples, 0)?;
        counts.merge(shard_counts);
    }

    // On a fresh start, the first task is made ahead of its shard, so that `on_first` need not wait for all of it.
    if finished_shards.is_empty() {
        let first_task = sequence.tasks(&[indices.start], |_| ()).await?;
        if let Some(sample) = first_task.iter().flat_map(|task| task.samples.iter().flatten()).next() {
            on_first(sample)?;
        }
    }

    let mut bar = ProgressDisplay::start("variants");
    let shards = indices.start / SHARD_TASKS..indices.end.div_ceil(SHARD_TASKS);
    for shard in shards.filter(|shard| !finished_shards.contains(shard)) {
        let start = (shard * SHARD_TASKS).max(indices.start);
        let end = ((shard + 1) * SHARD_TASKS).min(indices.end);
        let shard_indices = Vec::from_iter(start..end);

        let made_before = shard_indices[0] - indices.start;
        let total = indices.end - indices.start;
        let show_progress = |made: usize| bar.update(made_before + made as u64, total, String::new());
        let tasks = sequence.tasks(&shard_indices, show_progress).await?;

        let shard_counts = write_shard(tasks, shard, folder, layout)?;
        journal.append_record(&(shard, &shard_counts))?;
        counts.merge(shard_counts);
    }
    Ok(counts)
}

/// Writes the samples of one shard, each to the folder of its split, and counts them.
fn write_shard(
    tasks: Vec<Task<'_>>,
    shard: u64,
    folder: &OutputFolder,
    layout: Layout,
) -> Result<VariantCounts, Failure> {
    let mut writers = Vec::new();
    for split in Sample::FOLDERS {
        writers.push(ShardFileWriter::new(&folder.path().join(split), shard, layout)?);
    }

    let mut counts = VariantCounts::default();
    for task in tasks {
        counts.add(&task);
        let is_for_validation = task.source.is_for_validation;
        let writer = &mut writers[usize::from(is_for_validation)];
        task.samples.into_iter().flatten().try_for_each(|sample| writer.add(Sample { is_for_validation, ..sample }))?;
    }

    writers.into_iter().try_for_each(ShardFileWriter::finish)?;
    Ok(counts)
}
