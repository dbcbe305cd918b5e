//! The field `counts` of the `run.json` that `select` writes: how many samples were read, removed and kept.

use std::{
    collections::{BTreeMap, HashSet},
    fmt,
};

use records::{Sample, split_name};
use serde::{Deserialize, Serialize};

/// What has become of the samples that were read.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SelectionCounts {
    /// Samples that were read.
    pub items: u64,
    /// Each input with the number of its samples.
    pub inputs: Vec<(String, u64)>,
    /// The conditions in their order. A sample counts for the first one that it fails.
    pub removed: Vec<Removal>,
    /// Samples that were removed as repeats although they had a pass rate and answers, which are lost with them.
    pub repeated_with_answers: u64,
    /// Samples that are kept.
    pub samples: u64,
    /// The functions of the kept samples. 0 if an older release has counted.
    pub functions: u64,
    /// The hashes of their ids.
    #[serde(skip)]
    function_ids: HashSet<u64>,
    /// Kept samples in the validation split.
    pub validation: u64,
    /// The number and the length of the kept samples, by task and then by split.
    pub sizes: BTreeMap<String, BTreeMap<String, Size>>,
    /// The name of the tokenizer that has measured the lengths. Without one, they are in characters.
    pub tokenizer: Option<String>,
    /// Kept samples that got another id.
    pub renamed: u64,
    /// Kept samples that a model has reviewed.
    pub reviewed: u64,
    /// The number of kept samples by the model that has written their inputs.
    pub by_model: BTreeMap<String, u64>,
    /// Kept samples whose file or model has an absolute path as its name.
    #[serde(skip)]
    pub with_local_path: u64,
    /// Kept samples whose repository a flag needs, and is unknown.
    #[serde(skip)]
    pub without_repository: u64,
    /// Kept samples that are variants.
    pub variants: u64,
    /// The number of functions with switches that the variants belong to.
    pub functions_with_switches: u64,
    /// The hashes of the functions with switches that have been counted.
    #[serde(skip)]
    switched: HashSet<u64>,
    /// Rows of `sft/`.
    pub sft_rows: u64,
    /// Rows of `transcripts/`.
    pub transcripts: u64,
    /// Rows of `dpo/`.
    pub dpo_rows: u64,
    /// Rows of `answers/`.
    pub answers: u64,
}

/// How much there is of some samples.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Size {
    /// Their number.
    pub samples: u64,
    /// The sum of their lengths.
    pub length: u64,
}

/// What one condition has removed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Removal {
    /// The condition, in words or as its flag.
    pub condition: String,
    /// Number of samples that it has removed.
    pub rows: u64,
    /// The number of removed samples that have no value in a column that is used in the condition.
    pub without_value: u64,
    /// Whether the summary leaves the condition out if it has removed nothing. That holds for those without a flag.
    #[serde(skip)]
    pub(crate) is_hidden_at_zero: bool,
}

impl Removal {
    /// Begins to count for a condition.
    pub fn new(condition: impl Into<String>) -> Self {
        Self { condition: condition.into(), ..Self::default() }
    }

    pub(crate) fn add(&mut self, is_for_empty_value: bool) {
        self.rows += 1;
        self.without_value += u64::from(is_for_empty_value);
    }
}

impl SelectionCounts {
    /// Counts a sample that is kept under this id.
    pub(crate) fn add(&mut self, sample: &Sample, id: &str, length: u32, model_of_run: Option<&str>) {
        let of_task = self.sizes.entry(sample.task.clone()).or_default();
        let size = of_task.entry(split_name(sample.is_for_validation).into()).or_default();
        size.samples += 1;
        size.length += u64::from(length);

        self.samples += 1;
        self.functions += u64::from(self.function_ids.insert(crate::hashes::hash(&[Sample::function_id_of(id)])));
        self.validation += u64::from(sample.is_for_validation);
        self.renamed += u64::from(sample.id != id);
        if sample.traits.switched_code.is_some() {
            self.variants += 1;
            let is_new_function = self.switched.insert(crate::hashes::function_of(sample));
            self.functions_with_switches += u64::from(is_new_function);
        }
        let model =
            sample.provenance.get("model").and_then(|model| model.as_str()).or(model_of_run).unwrap_or("unknown");
        *self.by_model.entry(records::public_model_name(model).to_owned()).or_default() += 1;
        self.with_local_path += u64::from(id.starts_with('/') || model.starts_with('/'));
        self.reviewed += u64::from(sample.traits.reviewed);
    }

    /// Completes the counts of kept samples with those of what was read and removed.
    pub(crate) fn with_reading(self, Self { items, inputs, removed, repeated_with_answers, .. }: Self) -> Self {
        Self { items, inputs, removed, repeated_with_answers, ..self }
    }

    /// The sum of the lengths of the kept samples.
    pub(crate) fn length(&self) -> u64 {
        self.sizes.values().flat_map(BTreeMap::values).map(|size| size.length).sum()
    }

    /// Returns a Markdown table with the size of each task in each split.
    pub(crate) fn table_of_sizes(&self) -> String {
        let unit = if self.tokenizer.is_some() { "tokens" } else { "characters" };
        let total = self.length();
        let row = |task: &str, split: &str, Size { samples, length }: Size| {
            let percent = 100.0 * length as f64 / total.max(1) as f64;
            format!("| {task:<9} | {split:<10} | {samples:>9} | {length:>12} | {percent:>5.1}% |\n")
        };

        let mut table = format!("| task      | split      |   samples | {unit:>12} |  share |\n");
        table += "| --------- | ---------- | --------: | -----------: | -----: |\n";
        for (task, by_split) in &self.sizes {
            table.extend(by_split.iter().map(|(split, size)| row(task, split, *size)));
            if let (Some(train), Some(held_out)) = (by_split.get(split_name(false)), by_split.get(split_name(true))) {
                let both = Size { samples: train.samples + held_out.samples, length: train.length + held_out.length };
                table += &row(task, "all", both);
            }
        }
        table + &row("all", "all", Size { samples: self.samples, length: total })
    }
}

impl fmt::Display for SelectionCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { items, samples, validation, renamed, sft_rows, dpo_rows, answers, .. } = self;
        write!(f, "{items} samples = {samples} kept ({validation} for validation) + {} removed", items - samples)?;
        for Removal { condition, rows, without_value, .. } in &self.removed {
            write!(f, "\n  {rows:>7}  {condition}")?;
            if *without_value > 0 {
                write!(f, " ({without_value} have no value in a column that it names)")?;
            }
        }
        if self.functions > 0 && self.functions < *samples {
            write!(f, "\nthe kept samples are from {} functions", self.functions)?;
        }
        if self.variants > 0 {
            write!(f, "\n{} samples are variants of {} functions", self.variants, self.functions_with_switches)?;
        }
        if self.repeated_with_answers > 0 {
            let count = self.repeated_with_answers;
            write!(
                f,
                "\n{count} repeated samples had a pass rate and answers, which are left out: the first input wins"
            )?;
        }
        if self.without_repository > 0 {
            write!(
                f,
                "\n{} samples name no repository in `meta`, so they are neither limited nor kept together by repository",
                self.without_repository
            )?;
        }
        if *renamed > 0 {
            write!(f, "\n{renamed} samples got a new id, such as ID@2, because another sample has theirs")?;
        }
        if *answers > 0 {
            write!(f, "\nanswers: {answers}; rows for SFT: {sft_rows}; pairs for DPO: {dpo_rows}")?;
        }
        Ok(())
    }
}
