//! `case2code eval`: scores a model, or answers from a file.

use std::{
    num::{NonZeroU32, NonZeroUsize},
    path::{Path, PathBuf},
};

use clap::Args;
use evaluate::eval::EvalCommand;
use queue::rabbitmq::BrokerSettings;
use reward::runner::RunnerSettings;
use runtime::{command::Context, error::Failure, settings::finite};
use sandbox::ExecSettings;
use serde::{Deserialize, Serialize};

use super::{filters::SeedArg, scoring::ModelArgs};
use crate::command::download;

#[derive(Debug, Args)]
pub(crate) struct EvalArgs {
    /// Test set in the published form (a table: id, prompt, func_name, example_str, example_outputs, code), samples, or
    /// rows of `make-episodes`
    #[arg(long, value_name = "TEST")]
    data: PathBuf,
    /// Output folder for verdicts.jsonl, summary.json and report.html. To resume a stopped evaluation, run the same
    /// command again
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Answers to score (a table: id, completions). Without this flag a model is asked for them
    #[arg(long, value_name = "FILE")]
    completions: Option<PathBuf>,
    /// Score only the first N items of the test set
    #[arg(long, value_name = "N")]
    max_items: Option<NonZeroUsize>,
    /// For a test set: values of k for pass@k [default: 1, 2, 5, 10, 20, 50 and 100 as far as there are completions, and their number]
    #[arg(long, value_name = "K,…", value_delimiter = ',')]
    k: Vec<usize>,
    /// With --run: largest number of programs that are sent to the workers at once
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    programs_in_flight: u32,
    #[command(flatten)]
    score: ScoreSettings,
    #[command(flatten)]
    seed: SeedArg,
    #[command(flatten)]
    model: ModelArgs,
    #[command(flatten)]
    broker: BrokerSettings,
    #[command(flatten)]
    exec: ExecSettings,
}

#[derive(Debug, Args, Serialize, Deserialize)]
struct ScoreSettings {
    /// Largest difference at which two floats count as equal in clean verdicts. It is relative to the larger number.
    /// A tolerance above 1e-9 is absolute if both are below 1 [default: 1e-9, or that of the evaluation to resume]
    #[arg(long, value_name = "T", value_parser = finite)]
    float_tolerance: Option<f64>,
    /// Number of answers that a model gives to each item
    #[arg(long, value_name = "N", default_value = "1")]
    n: NonZeroU32,
}

impl EvalArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let data_name = name_of(&self.data);
        download([&mut self.data].into_iter().chain(&mut self.completions), remote::Needed::All, context).await?;

        let max_in_flight = Some(self.programs_in_flight);
        let command = EvalCommand {
            data: &self.data,
            data_name,
            out: &self.out,
            completions: self.completions.as_deref(),
            max_items: self.max_items,
            k: self.k,
            float_tolerance: self.score.float_tolerance,
            attempts: self.score.n.get(),
            model: self.model.settings(&self.seed),
            runner: RunnerSettings { broker: &self.broker, exec: self.exec, max_in_flight },
        };
        command.run(context).await
    }
}

/// How a report names a file or a URL.
fn name_of(file: &Path) -> String {
    match file.to_str() {
        Some(url) if remote::is_url(url) => url.to_owned(),
        _ => file.file_name().unwrap_or_default().display().to_string(),
    }
}
