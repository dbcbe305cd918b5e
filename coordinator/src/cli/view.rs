//! `case2code view`: serves the pages with which a browser shows a dataset.

use std::path::{Path, PathBuf};

use clap::Args;
use runtime::{command::Context, error::Failure};
use store::snapshot::Readable;
use view::Viewer;

use crate::command::{download, run_blocking};

#[derive(Debug, Args)]
pub(crate) struct ViewArgs {
    /// An output folder, one of its splits, or a table of samples
    #[arg(value_name = "DATASET")]
    dataset: PathBuf,
    /// Print the URL of the samples that meet this condition, as in `select`
    #[arg(id = "where", long = "where", value_name = "CONDITION")]
    conditions: Vec<String>,
    /// Port on 127.0.0.1 [default: 8642, or any free one if that is taken]
    #[arg(long)]
    port: Option<u16>,
}

impl ViewArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download([&mut self.dataset], remote::Needed::ToLookAt, context).await?;
        let listener = view::listen(self.port).await?;

        // The pages of an unfinished run are read from its snapshot, so that is kept for as long as they are served.
        let (viewer, _snapshot) = run_blocking(move || load(&self.dataset), &context.stop).await?;
        view::serve(viewer, &self.conditions, listener, &context.stop).await
    }
}

fn load(dataset: &Path) -> Result<(Viewer, Readable), Failure> {
    let readable = Readable::of(dataset)?;
    let state = if readable.is_unfinished() { " (unfinished)" } else { "" };
    let viewer = Viewer::load(&readable.path)?.named(format!("{}{state}", dataset.display()));
    Ok((viewer, readable))
}
