//! What the commands have in common.

use std::{io::Write, path::PathBuf};

use clap::Args;
use runtime::{error::Failure, shutdown::CancellationToken, telemetry::Telemetry};

/// What a command gets besides its own flags.
pub struct Context {
    pub telemetry: Telemetry,
    /// Cancelled when the process gets a signal to stop.
    pub stop: CancellationToken,
}

/// The raw code that a command reads.
#[derive(Debug, Args)]
pub struct InputArgs {
    /// Python files, notebooks, tables (JSON, CSV, Parquet, Arrow), patterns like 'part-*.parquet', folders, or, for
    /// `collect`, `-` for a table on stdin. Object storage is read from s3://, gs:// or file:// URLs. A URL that
    /// ends in / names a folder. Credentials come from the AWS_… or GOOGLE_… environment variables
    #[arg(id = "raw", value_name = "INPUT", required = true)]
    pub paths: Vec<PathBuf>,
}

/// Whether a process ends when its work is done.
#[derive(Clone, Copy, Debug, Args)]
pub struct StayArgs {
    /// When everything is done, wait for a signal instead of ending. This is for systems that restart every process that
    /// ends, such as Kubernetes
    #[arg(long, env = "CASE2CODE_STAY")]
    stay: bool,
}

impl StayArgs {
    /// With `--stay`, waits for a signal.
    pub async fn wait(self, context: &Context) {
        if self.stay {
            context.telemetry.ready_while(|| true);
            tracing::info!("everything is done; waiting for a signal to end");
            context.stop.cancelled().await;
        }
    }
}

/// Prints text to stdout.
pub fn print(text: &str) -> Result<(), Failure> {
    Ok(std::io::stdout().write_all(text.as_bytes()).map_err(anyhow::Error::from)?)
}
