//! `case2code make-test`: builds a test set from samples.

use std::path::PathBuf;

use clap::Args;
use evaluate::make_test::MakeTestCommand;
use runtime::{command::Context, error::Failure};
use sandbox::settings::{ExecSettings, ImportsArg};

use super::filters::SeedArg;
use crate::command::download;

#[derive(Debug, Args)]
#[command(after_help = "With any option for running programs, only samples that reproduce their outputs are chosen.")]
// clap makes the field `exec` `Some` if a flag of the group `ExecSettings` is given. But clap leaves that group empty,
// because `ExecSettings` contains a flattened struct. So the flags are added to the group here.
#[command(mut_group("ExecSettings", |group| group.args(sandbox_options())))]
pub(crate) struct MakeTestArgs {
    /// File to write (JSON Lines, in the published form)
    #[arg(id = "test", value_name = "OUT")]
    out: PathBuf,
    /// Samples to choose from: an output folder, one of its splits, or a table. If there is a validation split, the
    /// items come from it alone
    #[arg(long, value_name = "DATASET")]
    from: PathBuf,
    /// Number of items
    #[arg(id = "items", long = "n", value_name = "N", default_value_t = 500)]
    items: usize,
    /// Minimum number of distinct inputs per item that the prompt does not show
    #[arg(long, value_name = "N", default_value_t = 3)]
    held_out: usize,
    #[command(flatten)]
    seed: SeedArg,
    #[command(flatten)]
    exec: Option<ExecSettings>,
    #[command(flatten)]
    imports: ImportsArg,
}

fn sandbox_options() -> Vec<clap::Id> {
    let command = ExecSettings::augment_args(clap::Command::new("group"));
    command.get_arguments().map(|option| option.get_id().clone()).collect()
}

impl MakeTestArgs {
    pub(crate) async fn run(&self, context: &Context) -> Result<(), Failure> {
        let mut dataset = self.from.clone();
        download([&mut dataset], remote::Needed::Samples, context).await?;

        let command = MakeTestCommand {
            out: &self.out,
            from: &self.from,
            dataset: &dataset,
            items: self.items,
            held_out: self.held_out,
            seed: self.seed.seed.unwrap_or(0),
            exec: self.exec.clone().map(|exec| exec.with_imports(&self.imports.imports)),
        };
        command.run(context).await
    }
}
