//! Recognises thoughts that the chat template has opened.
//!
//! A server without a reasoning parser returns them with no tag until `</think>`. If they are cut off, they look like an
//! answer. Only a complete reply of the same model shows what they are.

use std::time::Instant;

use python::answer::Parts;

use super::{CallError, Client, Reply};
use crate::settings::Api;

const OPENING: &str = "<think>";
/// Some models think for long even about the canary. It gets these multiples of the token limit.
const CANARY_FACTORS: [u64; 5] = [1, 2, 4, 8, 16];
/// A reply to the canary that has not ended after so many bytes counts as thoughts.
const ENDLESS_BYTES: usize = 6_000;

impl Client {
    /// Puts the opening tag before each text of a reply that was cut off within such thoughts.
    pub(super) async fn tag_thoughts(&self, reply: &mut Reply, deadline: Instant) -> Result<(), CallError> {
        if has_only_closing_tag(&reply.text) {
            let _ = self.opens_thoughts.set(true); // it may be known already
        }
        if self.canary.api != Api::Chat || !reply.reasoning.is_empty() {
            return Ok(());
        }
        let further = reply.further.iter_mut().map(|choice| (&mut choice.text, &choice.finish_reason));
        for (text, finish_reason) in Vec::from_iter(further.chain([(&mut reply.text, &reply.finish_reason)])) {
            if finish_reason == "length"
                && may_be_thoughts(text)
                && *self.opens_thoughts.get_or_try_init(|| self.has_canary_thoughts(deadline)).await?
            {
                *text = format!("{OPENING}\n{text}");
            }
        }
        Ok(())
    }

    async fn has_canary_thoughts(&self, deadline: Instant) -> Result<bool, CallError> {
        for factor in CANARY_FACTORS {
            let mut canary = self.canary.clone();
            canary.change_limit(|limit| limit.saturating_mul(factor));
            let reply = match self.ask_servers(&canary, None, deadline).await {
                Err(CallError::Refused(_)) => break,
                reply => reply?,
            };
            if reply.finish_reason != "length" || !may_be_thoughts(&reply.text) {
                return Ok(has_only_closing_tag(&reply.text));
            }
            if reply.text.len() > ENDLESS_BYTES {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn has_only_closing_tag(text: &str) -> bool {
    // A tag in a string of some code is part of the answer.
    text.contains("</think>") && !text.trim_start().starts_with(OPENING) && !Parts::of(text).text.contains("</think>")
}

/// Thoughts are prose. Under a JSON schema, such a server lets the model begin with its answer.
fn may_be_thoughts(text: &str) -> bool {
    let text = text.trim_start();
    let is_answer = ["```", "{", "examples", "verdict:"].iter().any(|start| text.starts_with(start));
    !text.is_empty() && !is_answer && !has_only_closing_tag(text) && Parts::of(text).thoughts.is_empty()
}
