//! Keeps passwords, keys and personal data out of functions and rejections. `docs/collector.md` lists what is found.
//!
//! - `search` finds the secrets of a text, by their `shapes` or because they are `named` as secrets. `addresses` and
//!   `phones` count as secrets too. It reads plain text, so that it also covers comments and sources that do not parse.
//! - `passed` finds those that only the name of a parameter reveals.
//! - Other code may repeat a secret without a telling name. So the secrets of a file and of its `project` are `known`
//!   when a function is judged.
//! - `masking` replaces secrets in what is stored.

mod addresses;
mod known;
mod lists;
mod masking;
mod named;
mod passed;
mod phones;
mod project;
mod search;
mod shapes;
#[cfg(test)]
mod tests;
mod text;

use std::collections::BTreeSet;

use records::{Function, Origin, RawCode, Rejection, reason::Reason};

use self::{
    masking::{mask_text, repeated_in, without_repeats},
    search::find,
};
use crate::{CollectProfile, CollectSettings};

pub use self::search::has_secret;
pub(crate) use self::{known::KnownSecrets, masking::MASK, project::ProjectSecrets};

/// At most this many secrets of a file are looked for in its other code.
const MAX_FILE_VALUES: usize = 256;

/// Whether the settings ask to keep secrets out.
pub(crate) fn is_active(settings: &CollectSettings) -> bool {
    let is_switched_off = settings.without_screens.iter().any(|name| name == "all" || name == Reason::Secret.as_str());
    settings.collect != CollectProfile::Reference && !is_switched_off
}

/// Returns the secrets of a file. The values are needed because other code in the file may repeat a secret without a
/// name, such as `password`, that reveals it.
pub(crate) fn values_in(source: &str, settings: &CollectSettings) -> Vec<String> {
    if !is_active(settings) {
        return Vec::new();
    }

    let passed = passed::in_source(source);
    let found = find(source).into_iter().map(|finding| &source[finding.range]);
    let values: BTreeSet<&str> = found.chain(passed.iter().map(String::as_str)).collect();

    // Only `MAX_FILE_VALUES` are kept. E-mail addresses come last, so that a long list of them does not crowd out keys.
    let (addresses, others): (Vec<&str>, Vec<&str>) = values.into_iter().partition(|value| value.contains('@'));
    others.into_iter().chain(addresses).take(MAX_FILE_VALUES).map(str::to_owned).collect()
}

/// Returns the secrets in all pieces of code of a file or row, including the pieces that are rejected.
pub(crate) fn values_in_all<'a>(
    codes: impl Iterator<Item = &'a Result<RawCode, Box<Rejection>>>,
    settings: &CollectSettings,
) -> Vec<String> {
    let text_of = |code: &'a Result<RawCode, Box<Rejection>>| match code {
        Ok(raw) => Some(raw.content.as_str()),
        Err(rejection) => rejection.record["content"].as_str(),
    };

    codes.filter_map(text_of).flat_map(|text| values_in(text, settings)).take(MAX_FILE_VALUES).collect()
}

/// If a function contains a secret, returns a message that says where it is and of which kind.
pub(crate) fn secret_in(function: &Function, file_secrets: &[String], settings: &CollectSettings) -> Option<String> {
    if !is_active(settings) {
        return None;
    }

    for (part, text) in [("code", &function.code), ("context", &function.context)] {
        if let Some(finding) = find(text).first() {
            return Some(format!("its {part} contains {}", finding.kind));
        }
        if repeated_in(text, file_secrets).next().is_some() {
            return Some(format!("its {part} repeats a secret of its project"));
        }
    }
    None
}

/// Removes secrets from the hints of a function: the calls that were found for it, its doctests and its notes.
pub(crate) fn clean_hints(function: &mut Function, file_secrets: &[String], settings: &CollectSettings) {
    if !is_active(settings) {
        return;
    }

    mask_doctests(function, settings);
    drop_secrets_of_calls(function, file_secrets);

    if let Some(extraction) = &mut function.extraction {
        // First mask the secrets that can be recognised from the notes alone. Then mask the secrets of the file that
        // also occur in the notes.
        mask_text(&mut extraction.notes, &mut Vec::new());
        extraction.notes = without_repeats(&extraction.notes, file_secrets);
    }
}

/// In a doctest, only the name of the parameter may reveal that an argument is a secret. So each argument is searched
/// together with that name, and is then masked in the code.
fn mask_doctests(function: &mut Function, settings: &CollectSettings) {
    let doctest_calls = function.calls.iter().filter(|call| call.origin == Origin::Doctest);

    for (parameter, argument) in doctest_calls.flat_map(|call| &call.arguments) {
        let secrets = values_in(&format!("{parameter}={argument}"), settings);
        function.code = without_repeats(&function.code, &secrets);
    }
}

/// Drops each call that has a secret argument, and each expected result that is a secret.
fn drop_secrets_of_calls(function: &mut Function, file_secrets: &[String]) {
    let is_secret = |name: &str, value: &str| {
        has_secret(&format!("{name}={value}")) || repeated_in(value, file_secrets).next().is_some()
    };

    function.calls.retain(|call| !call.arguments.iter().any(|(parameter, argument)| is_secret(parameter, argument)));

    for call in &mut function.calls {
        if call.expected.as_deref().is_some_and(|result| is_secret(&function.name, result)) {
            call.expected = None;
        }
    }
}
