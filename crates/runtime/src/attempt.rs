//! An attempt to process a record: how it can fail, how long it may take, and how often it is repeated.

use std::{cell::Cell, time::Duration};

use crate::timers;

/// A record is rejected as `poison` after this many failed attempts.
pub const MAX_ATTEMPTS: u32 = 3;

tokio::task_local! {
    /// How long the current attempt has waited for a service.
    static WAITED: Cell<Duration>;
    /// See [`may_go_elsewhere`].
    pub static MAY_GO_ELSEWHERE: bool;
}

/// Whether the record of the current attempt can get a second opinion: a worker with other servers could take it, and it
/// has not come from one. [`StageError::Unanswered`] sends it there.
pub fn may_go_elsewhere() -> bool {
    MAY_GO_ELSEWHERE.try_get().unwrap_or_default()
}

/// Notes that the current attempt has waited for a service, such as for a free slot of a server.
pub fn note_waiting(time: Duration) {
    // This fails outside of an attempt, as in the command `eval`. There is nothing to note then.
    let _ = WAITED.try_with(|waited| waited.set(waited.get() + time));
}

/// Runs an attempt until [`timers::ATTEMPT_DEADLINE`].
///
/// # Errors
/// If the deadline passes, the error is [`StageError::Failed`], or [`StageError::Unavailable`] if the attempt has had
/// a long wait for a service.
pub async fn within_deadline<T>(attempt: impl Future<Output = T>) -> Result<T, StageError> {
    let timed = async {
        let result = tokio::time::timeout(timers::ATTEMPT_DEADLINE.get(), attempt).await;
        result.map_err(|_| error_for_passed_deadline())
    };
    WAITED.scope(Cell::default(), timed).await
}

/// Decides whether the record or a service is to blame that the current attempt has passed its deadline.
fn error_for_passed_deadline() -> StageError {
    if WAITED.with(Cell::get) < timers::EXCUSING_WAIT.get() {
        StageError::Failed(format!("timed out after {} s", timers::ATTEMPT_DEADLINE.get().as_secs()))
    } else {
        StageError::Unavailable("a record has waited too long for a free slot".into())
    }
}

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
    /// The servers of this process refuse a request for the record, but answer others. Another server may accept it.
    #[error("{0}")]
    Refused(String),
    /// The servers of this process time out or fail on a request for the record, but answer others.
    #[error("{0}")]
    Unanswered(String),
    /// The record needs an answer from the next batch. This happens only in `run` with batches.
    #[error("the request waits for a batch")]
    Deferred,
}
