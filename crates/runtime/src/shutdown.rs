//! Stopping by signal: the first SIGTERM or SIGINT lets a process finish its current work, the second ends it at once.

use tokio::signal::unix::{SignalKind, signal};
pub use tokio_util::sync::CancellationToken;

use crate::error::Failure;

/// Returns a token that the first SIGTERM or SIGINT cancels. The second signal ends the process with exit code 130.
/// Unfinished messages will be delivered again.
pub fn on_signals() -> std::io::Result<CancellationToken> {
    let token = CancellationToken::new();
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;

    let stop = token.clone();
    tokio::spawn(async move {
        for is_second in [false, true] {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
            }
            if is_second {
                std::process::exit(130);
            }
            tracing::info!("stopping: finishing what is in flight; send the signal again to stop at once");
            stop.cancel();
        }
    });

    Ok(token)
}

/// Turns [`Failure::Interrupted`] into success. This is for a worker that was stopped before it had received any
/// message, and so leaves no work behind.
pub fn ignore_interrupted(result: Result<(), Failure>) -> Result<(), Failure> {
    match result {
        Err(Failure::Interrupted) => Ok(()),
        result => result,
    }
}

/// Runs `work` until it is done or `stop` is cancelled. In the second case it returns [`Failure::Interrupted`].
pub async fn unless_stopped<T>(
    stop: &CancellationToken,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    tokio::select! {
        result = work => result,
        () = stop.cancelled() => Err(Failure::Interrupted),
    }
}
