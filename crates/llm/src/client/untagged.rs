//! Recognises thoughts whose opening tag is missing.
//!
//! Some chat templates end the prompt with `<think>`. A server without a reasoning parser then returns the thoughts
//! with no tag until `</think>`. If they are cut off before that, they look like an answer. Only a complete reply of
//! the same model shows whether its template works like this.

use std::time::Instant;

use markup::SplitAnswer;

use super::{CallError, Client, Reply};
use crate::settings::Api;

const OPENING_TAG: &str = "<think>";
const CLOSING_TAG: &str = "</think>";

/// The canary, a request with a harmless prompt, is sent with these multiples of the token limit until its reply is
/// complete. Some models think for long even about that prompt.
const CANARY_FACTORS: [u64; 5] = [1, 2, 4, 8, 16];

/// A reply to the canary that has not ended after this many bytes counts as thoughts.
const ENDLESS_BYTES: usize = 6_000;

/// The answers to our prompts begin in one of these ways, whereas thoughts are prose. Under a JSON schema, a server
/// without a reasoning parser lets the model begin with its answer at once.
const STARTS_OF_ANSWERS: [&str; 4] = ["```", "{", "examples", "verdict:"];

impl Client {
    /// Puts the opening tag before each text of a reply that was cut off within untagged thoughts.
    pub(super) async fn tag_thoughts(&self, reply: &mut Reply, deadline: Instant) -> Result<(), CallError> {
        if has_only_closing_tag(&reply.text) {
            let _ = self.thinking.template_opens_thoughts.set(true); // fails only if it is known already
        }

        let has_chat_template = self.canary.api == Api::Chat;
        let has_reasoning_parser = !reply.reasoning.is_empty();
        // Only a chat template opens thoughts without a tag, and a reasoning parser would keep them out of the text.
        if !has_chat_template || has_reasoning_parser {
            return Ok(());
        }

        for choice in &mut reply.further {
            self.tag_text(&mut choice.text, &choice.finish_reason, deadline).await?;
        }
        self.tag_text(&mut reply.text, &reply.finish_reason, deadline).await
    }

    async fn tag_text(&self, text: &mut String, finish_reason: &str, deadline: Instant) -> Result<(), CallError> {
        if !may_be_cut_thoughts(text, finish_reason) {
            return Ok(());
        }

        // The box keeps this rare request out of the future of every request, which is deeply nested already.
        let find_out = || Box::pin(self.canary_gets_untagged_thoughts(deadline));
        let template_opens_thoughts = *self.thinking.template_opens_thoughts.get_or_try_init(find_out).await?;
        if template_opens_thoughts {
            *text = format!("{OPENING_TAG}\n{text}");
        }
        Ok(())
    }

    async fn canary_gets_untagged_thoughts(&self, deadline: Instant) -> Result<bool, CallError> {
        for factor in CANARY_FACTORS {
            let canary = self.canary.with_limit_times(factor);
            let reply = match self.ask_servers(&canary, None, deadline).await {
                Ok(reply) => reply,
                Err(CallError::Refused(_)) => break,
                Err(error) => return Err(error),
            };

            if !may_be_cut_thoughts(&reply.text, &reply.finish_reason) {
                return Ok(has_only_closing_tag(&reply.text));
            }
            if reply.text.len() > ENDLESS_BYTES {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Whether a text ends thoughts that it has never opened.
fn has_only_closing_tag(text: &str) -> bool {
    if !text.contains(CLOSING_TAG) || text.trim_start().starts_with(OPENING_TAG) {
        return false;
    }

    // A closing tag inside a string literal in the answer's code does not mark the end of thoughts. `SplitAnswer`
    // leaves such a tag in the answer.
    let answer = SplitAnswer::of(text).text;
    !answer.contains(CLOSING_TAG)
}

/// Whether a text has reached the token limit, and is prose without any marked thoughts.
fn may_be_cut_thoughts(text: &str, finish_reason: &str) -> bool {
    let text = text.trim_start();
    if finish_reason != "length" || text.is_empty() {
        return false;
    }

    let is_answer = STARTS_OF_ANSWERS.iter().any(|start| text.starts_with(start));
    !is_answer && !has_only_closing_tag(text) && SplitAnswer::of(text).thoughts.is_empty()
}
