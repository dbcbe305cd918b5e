//! Writes a stretch of a sequence to an output folder. After a stop, the finished parts stay.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::Range,
};

use dataset::output::{Layout, PartWriter, rows::Row};
use records::Sample;
use runtime::{error::Failure, output_folder::OutputFolder, progress::Progress, saved_state::Journal};
use serde::{Deserialize, Serialize};

use crate::sequence::{Sequence, Task};

/// The part with the number N has the tasks from N times this index on, whichever command makes it.
const PART_TASKS: u64 = 1_000;

/// The field `counts` of `run.json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Counts {
    /// The samples, and the tasks that have given none.
    pub items: u64,
    /// Those tasks, by their causes.
    pub removed: Vec<Removed>,
    /// The samples.
    pub samples: u64,
    /// Those in the validation split.
    pub validation: u64,
    /// Those whose function a model has reviewed.
    pub reviewed: u64,
    /// The same as `samples`.
    pub variants: u64,
    /// The number of functions.
    pub functions_with_switches: u64,
    /// For the id of each function, the number of its samples by the number of their rules.
    pub by_function: BTreeMap<String, BTreeMap<u32, u64>>,
}

/// Tasks that could not be made for one reason.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Removed {
    /// The reason.
    pub condition: String,
    /// Their number.
    pub rows: u64,
}

impl Counts {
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
        (self.items, self.samples, self.variants) = (self.items + count, self.samples + count, self.variants + count);
        self.functions_with_switches = self.by_function.len() as u64;
    }

    fn add_removed(&mut self, removed: Removed) {
        self.items += removed.rows;
        match self.removed.iter_mut().find(|it| it.condition == removed.condition) {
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

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { samples, functions_with_switches: functions, validation, .. } = self;
        let plural = if *functions == 1 { "" } else { "s" };
        write!(f, "{samples} samples are variants of {functions} function{plural} ({validation} for validation)")?;
        self.removed.iter().try_for_each(|it| write!(f, "\n{} variants could not be made: {}", it.rows, it.condition))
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
) -> Result<Counts, Failure> {
    let (mut journal, finished) = Journal::open_records::<(u64, Counts)>(&folder.state_file("parts.jsonl"))?;
    let (mut counts, known) = (Counts::default(), BTreeSet::from_iter(finished.iter().map(|(part, _)| *part)));
    for (part, own) in finished {
        folder.ensure_has_shard(part, own.samples, 0)?;
        counts.merge(own);
    }
    if known.is_empty() {
        let first = sequence.tasks(&[indices.start], |_| ()).await?;
        first.iter().flat_map(|it| it.samples.iter().flatten()).next().map(on_first).transpose()?;
    }
    let mut bar = Progress::start("variants");
    for part in (indices.start / PART_TASKS..indices.end.div_ceil(PART_TASKS)).filter(|part| !known.contains(part)) {
        let own = Vec::from_iter((part * PART_TASKS).max(indices.start)..((part + 1) * PART_TASKS).min(indices.end));
        let (before, total) = (own[0] - indices.start, indices.end - indices.start);
        let tasks = sequence.tasks(&own, |made| bar.update(before + made as u64, total, String::new())).await?;
        let (mut own, mut writers) = (Counts::default(), Vec::new());
        for split in Sample::FOLDERS {
            writers.push(PartWriter::new(&folder.path().join(split), part, layout)?);
        }
        for task in tasks {
            own.add(&task);
            let writer = &mut writers[usize::from(task.source.is_for_validation)];
            task.samples.into_iter().flatten().try_for_each(|sample| writer.add(sample))?;
        }
        writers.into_iter().try_for_each(PartWriter::finish)?;
        journal.append_record(&(part, &own))?;
        counts.merge(own);
    }
    Ok(counts)
}
