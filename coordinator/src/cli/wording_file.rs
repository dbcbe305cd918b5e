//! Warns of unknown placeholders and unused keys in a `--wording` file.

use std::{collections::BTreeSet, fs, path::Path};

use serde_json::Value;

pub(super) fn warn(file: &Path, is_for_reference: bool) {
    let Some(wording) = read(file) else { return };
    for (key, value) in wording.as_object().into_iter().flatten() {
        let known = placeholders_of(key);
        let text = value.to_string();
        let names = text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
        for name in BTreeSet::from_iter(names.filter(|name| is_word(name.trim()) && !known.contains(name))) {
            tracing::warn!("--wording: {{{name}}} stays as it is; `{key}` takes {{{}}}", known.join("}, {"));
        }
    }
    if is_for_reference && !wording["order"]["positional"].is_null() && wording["formats"].is_null() {
        tracing::warn!("--wording: `order.positional` has no effect on this profile's formats, which have `arguments`");
    }
}

/// The assembler reports a file that is not valid. A pipe can be read only once.
fn read(file: &Path) -> Option<Value> {
    let text = file.is_file().then(|| fs::read_to_string(file))?.ok()?;
    let source = config::File::from_str(text.trim_start_matches('\u{feff}'), config::FileFormat::Toml);
    config::Config::builder().add_source(source).build().ok()?.try_deserialize().ok()
}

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
