//! An attempt to process a record: how it can fail, how long it may take, and how often it is repeated.

use std::time::Duration;

/// A record is rejected as `poison` after this many failed attempts.
///
/// It is also the number of times that a message may be delivered without being acknowledged. After that, its record may
/// be what crashes workers, and it is isolated. If it then is delivered as many times again, it is rejected.
pub const MAX_ATTEMPTS: u32 = 3;

/// How long one attempt may take. RabbitMQ delivers a message again after 30 minutes without an acknowledgement. A
/// stage that waits for a service has to give up earlier, so that the record is not blamed.
pub const ATTEMPT_DEADLINE: Duration = Duration::from_secs(20 * 60);

/// Why an attempt to process a record failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum StageError {
    /// A service that the stage needs is down. The record is retried later. This is not counted as a failed attempt.
    #[error("{0}")]
    Unavailable(String),
    /// The attempt failed although the services work, so the record may be the cause. After
    /// [`MAX_ATTEMPTS`] of these it is rejected as `poison`.
    #[error("{0}")]
    Failed(String),
    /// The record needs an answer from the next batch. This happens only in `run` with batches.
    #[error("the request waits for a batch")]
    Deferred,
}
