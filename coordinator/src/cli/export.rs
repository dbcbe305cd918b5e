//! `case2code export`: writes the files with which verl or slime train on prompts or episodes.

use std::path::PathBuf;

use clap::Args;
use export::{ExportCommand, Trainer};
use runtime::{command::Context, error::Failure};

use crate::command::{download, run_blocking};

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// Samples, or rows of `make-episodes`. Several may be mixed
    #[arg(id = "datasets", value_name = "DATASET", required = true)]
    inputs: Vec<PathBuf>,
    /// The trainer that is to read the files
    #[arg(long = "for", value_enum)]
    trainer: Trainer,
    /// Output folder. An earlier export in it is replaced
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

impl ExportArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download(&mut self.inputs, remote::Needed::Samples, context).await?;

        let command = ExportCommand { inputs: self.inputs, trainer: self.trainer, out: self.out };
        run_blocking(move || command.run(), &context.stop).await
    }
}
