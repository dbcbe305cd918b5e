//! `case2code select`: filters, merges or converts datasets.

use std::path::{Path, PathBuf};

use clap::Args;
use dataset::{input::Dataset, output::counts::RunManifest};
use runtime::{error::Failure, output_folder::read_manifest, print_note};
use select::SelectSettings;

use crate::{
    command::{Context, download, run_blocking, shell_word},
    snapshot::Readable,
};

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
        // An unfinished run is read from a snapshot, which is deleted when its `Readable` is dropped.
        let readable_inputs: Vec<Readable> =
            self.inputs.iter().map(|path| Readable::samples_of(path)).collect::<Result<_, _>>()?;
        let _readable_exclusions = self.open_exclusions()?;

        let mut datasets = Vec::new();
        for (path, readable) in self.inputs.iter().zip(&readable_inputs) {
            datasets.push(Dataset { path: path.clone(), ..Dataset::open_finished(&readable.path)? });
        }
        let Some(counts) = select::select(&datasets, &self.settings, &self.out)? else { return Ok(()) };

        print_note!("{counts}");
        if self.settings.conditions.iter().any(|condition| condition.contains("pass_rate")) {
            self.inputs.iter().for_each(|input| self.note_rejected_samples(input));
        }
        if counts.samples == 0 {
            tracing::warn!("no sample is kept");
        }
        if let Some(wanted) = self.settings.max_samples.filter(|wanted| counts.samples < wanted.get()) {
            tracing::warn!("only {} of the {wanted} samples of --max-samples are left", counts.samples);
        }
        if counts.with_local_path > 0 {
            let count = counts.with_local_path;
            tracing::warn!(
                "{count} samples name their file or their model by an absolute path, which an upload would show"
            );
        }

        self.note_written_files();
        Ok(())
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

    fn note_written_files(&self) {
        let episodes = self.out.join(dataset::output::episodes::FILE);
        if episodes.exists() {
            print_note!("episodes: {}", episodes.display());
        }
        print_note!("report: {}", self.out.join("report.html").display());
    }

    /// Tells the user about the samples that `solve` has rejected. A condition on the pass rate may ask for a wider range
    /// than `solve` has kept, and those samples would then be missed.
    fn note_rejected_samples(&self, input: &Path) {
        let Ok(RunManifest { identity, counts, .. }) = read_manifest(input) else { return };

        let rejected = input.join("rejected");
        if identity.is_solved() && counts.rejected > 0 && !self.inputs.contains(&rejected) {
            let count = counts.rejected;
            let rejected = shell_word(&rejected);
            print_note!(
                "`solve` has rejected {count} further samples; to choose from them too, add the input {rejected}"
            );
        }
    }
}
