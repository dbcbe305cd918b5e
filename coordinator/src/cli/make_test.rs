//! `case2code make-test`: builds a test set from samples.

use std::{
    fs::File,
    io::{ErrorKind, Write},
    path::{Path, PathBuf},
};

use clap::Args;
use evaluate::{
    make_test::{TestSet, make_test},
    runner::ProgramRunner,
};
use runtime::{error::Failure, shutdown::unless_stopped};
use sandbox::settings::{ExecSettings, ImportsArg, SandboxChoice};

use super::filters::SeedArg;
use crate::command::{Context, download, print, shell_word};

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

        let test_set = self.choose_items(&dataset, context).await?;
        if test_set.rows.is_empty() {
            return Err(self.no_suitable_sample(&dataset, &test_set));
        }

        self.write(&test_set)?;
        self.print_summary(&test_set)
    }

    async fn choose_items(&self, dataset: &Path, context: &Context) -> Result<TestSet, Failure> {
        let seed = self.seed.seed.unwrap_or(0);
        let runner = self.start_runner(context).await?;

        let test_set =
            unless_stopped(&context.stop, make_test(dataset, self.items, self.held_out, seed, runner.as_ref())).await;
        if let Some(runner) = runner {
            runner.shutdown().await;
        }
        test_set
    }

    /// Starts sandboxes if any of their settings is given.
    async fn start_runner(&self, context: &Context) -> Result<Option<ProgramRunner>, Failure> {
        let Some(exec) = &self.exec else { return Ok(None) };
        let settings = exec.clone().with_imports(&self.imports.imports);

        match ProgramRunner::start_local(&settings, &context.telemetry).await {
            // The sandbox settings may come from the settings file of a fleet, which is also used on machines without a
            // sandbox. So a missing sandbox is an error only if the user has asked for a specific backend.
            Err(Failure::Unavailable(reason)) if exec.sandbox == SandboxChoice::Auto => {
                tracing::warn!(reason, "there is no sandbox, so the samples are not run again");
                Ok(None)
            }
            runner => runner.map(Some),
        }
    }

    fn no_suitable_sample(&self, dataset: &Path, test_set: &TestSet) -> Failure {
        let mut message =
            "no sample is suitable: it needs held-out inputs, and no other sample may have similar code".to_owned();

        let has_training_split = || dataset.join("data").read_dir().is_ok_and(|files| files.count() > 0);
        if test_set.is_from_validation && has_training_split() {
            let from = self.from.display();
            message += &format!("; only the validation split was used, and --from {from}/data takes the other");
        }
        Failure::Usage(message)
    }

    /// Writes the test set. Fails if the file exists.
    fn write(&self, test_set: &TestSet) -> Result<(), Failure> {
        let text: String = test_set.rows.iter().map(|row| format!("{row}\n")).collect();
        let written = File::create_new(&self.out).and_then(|mut file| file.write_all(text.as_bytes()));

        written.map_err(|error| {
            let hint = if error.kind() == ErrorKind::AlreadyExists { "; a test set is never replaced" } else { "" };
            Failure::Usage(format!("{}: {error}{hint}", self.out.display()))
        })
    }

    /// Says how many samples were chosen, and how to keep them and samples with similar code out of training.
    fn print_summary(&self, test_set: &TestSet) -> Result<(), Failure> {
        let items = test_set.rows.len();
        let samples = test_set.samples;
        if test_set.is_from_validation {
            return print(&format!(
                "chose {items} of the {samples} samples of the validation split; none has a twin in the training split\n"
            ));
        }

        if 2 * items > samples {
            tracing::warn!("this leaves less than half of the samples for training; --n chooses fewer");
        }

        let from = shell_word(&self.from);
        let test = shell_word(&self.out);
        print(&format!(
            "chose {items} of {samples} samples. Before you train, remove them and their twins:\n  \
             case2code select {from} --exclude {test} --out TRAIN\n"
        ))
    }
}
