//! Notices early that a model gives nothing usable. Without this check, a run would pay for all its functions, and
//! then reject them.

use std::sync::atomic::{AtomicU32, Ordering};

use queue::stage::StageError;
use records::{GeneratedInputs, Rejection};
use tokio::sync::OnceCell;

/// If this many functions get no inputs before any function gets some, the model is asked about an easy function.
const MAX_FAILURES: u32 = 3;

/// What a model has written for a function.
pub(crate) type WriteResult = Result<GeneratedInputs, NoInputs>;

/// An error quotes this many characters of an unusable answer.
const QUOTED_CHARS: usize = 100;

/// A function for which a model has written no inputs.
pub(crate) struct NoInputs {
    pub rejection: Rejection,
    /// The text of the model's answer, without reasoning. It is empty if there is none.
    pub answer: String,
    /// Whether the model's answer has reached the token limit.
    pub is_cut_off: bool,
    /// Whether the servers have refused the request, so that the model was never asked.
    pub is_refused: bool,
}

/// Tracks whether a model can write inputs at all.
#[derive(Debug, Default)]
pub(crate) struct Fitness {
    /// The number of functions that have got no inputs.
    failures: AtomicU32,
    /// This is set once: to `None` if the model has written inputs, or else to the reason why it is of no use.
    objection: OnceCell<Option<String>>,
}

impl Fitness {
    /// Notes the result for one function. Returns a reason to stop the run if the model fails on the easy function too.
    pub async fn objection<F>(
        &self,
        written: &WriteResult,
        try_easy_function: impl FnOnce() -> F,
    ) -> Result<Option<String>, StageError>
    where
        F: Future<Output = Result<WriteResult, StageError>>,
    {
        if written.is_ok() {
            // `set` fails if the model's fitness is known already, which does no harm.
            let _ = self.objection.set(None);
            return Ok(None);
        }

        let failures = self.failures.fetch_add(1, Ordering::Relaxed) + 1;
        if failures < MAX_FAILURES {
            return Ok(None);
        }

        let find_out = || async {
            match try_easy_function().await? {
                Ok(_) => Ok(None),
                Err(no_inputs) => Ok(Some(describe_useless_model(&no_inputs))),
            }
        };
        self.objection.get_or_try_init(find_out).await.cloned()
    }
}

/// Tells the user that the model has failed on the easy function, and what to do.
fn describe_useless_model(no_inputs: &NoInputs) -> String {
    let advice = if no_inputs.is_cut_off {
        "It may be thinking: start a new run with a higher --max-tokens, or with less thinking (--extra-body)"
    } else {
        "Try it with `case2code doctor`, and start a new run with another model or other settings"
    };
    let detail = no_inputs.rejection.detail.trim_end_matches('.');
    let start: String = no_inputs.answer.chars().take(QUOTED_CHARS).collect();
    let quote = if start.is_empty() { String::new() } else { format!(" Its answer starts with {start:?}.") };
    format!("the model gives no usable inputs, not even for a very simple function: {detail}.{quote} {advice}")
}
