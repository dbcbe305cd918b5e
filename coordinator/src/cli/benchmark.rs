//! `case2code benchmark`: scores a model on the held-out functions of the starter set.

use std::{num::NonZeroU32, ops::RangeInclusive, path::PathBuf};

use clap::Args;
use evaluate::benchmark::BenchmarkCommand;
use llm::settings::LlmSettings;
use runtime::{
    command::Context,
    error::Failure,
    settings::{Subset, UnreadFlags},
};
use sandbox::ExecSettings;
use variants::form::Size;

use super::vary::rule_range;

#[derive(Debug, Args)]
#[command(after_help = "Without --llm-url, only the baselines are scored.")]
pub(crate) struct BenchmarkArgs {
    /// Output folder. To resume after a stop, run the same command again
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Play episodes in place of answering prompts. The server must support tools
    #[arg(long)]
    episodes: bool,
    /// The size of the tasks. Each size is a benchmark of its own
    #[arg(long, value_enum, default_value_t = Size::Normal)]
    size: Size,
    /// Use only the tasks with this many rules on: a number, or a range such as 2-4. Small tasks have at most 3
    #[arg(long, value_name = "N|A-B", default_value = "1-5", value_parser = rule_range)]
    rules: RangeInclusive<u32>,
    /// Number of answers to each task
    #[arg(long, value_name = "N", default_value = "1")]
    attempts: NonZeroU32,
    #[command(flatten)]
    llm: Subset<LlmSettings, Self>,
    #[command(flatten)]
    exec: ExecSettings,
}

impl UnreadFlags for BenchmarkArgs {
    const UNREAD: &[&str] = &["n"];
}

impl BenchmarkArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self { out, episodes, size, rules, attempts, llm, exec } = self;
        let command =
            BenchmarkCommand { out: &out, episodes, size, rules, attempts: attempts.get(), llm: &llm, exec: &exec };
        command.run(context).await
    }
}
