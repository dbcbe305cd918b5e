//! Finds out that a request does not fit into the model's context.
//!
//! Some servers refuse such a request. vLLM and llama.cpp end the answer early, and Ollama shows the model only a part of
//! the prompt.

use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use runtime::timers;
use tokio::time::timeout;

use super::{CallError, Client, Reply, Request, unavailable};
use crate::{
    error::RequestError,
    health::{is_same_model, random_number},
    http::Endpoint,
    pool::PooledServer,
};

/// The usual sizes of a context are multiples of this number of tokens.
const CONTEXT_SIZE_STEP: u64 = 256;

/// An answer that has filled the context ends at most this many tokens before the context does.
const MAX_UNUSED_TOKENS: u64 = 2;

const ADVICE: &str = "start the server with a larger context (vLLM: --max-model-len; Ollama: OLLAMA_CONTEXT_LENGTH, or \
                      num_ctx in the Modelfile; llama.cpp: --ctx-size)";

/// What a client has learnt about the context of its model.
#[derive(Debug, Default)]
pub(super) struct ContextObservations {
    counts: Mutex<PromptTokenCounts>,
    has_warned: AtomicBool,
}

/// What the servers have reported as `prompt_tokens` so far.
#[derive(Debug, Default)]
struct PromptTokenCounts {
    lowest: Option<u64>,
    highest: u64,
    /// Whether a server has reported a count far below our estimate even though the prompt was not cut. Some servers do
    /// not count cached tokens, so a low count is then no sign of a cut.
    are_low_anyway: bool,
}

impl ContextObservations {
    pub fn record_prompt_tokens(&self, reply: &Reply) {
        let tokens = reply.prompt_tokens;
        if tokens == 0 {
            return; // the server reports no counts
        }

        let mut counts = self.counts.lock();
        counts.lowest = Some(counts.lowest.unwrap_or(tokens).min(tokens));
        counts.highest = counts.highest.max(tokens);
    }

    /// Whether the number of prompt tokens that a server has reported suggests that it has cut the prompt.
    fn suggests_cut_prompt(&self, request: &Request, reported_tokens: u64) -> bool {
        let counts = self.counts.lock();

        // Some servers always report the same number, which means nothing. So a count is trusted only if a lower one
        // has been seen.
        let is_real_count = counts.lowest.is_some_and(|lowest| lowest < reported_tokens);
        let looks_like_context_size =
            reported_tokens.is_multiple_of(CONTEXT_SIZE_STEP) && reported_tokens >= counts.highest;
        let is_unusually_low = is_far_below_estimate(reported_tokens, request) && !counts.are_low_anyway;

        is_real_count && (looks_like_context_size || is_unusually_low)
    }
}

impl Client {
    /// If the model has not seen the whole prompt, warns the user and returns a description of the problem.
    pub(super) async fn detect_cut_prompt(
        &self,
        endpoint: &Endpoint,
        request: &Request,
        reply: &Reply,
    ) -> Option<String> {
        let context_size = if reply.is_from_ollama { endpoint.context_of_ollama(&self.model).await } else { None };
        if !self.is_prompt_cut(endpoint, request, reply, context_size).await {
            return None;
        }

        let size = context_size.map(|tokens| format!(" of {tokens} tokens")).unwrap_or_default();
        let problem = format!("the LLM server has cut the prompt to fit the model's maximum context length{size}");
        self.warn_of_context(&problem);
        Some(problem)
    }

    /// If the answer has ended before its token limit because the context was full, warns the user and returns a
    /// description of the problem.
    pub(super) async fn detect_full_context(
        &self,
        endpoint: &Endpoint,
        request: &Request,
        reply: &Reply,
    ) -> Option<String> {
        let answer_tokens = reply.completion_tokens / reply.texts().count() as u64;
        let are_all_cut = reply.has_reached_limit() && reply.further.iter().all(|it| it.finish_reason == "length");
        let has_ended_early = are_all_cut && (1..request.limit()?).contains(&answer_tokens);
        if !has_ended_early {
            return None;
        }

        // Some servers count badly, so the sum must also be the size of a context.
        let used = reply.prompt_tokens + answer_tokens;
        let models = endpoint.models().await.ok().flatten().unwrap_or_default();
        let listed =
            models.iter().find(|model| is_same_model(&model.name, &self.model)).and_then(|model| model.context);
        let context_size = listed.unwrap_or(used.next_multiple_of(CONTEXT_SIZE_STEP));
        if used + MAX_UNUSED_TOKENS < context_size {
            return None;
        }

        let problem = format!(
            "the LLM server has cut the answer to fit the model's maximum context length of {context_size} tokens"
        );
        self.warn_of_context(&problem);
        Some(problem)
    }

