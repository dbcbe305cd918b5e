//! Gives a server's clients the tasks of any sequence.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use assemble::{AssembleSettings, Assembler};
use dataset::output::{Layout, features, rows::Row};
use parking_lot::Mutex;
use records::Sample;
use runtime::error::Failure;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    form::{Form, Size},
    lab::Workshop,
    sequence::Sequence,
    source::{File, VariantSource},
    starter::{self, Split},
    user_input::Inputs,
};

/// The number of sets of files, as clients have sent them, that stay in memory.
const KEPT_COLLECTIONS: usize = 16;
const MAX_INDICES: usize = 256;

/// A request that identifies a sequence, and selects some of its tasks by index.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TaskSelection {
    /// The built-in functions, unless there are `files` or a `name`.
    #[serde(default)]
    split: Split,
    #[serde(default)]
    size: Size,
    /// Leaves the list of rules out of a small task.
    #[serde(default)]
    hide_rules: bool,
    files: Option<Vec<File>>,
    /// The hash that an earlier response returned for `files`. A client can send it in place of those files.
    name: Option<String>,
    /// The minimum and the maximum number of rules that are on.
    rules: Option<(u32, u32)>,
    #[serde(default)]
    seed: u64,
    distractors: Option<usize>,
    #[serde(default)]
    indices: Vec<u64>,
}

type Functions = Arc<Vec<VariantSource>>;

/// The functions that clients have asked for, with their surveys.
#[derive(Default)]
pub struct Catalog {
    built_in: Mutex<HashMap<(Split, Size), Functions>>,
    /// The functions of the files that clients have sent, by the hash of these files. The newest come first.
    sent: Mutex<VecDeque<(String, Functions)>>,
}

impl Catalog {
    /// Returns the `tasks`, or without `indices` the `length` of the sequence, and the `name` of its files. If a name is not
    /// known, the response is `{"needs_files": true}`. A task that cannot be made is null, and `problems` says why.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the request or a file has a fault. Otherwise the sandboxes failed.
    pub async fn answer(&self, workshop: Workshop<'_>, request: TaskSelection) -> Result<Value, Failure> {
        let TaskSelection { split, size, hide_rules, files, name, rules, seed, distractors, indices } = request;
        let unfair = || Failure::Usage("hide_rules: only tasks of the size small are fair without their list".into());
        let form = Form::new(size, !hide_rules).ok_or_else(unfair)?;
        if indices.len() > MAX_INDICES {
            return Err(Failure::Usage(format!("indices: there may be at most {MAX_INDICES}")));
        }

        let name = match &files {
            Some(files) => Some(blake3::hash(json!(files).to_string().as_bytes()).to_string()),
            None => name,
        };
        let functions = tokio::task::block_in_place(|| match &name {
            Some(name) => self.sent_functions(name, files),
            None => Ok(Some(self.built_in_functions(split, size))),
        })?;
        let Some(functions) = functions else {
            return Ok(json!({ "needs_files": true }));
        };

        let assembler = Assembler::new(&AssembleSettings { distractors, ..AssembleSettings::default() }, seed)?;
        let (least, most) = rules.unwrap_or((1, u32::MAX));
        let sequence = Sequence::new(workshop, &functions, least..=most, form, &assembler);
        if indices.is_empty() {
            let length = sequence.length_up_to(u64::MAX).await?;
            let [columns, chat_columns] =
                [false, true].map(|chat| features::in_parquet(&Sample::columns(Layout { chat, ..Layout::default() })));
            return Ok(json!({ "name": name, "length": length, "columns": columns, "chat_columns": chat_columns }));
        }

        let mut rows = Vec::new();
        let mut problems = Vec::new();
        for (index, task) in indices.iter().zip(sequence.tasks(&indices, |_| ()).await?) {
            rows.push(json!(task.samples.as_ref().ok().and_then(|samples| samples.first())));
            if let Err(cause) = task.samples {
                problems.push(format!("task {index}, of {}, cannot be made: {cause}", task.source.id));
            }
        }
        Ok(json!({ "name": name, "tasks": rows, "problems": problems }))
    }

    fn built_in_functions(&self, split: Split, size: Size) -> Functions {
        let mut built_in = self.built_in.lock();
        Arc::clone(built_in.entry((split, size)).or_insert_with(|| starter::functions(split, size).into()))
    }

    /// Returns the functions of the files with this name. Returns `None` if the name is unknown and there are no `files`.
    fn sent_functions(&self, name: &str, files: Option<Vec<File>>) -> Result<Option<Functions>, Failure> {
        let mut sent = self.sent.lock();
        if let Some((_, functions)) = sent.iter().find(|(known, _)| known == name) {
            return Ok(Some(Arc::clone(functions)));
        }

        let Some(files) = files else { return Ok(None) };
        let functions = Arc::new(Inputs { files, datasets: Vec::new() }.sources()?);
        sent.push_front((name.to_owned(), Arc::clone(&functions)));
        sent.truncate(KEPT_COLLECTIONS);
        Ok(Some(functions))
    }
}
