//! Tasks in the forms that verl and slime read.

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

/// The columns that a reward needs, and those that only an episode needs.
const OF_REWARD: [&str; 8] = ["id", "level", "function_name", "code", "given", "examples", "shown", "task"];
const OF_EPISODE: [&str; 2] = ["max_calls", "max_checks"];
const BATCH_ROWS: usize = 256;

/// The sample as one text, so that no trainer changes its types.
fn label(sample: &Sample) -> String {
    let row = json!(sample);
    let mut label: Value = OF_REWARD.iter().map(|name| (*name, row[name].clone())).collect();
    if sample.is_episode() {
        label["generator"] = row["generator"].clone();
        OF_EPISODE.iter().for_each(|name| label[name] = sample.published.get(*name).cloned().unwrap_or_default());
    }
    for name in ["timeout", "partial"] {
        sample.meta.get(name).into_iter().for_each(|value| label[name] = value.clone());
    }
    label.to_string()
}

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
    batch: Vec<Value>,
    count: u64,
}

impl VerlWriter {
    /// Begins the file.
    pub fn new(file: File) -> anyhow::Result<Self> {
        let example = Self::row(&Sample::default(), &["call"], 0);
        let schema = Arc::new(infer_json_schema_from_iterator([Ok(example)].into_iter())?);
        let properties = WriterProperties::builder()
            .set_compression(Compression::ZSTD(ZstdLevel::default()))
            .set_max_row_group_row_count(Some(4 * BATCH_ROWS));
        let writer = ArrowWriter::try_new(file, Arc::clone(&schema), Some(properties.build()))?;
        Ok(Self { writer, schema, batch: Vec::new(), count: 0 })
    }

    /// All rows have the same fields, so files of prompts and of episodes can be mixed.
    fn row(sample: &Sample, tools: &[&str], index: u64) -> Value {
        let label = label(sample);
        let for_tool =
            |name: &str| json!({ "create_kwargs": { "row": if tools.contains(&name) { &*label } else { "" } } });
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

    /// Adds a task. `tools` has the names of those that it offers.
    pub fn add(&mut self, sample: &Sample, tools: &[&str]) -> anyhow::Result<()> {
        self.batch.push(Self::row(sample, tools, self.count));
        self.count += 1;
        if self.batch.len() >= BATCH_ROWS { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> anyhow::Result<()> {
        let mut decoder = ReaderBuilder::new(Arc::clone(&self.schema)).build_decoder()?;
        decoder.serialize(&std::mem::take(&mut self.batch))?;
        Ok(decoder.flush()?.iter().try_for_each(|batch| self.writer.write(batch))?)
    }

    /// Completes the file.
    pub fn finish(mut self) -> anyhow::Result<()> {
        self.flush()?;
        Ok(self.writer.into_inner()?.sync_all()?)
    }
}
