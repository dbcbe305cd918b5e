//! Notices early that a model gives nothing usable. Otherwise a run would pay for all its functions, and reject them.

use std::sync::atomic::{AtomicU32, Ordering};

use queue::stage::StageError;
use records::{GeneratedInputs, Rejection};
use tokio::sync::OnceCell;

/// If so many functions get no inputs before any gets some, the model is asked about an easy one.
const MAX_FAILURES: u32 = 3;

/// What a model has written for a function.
pub(crate) type Written = Result<GeneratedInputs, NoInputs>;

/// A function for which a model has written no inputs.
pub(crate) struct NoInputs {
    pub rejection: Rejection,
    /// Whether its answer has reached the limit of tokens.
    pub is_cut_off: bool,
    /// Whether the servers have refused the request, so that the model was never asked.
    pub is_refused: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Fitness {
    failures: AtomicU32,
    /// Why the model is of no use. `None` once it has written inputs.
    objection: OnceCell<Option<String>>,
}

impl Fitness {
    /// Takes the result for a function, and says why the run must stop.
    pub async fn objection<F>(
        &self,
        written: &Written,
        try_easy: impl FnOnce() -> F,
    ) -> Result<Option<String>, StageError>
    where
        F: Future<Output = Result<Written, StageError>>,
    {
        if written.is_ok() {
            let _ = self.objection.set(None); // it may be known already
            return Ok(None);
        }
        if self.failures.fetch_add(1, Ordering::Relaxed) + 1 < MAX_FAILURES {
            return Ok(None);
        }
        let find_out = || async {
            let Err(NoInputs { rejection, is_cut_off, .. }) = try_easy().await? else { return Ok(None) };
            let advice = match is_cut_off {
                true => {
                    "It may be thinking: start a new run with a higher --max-tokens, or with less thinking (--extra-body)"
                }
                false => "Try it with `case2code doctor`, and start a new run with another model or other settings",
            };
            Ok(Some(format!(
                "the model gives no usable inputs, not even for a very simple function: {}. {advice}",
                rejection.detail.trim_end_matches('.')
            )))
        };
        self.objection.get_or_try_init(find_out).await.cloned()
    }
}
