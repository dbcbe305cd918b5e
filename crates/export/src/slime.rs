//! Writes the files for slime: JSON Lines for each split.

use std::{
    fs::File,
    io::{BufWriter, Write},
    path::Path,
};

use dataset::input::Dataset;
use runtime::{command::shell_word, error::Failure};
use serde_json::json;

use crate::tasks::{ExportSplit, TaskCounts, label, messages, write_each_task};

/// Writes the tasks of one split.
pub fn write_tasks(file: File, datasets: &[Dataset], split: ExportSplit) -> Result<TaskCounts, Failure> {
    let mut writer = BufWriter::new(file);
    let counts = write_each_task(datasets, split, |sample| {
        if sample.is_episode() {
            return Err(Failure::Usage("slime needs code of its own to play episodes; export the samples".into()));
        }
        Ok(writeln!(writer, "{}", json!({ "prompt": messages(sample), "label": label(sample) }))?)
    })?;

    writer.into_inner().map_err(anyhow::Error::from)?.sync_all()?;
    Ok(counts)
}

/// Says how to train with the files in `out`.
pub fn instructions(out: &Path) -> String {
    let data = shell_word(&out.join("train.jsonl"));
    format!(
        "Start `case2code serve`, and give slime these flags:\n  --prompt-data {data} --input-key prompt \
         --label-key label --apply-chat-template --rm-type remote_rm --rm-url http://127.0.0.1:8080/slime\n"
    )
}
