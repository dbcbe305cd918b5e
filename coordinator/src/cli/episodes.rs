//! `case2code make-episodes`: prompts for a model that may call the hidden function.

use std::path::PathBuf;

use clap::Args;
use evaluate::{episode_file, make_episodes::EpisodeSettings};
use runtime::{command::Context, error::Failure};

use crate::command::{download, run_blocking};

#[derive(Debug, Args)]
pub(crate) struct MakeEpisodesArgs {
    /// File to write (JSON Lines, for TRL and NeMo Gym)
    #[arg(id = "episodes", value_name = "OUT")]
    out: PathBuf,
    #[command(flatten)]
    settings: EpisodeSettings,
}

impl MakeEpisodesArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download([&mut self.settings.from], remote::Needed::Samples, context).await?;
        run_blocking(move || episode_file::write(&self.out, &self.settings), &context.stop).await
    }
}
