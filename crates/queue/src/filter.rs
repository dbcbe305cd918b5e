//! Runs one stage of the pipeline as a filter over JSON Lines, without queues. Each line is a record, which the stage
//! either passes or rejects. The output is in the order of the input.

use std::{io::Write, path::Path, pin::pin, sync::Arc, time::Duration};

use futures_util::{Stream, StreamExt, stream};
use records::{FilterCounts, Record, Rejection};
use runtime::{attempt::MAX_ATTEMPTS, error::Failure, log_throttle::LogThrottle, shutdown::CancellationToken, timers};
use tokio::{
    io::{AsyncBufRead, AsyncBufReadExt, AsyncWrite, AsyncWriteExt, BufReader, BufWriter},
    sync::{OwnedSemaphorePermit, Semaphore},
    time::Instant,
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    consume::{poison_rejection, run_attempt, unanswered_rejection},
    stage::{Input, Stage, StageDecision, StageError},
};

/// The filter ends with an error if a service is unavailable for this long. A service that is only restarted is back
/// earlier.
const OUTAGE_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The results are written in order, so finished records wait for a slow one before them. This limits the records that
/// are started and not yet written, as a multiple of the concurrency.
const MAX_UNWRITTEN_PER_SLOT: usize = 8;

const INPUT_BUFFER_BYTES: usize = 1 << 20;
const OUTPUT_BUFFER_BYTES: usize = 1 << 16;

