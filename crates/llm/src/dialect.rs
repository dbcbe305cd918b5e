//! How all requests of a run are adapted to its model. This *dialect* is decided once and stored, so that no request
//! depends on what a process has seen.

use std::{cmp::Reverse, collections::BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::json;

/// Everything about a model and its servers that changes the requests of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dialect {
    #[serde(flatten)]
    pub(crate) fields: AcceptedFields,
    /// Whether requests go without JSON schemas.
    pub lacks_schemas: bool,
    /// `None` if the model does not think.
    pub(crate) thinking: Option<Thinking>,
    /// Whether the server has failed the easy task. It may then be broken, and have hidden that the model thinks.
    pub is_in_doubt: bool,
}

/// How a model thinks before it answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Thinking {
    /// Whether the chat template opens `<think>`, so that thoughts begin without a tag.
    pub is_untagged: bool,
    /// Each request begins with this multiple of its token limit.
    pub limit_factor: u64,
}

impl Dialect {
    /// The name under which a run stores the dialect of a model with these settings.
    pub fn file_name(model: &str, answer_count: u32, sampling: &impl Serialize) -> String {
        let hash = blake3::hash(json!([model, answer_count, sampling]).to_string().as_bytes());
        format!("dialect-{}.json", &hash.to_hex()[..16])
    }

    /// Whether requests lack something that another server of the model may take.
    pub fn omits_something(&self) -> bool {
        self.lacks_schemas || !self.fields.omitted.is_empty()
    }

    /// Of the dialects that different servers have shown, returns the one that leaves out least. A server may lack what
    /// the model has, or hide that it thinks.
    pub fn fullest(dialects: impl Iterator<Item = Self>) -> Option<Self> {
        dialects.min_by_key(|Self { fields, lacks_schemas, thinking, is_in_doubt }| {
            (*is_in_doubt, fields.omitted.len(), *lacks_schemas, Reverse(*thinking))
        })
    }
}

/// Which optional fields the servers accept, and what they call the field for the token limit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AcceptedFields {
    /// The optional fields that are left out.
    pub omitted: BTreeSet<String>,
    /// Whether `max_tokens` is sent as `max_completion_tokens`.
    pub renames_limit: bool,
}

impl AcceptedFields {
    /// Returns one copy for each difference from the usual requests, without that difference.
    pub fn with_one_change_less(&self) -> Vec<Self> {
        let with_field = |field: &String| {
            let mut fields = self.clone();
            fields.omitted.remove(field);
            fields
        };
        let with_usual_limit = self.renames_limit.then(|| Self { renames_limit: false, ..self.clone() });
        self.omitted.iter().map(with_field).chain(with_usual_limit).collect()
    }

    /// Describes each difference from the usual requests.
    pub fn changes(&self) -> Vec<String> {
        let mut changes: Vec<String> = self.omitted.iter().map(|name| format!("{name} is left out")).collect();
        if self.renames_limit {
            changes.push("max_tokens is sent as max_completion_tokens".to_owned());
        }
        changes
    }
}
