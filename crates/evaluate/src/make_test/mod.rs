//! `case2code make-test`: builds a test set from samples.
//!
//! `choice` chooses the samples, with the help of `similarity`. `published_row` gives them the published form.

mod choice;
mod published_row;
mod similarity;

use std::{
    fs::File,
    io::{ErrorKind, Write},
    path::Path,
};

use reward::runner::ProgramRunner;
use runtime::{
    command::{Context, print, shell_word},
    error::Failure,
    shutdown::unless_stopped,
};
use sandbox::settings::{ExecSettings, SandboxChoice};

use self::choice::{TestSet, make_test};

/// The flags of `make-test`.
pub struct MakeTestCommand<'a> {
    /// The file to write.
    pub out: &'a Path,
    /// The samples as the user has named them, perhaps by a URL.
    pub from: &'a Path,
    /// The local path of the samples.
    pub dataset: &'a Path,
    /// The number of items.
    pub items: usize,
    /// Each item has at least this many distinct inputs that its prompt does not show.
    pub held_out: usize,
    /// The seed of the choice.
    pub seed: u64,
    /// The sandboxes in which the samples are run again, if the user has asked for that.
    pub exec: Option<ExecSettings>,
}

impl MakeTestCommand<'_> {
    /// Chooses the items, writes them, and prints a summary.
    pub async fn run(&self, context: &Context) -> Result<(), Failure> {
        let test_set = self.choose_items(context).await?;
        if test_set.rows.is_empty() {
            return Err(self.no_suitable_sample(&test_set));
        }

        self.write(&test_set)?;
        self.print_summary(&test_set)
    }

    async fn choose_items(&self, context: &Context) -> Result<TestSet, Failure> {
        let runner = self.start_runner(context).await?;

        let work = make_test(self.dataset, self.items, self.held_out, self.seed, runner.as_ref());
        let test_set = unless_stopped(&context.stop, work).await;
        if let Some(runner) = runner {
            runner.shutdown().await;
        }
        test_set
    }

    /// Starts sandboxes if any of their settings is given.
    async fn start_runner(&self, context: &Context) -> Result<Option<ProgramRunner>, Failure> {
        let Some(exec) = &self.exec else { return Ok(None) };

        match ProgramRunner::start_local(exec, &context.telemetry).await {
            // The sandbox settings may come from the settings file of a fleet, which is also used on machines without a
            // sandbox. So a missing sandbox is an error only if the user has asked for a specific backend.
            Err(Failure::Unavailable(reason)) if exec.sandbox == SandboxChoice::Auto => {
                tracing::warn!(reason, "there is no sandbox, so the samples are not run again");
                Ok(None)
            }
            runner => runner.map(Some),
        }
    }

    fn no_suitable_sample(&self, test_set: &TestSet) -> Failure {
        let mut message =
            "no sample is suitable: it needs held-out inputs, and no other sample may have similar code".to_owned();

        let has_training_split = || self.dataset.join("data").read_dir().is_ok_and(|files| files.count() > 0);
        if test_set.is_from_validation && has_training_split() {
            let from = self.from.display();
            message += &format!("; only the validation split was used, and --from {from}/data takes the other");
        }
        Failure::Usage(message)
    }

    /// Writes the test set. Fails if the file exists.
    fn write(&self, test_set: &TestSet) -> Result<(), Failure> {
        let text: String = test_set.rows.iter().map(|row| format!("{row}\n")).collect();
        let written = File::create_new(self.out).and_then(|mut file| file.write_all(text.as_bytes()));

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

        let from = shell_word(self.from);
        let test = shell_word(self.out);
        print(&format!(
            "chose {items} of {samples} samples\nThey are still in the training split. Remove them and their twins with: \
             case2code select {from} --exclude {test} --out TRAIN\n"
        ))
    }
}
