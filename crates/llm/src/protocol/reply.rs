//! A model's reply to one request. This module also works out how many tokens the thoughts took.

use markup::{SplitAnswer, without_reasoning};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::request::Request;
use crate::{
    budget::{StepUsage, Usage, estimated_tokens},
    content_filter::FILTER_REASONS,
    settings::Api,
};

/// The finish reasons with which servers say that the model itself has ended its answer.
const COMPLETE_REASONS: [&str; 9] =
    ["", "stop", "eos", "eos_token", "end_turn", "stop_sequence", "complete", "tool_calls", "tool_use"];

/// The finish reasons of answers that the server has broken off. Several providers use the first, DeepSeek the second,
/// and vLLM the third.
const BROKEN_OFF_REASONS: [&str; 3] = ["error", "insufficient_system_resource", "abort"];

/// The model's reply to one request, with one or more answers, which the API calls choices. Token counts are 0 if the
/// server does not report them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reply {
    /// The text of the first answer, as the model wrote it.
    pub text: String,
    /// The thoughts of the first answer, if the server returns them apart from the text.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reasoning: String,
    /// Why the first answer ended, such as `stop`, or `length` at the token limit. Empty if the server gives no reason.
    pub finish_reason: String,
    /// Tokens in the prompt.
    pub prompt_tokens: u64,
    /// Prompt tokens that the server took from its own prefix cache.
    pub cached_tokens: u64,
    /// Prompt tokens that the server wrote to its prefix cache.
    #[serde(skip)]
    pub cache_write_tokens: u64,
    /// Tokens in all answers together, including those for thinking.
    pub completion_tokens: u64,
    /// The part of `completion_tokens` that went into thoughts outside the text. It may be an estimate.
    #[serde(skip)]
    pub reasoning_tokens: u64,
    /// The fields `temperature`, `top_p` and `seed`, if the request that was sent had them. Older cache entries lack
    /// this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<Value>,
    /// The answers after the first one, if the request asked for several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further: Vec<Choice>,
    /// The tools that the first answer calls, as the server has sent them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tool_calls: Vec<Value>,
    /// Whether the reply is unusable, although its server is known to work. A stored reply that is unusable
    /// and lacks this mark may be the nonsense of a broken server, so it is requested again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_models_fault: bool,
    /// The name that the server has given its model in this reply, if any.
    #[serde(skip)]
    pub model: Option<String>,
    /// Whether the server has named itself as Ollama.
    #[serde(skip)]
    pub is_from_ollama: bool,
}

/// One of several answers to a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    /// See [`Reply::text`].
    pub text: String,
    /// See [`Reply::finish_reason`].
    pub finish_reason: String,
}

impl Reply {
    /// Returns a reply without token counts. It leaves out answers that the server broke off, and is `None` if no
    /// answer is left.
    pub(crate) fn of(choices: impl IntoIterator<Item = Choice>) -> Option<Self> {
        let is_broken_off = |choice: &Choice| BROKEN_OFF_REASONS.contains(&choice.finish_reason.as_str());
        let mut choices = choices.into_iter().filter(|choice| !is_broken_off(choice));

        let Choice { text, finish_reason } = choices.next()?;
        Some(Self { text, finish_reason, further: choices.collect(), ..Self::default() })
    }

    /// Returns one reply for each answer. The first one has all token counts.
    pub fn split(mut self) -> impl Iterator<Item = Self> {
        let later_choices = std::mem::take(&mut self.further);
        let sent = self.sent.clone();

        let later_replies = later_choices.into_iter().filter_map(move |choice| {
            let reply = Self::of([choice])?;
            Some(Self { sent: sent.clone(), ..reply })
        });
        std::iter::once(self).chain(later_replies)
    }

