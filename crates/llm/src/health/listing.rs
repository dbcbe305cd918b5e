//! Compares the model that a client wants with those that a server lists. Only the list shows which model SGLang has,
//! because it answers under any name and repeats that name.

use std::{collections::BTreeSet, time::Instant};

use records::answering_models::MAX_NAMES;
use runtime::timers;

use crate::http::Endpoint;

/// Whether two names mean the same model. Ollama lists `coder` as `coder:latest`, and Gemini as `models/coder`.
pub fn is_same_model(one: &str, other: &str) -> bool {
    fn plain(name: &str) -> &str {
        let name = name.strip_prefix("models/").unwrap_or(name);
        name.strip_suffix(":latest").unwrap_or(name)
    }
    plain(one) == plain(other)
}

/// What a server's list of models says about our model. A text has the names in the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ModelListing {
    Listed,
    /// The server has no list, or it cannot be read now.
    Unknown,
    /// The list has never had the model. A gateway may serve it all the same.
    OnlyOthers(String),
    /// The list had the model, and has lost it.
    Replaced(String),
}

/// What one server has said about one model.
#[derive(Debug, Default)]
pub(super) struct ListingHistory {
    has_listed_model: bool,
    latest: Option<(Instant, ModelListing)>,
    /// The names that the server has given the model in its replies.
    known_names: BTreeSet<String>,
}

impl ListingHistory {
    /// Reads the list now.
    pub async fn read(&mut self, endpoint: &Endpoint, model: &str) -> ModelListing {
        let listed_models = endpoint.models().await.ok().flatten().unwrap_or_default();
        let names: BTreeSet<String> = listed_models.into_iter().map(|listed| listed.name).collect();
        let shown_names = || endpoint.printable(&Vec::from_iter(names.iter().map(String::as_str)).join(", "));

        let listing = if names.iter().any(|name| is_same_model(name, model)) {
            self.has_listed_model = true;
            ModelListing::Listed
        } else if names.is_empty() {
            // A list that cannot be read now has not gained the model.
            match &self.latest {
                Some((_, known @ ModelListing::OnlyOthers(_))) => known.clone(),
                _ => ModelListing::Unknown,
            }
        } else if self.has_listed_model {
            ModelListing::Replaced(shown_names())
        } else {
            ModelListing::OnlyOthers(shown_names())
        };

        self.latest = Some((Instant::now(), listing.clone()));
        listing
    }

    /// Returns the listing that holds for a reply, which may name its model. The list is read again if that name is
    /// new, or if the last reading is old.
    pub async fn for_reply(&mut self, endpoint: &Endpoint, model: &str, name: Option<&str>) -> ModelListing {
        let is_first_reply = self.known_names.is_empty();
        let name = name.filter(|name| !is_same_model(name, model)).unwrap_or(model);
        let is_new_name = !self.known_names.contains(name) && self.known_names.len() < MAX_NAMES;

        let listing = match &self.latest {
            Some((_, ModelListing::Replaced(_))) | None => self.read(endpoint, model).await,
            Some((read_at, known)) if !is_new_name && read_at.elapsed() < timers::MODEL_LIST_AGE.get() => known.clone(),
            Some(_) => self.read(endpoint, model).await,
        };
        if !is_new_name || matches!(listing, ModelListing::Replaced(_)) {
            return listing;
        }

        self.known_names.insert(name.to_owned());
        let endpoint = &endpoint.url;
        if !is_first_reply {
            tracing::warn!(endpoint, name, "the replies of an LLM server name another model now");
        } else if let ModelListing::OnlyOthers(listed) = &listing {
            tracing::warn!(endpoint, "an LLM server lists only {listed}, but answers requests for the model {model}");
        }
        listing
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_default_tag_or_prefix_is_ignored() {
        assert!(["coder", "coder:latest", "models/coder"].iter().all(|name| is_same_model(name, "coder:latest")));
        assert!(["coder:7b", "team/coder", "coder-2"].iter().all(|name| !is_same_model(name, "coder")));
    }
}
