//! What the commands have in common: some flags, and helpers for blocking work.

use std::path::PathBuf;

use clap::Args;
use runtime::{command::Context, error::Failure, shutdown::CancellationToken};

/// The raw code that a command reads.
#[derive(Debug, Args)]
pub struct InputArgs {
    /// Python files, notebooks, tables (JSON, CSV, Parquet, Arrow), patterns like 'part-*.parquet', folders, or, for
    /// `collect`, `-` for a table on stdin. Also hf://datasets/OWNER/NAME/PATH on the Hugging Face Hub, and s3://, gs:// or
    /// file:// URLs, in which a folder ends in /. Credentials come from HF_TOKEN, AWS_… or GOOGLE_…
    #[arg(id = "raw", value_name = "INPUT", required = true)]
    pub paths: Vec<PathBuf>,
}

/// Whether a process ends when its work is done.
#[derive(Clone, Copy, Debug, Args)]
pub struct StayArgs {
    /// When everything is done, wait for a signal instead of exiting. This is for systems that restart every process
    /// that exits, such as Kubernetes
    #[arg(long, env = "CASE2CODE_STAY")]
    stay: bool,
}

impl StayArgs {
    /// Whether `--stay` is given.
    pub fn stays(self) -> bool {
        self.stay
    }

    /// Waits until Prometheus has the final counts, and with `--stay` also for a signal.
    pub async fn wait(self, context: &Context) {
        // This does not wait for a Prometheus that has never fetched the metrics of this process.
        let is_patient = false;
        let last_scrape = context.telemetry.wait_for_last_scrape(is_patient);
        if self.stay {
            context.telemetry.ready_while(|| true);
            tracing::info!("everything is done; waiting for a signal to end");
            tokio::join!(context.stop.cancelled(), last_scrape);
        } else {
            context.stop.run_until_cancelled(last_scrape).await;
        }
    }
}

/// Runs blocking work on its own thread. A signal ends the command at once, without waiting for the work.
pub async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Failure> + Send + 'static,
    stop: &CancellationToken,
) -> Result<T, Failure> {
    tokio::select! {
        done = tokio::task::spawn_blocking(work) => done.map_err(anyhow::Error::from)?,
        () = stop.cancelled() => Err(Failure::Stopped("the output is incomplete; run the same command again")),
    }
}

/// Replaces each argument that is a URL by the path of a downloaded copy. `needed` says which of its files are fetched.
pub async fn download(
    arguments: impl IntoIterator<Item = &mut PathBuf>,
    needed: remote::Needed,
    context: &Context,
) -> Result<(), Failure> {
    for argument in arguments {
        let path_or_url = argument.clone();
        *argument = run_blocking(move || remote::local_path(&path_or_url, needed), &context.stop).await?;
    }
    Ok(())
}
