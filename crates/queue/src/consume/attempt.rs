//! Runs a stage once on a record, and creates the rejections of records whose attempts have failed. Both the loop of a
//! worker and the filters use these functions.

use std::panic::AssertUnwindSafe;

use futures_util::FutureExt;
use records::{
    Function, Rejection,
    reason::{Reason, StageName},
};
use runtime::attempt::within_deadline;

use crate::stage::{Stage, StageDecision, StageError};

/// Runs a stage once. A panic or a timeout counts as a failed attempt.
pub async fn run_attempt<S: Stage>(
    stage: &S,
    input: S::Input,
    seed: u64,
) -> Result<StageDecision<S::Output>, StageError> {
    let work = async {
        stage.prepare(&input).await?;
        within_deadline(stage.process(input, seed)).await?
    };

    match AssertUnwindSafe(work).catch_unwind().await {
        Ok(result) => result,
        Err(_panic) => Err(StageError::Failed("the stage panicked".into())),
    }
}

/// Creates the rejection of a function whose request no LLM server has answered.
pub fn unanswered_rejection(function: &Function, error: &StageError) -> Rejection {
    let reason = if matches!(error, StageError::Refused(_)) { Reason::RequestRefused } else { Reason::RequestFailed };
    Rejection::of(function, reason, error.to_string())
}

/// Creates the rejection of a record for which no attempts are left.
pub fn poison_rejection(stage: StageName, id: &str, record: &impl serde::Serialize) -> Rejection {
    let detail = format!("no attempt at `{stage}` succeeded");
    Rejection { stage, ..Rejection::new(id, Reason::Poison, detail, record) }
}
