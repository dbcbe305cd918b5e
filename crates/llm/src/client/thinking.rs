//! Raises the token limit for models that use it up for thinking.
//!
//! A *factor* in this module is a multiple of `--max-tokens`.
//!
//! The *easy request* is a prompt that every usable model can answer. The canary's token limit is `--max-tokens`.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

use runtime::timers;
use tokio::sync::OnceCell;

use super::{CallError, Check, Client, Reply, Request, unavailable};
use crate::recent::RecentReplies;

/// Each raise multiplies the limit by `GROWTH`, up to `MAX_FACTOR` times `--max-tokens`.
const GROWTH: u64 = 4;
const MAX_FACTOR: u64 = 16;

/// What a client has learnt about the thinking of its model.
#[derive(Debug, Default)]
pub(super) struct ThinkingObservations {
    /// The highest factor with which the model has answered. It is 0 until the first answer.
    limit_factor: AtomicU64,
    /// Whether the model answers the client's easy request. This is asked only after another request has got nothing
    /// but thoughts.
    answers_easy_request: OnceCell<bool>,
    /// Whether the chat template opens `<think>`, so that thoughts begin without a tag.
    pub template_opens_thoughts: OnceCell<bool>,
    /// The number of answers that were not cut off because the thoughts used up the token limit.
    uncut_answers: AtomicU64,
    /// The tokens that the model has used for thinking before those answers.
    thinking_tokens: AtomicU64,
    /// The replies for which a limit was too low. If the work on a Python function misses its deadline and is
    /// restarted, these replies are reused instead of being paid for twice. They are never saved to disk, because the
    /// server may think less in a later process.
    cut_replies: RecentReplies,
}

impl ThinkingObservations {
    pub fn limit_factor(&self) -> u64 {
        self.limit_factor.load(Ordering::Relaxed)
    }
}

/// How far raising the limit has got for one request.
#[derive(Default)]
struct RaisedReply {
    /// The reply to the highest limit that was answered. Its token counts include those of the lower limits.
    reply: Reply,
    /// The highest factor that was too low, or 0.
    too_low_factor: u64,
    /// Set if the reply is cut off, and the servers have refused a higher limit.
    refusal: Option<String>,
}

impl RaisedReply {
    fn replace_reply(&mut self, mut reply: Reply) {
        reply.prompt_tokens += self.reply.prompt_tokens;
        reply.completion_tokens += self.reply.completion_tokens;
        self.reply = reply;
    }
}

impl Client {
    /// Lets the token limit rise for a model that thinks. `easy_prompt` must resemble the real prompts, and be so easy
    /// that every usable model answers it.
    pub fn with_rising_limit(self, easy_prompt: &str) -> Self {
        Self { easy_request: Some(self.request(easy_prompt, 1)), ..self }
    }

    /// Gets an answer with as many tokens as the model needs. If no limit is enough, the reply has only thoughts.
    ///
    /// If not even `easy_request` gets an answer, the model is at fault, and the run stops.
    pub(super) async fn ask_with_rising_limit(
        &self,
        request: &Request,
        easy_request: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        let RaisedReply { reply, too_low_factor, refusal } = self.raise_limit(request, check, deadline).await?;
        let has_other_workers = self.has_other_workers();

        if reply.has_only_thoughts() && !self.model_can_answer(easy_request, deadline).await? {
            let highest_limit = request.limit().map(|limit| limit.saturating_mul(too_low_factor).to_string());
            let reason = only_thoughts(highest_limit.as_deref().unwrap_or("its"));
            self.budget.halt(&reason);
            return Err(unavailable(reason));
        }

        match refusal {
            // Another worker may have a server with a larger context, which has room for the whole answer.
            Some(reason) if has_other_workers => Err(CallError::Refused(reason)),
            _ => Ok(reply),
        }
    }

    /// Whether the model ever gets past its thoughts.
    async fn model_can_answer(&self, easy_request: &Request, deadline: Instant) -> Result<bool, CallError> {
        let has_answered = self.thinking.limit_factor() > 0;
        if has_answered {
            return Ok(true);
        }

        // This process has seen no answer yet. That proves nothing, because all answers so far may have come from
        // storage or the cache. So the easy request decides.
        let ask_easy_request = async || {
            let raised = self.raise_limit(easy_request, None, deadline).await?;
            Ok(!raised.reply.has_only_thoughts())
        };
        self.thinking.answers_easy_request.get_or_try_init(ask_easy_request).await.copied()
    }

