//! Raises the token limit for models that use it up for thinking.
//!
//! A *factor* in this module is a multiple of a request's token limit. Each request begins with the factor in the dialect,
//! and only its own replies raise it.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

use runtime::timers;
use tokio::sync::OnceCell;

use super::{CallError, Check, Client, EasyTask, Reply, Request, unavailable, untagged::has_only_closing_tag};
use crate::{dialect::Thinking, recent::RecentReplies};

/// Each raise multiplies the limit by `GROWTH`, up to `MAX_FACTOR`.
const GROWTH: u64 = 4;
const MAX_FACTOR: u64 = 16;

/// A model thinks if it has this many tokens of thoughts about the easy task. A lower count may be an error of estimation.
const MIN_THOUGHT_TOKENS: u64 = 16;

/// Prose about the easy task that has not ended after this many bytes is a loop, and not thoughts.
const MAX_PROSE_BYTES: usize = 16_000;

/// What a client has seen of the thinking of its model. None of it changes a request.
#[derive(Debug, Default)]
pub(super) struct ThinkingObservations {
    /// Whether the model answers the easy task. This is asked only after another request has got nothing but thoughts.
    answers_easy_task: OnceCell<bool>,
    /// The number of answers that were not cut off because the thoughts used up the token limit.
    uncut_answers: AtomicU64,
    /// The tokens that the model has used for thinking before those answers.
    thinking_tokens: AtomicU64,
    /// The replies for which a limit was too low. If the work on a Python function misses its deadline and is
    /// restarted, these replies are reused instead of being paid for twice. They are never saved to disk, because the
    /// server may think less in a later process.
    cut_replies: RecentReplies,
}

/// What the easy task has shown about a model.
#[derive(Default)]
pub(super) struct ThinkingTrial {
    pub thinking: Option<Thinking>,
    pub makes_sense: bool,
}

/// Whether a text that is cut off within prose counts as thoughts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CutProse {
    AsDialectSays,
    /// The dialect is not decided yet, so the limit rises to see how the text ends.
    MayBeThoughts,
}

/// How far raising the limit has got for one request.
#[derive(Default)]
struct RaisedReply {
    /// The reply to the highest limit that was answered. Its token counts include those of the lower limits.
    reply: Reply,
    /// The factor of that limit, or 0.
    factor: u64,
    /// Whether one of the replies has had thoughts that are marked as such.
    has_marked_thoughts: bool,
    /// Set if the reply is cut off, and the servers have refused a higher limit.
    refusal: Option<String>,
}

impl RaisedReply {
    fn replace_reply(&mut self, mut reply: Reply, factor: u64) {
        reply.prompt_tokens += self.reply.prompt_tokens;
        reply.completion_tokens += self.reply.completion_tokens;
        self.reply = reply;
        self.factor = factor;
    }
}

impl Client {
    /// Finds out whether and how the model thinks.
    pub(super) async fn try_thinking(&self, task: &EasyTask, deadline: Instant) -> Result<ThinkingTrial, CallError> {
        let request = Request { affinity: Some(0), ..self.request(&(task.prompt)(self.canary.api, 1), 1) };
        let trial = self.try_thinking_once(&request, deadline).await?;
        if trial.makes_sense || self.pool.members().count() < 2 {
            return Ok(trial);
        }

        // A broken server must not decide for the others.
        let request = self.request(&(task.prompt)(self.canary.api, 2), 2);
        self.try_thinking_once(&Request { affinity: Some(0), prefers_other_server: true, ..request }, deadline).await
    }

    async fn try_thinking_once(&self, request: &Request, deadline: Instant) -> Result<ThinkingTrial, CallError> {
        let ask = async |factor| match self.raise_limit(request, factor, CutProse::MayBeThoughts, None, deadline).await
        {
            Err(error @ CallError::Service(_)) => Err(error),
            result => Ok(result.unwrap_or_default()),
        };

        let RaisedReply { reply, mut factor, has_marked_thoughts, .. } = ask(1).await?;
        let makes_sense = self.solves_easy_task(&reply);
        let is_untagged = has_only_closing_tag(&reply.text);
        if !is_untagged && !has_marked_thoughts {
            return Ok(ThinkingTrial { thinking: None, makes_sense });
        }

        // Real requests need longer thoughts than the easy task, if the context has room for them.
        if factor < GROWTH {
            factor = factor.max(ask(GROWTH).await?.factor);
        }
        if let Some(limit) = request.limit().filter(|_| factor > 1) {
            tracing::warn!("the model thinks, so --max-tokens is raised to {}", limit.saturating_mul(factor));
        }
        Ok(ThinkingTrial { thinking: Some(Thinking { is_untagged, limit_factor: factor }), makes_sense })
    }

