//! Adapts requests to what a server accepts.
//!
//! Requests are adapted only when they are sent, so their names in the cache do not depend on the server.

use std::collections::BTreeSet;

use crate::{breakpoints, protocol::Request, schema};

/// Fields that a run can do without. If a server takes only one of two, it gets the earlier one.
pub(crate) const OPTIONAL_FIELDS: [&str; 6] = ["temperature", "top_p", "seed", "stop", "n", breakpoints::FIELD];

/// How the requests to one server differ from the usual ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Dialect {
    pub omitted: BTreeSet<&'static str>,
    pub renames_limit: bool,
}

impl Dialect {
    /// The request as the server gets it. `removed` are the fields that are `null` in `--extra-body`.
    pub fn apply(&self, request: &Request, removed: &[String]) -> Request {
        let mut body = request.body.clone();
        if self.renames_limit
            && let Some(limit) = body.shift_remove("max_tokens")
        {
            body.entry("max_completion_tokens").or_insert(limit);
        }
        let is_wanted = |name: &str| !removed.iter().any(|field| field == name) && !self.omitted.contains(name);
        if let Some(style) = breakpoints::Style::of(request).filter(|_| is_wanted(breakpoints::FIELD)) {
            style.mark(&mut body, request.fixed_bytes.unwrap_or_default());
        }
        body.retain(|name, value| !value.is_null() && is_wanted(name));
        if let Some(format) = body.get_mut("response_format").and_then(|format| format.get_mut("json_schema")) {
            format["strict"] = schema::make_portable(&mut format["schema"]).into();
        }
        Request { body, ..*request }
    }

    /// Does without a field that the server does not support. Returns false if a run cannot.
    pub fn avoid(&mut self, field: &str) -> bool {
        let field = if field.contains("prompt_cache") { breakpoints::FIELD } else { field };
        let optional = OPTIONAL_FIELDS.into_iter().find(|name| *name == field);
        self.omitted.extend(optional);
        self.renames_limit |= field == "max_tokens";
        optional.is_some() || field == "max_tokens"
    }

    /// The differences, in words.
    pub fn changes(&self) -> Vec<String> {
        let renamed = self.renames_limit.then(|| "max_tokens is sent as max_completion_tokens".to_owned());
        self.omitted.iter().map(|name| format!("{name} is left out")).chain(renamed).collect()
    }
}
