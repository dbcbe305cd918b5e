//! Finds the tables that the viewer shows.
//!
//! These are the samples and rejections of a dataset, the verdicts of an evaluation, or an episode log.

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
};

use dataset::{
    input::{self, Columns, Dataset},
    output::{answers::ScoredAnswer, read, rows::Row},
};
use records::{Rejection, Sample};
use runtime::{
    error::Failure,
    output_folder::{SampleFile, is_evaluation},
    progress::ProgressDisplay,
};
use serde_json::{Value, json};

use crate::{block::RowKind, store::Store};

type Rows = Box<dyn Iterator<Item = Result<Columns, Failure>>>;

/// The tables of a dataset or an evaluation, ready to be searched.
pub struct Viewer {
    pub(crate) name: String,
    /// Each table with its name, which is also the path in its URL.
    pub(crate) tables: Vec<(&'static str, Store)>,
    pub(crate) report: Option<PathBuf>,
}

impl Viewer {
    /// Opens the tables at `path`. Parquet files that this program wrote are read on demand, so they must not be
    /// removed while the viewer is in use.
    ///
    /// # Errors
    /// `path` holds neither samples nor an evaluation, or a row cannot be read.
    pub fn load(path: &Path) -> Result<Self, Failure> {
        let tables = if is_evaluation(path) {
            vec![("verdicts", copied(verdicts(path), &["id", "answer", "problem", "first_difference"])?)]
        } else if is_episode_log(path)? {
            vec![("episodes", copied(episodes(path), &["id", "answer", "failure", "turns"])?)]
        } else {
            tables_of_dataset(path)?
        };

        let report = Some(path.join("report.html")).filter(|file| file.is_file());
        Ok(Self { name: path.display().to_string(), tables, report })
    }

    /// The same rows under another title.
    pub fn named(self, name: String) -> Self {
        Self { name, ..self }
    }

    /// Says how many rows each table has.
    pub fn describe(&self) -> String {
        self.tables.iter().map(|(name, store)| format!("{} {name}", store.len())).collect::<Vec<_>>().join(", ")
    }
}

fn is_episode_log(path: &Path) -> Result<bool, Failure> {
    Ok(path.is_file() && input::episode_log(path)?.next().is_some_and(|(_, first_row)| first_row.contains_key("turns")))
}

/// Returns the samples of a dataset. For a whole output folder, it adds the rejections and answers if there are any.
fn tables_of_dataset(path: &Path) -> Result<Vec<(&'static str, Store)>, Failure> {
    let dataset = Dataset::open(path)?;
    let mut tables = vec![("samples", samples(&dataset)?)];
    if !dataset.is_whole_folder {
        return Ok(tables);
    }

    let rejections =
        read::shard_files::<Rejection>(path)?.into_iter().map(|shard_file| (shard_file, RowKind::Rejections));
    tables.push(("rejections", Store::of_files(rejections.collect(), &["id", "reason", "detail", "code"])?));
    let answers = read::shard_files::<ScoredAnswer>(path)?.into_iter().flat_map(typed::<ScoredAnswer>);
    tables.push(("answers", copied(answers, &["id", "answer", "failure"])?));

    tables.retain(|(name, store)| *name == "samples" || store.len() > 0);
    Ok(tables)
}

/// Copies rows to a store, and shows the progress. `searched` names the columns that a search looks at.
fn copied(
    rows: impl Iterator<Item = Result<Columns, Failure>>,
    searched: &'static [&'static str],
) -> Result<Store, Failure> {
    let mut progress = ProgressDisplay::start("rows");
    let counted = rows.zip(0..).map(|(row, count): (_, u64)| {
        if count.is_multiple_of(256) {
            progress.update(count, None, "reading".into());
        }
        row
    });
    Store::of_rows(counted, searched)
}

/// Files that this program has written are read where they are. Any other samples are copied.
fn samples(dataset: &Dataset) -> Result<Store, Failure> {
    let searched = &["id", "prompt", "completion", "code", "meta", "behaviour"];
    let is_our_part = |file: &SampleFile| {
        let name = file.path.file_name().unwrap_or_default();
        let folder = file.path.parent().unwrap_or(&file.path);
        name.to_string_lossy().starts_with("part-")
            && file.path.extension().is_some_and(|extension| extension == "parquet" || extension == "jsonl")
            && Sample::FOLDERS.iter().any(|split| folder.ends_with(split))
    };
    if dataset.folder.is_some() && dataset.files.iter().all(is_our_part) {
        let kind = |file: &SampleFile| RowKind::Samples { is_for_validation: file.is_for_validation };
        return Store::of_files(dataset.files.iter().map(|file| (file.path.clone(), kind(file))).collect(), searched);
    }
    copied(dataset.samples().map(|row| row.map(|sample| input::as_row(&sample))), searched)
}

fn episodes(log: &Path) -> Rows {
    match input::episode_log(log) {
        Ok(rows) => Box::new(rows.map(|(_, row)| Ok(row))),
        Err(failure) => Box::new(std::iter::once(Err(failure))),
    }
}

fn typed<R: Row + 'static>(shard_file: PathBuf) -> Rows {
    Box::new(read::rows::<R>(&shard_file).map(|row| match json!(row?) {
        Value::Object(columns) => Ok(columns),
        _ => Ok(Columns::new()),
    }))
}

/// The verdicts of an evaluation, with the answers if a model was asked.
fn verdicts(folder: &Path) -> Rows {
    let answers = match answers_by_id(&folder.join("completions.jsonl")) {
        Ok(answers) => answers,
        Err(failure) => return Box::new(std::iter::once(Err(failure))),
    };

    Box::new(input::rows(&folder.join("verdicts.jsonl"), None).map(move |row| {
        let (_, mut row) = row?;
        let id = row.remove("gen_answer_id").or_else(|| row.remove("id")).unwrap_or_default();
        let index = row.get("index").and_then(Value::as_u64).unwrap_or(0) as usize;
        if let Some(answer) = answers.get(&id.to_string()).and_then(|answers| answers.get(index)) {
            row.insert("answer".to_owned(), answer.clone());
        }
        row.insert("id".into(), id);
        Ok(row)
    }))
}

/// Reads the answers of an evaluation, by the id of their task as JSON. There are none if the file does not exist.
fn answers_by_id(file: &Path) -> Result<HashMap<String, Vec<Value>>, Failure> {
    let mut answers = HashMap::<String, Vec<Value>>::new();
    if !file.exists() {
        return Ok(answers);
    }

    for row in input::rows(file, None) {
        let (_, columns) = row?;
        let row = Value::from(columns);
        answers.entry(row["gen_answer_id"].to_string()).or_default().push(row["completions"].clone());
    }
    Ok(answers)
}