    /// Gets an answer with as many tokens as the model needs. If no limit is enough, the reply has only thoughts.
    ///
    /// If not even the easy task gets an answer, the model is at fault, and the run stops.
    pub(super) async fn ask_with_rising_limit(
        &self,
        request: &Request,
        task: &EasyTask,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        let first_factor = self.first_factor(request).await;
        let RaisedReply { reply, factor, refusal, .. } =
            self.raise_limit(request, first_factor, CutProse::AsDialectSays, check, deadline).await?;

        if reply.has_only_thoughts() && !self.model_can_answer(task, deadline).await? {
            let highest_limit = request.limit().map(|limit| limit.saturating_mul(factor).to_string());
            let reason = only_thoughts(highest_limit.as_deref().unwrap_or("its"));
            self.budget.halt(&reason);
            return Err(unavailable(reason));
        }

        // A server with a larger context would have room for the whole answer.
        refusal.map_or(Ok(reply), |reason| Err(CallError::ContextFull(reason)))
    }

    /// Whether the model ever gets past its thoughts.
    async fn model_can_answer(&self, task: &EasyTask, deadline: Instant) -> Result<bool, CallError> {
        if self.thinking.uncut_answers.load(Ordering::Relaxed) > 0 {
            return Ok(true);
        }

        // This process has seen no answer yet. That proves nothing, because all answers so far may have come from
        // storage or the cache. So the easy task decides.
        let ask_easy_task = async || {
            let request = self.request(&task.prompt_of_run, 1);
            let raised = self.raise_limit(&request, 1, CutProse::AsDialectSays, None, deadline).await?;
            Ok(!raised.reply.has_only_thoughts())
        };
        self.thinking.answers_easy_task.get_or_try_init(ask_easy_task).await.copied()
    }

    /// Sends a request, and repeats it with a higher limit while thinking leaves no room for the answer.
    async fn raise_limit(
        &self,
        request: &Request,
        mut factor: u64,
        cut_prose: CutProse,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<RaisedReply, CallError> {
        let mut max_factor = if request.limit().is_some() { MAX_FACTOR } else { 1 };
        let mut so_far = RaisedReply::default();

        // The loop ends when `max_factor` allows no factor above one that was too low already.
        while factor > so_far.factor {
            let raised_request = request.with_limit_times(factor);
            match self.reuse_cut_reply_or_ask(&raised_request, check, deadline).await {
                Ok(mut reply) => {
                    so_far.has_marked_thoughts |= reply.is_cut_by_thinking(&raised_request)
                        || reply.marked_thinking_tokens() >= MIN_THOUGHT_TOKENS;
                    let is_cut = self.examine_thoughts(&raised_request, &mut reply, cut_prose, deadline).await?;
                    so_far.replace_reply(reply, factor);
                    if !is_cut {
                        return Ok(RaisedReply { refusal: None, ..so_far });
                    }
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

    /// The factor to begin with. This is the one in the dialect. But if a batch has answered this request before that was
    /// decided, its factor is used, so that the answer is found.
    async fn first_factor(&self, request: &Request) -> u64 {
        if let Some(batches) = &self.batches {
            let powers_of_two = (0..=MAX_FACTOR.ilog2()).map(|exponent| 1 << exponent);
            for factor in powers_of_two {
                if batches.answer(&request.with_limit_times(factor)).await.is_some() {
                    return factor;
                }
            }
        }
        self.decided_thinking().map_or(1, |thinking| thinking.limit_factor)
    }

    fn decided_thinking(&self) -> Option<Thinking> {
        self.dialect.get()?.thinking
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
        cut_prose: CutProse,
        deadline: Instant,
    ) -> Result<bool, CallError> {
        match cut_prose {
            CutProse::AsDialectSays => self.tag_thoughts(reply, deadline).await?,
            CutProse::MayBeThoughts if reply.text.len() < MAX_PROSE_BYTES => self.tag_all_prose(reply),
            CutProse::MayBeThoughts => {}
        }

        if !reply.is_cut_by_thinking(request) {
            self.thinking.uncut_answers.fetch_add(1, Ordering::Relaxed);
            self.thinking.thinking_tokens.fetch_add(reply.thinking_tokens(), Ordering::Relaxed);
            return Ok(false);
        }

        self.thinking.cut_replies.put(request.hash(), reply);
        if cut_prose == CutProse::AsDialectSays {
            // A run that has only batches needs the dialect from now on. Its requests join the next batch.
            let _ = self.dialect(deadline).await;
        }
        Ok(true)
    }

    /// Whether thoughts have cut a reply off, so that its request is repeated with a higher limit.
    pub(super) fn needs_higher_limit(&self, request: &Request, reply: &Reply) -> bool {
        let mut tagged = reply.clone();
        if self.decided_thinking().is_some_and(|thinking| thinking.is_untagged) {
            self.tag_all_prose(&mut tagged);
        }
        tagged.is_cut_by_thinking(request)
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
