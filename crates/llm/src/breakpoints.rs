//! Marks the end of a prompt's fixed text, for models that cache a prefix only up to such a breakpoint.

use serde_json::{Map, Value, json};

use crate::protocol::Request;

/// The field that switches OpenAI's implicit breakpoint off. If it is left out, so are all breakpoints.
pub(crate) const FIELD: &str = "prompt_cache_options";

/// The first version of GPT that needs them.
const FIRST_GPT: (u32, u32) = (5, 6);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    OpenAi,
    /// Claude behind a gateway such as OpenRouter. Anthropic's own compatible API has no cache.
    Claude,
}

impl Style {
    /// `None` if the request gets no breakpoint.
    pub fn of(request: &Request) -> Option<Self> {
        request.fixed_bytes.and(request.body.get("messages"))?;
        let model = request.body.get("model")?.as_str()?.to_lowercase();
        if gpt_version(&model) >= Some(FIRST_GPT) || request.body.contains_key(FIELD) {
            return Some(Self::OpenAi);
        }
        (model.contains("anthropic/claude") || model.contains("anthropic.claude")).then_some(Self::Claude)
    }

    /// Divides the prompt into two parts. The model reads the same text.
    pub fn mark(self, body: &mut Map<String, Value>, fixed_bytes: usize) {
        if self == Self::OpenAi {
            // Otherwise each whole prompt would be written to the cache, at a higher price, and never be read.
            body.entry(FIELD).or_insert(json!({ "mode": "explicit" }));
        }
        let content = &mut body["messages"][0]["content"];
        let parts = content.as_str().and_then(|prompt| prompt.split_at_checked(fixed_bytes));
        let Some((fixed, rest)) = parts.filter(|(fixed, rest)| !fixed.is_empty() && !rest.trim().is_empty()) else {
            return;
        };
        let key = blake3::hash(fixed.as_bytes()).to_hex();
        let (name, mark) = match self {
            Self::OpenAi => ("prompt_cache_breakpoint", json!({ "mode": "explicit" })),
            Self::Claude => ("cache_control", json!({ "type": "ephemeral" })),
        };
        *content = json!([{ "type": "text", "text": fixed, name: mark }, { "type": "text", "text": rest }]);
        if self == Self::OpenAi {
            body.entry("prompt_cache_key").or_insert(json!(key[..16]));
        }
    }
}

fn gpt_version(model: &str) -> Option<(u32, u32)> {
    let version = model.rsplit('/').next()?.trim_start_matches("ft:").strip_prefix("gpt-")?.split(['-', ':']).next()?;
    let (major, minor) = version.split_once('.').unwrap_or((version, "0"));
    // Azure writes 3.5 as 35.
    Some((major.parse().ok().filter(|major| *major != 35)?, minor.parse().ok()?))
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
