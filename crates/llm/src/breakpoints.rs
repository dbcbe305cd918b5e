//! Marks where the fixed start of a prompt ends. Some models cache a prefix only up to such a mark, called a
//! *breakpoint*.

use serde_json::{Map, Value, json};

use crate::protocol::Request;

/// The field that switches OpenAI's implicit breakpoint off. If the server refuses this field, or the user
/// removes it, requests get no breakpoint at all.
pub(crate) const FIELD: &str = "prompt_cache_options";

/// The first version of GPT that needs breakpoints, as its major and minor number.
const FIRST_GPT: (u32, u32) = (5, 6);

/// How a provider wants its breakpoints written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum BreakpointStyle {
    OpenAi,
    /// Claude behind a gateway such as OpenRouter. Anthropic's own compatible API has no cache.
    Claude,
}

impl BreakpointStyle {
    /// Returns `None` if the request gets no breakpoint.
    pub fn of(request: &Request) -> Option<Self> {
        if request.fixed_bytes.is_none() || !request.body.contains_key("messages") {
            return None;
        }

        let model = request.body.get("model")?.as_str()?.to_lowercase();
        let is_new_gpt = gpt_version(&model).is_some_and(|version| version >= FIRST_GPT);
        if is_new_gpt || request.body.contains_key(FIELD) {
            Some(Self::OpenAi)
        } else if model.contains("anthropic/claude") || model.contains("anthropic.claude") {
            Some(Self::Claude)
        } else {
            None
        }
    }

    /// Divides the prompt after `fixed_bytes`, and marks the first part. The model still reads the same text.
    pub fn mark(self, body: &mut Map<String, Value>, fixed_bytes: usize) {
        if self == Self::OpenAi {
            // Without this field, OpenAI would write each whole prompt to its cache, at a higher price, and never read
            // it.
            body.entry(FIELD).or_insert(json!({ "mode": "explicit" }));
        }

        let content = &mut body["messages"][0]["content"];
        let Some((fixed, rest)) = content.as_str().and_then(|prompt| prompt.split_at_checked(fixed_bytes)) else {
            return;
        };
        if fixed.is_empty() || rest.trim().is_empty() {
            return;
        }

        let cache_key = blake3::hash(fixed.as_bytes()).to_hex();
        let (mark_field, mark) = match self {
            Self::OpenAi => ("prompt_cache_breakpoint", json!({ "mode": "explicit" })),
            Self::Claude => ("cache_control", json!({ "type": "ephemeral" })),
        };
        *content = json!([{ "type": "text", "text": fixed, mark_field: mark }, { "type": "text", "text": rest }]);

        if self == Self::OpenAi {
            body.entry("prompt_cache_key").or_insert(json!(cache_key[..16]));
        }
    }
}

/// Reads the major and minor version from a name such as `openai/gpt-5.6-mini` or `ft:gpt-5.6:team`.
fn gpt_version(model: &str) -> Option<(u32, u32)> {
    let name = model.rsplit('/').next()?.trim_start_matches("ft:");
    let version = name.strip_prefix("gpt-")?.split(['-', ':']).next()?;
    let (major, minor) = version.split_once('.').unwrap_or((version, "0"));

    let major: u32 = major.parse().ok()?;
    if major == 35 {
        return None; // Azure writes 3.5 as 35
    }
    Some((major, minor.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_newer_versions_of_gpt_need_breakpoints() {
        for model in ["gpt-5.6", "openai/gpt-5.10-mini", "gpt-6", "ft:gpt-5.6:team"] {
            assert!(gpt_version(model) >= Some(FIRST_GPT), "{model}");
        }
        for model in ["gpt-5.5", "gpt-5-2025-08-07", "gpt-4o", "gpt-35-turbo", "openai/gpt-oss-120b", "my-gpt-7"] {
            assert!(gpt_version(model) < Some(FIRST_GPT), "{model}");
        }
    }
}
