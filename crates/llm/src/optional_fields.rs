//! Adapts a request to the fields that its servers accept. That happens only when it is sent, so its name in the cache does
//! not depend on them.

use crate::{
    breakpoints::{self, BreakpointStyle},
    dialect::AcceptedFields,
    protocol::Request,
    schema,
};

/// The fields that a run can do without. If a server accepts two of them only separately, it gets the one that is
/// earlier in this list.
pub(crate) const OPTIONAL_FIELDS: [&str; 6] = ["temperature", "top_p", "seed", "stop", "n", breakpoints::FIELD];

impl AcceptedFields {
    /// Returns the request as the server gets it. `removed_fields` are the fields that are `null` in `--extra-body`.
    pub fn apply(&self, request: &Request, removed_fields: &[String]) -> Request {
        let is_wanted = |name: &str| !removed_fields.iter().any(|field| field == name) && !self.omitted.contains(name);
        let mut body = request.body.clone();

        if self.renames_limit
            && let Some(limit) = body.shift_remove("max_tokens")
        {
            body.entry("max_completion_tokens").or_insert(limit);
        }

        if let Some(style) = BreakpointStyle::of(request)
            && is_wanted(breakpoints::FIELD)
        {
            style.mark(&mut body, request.fixed_bytes.unwrap_or_default());
        }
        body.retain(|name, value| !value.is_null() && is_wanted(name));

        if let Some(format) = body.get_mut("response_format").and_then(|format| format.get_mut("json_schema")) {
            let can_be_strict = schema::make_portable(&mut format["schema"]);
            format["strict"] = can_be_strict.into();
        }
        Request { body, ..*request }
    }

    /// Whether a run can do without a field that the server does not support.
    pub fn can_avoid(field: &str) -> bool {
        field == "max_tokens" || optional_field_for(field).is_some()
    }

    /// Stops sending a field that the server does not support, if a run can do without it.
    pub fn avoid(&mut self, field: &str) {
        if field == "max_tokens" {
            self.renames_limit = true;
        } else if let Some(optional) = optional_field_for(field) {
            self.omitted.insert(optional.to_owned());
        }
    }
}

/// Returns the optional field that has to be omitted so that a server no longer gets `field`.
fn optional_field_for(field: &str) -> Option<&'static str> {
    // Breakpoints use several fields, which are omitted together.
    if field.contains("prompt_cache") {
        return Some(breakpoints::FIELD);
    }
    OPTIONAL_FIELDS.into_iter().find(|name| *name == field)
}
