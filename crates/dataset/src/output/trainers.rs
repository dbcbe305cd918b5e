//! Writes samples as tasks for verl and slime, two frameworks for reinforcement learning.

use std::{fs::File, io::Write, sync::Arc};

use arrow_json::{ReaderBuilder, reader::infer_json_schema_from_iterator};
use arrow_schema::SchemaRef;
use parquet::{
    arrow::ArrowWriter,
    basic::{Compression, ZstdLevel},
    file::properties::WriterProperties,
};
use records::Sample;
use serde_json::{Value, json};

/// The columns that the reward function needs to score an answer.
const REWARD_COLUMNS: [&str; 8] = ["id", "level", "function_name", "code", "given", "examples", "shown", "task"];
/// The further columns that an episode needs. In an episode, the model may use tools before it answers.
const EPISODE_COLUMNS: [&str; 2] = ["max_calls", "max_checks"];
/// The fields of `meta` that a label keeps, if the sample has them.
const META_FIELDS: [&str; 2] = ["timeout", "partial"];
/// The number of rows that are converted to columns at a time.
const BATCH_ROWS: usize = 256;

/// Returns the *label* of a task: the part of the sample that the trainer hands to the reward function. The label is a
/// single JSON string, so that the trainer cannot change the types of the values in it.
fn label(sample: &Sample) -> String {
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
fn messages(sample: &Sample) -> Value {
    json!([{ "role": "user", "content": sample.prompt.trim_end() }])
}

/// Writes one line for slime.
pub fn write_for_slime(file: &mut impl Write, sample: &Sample) -> std::io::Result<()> {
    writeln!(file, "{}", json!({ "prompt": messages(sample), "label": label(sample) }))
}

/// A Parquet file for verl.
pub struct VerlWriter {
    writer: ArrowWriter<File>,
    schema: SchemaRef,
    /// The rows that have been added but not yet written.
    batch: Vec<Value>,
    /// The number of all rows that have been added.
    count: u64,
}

impl VerlWriter {
    /// Begins the file.
    pub fn new(file: File) -> anyhow::Result<Self> {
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
    pub fn add(&mut self, sample: &Sample, tools: &[&str]) -> anyhow::Result<()> {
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
    pub fn finish(mut self) -> anyhow::Result<()> {
        self.flush()?;
        Ok(self.writer.into_inner()?.sync_all()?)
    }
}
