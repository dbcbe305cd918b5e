//! Finds the tables that the viewer shows.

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
    progress::Progress,
};
use serde_json::{Value, json};

use crate::{block::Kind, store::Store};

type Rows = Box<dyn Iterator<Item = Result<Columns, Failure>>>;

/// The tables of a dataset or an evaluation, ready to be searched.
pub struct Viewer {
    pub(crate) name: String,
    /// Each with the name that is its path.
    pub(crate) tables: Vec<(&'static str, Store)>,
    pub(crate) report: Option<PathBuf>,
}

impl Viewer {
    /// Reads little more than the footers of our own Parquet files. The files must stay while the viewer is used.
    ///
    /// # Errors
    /// `path` holds neither samples nor an evaluation, or a row cannot be read.
    pub fn load(path: &Path) -> Result<Self, Failure> {
        let mut tables = Vec::new();
        if is_evaluation(path) {
            tables.push(("verdicts", copied(verdicts(path), &["id", "answer", "problem", "first_difference"])?));
        } else if path.is_file() && input::episode_log(path)?.next().is_some_and(|(_, row)| row.contains_key("turns")) {
            tables.push(("episodes", copied(episodes(path), &["id", "answer", "failure", "turns"])?));
        } else {
            let dataset = Dataset::open(path)?;
            tables.push(("samples", samples(&dataset)?));
            if dataset.is_whole_folder {
                let rejections = read::parts::<Rejection>(path)?.into_iter().map(|part| (part, Kind::Rejections));
                tables
                    .push(("rejections", Store::of_files(rejections.collect(), &["id", "reason", "detail", "code"])?));
                let answers = read::parts::<ScoredAnswer>(path)?.into_iter().flat_map(typed::<ScoredAnswer>);
                tables.push(("answers", copied(answers, &["id", "answer", "failure"])?));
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

fn copied(
    rows: impl Iterator<Item = Result<Columns, Failure>>,
    searched: &'static [&'static str],
) -> Result<Store, Failure> {
    let mut progress = Progress::start("rows");
    let counted = rows.zip(0..).map(|(row, count): (_, u64)| {
        if count.is_multiple_of(256) {
            progress.update(count, None, "reading".into());
        }
        row
    });
    Store::of_rows(counted, searched)
}

fn samples(dataset: &Dataset) -> Result<Store, Failure> {
    let searched = &["id", "prompt", "completion", "code", "meta", "behaviour"];
    let is_own = |file: &SampleFile| {
        let (name, folder) = (file.path.file_name().unwrap_or_default(), file.path.parent().unwrap_or(&file.path));
        name.to_string_lossy().starts_with("part-")
            && file.path.extension().is_some_and(|extension| extension == "parquet" || extension == "jsonl")
            && Sample::FOLDERS.iter().any(|own| folder.ends_with(own))
    };
    if dataset.folder.is_some() && dataset.files.iter().all(is_own) {
        let kind = |file: &SampleFile| Kind::Samples { is_for_validation: file.is_for_validation };
        return Store::of_files(dataset.files.iter().map(|file| (file.path.clone(), kind(file))).collect(), searched);
    }
    copied(
        dataset.samples().map(|row| row.map(|(sample, is_for_validation)| input::as_row(&sample, is_for_validation))),
        searched,
    )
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