    async fn is_prompt_cut(
        &self,
        endpoint: &Endpoint,
        request: &Request,
        reply: &Reply,
        context_of_ollama: Option<u64>,
    ) -> bool {
        let is_suspect = match context_of_ollama {
            // Ollama also forgets a part of the prompt when the answer fills the context.
            Some(context_size) if reply.prompt_tokens + reply.completion_tokens > context_size => return true,
            Some(context_size) => ollama_may_have_cut(request, reply, context_size),
            None => self.context.suggests_cut_prompt(request, reply.prompt_tokens),
        };
        is_suspect && self.ignores_start_of_prompt(endpoint, request, reply).await
    }

    /// Sends the request again with more words at its start. If the server reports the same number of tokens as before,
    /// that shows that it truncates the prompt.
    async fn ignores_start_of_prompt(&self, endpoint: &Endpoint, request: &Request, reply: &Reply) -> bool {
        // The words begin with a random number, because some servers do not count a start that they have cached.
        let mut longer_request = request.with_start(&format!("{}. Read all of this text.\n\n", random_number()));
        longer_request.change_limit(|_| 1);

        let result = self.send(endpoint, &longer_request).await;
        let is_cut = result.is_ok_and(|second_reply| second_reply.prompt_tokens == reply.prompt_tokens);
        if !is_cut && is_far_below_estimate(reply.prompt_tokens, request) {
            self.context.counts.lock().are_low_anyway = true;
        }
        is_cut
    }

    /// After a server has refused a request as too long, finds out whether it has room for a short prompt.
    ///
    /// # Errors
    /// No server has room for any prompt of this run.
    pub(super) async fn has_room_for_others(
        &self,
        server: &PooledServer,
        request: &Request,
        error: &RequestError,
    ) -> Result<bool, CallError> {
        // The limit of this request was raised above `--max-tokens`, and that alone may be what does not fit. So the
        // server is not tested, and the caller goes on with a lower limit.
        if self.has_raised_limit(request) {
            return Ok(true);
        }

        // `canary_too_long` caches the result of the test: the error if the server has refused the canary, or else
        // `None`.
        let canary_refusal = server.canary_too_long.get_or_init(|| self.refusal_of_canary_as_too_long(server)).await;
        if let Some(problem) = canary_refusal {
            self.exclude_server(server, problem)?;
            return Ok(false);
        }

        self.warn_of_context(&error.to_string());
        Ok(true)
    }

    /// Sends the canary, which has a very short prompt. Returns the error if the server refuses even that as too long.
    async fn refusal_of_canary_as_too_long(&self, server: &PooledServer) -> Option<String> {
        let result = timeout(timers::CANARY_TIMEOUT.get(), self.send(&server.endpoint, &self.canary)).await.ok()?;
        match result {
            Err(error) if error.is_too_long => Some(error.to_string()),
            _ => None,
        }
    }

    /// Stops using a server that refuses `--max-tokens` with any prompt.
    ///
    /// # Errors
    /// No other server is left. This process then does no more work for the run.
    pub(super) fn exclude_server(&self, server: &PooledServer, problem: &str) -> Result<(), CallError> {
        let endpoint = &server.endpoint.url;
        let is_newly_excluded = server.exclude(problem);
        if is_newly_excluded {
            tracing::warn!(
                endpoint,
                problem,
                "an LLM server has no room for --max-tokens; it gets no work of this run"
            );
        }
        if !self.pool.members().all(PooledServer::is_excluded) {
            return Ok(());
        }

        let reason = format!("{endpoint}: {problem}. Start a new run with a lower --max-tokens, or {ADVICE}");
        self.budget.halt(&reason);
        Err(unavailable(reason))
    }

    fn warn_of_context(&self, problem: &str) {
        let has_warned = self.context.has_warned.swap(true, Ordering::Relaxed);
        if !has_warned {
            tracing::warn!(
                "{problem}. Such a request goes to other servers, if there are any. To get answers here, {ADVICE}"
            );
        }
    }
}

fn ollama_may_have_cut(request: &Request, reply: &Reply, context_size: u64) -> bool {
    // Ollama drops the first turns of a long conversation, so the count in its reply can have any value.
    let is_long_conversation = request.is_conversation() && 2 * request.estimated_tokens() > context_size;
    // Since 0.30.11, Ollama cuts a single prompt to about half of the context.
    let is_about_half = reply.prompt_tokens.abs_diff(context_size / 2) <= context_size / 32;

    is_long_conversation || is_about_half || request.estimated_tokens() > context_size
}

fn is_far_below_estimate(reported_tokens: u64, request: &Request) -> bool {
    2 * reported_tokens < request.estimated_tokens()
}

/// The message for a `--max-tokens` that the context cannot hold.
pub(super) fn limit_too_high(limit: u64, context: u64) -> String {
    format!(
        "--max-tokens {limit} leaves no room for a prompt in the model's maximum context length of {context} tokens: lower \
         it, or {ADVICE}"
    )
}
