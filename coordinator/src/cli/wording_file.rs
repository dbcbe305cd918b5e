//! Warns of unknown placeholders and unused keys in a `--wording` file. That file has the texts from which the prompts
//! and answers of samples are put together.

use std::{collections::BTreeSet, path::Path};

use serde_json::Value;

/// `is_for_reference` says whether the file is used with `--profile reference`.
pub(super) fn warn(file: &Path, is_for_reference: bool) {
    let Some(wording) = read(file) else { return };
    for (key, value) in wording.as_object().into_iter().flatten() {
        warn_of_unknown_placeholders(key, &value.to_string());
    }

    let has_positional_order = !wording["order"]["positional"].is_null();
    let has_own_formats = !wording["formats"].is_null();
    if is_for_reference && has_positional_order && !has_own_formats {
        tracing::warn!("--wording: `order.positional` has no effect on this profile's formats, which have `arguments`");
    }
}

fn warn_of_unknown_placeholders(key: &str, text: &str) {
    let known = placeholders_of(key);

    let mut unknown = BTreeSet::new();
    for after_brace in text.split('{').skip(1) {
        if let Some((name, _rest)) = after_brace.split_once('}')
            && is_word(name.trim())
            && !known.contains(&name)
        {
            unknown.insert(name);
        }
    }

    // The message reads like: {foo} stays as it is; `key` takes {name}, {signature}
    for name in unknown {
        tracing::warn!("--wording: {{{name}}} stays as it is; `{key}` takes {{{}}}", known.join("}, {"));
    }
}

/// Parses a wording file. Returns `None` if that fails; the assembler reads the file later and reports the error.
fn read(file: &Path) -> Option<Value> {
    // A pipe can be read only once, so it is left to the assembler.
    if !file.is_file() {
        return None;
    }

    let text = runtime::text::read_file(file).ok()?;
    let source = config::File::from_str(&text, config::FileFormat::Toml);
    config::Config::builder().add_source(source).build().ok()?.try_deserialize().ok()
}

/// The placeholders that the texts under this key may have.
fn placeholders_of(key: &str) -> &'static [&'static str] {
    match key {
        "answers" => &["fence", "code", "name", "signature"],
        "formats" => &["call", "input", "output", "error", "n", "name"],
        "deduction" | "abduction" => &["call", "input", "output", "name"],
        _ => &["name", "signature"],
    }
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|letter| letter.is_alphabetic() || letter == '_')
}
