//! Finds out that a request does not fit into the model's context.
//!
//! Most servers refuse such a request. Ollama answers it, but the model has then seen only a part of the prompt.

use std::{
    hash::{BuildHasher as _, RandomState},
    sync::atomic::{AtomicBool, Ordering},
    time::Instant,
};

use parking_lot::{Mutex, MutexGuard};

use super::{CANARY_TIMEOUT, CallError, Client, Reply, Request, unavailable};
use crate::{error::RequestError, http::Endpoint, pool::Peer};

/// The usual sizes of a context are multiples of this.
const USUAL_STEP: u64 = 256;

const ADVICE: &str = "start the server with a larger context (vLLM: --max-model-len; Ollama: OLLAMA_CONTEXT_LENGTH, or \
                      num_ctx in the Modelfile; llama.cpp: --ctx-size)";

/// What a client knows about the context of its model.
#[derive(Debug, Default)]
pub(super) struct Context {
    counts: Mutex<Counts>,
    has_warned: AtomicBool,
}

/// What the servers have reported as `prompt_tokens`.
#[derive(Debug, Default)]
struct Counts {
    fewest: Option<u64>,
    most: u64,
    /// Whether a whole prompt had a low count. Some servers leave out cached tokens.
    are_low: bool,
}

impl Context {
    fn counts(&self) -> MutexGuard<'_, Counts> {
        // No code panics while it holds the lock.
        self.counts.lock()
    }

    pub fn note(&self, reply: &Reply) {
        let (mut counts, tokens) = (self.counts(), reply.prompt_tokens);
        if tokens > 0 {
            counts.fewest = Some(counts.fewest.unwrap_or(tokens).min(tokens));
            counts.most = counts.most.max(tokens);
        }
    }

    /// Whether the count of a reply hints at a cut prompt.
    fn is_suspect(&self, request: &Request, tokens: u64) -> bool {
        let counts = self.counts();
        // A server that always reports the same number does not count.
        let is_counted = counts.fewest.is_some_and(|fewest| fewest < tokens);
        let is_at_limit = tokens.is_multiple_of(USUAL_STEP) && tokens >= counts.most;
        let is_low = 2 * tokens < request.estimated_tokens() && !counts.are_low;
        is_counted && (is_at_limit || is_low)
    }
}

/// The error for a `--max-tokens` that the context cannot hold.
pub(super) fn limit_too_high(limit: u64, context: u64) -> String {
    format!(
        "--max-tokens {limit} leaves no room for a prompt in the model's maximum context length of {context} tokens: lower \
         it, or {ADVICE}"
    )
}

impl Client {
    /// Says so if the model has not seen the whole prompt.
    pub(super) async fn cut_prompt(&self, endpoint: &Endpoint, request: &Request, reply: &Reply) -> Option<String> {
        let context = if reply.is_from_ollama { endpoint.context_of_ollama(&self.model).await } else { None };
        let is_cut = match context {
            // It also forgets a part of the prompt when the answer fills the context.
            Some(context) if reply.prompt_tokens + reply.completion_tokens > context => true,
            // It drops the first turns of a conversation, so that the count may be anything.
            Some(context) => {
                let may_be_full = request.is_conversation() && 2 * request.estimated_tokens() > context;
                // Since 0.30.11, it cuts a single prompt to about half of the context.
                let is_about_half = reply.prompt_tokens.abs_diff(context / 2) <= context / 32;
                let may_be_cut = may_be_full || is_about_half || request.estimated_tokens() > context;
                may_be_cut && self.ignores_start(endpoint, request, reply).await
            }
            None => {
                self.context.is_suspect(request, reply.prompt_tokens)
                    && self.ignores_start(endpoint, request, reply).await
            }
        };
        if !is_cut {
            return None;
        }
        let size = context.map(|tokens| format!(" of {tokens} tokens")).unwrap_or_default();
        let problem = format!("the LLM server has cut the prompt to fit the model's maximum context length{size}");
        self.warn_of_context(&problem);
        Some(problem)
    }

    /// Sends the request with further words at its start. A server that counts no further tokens has cut the prompt.
    async fn ignores_start(&self, endpoint: &Endpoint, request: &Request, reply: &Reply) -> bool {
        // Some servers do not count a start that they have cached, so each test has its own.
        let number = RandomState::new().hash_one(0) >> 32;
        let mut longer = request.with_start(&format!("{number}. Read all of this text.\n\n"));
        longer.change_limit(|_| 1);
        let is_cut = self.send(endpoint, &longer).await.is_ok_and(|it| it.prompt_tokens == reply.prompt_tokens);
        self.context.counts().are_low |= !is_cut && 2 * reply.prompt_tokens < request.estimated_tokens();
        is_cut
    }

    /// After a server has refused a request as too long: whether it has room for the canary at least.
    ///
    /// # Errors
    /// No server has.
    pub(super) async fn has_room_for_others(
        &self,
        peer: &Peer,
        request: &Request,
        error: &RequestError,
    ) -> Result<bool, CallError> {
        // The caller goes on with the usual limit.
        if request.limit() > self.canary.limit() {
            return Ok(true);
        }

        let ask_canary = async || {
            let answer = tokio::time::timeout(CANARY_TIMEOUT, self.send(&peer.endpoint, &self.canary)).await;
            answer.ok()?.err().filter(|error| error.is_too_long).map(|error| error.to_string())
        };
        match peer.limit_problem.get_or_init(ask_canary).await {
            Some(problem) => self.leave_out(peer, problem).map(|()| false),
            None => {
                self.warn_of_context(&error.to_string());
                Ok(true)
            }
        }
    }

    /// Sends no further request to a server that refuses `--max-tokens` with any prompt.
    ///
    /// # Errors
    /// It was the last server. This process then does no more for the run.
    pub(super) fn leave_out(&self, peer: &Peer, problem: &str) -> Result<(), CallError> {
        let endpoint = &peer.endpoint.url;
        if peer.misfit.set((Instant::now(), problem.to_owned())).is_ok() {
            tracing::warn!(
                endpoint,
                problem,
                "an LLM server has no room for --max-tokens; it gets no work of this run"
            );
        }
        if self.pool.peers().any(|peer| peer.misfit.get().is_none()) {
            return Ok(());
        }

        let reason = format!("{endpoint}: {problem}. Start a new run with a lower --max-tokens, or {ADVICE}");
        self.budget.halt(&reason);
        Err(unavailable(reason))
    }

    fn warn_of_context(&self, problem: &str) {
        if !self.context.has_warned.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                "{problem}. Such a request goes to other servers, if there are any. To get answers here, {ADVICE}"
            );
        }
    }
}
