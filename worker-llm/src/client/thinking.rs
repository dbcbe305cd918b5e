//! Raises the token limit for models that use it up for thinking.

use std::{sync::atomic::Ordering, time::Instant};

use super::{CallError, Client, Reply, Request, unavailable};

/// The limit grows by `STEP` at a time, up to `MAX_FACTOR` times `--max-tokens`.
const STEP: u64 = 4;
const MAX_FACTOR: u64 = 16;

impl Client {
    /// Sends a request, and again with a higher limit while thinking leaves no room for the answer. Later requests start
    /// with the limit that was enough. If none is enough and the model has never answered, the run stops.
    pub(super) async fn ask_with_room(&self, request: &Request, deadline: Instant) -> Result<Reply, CallError> {
        let mut factor = self.limit_factor.load(Ordering::Relaxed).max(1);
        let mut max_factor = if request.limit().is_some() { MAX_FACTOR } else { 1 };
        let (mut too_low, mut last) = (0, Reply::default());
        while factor > too_low {
            let mut raised = request.clone();
            raised.change_limit(|limit| limit.saturating_mul(factor));
            match self.ask_servers(&raised, deadline).await {
                Ok(mut reply) => {
                    reply.prompt_tokens += last.prompt_tokens;
                    reply.completion_tokens += last.completion_tokens;
                    last = reply;
                    if !last.is_cut_by_thinking(&raised) {
                        if self.limit_factor.fetch_max(factor, Ordering::Relaxed).max(1) < factor {
                            let limit = raised.limit().unwrap_or_default();
                            tracing::warn!("the model uses up --max-tokens for thinking; the limit is now {limit}");
                        }
                        break;
                    }
                    too_low = factor;
                }
                // The limit may be more than the model's context holds.
                Err(CallError::Refused(_)) if factor > 1 => max_factor = factor / 2,
                Err(error) => return Err(error),
            }
            factor = (factor * STEP).min(max_factor);
        }
        if !last.has_only_thoughts() {
            return Ok(last);
        }
        let limit = request.limit().map_or("its".to_owned(), |limit| limit.saturating_mul(too_low).to_string());
        let reason = format!(
            "the model used all {limit} tokens for thinking and gave no answer: start a new run with a higher \
             --max-tokens, or with less thinking (--extra-body)"
        );
        if self.limit_factor.load(Ordering::Relaxed) > 0 {
            return Err(CallError::Refused(reason));
        }
        self.budget.halt(&reason);
        Err(unavailable(reason))
    }
}
