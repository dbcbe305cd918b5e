//! Raises the token limit for models that use it up for thinking.

use std::{
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use super::{CallError, Check, Client, MAX_WAIT, Reply, Request, unavailable};

/// The limit grows by `STEP` at a time, up to `MAX_FACTOR` times `--max-tokens`.
const STEP: u64 = 4;
const MAX_FACTOR: u64 = 16;

/// Says that thinking has used up a limit.
pub(super) fn only_thoughts(limit: &str) -> String {
    format!(
        "the model used all {limit} tokens for thinking and gave no answer: start a new run with a higher \
         --max-tokens, or with less thinking (--extra-body)"
    )
}

/// The reply to the highest limit that was tried.
struct RaisedReply {
    reply: Reply,
    /// The highest multiple of the limit that was too low.
    factor: u64,
    /// Set if the reply is cut off, and the servers have refused a higher limit.
    refusal: Option<String>,
}

impl Client {
    /// The tokens that the model has used for thinking before an answer, on average.
    pub fn usual_thoughts(&self) -> u64 {
        let [answers, tokens] = self.thoughts.each_ref().map(|sum| sum.load(Ordering::Relaxed));
        tokens / answers.max(1)
    }

    /// A timeout grows with a raised limit, as far as a worker may keep its function.
    pub(super) fn with_time_to_think(&self, request: &Request, timeout: Duration) -> Duration {
        let factor = request.limit().zip(self.canary.limit()).map_or(1, |(own, usual)| own / usual.max(1));
        if factor < STEP {
            return timeout;
        }
        timeout.saturating_mul(factor as u32).min(2 * MAX_WAIT)
    }

    /// Gets an answer with as many tokens as the model needs. If no limit is enough, the reply has only thoughts. If not
    /// even `easy` gets an answer, the model is at fault, and the run stops.
    pub(super) async fn ask_with_room(
        &self,
        request: &Request,
        easy: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        let RaisedReply { reply, factor, refusal } = self.raise_limit(request, check, deadline).await?;
        // A server with a larger context may have room for the whole answer.
        let refusal = refusal.filter(|_| self.has_other_workers());
        let unless_refused = |reply| refusal.map_or(Ok(reply), |reason| Err(CallError::Refused(reason)));
        if !reply.has_only_thoughts() {
            return unless_refused(reply);
        }
        // This process may have seen no answer only because the others were stored or cached.
        let ask_easy = async || Ok(!self.raise_limit(easy, None, deadline).await?.reply.has_only_thoughts());
        if self.limit_factor.load(Ordering::Relaxed) > 0 || *self.answers_easy_request.get_or_try_init(ask_easy).await?
        {
            return unless_refused(reply);
        }
        let limit = request.limit().map_or("its".to_owned(), |limit| limit.saturating_mul(factor).to_string());
        let reason = only_thoughts(&limit);
        self.budget.halt(&reason);
        Err(unavailable(reason))
    }

    /// Sends a request, and again with a higher limit while thinking leaves no room for the answer. Later requests start
    /// with the limit that was enough.
    ///
    /// A function that passes its deadline starts again. It does not pay again for the limits that were too low then.
    async fn raise_limit(
        &self,
        request: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<RaisedReply, CallError> {
        let mut factor = self.first_factor(request).await;
        let mut max_factor = if request.limit().is_some() { MAX_FACTOR } else { 1 };
        let (mut too_low, mut last) = (0, Reply::default());
        let mut refusal = None;
        while factor > too_low {
            let raised = raised(request, factor);
            let known = self.cut_by_thinking.get(&raised.hash());
            match if let Some(reply) = known { Ok(reply) } else { self.ask_servers(&raised, check, deadline).await } {
                Ok(mut reply) => {
                    if let Err(error) = self.tag_thoughts(&mut reply, deadline).await {
                        self.cut_by_thinking.put(raised.hash(), &reply);
                        return Err(error);
                    }
                    let is_cut = reply.is_cut_by_thinking(&raised);
                    if is_cut {
                        self.cut_by_thinking.put(raised.hash(), &reply);
                    } else {
                        let [answers, tokens] = &self.thoughts;
                        answers.fetch_add(1, Ordering::Relaxed);
                        tokens.fetch_add(reply.thinking_tokens(), Ordering::Relaxed);
                    }
                    reply.prompt_tokens += last.prompt_tokens;
                    reply.completion_tokens += last.completion_tokens;
                    last = reply;
                    if !is_cut {
                        refusal = None;
                        if self.limit_factor.fetch_max(factor, Ordering::Relaxed).max(1) < factor {
                            let limit = raised.limit().unwrap_or_default();
                            tracing::warn!("the model uses up --max-tokens for thinking; the limit is now {limit}");
                        }
                        break;
                    }
                    too_low = factor;
                }
                // The limit may be more than the model's context holds.
                Err(CallError::Refused(reason)) if factor > 1 => {
                    max_factor = factor / 2;
                    refusal = Some(reason);
                }
                Err(error) => return Err(error),
            }
            factor = (factor * STEP).min(max_factor);
        }
        Ok(RaisedReply { reply: last, factor: too_low, refusal })
    }

    /// The multiple of the limit to begin with. It may have risen since a batch has answered this request with a lower one.
    async fn first_factor(&self, request: &Request) -> u64 {
        if let Some(batches) = &self.batches {
            for factor in (0..=MAX_FACTOR.ilog2()).map(|exponent| 1 << exponent) {
                if batches.answer(&raised(request, factor)).await.is_some() {
                    return factor;
                }
            }
        }
        self.limit_factor.load(Ordering::Relaxed).max(1)
    }
}

fn raised(request: &Request, factor: u64) -> Request {
    let mut raised = request.clone();
    raised.change_limit(|limit| limit.saturating_mul(factor));
    raised
}
