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

/// The answers to our prompts begin in one of these ways, whereas thoughts are prose. Under a JSON schema, a server
/// without a reasoning parser lets the model begin with its answer at once.
const STARTS_OF_ANSWERS: [&str; 6] = ["```", "{", "examples", "verdict:", "reason:", "drop:"];

impl Client {
    /// Puts the opening tag before each text of a reply that was cut off within thoughts, if the model's have no tag.
    pub(super) async fn tag_thoughts(&self, reply: &mut Reply, deadline: Instant) -> Result<(), CallError> {
        let mut tagged = reply.clone();
        self.tag_all_prose(&mut tagged);

        if tagged != *reply && self.dialect(deadline).await?.thinking.is_some_and(|thinking| thinking.is_untagged) {
            *reply = tagged;
        }
        Ok(())
    }

    /// Puts the opening tag before each text of a reply that may have been cut off within thoughts.
    pub(super) fn tag_all_prose(&self, reply: &mut Reply) {
        // Only a chat template opens thoughts without a tag, and a reasoning parser would keep them out of the text.
        if self.canary.api != Api::Chat || !reply.reasoning.is_empty() {
            return;
        }

        let further = reply.further.iter_mut().map(|choice| (&mut choice.text, &choice.finish_reason));
        for (text, finish_reason) in further.chain([(&mut reply.text, &reply.finish_reason)]) {
            if may_be_cut_thoughts(text, finish_reason) {
                *text = format!("{OPENING_TAG}\n{text}");
            }
        }
    }
}

/// Whether a text ends thoughts that it has never opened.
pub(super) fn has_only_closing_tag(text: &str) -> bool {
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
