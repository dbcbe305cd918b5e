//! Writes the files for verl: a Parquet file for each split, and its settings.

use std::{
    fs::{self, File},
    path::Path,
    sync::Arc,
};

use arrow_json::{ReaderBuilder, reader::infer_json_schema_from_iterator};
use arrow_schema::SchemaRef;
use dataset::input::Dataset;
use evaluate::make_episodes::chat_tools;
use parquet::{
    arrow::ArrowWriter,
    basic::{Compression, ZstdLevel},
    file::properties::WriterProperties,
};
use records::Sample;
use runtime::{command::shell_word, error::Failure};
use serde_json::{Value, json};

use crate::tasks::{ExportSplit, SplitSizes, TaskCounts, label, messages, write_each_task};

/// verl's settings, with placeholders for our files.
const VERL_SETTINGS: &str = include_str!("verl.yaml");
/// The number of rows that are converted to columns at a time.
const BATCH_ROWS: usize = 256;

/// Writes the tasks of one split.
pub fn write_tasks(file: File, datasets: &[Dataset], split: ExportSplit) -> Result<TaskCounts, Failure> {
    let mut writer = VerlWriter::new(file)?;
    let counts = write_each_task(datasets, split, |sample| {
        let tools = tools_of(sample);
        let tool_names = Vec::from_iter(tools.iter().filter_map(|tool| tool["function"]["name"].as_str()));
        Ok(writer.add(sample, &tool_names)?)
    })?;

    writer.finish()?;
    Ok(counts)
}

/// Writes the settings to `staging`, for files that will be in `out`.
pub fn write_settings(sizes: SplitSizes, staging: &Path, out: &Path) -> std::io::Result<()> {
    fs::write(staging.join("tools.yaml"), tools_file())?;
    fs::write(staging.join("case2code.yaml"), settings_file(sizes, &experiment_name(staging, out)?, out))
}

/// Returns a name that differs for another folder or other tasks. verl resumes from any checkpoint that has its name.
fn experiment_name(staging: &Path, out: &Path) -> std::io::Result<String> {
    let mut hasher = blake3::Hasher::new();
    hasher.update(out.as_os_str().as_encoded_bytes()).update_reader(File::open(staging.join("train.parquet"))?)?;
    Ok(format!("export-{:.12}", hasher.finalize().to_hex()))
}

/// Says how to train with the files in `out`.
pub fn instructions(out: &Path) -> String {
    format!(
        "Add your model and GPUs to this command:\n  python -m verl.trainer.main_ppo --config-path {} --config-name case2code \
         actor_rollout_ref.model.path=MODEL\n",
        shell_word(out)
    )
}

/// The tools that the model may use for this task. Only an episode has any.
fn tools_of(sample: &Sample) -> Vec<Value> {
    if !sample.is_episode() {
        return Vec::new();
    }

    // `chat_tools` takes the numbers of calls and checks that the model may make. Our caller needs only the names of
    // the tools, so 1 can stand for any number above 0.
    let has_budget = |name: &str| sample.published.get(name).is_some_and(|count| *count != 0);
    chat_tools(u32::from(has_budget("max_calls")), u32::from(has_budget("max_checks")))
}

/// The text of `tools.yaml`, which lists all tools that an episode may have. It is JSON, which is valid YAML.
fn tools_file() -> String {
    let entry_for = |schema| {
        json!({
            "class_name": "case2code.verl_tool.HiddenFunctionTool",
            "config": { "type": "native" },
            "tool_schema": schema,
        })
    };
    let tools: Value = chat_tools(1, 1).into_iter().map(entry_for).collect();
    format!("{:#}\n", json!({ "tools": tools }))
}

/// The text of `case2code.yaml`. It has the paths that the files will have once they are moved to `out`. verl needs a file
/// for validation, so that for training takes the place of a missing one.
fn settings_file(sizes: SplitSizes, name: &str, out: &Path) -> String {
    let has_validation = sizes.validation > 0;
    let quoted_path = |name: &str| json!(out.join(name)).to_string();

    // verl drops tasks whose prompts are too long, and the rest must still fill a batch. So a batch has at most half of
    // the tasks, and at most 64. The size is rounded down to a power of two, which suits the usual numbers of GPUs.
    let max_batch_size = (sizes.train / 2).clamp(1, 64);
    let batch_size = 1_u64 << max_batch_size.ilog2();

    VERL_SETTINGS
        .replace("$NAME", name)
        .replace("$BATCH", &batch_size.to_string())
        .replace("$MINI_BATCH", &batch_size.min(32).to_string())
        .replace("$TEST_FREQ", if has_validation { "50" } else { "-1" })
        .replace("$TRAIN", &quoted_path("train.parquet"))
        .replace("$VALIDATION", &quoted_path(if has_validation { "validation.parquet" } else { "train.parquet" }))
        .replace("$VALIDATES", &has_validation.to_string())
        .replace("$TOOLS", &quoted_path("tools.yaml"))
}

/// A Parquet file for verl.
struct VerlWriter {
    writer: ArrowWriter<File>,
    schema: SchemaRef,
    /// The rows that have been added but not yet written.
    batch: Vec<Value>,
    /// The number of all rows that have been added.
    count: u64,
}

impl VerlWriter {
    /// Begins the file.
    fn new(file: File) -> anyhow::Result<Self> {
        // The schema is inferred from an example. The example offers a tool, because an empty list of tools would not
        // show the type of its entries.
        let example = Self::row(&Sample::default(), &["call"], 0);
        let schema = Arc::new(infer_json_schema_from_iterator([Ok(example)].into_iter())?);

        let properties = WriterProperties::builder()
            .set_compression(Compression::ZSTD(ZstdLevel::default()))
            .set_max_row_group_row_count(Some(4 * BATCH_ROWS));
        let writer = ArrowWriter::try_new(file, Arc::clone(&schema), Some(properties.build()))?;
        Ok(Self { writer, schema, batch: Vec::new(), count: 0 })
    }

    /// Returns the row of a task. All rows have the same fields, so that files of prompts and of episodes can be mixed.
    fn row(sample: &Sample, tools: &[&str], index: u64) -> Value {
        let label = label(sample);
        let for_tool = |name: &str| {
            let label_if_offered = if tools.contains(&name) { label.as_str() } else { "" };
            json!({ "create_kwargs": { "row": label_if_offered } })
        };

        json!({
            "data_source": "case2code",
            "agent_name": if tools.is_empty() { "single_turn_agent" } else { "tool_agent" },
            "prompt": messages(sample),
            "ability": "code",
            "reward_model": { "style": "rule", "ground_truth": label },
            "extra_info": {
                "index": index,
                "id": sample.id,
                "tool_selection": tools,
                "tools_kwargs": { "call": for_tool("call"), "check": for_tool("check") },
            },
        })
    }

    /// Adds a task. `tools` has the names of the tools that the task offers to the model.
    fn add(&mut self, sample: &Sample, tools: &[&str]) -> anyhow::Result<()> {
        self.batch.push(Self::row(sample, tools, self.count));
        self.count += 1;
        if self.batch.len() >= BATCH_ROWS { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> anyhow::Result<()> {
        let mut decoder = ReaderBuilder::new(Arc::clone(&self.schema)).build_decoder()?;
        decoder.serialize(&std::mem::take(&mut self.batch))?;

        if let Some(columns) = decoder.flush()? {
            self.writer.write(&columns)?;
        }
        Ok(())
    }

    /// Completes the file.
    fn finish(mut self) -> anyhow::Result<()> {
        self.flush()?;
        Ok(self.writer.into_inner()?.sync_all()?)
    }
}
