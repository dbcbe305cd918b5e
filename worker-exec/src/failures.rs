//! Says what a failure of the sandboxes means for the record that is being processed.

use evaluate::runner::NotRun;
use queue::stage::StageError;
use runtime::error::Failure;

pub fn stage_error(failure: Failure) -> StageError {
    match failure {
        Failure::Unavailable(reason) => StageError::Unavailable(reason),
        other => StageError::Failed(other.to_string()),
    }
}

/// If the sandboxes fail on this function alone, the attempt has failed. No model is blamed for that.
pub fn known<T>(result: Result<Option<T>, Failure>) -> Result<T, StageError> {
    result.map_err(stage_error)?.ok_or_else(|| StageError::Failed(NotRun::SandboxFailed.to_string()))
}
