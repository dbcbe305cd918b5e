//! The flags that say who answers batches.

use std::path::PathBuf;

use clap::Args;

/// Who answers batches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BatchMode {
    /// The server, through OpenAI's Batch API.
    Api,
    /// Somebody who reads the requests from this folder, and writes the results there.
    Files(PathBuf),
}

/// The flags that choose a [`BatchMode`].
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Batches")]
pub struct BatchArgs {
    /// Send the requests through the provider's batch API, in OpenAI's form. They count at half the price, and each
    /// round may take a day
    #[arg(long, conflicts_with = "batch_dir")]
    batch: bool,
    /// Write the requests of each round to this folder, and wait there for the results of `vllm run-batch`. This needs
    /// --model, and no server
    #[arg(long, value_name = "DIR")]
    batch_dir: Option<PathBuf>,
}

impl BatchArgs {
    /// Returns `None` if neither flag is given.
    pub fn mode(&self) -> Option<BatchMode> {
        match &self.batch_dir {
            Some(folder) => Some(BatchMode::Files(folder.clone())),
            None if self.batch => Some(BatchMode::Api),
            None => None,
        }
    }
}
