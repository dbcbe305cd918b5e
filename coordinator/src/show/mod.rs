//! `case2code show`: prints what became of one function, or lists those of a name or a file.

mod describe;
mod find;

use std::path::{Path, PathBuf};

use clap::Args;
use dataset::{
    input::{self, Dataset},
    output::read,
    stages,
};
use records::{ExecutedFunction, ItemOutcome, Rejection, Sample};
use runtime::{
    error::Failure,
    output_folder::{UNFINISHED, is_unfinished},
};

use self::{
    describe::{describe_executed, describe_rejection, describe_sample},
    find::Found,
};
use crate::{
    command::{Context, download, print},
    snapshot::Readable,
};

#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    /// An output folder, one of its splits, or a table of samples
    #[arg(value_name = "DIR")]
    out: PathBuf,
    /// Id of a function or a sample, name of a function, or a file of the corpus [default: the first sample]
    #[arg(value_name = "ID", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    id: Option<String>,
}

impl ShowArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download([&mut self.out], remote::Needed::ToLookAt, context).await?;
        let readable = Readable::of(&self.out)?;
        let dataset = Dataset::open(&readable.path)?;
        let text = match &self.id {
            None => dataset.samples().next().transpose()?.map(|(sample, _)| describe_sample(&sample)),
            Some(query) => describe(&dataset, &find::find(&dataset, query)?)?,
        };
        let problem = match (text, &self.id) {
            (Some(text), _) => return print(&text),
            _ if readable.is_unfinished() || is_unfinished(&self.out) => {
                format!("nothing matches so far; {UNFINISHED}")
            }
            (None, Some(id)) => {
                format!(
                    "there is no function or sample with the id, name or file `{id}`; `case2code view` searches all text"
                )
            }
            (None, None) => "the run has no samples".to_owned(),
        };
        Err(Failure::Usage(format!("{}: {problem}", self.out.display())))
    }
}

/// Everything about one function, or a line for each of several.
fn describe(dataset: &Dataset, found: &[Found]) -> Result<Option<String>, Failure> {
    let Some(first) = found.first() else { return Ok(None) };
    let function = Sample::function_id_of(&first.id);
    if found.iter().any(|row| Sample::function_id_of(&row.id) != function) {
        let line = |Found { id, name, reason, .. }: &Found| {
            format!("{:20}  {name:24}  {id}\n", reason.as_deref().unwrap_or("sample"))
        };
        runtime::print_note!("{} rows match; give an id from the last column to see one", found.len());
        return Ok(Some(found.iter().map(line).collect()));
    }
    let mut text = String::new();
    for rows in found.chunk_by(|a, b| a.file == b.file) {
        let (file, is_found) = (&rows[0].file, |id: &str| rows.iter().any(|row| row.id == id));
        if dataset.files.iter().any(|it| it.path == *file) {
            let samples = dataset.files.iter().filter(|it| it.path == *file).flat_map(input::samples);
            let samples = samples.filter(|row| row.as_ref().map_or(true, |it| is_found(&it.id)));
            text += &samples
                .take(rows.len())
                .map(|row| row.map(|it| describe_sample(&it)))
                .collect::<Result<String, _>>()?;
        } else {
            let mut rejections = read::rows::<Rejection>(file);
            let rejection = rejections.find(|row| row.as_ref().map_or(true, |it| is_found(&it.id))).transpose()?;
            text.extend(rejection.as_ref().map(describe_rejection));
        }
    }
    if dataset.is_whole_folder && dataset.path.join("answers").is_dir() {
        runtime::print_note!("`case2code view` shows the model's answers");
    }
    let executed = dataset.folder.as_deref().map(|out| find_executed(out, function, &first.file)).transpose()?;
    Ok(Some(executed.flatten().as_ref().map(describe_executed).unwrap_or_default() + &text))
}

/// Finds the record of a function in `stages/`. `part` is the file with its row, so only that shard is searched.
fn find_executed(out: &Path, id: &str, part: &Path) -> anyhow::Result<Option<ExecutedFunction>> {
    let quoted = serde_json::to_string(id)?;
    for (_, file) in stages::outcome_parts(out)?.iter().filter(|(_, file)| file.file_prefix() == part.file_prefix()) {
        for record in stages::records(file)? {
            let record = record?;
            if record.contains(&quoted)
                && let Ok(ItemOutcome::Executed(executed)) = ItemOutcome::read(&record)
                && executed.function.id == id
            {
                return Ok(Some(*executed));
            }
        }
    }
    Ok(None)
}
