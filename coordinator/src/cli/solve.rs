//! `case2code solve`: lets a model answer the samples of a run, and scores its answers.

use std::{ops::RangeInclusive, path::PathBuf};

use clap::{Args, value_parser};
use dataset::output::Format;
use queue::rabbitmq::BrokerSettings;
use reward::runner::RunnerSettings;
use runtime::{command::Context, error::Failure, usage::share};
use sandbox::settings::{CheckArgs, ExecSettings, ImportsArg};
use solve::SolveCommand;

use super::{filters::SeedArg, scoring::ModelArgs};
use crate::command::download;

#[derive(Debug, Args)]
pub(crate) struct SolveArgs {
    /// The samples: an output folder, one of its splits, or a table. Rows of `make-episodes` are played with tools
    #[arg(value_name = "DATASET")]
    dataset: PathBuf,
    /// Output folder. To resume after a stop, run the same command again
    #[arg(long, value_name = "DIR", required_unless_present = "requests")]
    out: Option<PathBuf>,
    /// Answers to score: a table with the columns id and completion, the output of a batch or of another tool, or a folder
    /// of such files. Without this flag a model is asked for them
    #[arg(long, value_name = "FILE")]
    completions: Option<PathBuf>,
    /// Only write the requests to this file, in OpenAI's batch format. Pass the batch's output to --completions
    #[arg(long, value_name = "FILE")]
    requests: Option<PathBuf>,
    /// Number of answers to each prompt [default: 8; with --completions, all]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=1024))]
    attempts: Option<u32>,
    /// Keep only samples whose pass rate is in this range, ends included, such as 0.1..0.9. `select --where` does
    /// this afterwards
    #[arg(long, value_name = "MIN..MAX", value_parser = share_range)]
    pass_rate: Option<RangeInclusive<f64>>,
    /// Show each wrong answer what goes wrong, and give it up to N further turns
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = value_parser!(u32).range(0..=16))]
    revise: u32,
    /// How many times a sample is attempted again after its prompt has changed
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = value_parser!(u32).range(0..=16))]
    reattempts: u32,
    /// Only score answers by the tests. Do not compare them with the true function, and change no sample
    #[arg(long)]
    no_improve: bool,
    /// Format of the output
    #[arg(long, value_enum, default_value_t = Format::Parquet)]
    format: Format,
    /// Write the samples as lists of messages. This is the default if DATASET has them so
    #[arg(long)]
    chat: bool,
    /// Only print a prompt and the expected number of calls, tokens and cost. No model is called and nothing is written
    #[arg(long)]
    dry_run: bool,
    /// With --run: largest number of programs that are sent to the workers at once
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=100_000))]
    programs_in_flight: u32,
    #[command(flatten)]
    seed: SeedArg,
    #[command(flatten)]
    model: ModelArgs,
    #[command(flatten)]
    broker: BrokerSettings,
    #[command(flatten)]
    exec: ExecSettings,
    #[command(flatten)]
    checks: CheckArgs,
    #[command(flatten)]
    imports: ImportsArg,
}

/// Parses the value of `--pass-rate`.
fn share_range(text: &str) -> Result<RangeInclusive<f64>, String> {
    match parse_share_range(text) {
        Some(range) if !range.is_empty() => Ok(range),
        _ => Err("give two numbers from 0 to 1, the smaller first, such as 0.1..0.9".to_owned()),
    }
}

/// Parses `MIN..MAX` or `MIN..=MAX`. Each end may be left out.
fn parse_share_range(text: &str) -> Option<RangeInclusive<f64>> {
    let (min_text, max_text) = text.split_once("..")?;
    let min_text = min_text.trim();
    let max_text = max_text.trim_start_matches('=').trim();

    let min = if min_text.is_empty() { 0.0 } else { share(min_text).ok()? };
    let max = if max_text.is_empty() { 1.0 } else { share(max_text).ok()? };
    Some(min..=max)
}

impl SolveArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        self.model.llm.check()?;
        let paths = [&mut self.dataset].into_iter().chain(&mut self.completions);
        download(paths, remote::Needed::Samples, context).await?;

        let exec = self.exec.with_checks(self.checks);
        let command = SolveCommand {
            dataset: &self.dataset,
            out: self.out.as_deref(),
            completions: self.completions.as_deref(),
            requests: self.requests.as_deref(),
            attempts: self.attempts,
            pass_rate: self.pass_rate,
            revise: self.revise,
            reattempts: self.reattempts,
            no_improve: self.no_improve,
            format: self.format,
            chat: self.chat,
            dry_run: self.dry_run,
            imports: self.imports.imports,
            model: self.model.settings(&self.seed),
            runner: RunnerSettings { broker: &self.broker, exec, max_in_flight: Some(self.programs_in_flight) },
        };
        command.run(context).await
    }
}