    /// The texts of all answers.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        std::iter::once(self.text.as_str()).chain(self.further.iter().map(|choice| choice.text.as_str()))
    }

    /// Whether the model itself ended the first answer.
    pub fn is_complete(&self) -> bool {
        COMPLETE_REASONS.iter().any(|reason| self.finish_reason.eq_ignore_ascii_case(reason))
    }

    /// Whether a content filter has withheld the answer. An unknown finish reason counts as a filter's if it leaves
    /// nothing usable.
    pub(crate) fn is_withheld(&self, is_usable: impl FnOnce() -> bool) -> bool {
        let has_ended_early = !self.is_complete() && !self.has_reached_limit();
        has_ended_early && (FILTER_REASONS.contains(&self.finish_reason.to_ascii_lowercase().as_str()) || !is_usable())
    }

    pub(crate) fn has_reached_limit(&self) -> bool {
        self.finish_reason == "length"
    }

    /// Whether a chat model seems to have said nothing. Some servers answer like this while they start or are
    /// overloaded.
    pub(crate) fn is_empty(&self, request: &Request) -> bool {
        let is_blank = self.tool_calls.is_empty() && self.texts().all(|text| text.trim().is_empty());
        request.api == Api::Chat && !self.has_reached_limit() && is_blank
    }

    /// Whether thinking has used up the token limit before the model began any answer.
    pub fn has_only_thoughts(&self) -> bool {
        if !self.has_reached_limit() {
            return false;
        }

        // A text of blanks is no sign of thinking. Some small models write them without end, and more tokens would not
        // help.
        let shows_thinking = self.text.is_empty()
            || self.text.contains("think>")
            || SplitAnswer::of(&self.text).is_unfinished
            || self.reasoning_tokens > 0;
        shows_thinking && self.texts().all(|text| without_reasoning(text).trim().is_empty())
    }

    /// Whether the answer is cut off, and thinking took most of the limit.
    pub(crate) fn is_cut_by_thinking(&self, request: &Request) -> bool {
        if !self.has_reached_limit() {
            return false;
        }
        self.has_only_thoughts() || request.limit().is_some_and(|limit| self.thinking_tokens() > limit / 2)
    }

    /// About how many tokens the thoughts before one answer have, as far as the server shows or reports them.
    pub(crate) fn marked_thinking_tokens(&self) -> u64 {
        let in_text = estimated_tokens(&self.text).saturating_sub(estimated_tokens(&without_reasoning(&self.text)));
        // The counts cover all answers together, so they are divided by the number of answers.
        in_text.max(self.reasoning_tokens / self.texts().count() as u64)
    }

    /// About how many tokens the thoughts before one answer have.
    pub(crate) fn thinking_tokens(&self) -> u64 {
        // Some servers count thoughts without showing or reporting them. A text has at most one token for each byte, so
        // any tokens beyond the bytes of all texts must be such thoughts.
        let text_bytes: u64 = self.texts().map(|text| text.len() as u64).sum();
        let unreported = self.completion_tokens.saturating_sub(text_bytes);
        self.marked_thinking_tokens().max(unreported / self.texts().count() as u64)
    }

    /// The tokens that this reply has used. If the server does not report them, they are estimated, so that token
    /// budgets and rate limits still work. `step` is the kind of request, such as `inputs`, under which the tokens are
    /// also counted.
    pub(crate) fn usage(&self, step: Option<&str>, estimate_prompt: impl FnOnce() -> u64) -> Usage {
        let mut usage = Usage {
            prompt_tokens: self.prompt_tokens,
            completion_tokens: self.completion_tokens,
            cached_tokens: self.cached_tokens,
            cache_write_tokens: self.cache_write_tokens,
            ..Usage::default()
        };
        if usage.tokens() == 0 {
            usage.prompt_tokens = estimate_prompt();
            usage.completion_tokens = self.reasoning_tokens + self.texts().map(estimated_tokens).sum::<u64>();
        }

        if let Some(step) = step {
            let Usage { prompt_tokens, cached_tokens, completion_tokens, .. } = usage;
            usage.steps.insert(step.into(), StepUsage { answers: 1, prompt_tokens, cached_tokens, completion_tokens });
        }
        usage
    }
}