    /// Sends a request, and repeats it with a higher limit while thinking leaves no room for the answer.
    async fn raise_limit(
        &self,
        request: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<RaisedReply, CallError> {
        let mut factor = self.first_factor(request).await;
        let mut max_factor = if request.limit().is_some() { MAX_FACTOR } else { 1 };
        let mut so_far = RaisedReply::default();

        // The loop ends when `max_factor` allows no factor above one that was too low already.
        while factor > so_far.too_low_factor {
            let raised_request = request.with_limit_times(factor);
            match self.reuse_cut_reply_or_ask(&raised_request, check, deadline).await {
                Ok(mut reply) => {
                    let is_cut = self.examine_thoughts(&raised_request, &mut reply, deadline).await?;
                    so_far.replace_reply(reply);
                    if !is_cut {
                        self.remember_sufficient_factor(factor, &raised_request);
                        return Ok(RaisedReply { refusal: None, ..so_far });
                    }
                    so_far.too_low_factor = factor;
                }
                // The raised limit may be more than the model's context holds, so half of it is tried next.
                Err(CallError::Refused(reason)) if factor > 1 => {
                    max_factor = factor / 2;
                    so_far.refusal = Some(reason);
                }
                Err(error) => return Err(error),
            }
            factor = (factor * GROWTH).min(max_factor);
        }
        Ok(so_far)
    }

    /// The factor to begin with. This is usually the one that was enough for earlier requests. But if a batch has
    /// answered this request already, its factor is used, so that the answer is found.
    async fn first_factor(&self, request: &Request) -> u64 {
        if let Some(batches) = &self.batches {
            let powers_of_two = (0..=MAX_FACTOR.ilog2()).map(|exponent| 1 << exponent);
            for factor in powers_of_two {
                if batches.answer(&request.with_limit_times(factor)).await.is_some() {
                    return factor;
                }
            }
        }
        self.thinking.limit_factor().max(1)
    }

    async fn reuse_cut_reply_or_ask(
        &self,
        request: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        match self.thinking.cut_replies.get(&request.hash()) {
            Some(reply) => Ok(reply),
            None => self.ask_servers(request, check, deadline).await,
        }
    }

    /// Marks the thoughts in a reply with tags, and counts their tokens. Returns true if the thoughts took so many
    /// tokens that the answer is cut off.
    async fn examine_thoughts(
        &self,
        request: &Request,
        reply: &mut Reply,
        deadline: Instant,
    ) -> Result<bool, CallError> {
        if let Err(error) = self.tag_thoughts(reply, deadline).await {
            // The reply is paid for, so the next attempt reuses it.
            self.thinking.cut_replies.put(request.hash(), reply);
            return Err(error);
        }

        if reply.is_cut_by_thinking(request) {
            self.thinking.cut_replies.put(request.hash(), reply);
            return Ok(true);
        }

        self.thinking.uncut_answers.fetch_add(1, Ordering::Relaxed);
        self.thinking.thinking_tokens.fetch_add(reply.thinking_tokens(), Ordering::Relaxed);
        Ok(false)
    }

    /// Lets later requests begin with a factor that was enough.
    fn remember_sufficient_factor(&self, factor: u64, raised_request: &Request) {
        let earlier_factor = self.thinking.limit_factor.fetch_max(factor, Ordering::Relaxed);
        if factor > earlier_factor.max(1) {
            let limit = raised_request.limit().unwrap_or_default();
            tracing::warn!("the model uses up --max-tokens for thinking; the limit is now {limit}");
        }
    }

    /// The tokens that the model has used for thinking before an answer, on average.
    pub fn usual_thoughts(&self) -> u64 {
        let answers = self.thinking.uncut_answers.load(Ordering::Relaxed);
        let tokens = self.thinking.thinking_tokens.load(Ordering::Relaxed);
        tokens / answers.max(1)
    }

    /// Whether a request has a higher token limit than `--max-tokens`.
    pub(super) fn has_raised_limit(&self, request: &Request) -> bool {
        request.limit() > self.canary.limit()
    }

    /// Multiplies a timeout by the factor of a raised limit, but not beyond the time that a worker may spend on one
    /// Python function.
    pub(super) fn with_time_to_think(&self, request: &Request, timeout: Duration) -> Duration {
        let Some(limit) = request.limit() else { return timeout };
        let Some(usual_limit) = self.canary.limit() else { return timeout };

        let factor = limit / usual_limit.max(1);
        if factor < GROWTH {
            return timeout;
        }
        timeout.saturating_mul(factor as u32).min(timers::LONGEST_REQUEST.get())
    }
}

/// The message for a model that has used up a limit by thinking. `limit` is a number, or the word "its".
pub(super) fn only_thoughts(limit: &str) -> String {
    format!(
        "the model used all {limit} tokens for thinking and gave no answer: start a new run with a higher \
         --max-tokens, or with less thinking (--extra-body)"
    )
}