/// Opens an input file. Opens stdin if the path is `-` or missing.
///
/// # Errors
/// [`Failure::Unavailable`] if the file cannot be opened.
pub async fn open_input(path: Option<&Path>) -> Result<Box<dyn AsyncBufRead + Send + Unpin>, Failure> {
    match path.filter(|path| *path != Path::new("-")) {
        None => Ok(Box::new(BufReader::with_capacity(INPUT_BUFFER_BYTES, tokio::io::stdin()))),
        Some(path) => {
            let file = tokio::fs::File::open(path)
                .await
                .map_err(|error| Failure::Unavailable(format!("cannot open input {}: {error}", path.display())))?;
            Ok(Box::new(BufReader::with_capacity(INPUT_BUFFER_BYTES, file)))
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

/// A line of the input that has got one of the `concurrency` permits to process a record.
struct InputLine {
    /// The number of the line, from 1.
    number: u64,
    bytes: Vec<u8>,
    /// Counts the record towards the concurrency until it is processed.
    slot: OwnedSemaphorePermit,
}

/// What has become of a line of the input.
enum LineOutcome<T> {
    Blank,
    Passed(T),
    Rejected(Box<Rejection>),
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
    reading: Reading<'_, S::Input>,
    concurrency: usize,
    output: impl AsyncWrite + Send + Unpin,
    rejected: Option<&mut (dyn Write + Send)>,
) -> Result<FilterCounts, Failure> {
    let concurrency = concurrency.max(1);
    // The first failure also stops the reading. With a child token, that does not cancel the token of the caller.
    let reading = Reading { stop: reading.stop.child_token(), ..reading };
    let log_throttle = Arc::new(LogThrottle::default());

    let slots = Arc::new(Semaphore::new(concurrency));
    let outcomes = read_lines(input, &slots)
        .take_until(reading.stop.cancelled())
        .map(|line| process_line(line, &stage, &reading, &log_throttle))
        .buffered(concurrency.saturating_mul(MAX_UNWRITTEN_PER_SLOT));

    write_outcomes(outcomes, output, rejected, &reading.stop).await
}

/// Reads a line only once one of the `slots` is free for its record. So when the reading stops, there is no line that
/// was read but not started.
fn read_lines(
    input: impl AsyncBufRead + Send + Unpin,
    slots: &Arc<Semaphore>,
) -> impl Stream<Item = Result<InputLine, Failure>> {
    stream::try_unfold((input, 1), move |(mut input, number)| async move {
        let slot = Arc::clone(slots).acquire_owned().await.map_err(anyhow::Error::from)?;

        let mut bytes = Vec::new();
        let bytes_read = input.read_until(b'\n', &mut bytes).await?;
        if bytes_read == 0 {
            return Ok(None);
        }

        let next_state = (input, number + 1);
        Ok(Some((InputLine { number, bytes, slot }, next_state)))
    })
}

/// Reads the record of a line, and runs the stage on it.
async fn process_line<S: Stage>(
    line: Result<InputLine, Failure>,
    stage: &Arc<S>,
    reading: &Reading<'_, S::Input>,
    log_throttle: &Arc<LogThrottle>,
) -> Result<LineOutcome<S::Output>, Failure> {
    let InputLine { number, bytes, slot } = line?;
    if bytes.trim_ascii().is_empty() {
        return Ok(LineOutcome::Blank);
    }
    let record = match (reading.read)(reading.source, number, &bytes) {
        Ok(record) => record,
        Err(rejection) => return Ok(LineOutcome::Rejected(rejection)),
    };

    // In a task of its own, the record can use any core, and goes on while the output is written.
    let stage = Arc::clone(stage);
    let seed = reading.seed;
    let stop = reading.stop.clone();
    let log_throttle = Arc::clone(log_throttle);
    let task = tokio::spawn(async move {
        let decision = process_with_retries(&*stage, record, seed, &stop, &log_throttle).await;
        drop(slot);
        decision
    });

    let decision = AbortOnDropHandle::new(task).await??;
    Ok(match decision.into_result() {
        Ok(record) => LineOutcome::Passed(record),
        Err(rejection) => LineOutcome::Rejected(rejection),
    })
}

/// Writes and counts the outcomes. After a failure, it cancels `stop_reading` and still writes the outcomes of all
/// records that have started, because they may have cost money. Then it returns the first failure.
async fn write_outcomes<T: Record>(
    outcomes: impl Stream<Item = Result<LineOutcome<T>, Failure>>,
    output: impl AsyncWrite + Send + Unpin,
    mut rejected: Option<&mut (dyn Write + Send)>,
    stop_reading: &CancellationToken,
) -> Result<FilterCounts, Failure> {
    let mut outcomes = pin!(outcomes);
    let mut output = BufWriter::with_capacity(OUTPUT_BUFFER_BYTES, output);
    let mut counts = FilterCounts::default();
    let mut first_failure = None;

    while let Some(outcome) = outcomes.next().await {
        match outcome {
            Ok(LineOutcome::Blank) => {}
            Ok(LineOutcome::Passed(record)) => {
                output.write_all(&records::line(&record)?).await?;
                counts.passed += 1;
            }
            Ok(LineOutcome::Rejected(rejection)) => {
                if let Some(rejected) = &mut rejected {
                    // The file has the same fields as `rejected/`.
                    let row = Rejection { tokens: [0, 0], ..*rejection };
                    rejected.write_all(&records::line(&row)?)?;
                }
                counts.rejected += 1;
            }
            Err(failure) => {
                stop_reading.cancel();
                first_failure.get_or_insert(failure);
            }
        }
    }

    output.flush().await?;
    if let Some(rejected) = &mut rejected {
        rejected.flush()?;
    }
    match first_failure {
        Some(failure) => Err(failure),
        None => Ok(counts),
    }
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
    let mut failed_attempts = 0;
    let mut outage_start = None;

    while failed_attempts < MAX_ATTEMPTS {
        let error = match run_attempt(stage, record.clone(), seed).await {
            Ok(decision) => {
                log_throttle.reset();
                return Ok(decision);
            }
            Err(error) => error,
        };

        let is_last_attempt = failed_attempts + 1 == MAX_ATTEMPTS;
        match error {
            // The server would refuse the same request again, so there is no further attempt.
            StageError::Refused(_) => return Ok(unanswered_rejection(record.function(), &error).into()),
            StageError::Unanswered(_) if is_last_attempt => {
                return Ok(unanswered_rejection(record.function(), &error).into());
            }
            StageError::Failed(reason) | StageError::Unanswered(reason) => {
                tracing::warn!(stage = %S::NAME, reason, "an attempt failed");
                failed_attempts += 1;
                outage_start = None;
            }
            StageError::Unavailable(_) | StageError::Deferred => {
                let outage_start = *outage_start.get_or_insert_with(Instant::now);
                pause_during_outage::<S>(error.to_string(), outage_start, stop, log_throttle).await?;
            }
        }
    }

    // The flag `is_mendable` is internal information for later stages. It is cleared, so that it does not appear in the
    // written rejection.
    let function = records::Function { is_mendable: false, ..record.function().clone() };
    Ok(poison_rejection(S::NAME, &function.id, &function).into())
}

/// Waits a moment before the next try. Fails if the outage has lasted too long, or if the filter is stopping.
async fn pause_during_outage<S: Stage>(
    reason: String,
    outage_start: Instant,
    stop: &CancellationToken,
    log_throttle: &LogThrottle,
) -> Result<(), Failure> {
    if stop.is_cancelled() || outage_start.elapsed() > OUTAGE_TIMEOUT {
        return Err(Failure::Unavailable(reason));
    }

    if log_throttle.allows(&reason) {
        tracing::warn!(stage = %S::NAME, reason, "waiting for a service");
    }
    let _ = tokio::time::timeout(timers::RETRY_PAUSE.get(), stop.cancelled()).await;
    Ok(())
}
