//! The tasks of an export, whichever trainer reads them.

use dataset::input::Dataset;
use records::Sample;
use reward::Task;
use runtime::error::Failure;
use serde_json::{Value, json};

/// The columns that the reward function needs to score an answer.
const REWARD_COLUMNS: [&str; 8] = ["id", "level", "function_name", "code", "given", "examples", "shown", "task"];
/// The further columns that an episode needs. In an episode, the model may use tools before it answers.
const EPISODE_COLUMNS: [&str; 2] = ["max_calls", "max_checks"];
/// The fields of `meta` that a label keeps, if the sample has them.
const META_FIELDS: [&str; 2] = ["timeout", "partial"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ExportSplit {
    Train,
    Validation,
}

impl ExportSplit {
    pub fn name(self) -> &'static str {
        match self {
            Self::Train => "train",
            Self::Validation => "validation",
        }
    }
}

/// The number of tasks in each split.
#[derive(Clone, Copy)]
pub struct SplitSizes {
    pub train: u64,
    pub validation: u64,
}

/// What has become of the samples of one split.
#[derive(Default)]
pub struct TaskCounts {
    pub written: u64,
    /// The number of samples that were skipped because they are marked `episodes_only`, but are not episodes.
    pub left_out: u64,
}

/// Calls `write` for each sample of the split that is fit for training.
pub fn write_each_task(
    datasets: &[Dataset],
    split: ExportSplit,
    mut write: impl FnMut(&Sample) -> Result<(), Failure>,
) -> Result<TaskCounts, Failure> {
    let wants_validation = split == ExportSplit::Validation;

    let mut counts = TaskCounts::default();
    for row in datasets.iter().flat_map(Dataset::samples) {
        let sample = row?;
        if sample.is_for_validation != wants_validation {
            continue;
        }
        if sample.traits.episodes_only && !sample.is_episode() {
            counts.left_out += 1;
            continue;
        }

        // A task that cannot be scored would end the training later, so it is refused now.
        let no_answer = "";
        if let Err(problem) = Task::of(&sample, no_answer).check() {
            return Err(Failure::Usage(format!("{}: {problem}", sample.id)));
        }
        write(&sample)?;
        counts.written += 1;
    }
    Ok(counts)
}

/// Returns the *label* of a task: the part of the sample that the trainer hands to the reward function. The label is a
/// single JSON string, so that the trainer cannot change the types of the values in it.
pub fn label(sample: &Sample) -> String {
    let row = json!(sample);
    let mut label: Value = REWARD_COLUMNS.iter().map(|name| (*name, row[name].clone())).collect();

    if sample.is_episode() {
        label["generator"] = row["generator"].clone();
        for name in EPISODE_COLUMNS {
            label[name] = sample.published.get(name).cloned().unwrap_or_default();
        }
    }

    for name in META_FIELDS {
        if let Some(value) = sample.meta.get(name) {
            label[name] = value.clone();
        }
    }
    label.to_string()
}

/// Returns the prompt as a conversation of one message.
pub fn messages(sample: &Sample) -> Value {
    json!([{ "role": "user", "content": sample.prompt.trim_end() }])
}
