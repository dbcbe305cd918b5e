//! `case2code select`: filters, merges or converts datasets.

use std::path::{Path, PathBuf};

use clap::Args;
use dataset::input::Dataset;
use runtime::{command::Context, error::Failure};
use select::SelectSettings;
use store::snapshot::Readable;

use crate::command::{download, run_blocking};

#[derive(Debug, Args)]
pub(crate) struct SelectArgs {
    /// The samples: output folders, their splits, or tables. Several are merged
    #[arg(id = "datasets", value_name = "DATASET", required = true)]
    inputs: Vec<PathBuf>,
    /// Output folder
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    #[command(flatten)]
    settings: SelectSettings,
}

impl SelectArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download(self.inputs.iter_mut().chain(&mut self.settings.exclude), remote::Needed::Samples, context).await?;
        run_blocking(move || self.write_selection(), &context.stop).await
    }

    fn write_selection(mut self) -> Result<(), Failure> {
        self.settings.tokenizer_file = self.settings.tokenizer.as_deref().map(tokenizer_file).transpose()?;

        // An unfinished run is read from a snapshot, which is deleted when its `Readable` is dropped.
        let readable_inputs: Vec<Readable> =
            self.inputs.iter().map(|path| Readable::samples_of(path)).collect::<Result<_, _>>()?;
        let _readable_exclusions = self.open_exclusions()?;

        let mut datasets = Vec::new();
        for (path, readable) in self.inputs.iter().zip(&readable_inputs) {
            datasets.push(Dataset { path: path.clone(), ..Dataset::open_finished(&readable.path)? });
        }
        select::select(&datasets, &self.settings, &self.out)
    }

    /// Makes the datasets of `--exclude` readable, and notes in the settings where each is to be read.
    fn open_exclusions(&mut self) -> Result<Vec<Readable>, Failure> {
        let mut exclusions = Vec::new();
        for path in &self.settings.exclude {
            let excluded = Readable::samples_of(path)?;
            self.settings.snapshots.insert(path.clone(), excluded.path.clone());
            exclusions.push(excluded);
        }
        Ok(exclusions)
    }
}

/// Finds the file for `--tokenizer`, which names that file, a folder with it, or a model on the Hub.
fn tokenizer_file(name: &str) -> Result<PathBuf, Failure> {
    const FILE: &str = "tokenizer.json";

    let path = Path::new(name);
    if path.is_dir() {
        Ok(path.join(FILE))
    } else if path.exists() || name.ends_with(".json") || !remote::hub::is_model_name(name) {
        Ok(path.to_owned())
    } else {
        remote::hub::model_file(name, FILE)
    }
}
