//! Runs a stage as a filter over JSON Lines. The output is in the order of the input.

use std::{io::Write, path::Path, pin::pin, sync::Arc, time::Duration};

use futures_util::{StreamExt, stream};
use records::{Counts, Record, Rejection, line};
use runtime::{attempt::MAX_ATTEMPTS, error::Failure, log_throttle::LogThrottle, shutdown::CancellationToken};
use tokio::{
    io::{AsyncBufRead, AsyncBufReadExt, AsyncWrite, AsyncWriteExt, BufReader},
    sync::Semaphore,
    time::Instant,
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    RETRY_PAUSE,
    consume::{attempt, poison, unanswered},
    stage::{Input, Stage, StageDecision, StageError},
};

/// The filter ends with an error if a service is unavailable for this long. A service that is only restarted is back
/// earlier.
const OUTAGE_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// How many records may be started before the first one is written, as a multiple of the concurrency.
const STARTED_AHEAD: usize = 8;

/// Opens an input file. Opens stdin if the path is `-` or missing.
///
/// # Errors
/// [`Failure::Unavailable`] if the file cannot be opened.
pub async fn open_input(path: Option<&Path>) -> Result<Box<dyn AsyncBufRead + Send + Unpin>, Failure> {
    match path.filter(|path| *path != Path::new("-")) {
        None => Ok(Box::new(BufReader::with_capacity(1 << 20, tokio::io::stdin()))),
        Some(path) => {
            let file = tokio::fs::File::open(path)
                .await
                .map_err(|error| Failure::Unavailable(format!("cannot open input {}: {error}", path.display())))?;
            Ok(Box::new(BufReader::with_capacity(1 << 20, file)))
        }
    }
}

/// Reads a record of type `T` from a line. If that fails, returns a rejection with the id `source:number`.
pub type ReadLine<T> = fn(source: &str, number: u64, line: &[u8]) -> Result<T, Box<Rejection>>;

/// How a filter reads its input.
pub struct Reading<'a, T> {
    /// Name of the input in rejections.
    pub source: &'a str,
    /// Seed for all randomness of the stage.
    pub seed: u64,
    /// Reads a record from a line.
    pub read: ReadLine<T>,
    /// When cancelled, no further line is read. Records that were read are finished.
    pub stop: CancellationToken,
}

/// Runs `stage` on the lines of `input`, `concurrency` records at a time. Writes the resulting records to `output` in
/// the order of the input. A line that cannot be read becomes a rejection.
///
/// # Errors
/// Fails if a service stays unavailable or a file cannot be used. The output then has the results of all other started
/// records.
pub async fn run<S: Stage<Output: Record>>(
    stage: Arc<S>,
    input: impl AsyncBufRead + Send + Unpin,
    Reading { source, seed, read, stop }: Reading<'_, S::Input>,
    concurrency: usize,
    output: impl AsyncWrite + Send + Unpin,
    mut rejected: Option<&mut (dyn Write + Send)>,
) -> Result<Counts, Failure> {
    let slots = &Arc::new(Semaphore::new(concurrency.max(1)));
    // Cancelled by the caller, or by the first record for which a service stays unavailable.
    let (stop_reading, log_throttle) = (stop.child_token(), Arc::new(LogThrottle::default()));
    // A line is read only when its record can start. So after `stop` there are none that were read but not started.
    let lines = stream::try_unfold((input, 0), |(mut input, number)| async move {
        let slot = Arc::clone(slots).acquire_owned().await.map_err(anyhow::Error::from)?;
        let mut line = Vec::new();
        let read = input.read_until(b'\n', &mut line).await?;
        Ok::<_, Failure>((read > 0).then_some(((number + 1, line, slot), (input, number + 1))))
    });
    let verdicts = lines
        .take_until(stop_reading.cancelled())
        .map(async |line| {
            let (number, line, slot) = line?;
            if line.trim_ascii().is_empty() {
                return Ok(None);
            }
            let record = match read(source, number, &line) {
                Ok(record) => record,
                Err(rejection) => return Ok(Some(Err(rejection))),
            };
            // In a task of its own, a record uses any core and goes on while the output is written.
            let (stage, stop, log_throttle) = (Arc::clone(&stage), stop_reading.clone(), Arc::clone(&log_throttle));
            let process = async move {
                let verdict = process_with_retries(&*stage, record, seed, &stop, &log_throttle).await;
                drop(slot);
                verdict
            };
            let verdict = AbortOnDropHandle::new(tokio::spawn(process)).await??;
            Ok(Some(verdict.into_result()))
        })
        .buffered(concurrency.max(1).saturating_mul(STARTED_AHEAD));
    let mut verdicts = pin!(verdicts);
    let (mut output, mut counts) = (tokio::io::BufWriter::with_capacity(1 << 16, output), Counts::default());
    let mut result = Ok(());
    while let Some(verdict) = verdicts.next().await {
        match verdict {
            Ok(Some(Ok(record))) => {
                output.write_all(&line(&record)?).await?;
                counts.passed += 1;
            }
            Ok(Some(Err(rejection))) => {
                if let Some(rejected) = &mut rejected {
                    rejected.write_all(&line(&rejection)?)?;
                }
                counts.rejected += 1;
            }
            Ok(None) => {} // a blank line
            // The other started records may have cost money, so they are still finished and written.
            Err(failure) => {
                stop_reading.cancel();
                result = result.and(Err(failure));
            }
        }
    }
    output.flush().await?;
    if let Some(rejected) = &mut rejected {
        rejected.flush()?;
    }
    result.map(|()| counts)
}

/// Processes one record with the same number of attempts as [`crate::consume`]. If all of them fail, the record is
/// rejected. Waits while a service is unavailable.
async fn process_with_retries<S: Stage>(
    stage: &S,
    record: S::Input,
    seed: u64,
    stop: &CancellationToken,
    log_throttle: &LogThrottle,
) -> Result<StageDecision<S::Output>, Failure> {
    let (mut failed_attempts, mut down_since) = (0, None);
    while failed_attempts < MAX_ATTEMPTS {
        match attempt(stage, record.clone(), seed).await {
            Err(error @ StageError::Refused(_)) => return Ok(unanswered(record.function(), &error).into()),
            Err(error @ StageError::Unanswered(_)) if failed_attempts + 1 == MAX_ATTEMPTS => {
                return Ok(unanswered(record.function(), &error).into());
            }
            Err(StageError::Failed(reason) | StageError::Unanswered(reason)) => {
                tracing::warn!(stage = %S::NAME, reason, "an attempt failed");
                (failed_attempts, down_since) = (failed_attempts + 1, None);
            }
            Err(error) => {
                let reason = error.to_string();
                let since = *down_since.get_or_insert_with(Instant::now);
                if stop.is_cancelled() || since.elapsed() > OUTAGE_TIMEOUT {
                    return Err(Failure::Unavailable(reason));
                }
                if log_throttle.allows(&reason) {
                    tracing::warn!(stage = %S::NAME, reason, "waiting for a service");
                }
                let _ = tokio::time::timeout(RETRY_PAUSE, stop.cancelled()).await;
            }
            Ok(verdict) => {
                log_throttle.reset();
                return Ok(verdict);
            }
        }
    }
    let function = records::Function { is_mendable: false, ..record.function().clone() };
    Ok(poison(S::NAME, &function.id, &function).into())
}
