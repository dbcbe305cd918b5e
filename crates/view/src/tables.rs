//! Reads the tables that the viewer shows.

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
};

use dataset::{
    input::{self, Columns, Dataset},
    output::{answers::ScoredAnswer, read, rows::Row},
};
use records::Rejection;
use runtime::{
    error::Failure,
    output_folder::{SampleFile, is_evaluation},
    progress::Progress,
};
use serde_json::{Value, json};

use crate::store::{Rows, Store};

/// The tables of a dataset or an evaluation, ready to be searched.
pub struct Viewer {
    pub(crate) name: String,
    /// Each with the name that is its path.
    pub(crate) tables: Vec<(&'static str, Store)>,
    pub(crate) report: Option<PathBuf>,
}

impl Viewer {
    /// Reads all rows.
    ///
    /// # Errors
    /// `path` holds neither samples nor an evaluation, or a row cannot be read.
    pub fn load(path: &Path) -> Result<Self, Failure> {
        let (mut progress, mut total) = (Progress::start("rows"), 0);
        progress.update(0, None, "reading".into());
        let mut count = |rows: usize| {
            total += rows as u64;
            progress.update(total, None, "reading".into());
        };
        let mut tables = Vec::new();
        if is_evaluation(path) {
            let searched = ["id", "answer", "problem", "first_difference"];
            tables.push(("verdicts", Store::load(vec![path], verdicts, &searched, &mut count)?));
        } else if path.is_file() && input::episode_log(path)?.next().is_some_and(|(_, row)| row.contains_key("turns")) {
            let searched = ["id", "answer", "failure", "turns"];
            tables.push(("episodes", Store::load(vec![path], episodes, &searched, &mut count)?));
        } else {
            let dataset = Dataset::open(path)?;
            let searched = ["id", "prompt", "completion", "code", "meta", "behaviour"];
            tables.push(("samples", Store::load(dataset.files, samples, &searched, &mut count)?));
            if dataset.is_whole_folder {
                let searched = ["id", "reason", "detail", "code"];
                tables.push((
                    "rejections",
                    Store::load(read::parts::<Rejection>(path)?, rejections, &searched, &mut count)?,
                ));
                let searched = ["id", "answer", "failure"];
                tables.push((
                    "answers",
                    Store::load(read::parts::<ScoredAnswer>(path)?, typed::<ScoredAnswer>, &searched, &mut count)?,
                ));
                tables.retain(|(name, store)| *name == "samples" || store.len() > 0);
            }
        }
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

fn samples(file: SampleFile) -> Rows {
    Box::new(input::samples(&file).map(move |sample| Ok(input::as_row(&sample?, file.is_for_validation))))
}

fn episodes(log: &Path) -> Rows {
    match input::episode_log(log) {
        Ok(rows) => Box::new(rows.map(|(_, row)| Ok(row))),
        Err(failure) => Box::new(std::iter::once(Err(failure))),
    }
}

fn typed<R: Row + 'static>(part: PathBuf) -> Rows {
    Box::new(read::rows::<R>(&part).map(|row| match json!(row?) {
        Value::Object(columns) => Ok(columns),
        _ => Ok(Columns::new()),
    }))
}

/// The record of a rejection gives the columns `code`, `function_name` and `meta`.
fn rejections(part: PathBuf) -> Rows {
    Box::new(read::rows::<Rejection>(&part).map(|rejection| {
        let rejection = rejection?;
        let row = [
            ("id", json!(rejection.id)),
            ("stage", json!(rejection.stage)),
            ("reason", json!(rejection.reason)),
            ("meaning", json!(rejection.reason.describe())),
            ("detail", json!(rejection.detail)),
            ("function_name", json!(rejection.function_name().unwrap_or_default())),
            ("code", json!(rejection.source())),
            ("meta", rejection.record.get("meta").cloned().unwrap_or_else(|| json!({}))),
        ];
        Ok(row.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }))
}

/// The verdicts of an evaluation, with the answers if a model was asked.
fn verdicts(folder: &Path) -> Rows {
    let (file, mut answers) = (folder.join("completions.jsonl"), HashMap::<String, Vec<Value>>::new());
    for row in file.exists().then(|| input::rows(&file, None)).into_iter().flatten() {
        let row = match row {
            Ok((_, row)) => Value::from(row),
            Err(failure) => return Box::new(std::iter::once(Err(failure))),
        };
        answers.entry(row["gen_answer_id"].to_string()).or_default().push(row["completions"].clone());
    }
    Box::new(input::rows(&folder.join("verdicts.jsonl"), None).map(move |row| {
        let (_, mut row) = row?;
        let id = row.remove("gen_answer_id").or_else(|| row.remove("id")).unwrap_or_default();
        let index = row.get("index").and_then(Value::as_u64).unwrap_or(0) as usize;
        row.extend(answers.get(&id.to_string()).and_then(|all| Some(("answer".to_owned(), all.get(index)?.clone()))));
        row.insert("id".into(), id);
        Ok(row)
    }))
}
