//! Says how the inputs of a selection were made. A selection gets published, so it names no local folder.

use std::{
    fmt::Write as _,
    fs,
    path::{Path, PathBuf},
};

use dataset::input::Dataset;
use runtime::manifest::Identity;
use serde::Deserialize as _;
use serde_json::{Map, Value, json};

/// The key of an identity under which [`of`] is stored.
pub const KEY: &str = "sources";
const MODELS: [&str; 3] = ["model", "reviewer_model", "reader_model"];
/// The settings that shape samples. None of them holds a path or a key.
const SETTINGS: &[&str] = &[
    "command",
    "version",
    "python",
    "seed",
    "profile",
    "collect",
    "imports",
    "licenses",
    "sample",
    "max_functions",
    "min_lines",
    "near_duplicates",
    "validation",
    "without_screens",
    "writer",
    "frugal",
    "prompt",
    "temperature",
    "top_p",
    "max_tokens",
    "review",
    "derive",
    "variants",
    "mutants",
    "stability",
    "timeout_s",
    "task",
    "renderings",
    "shown",
    "min_mutation_score",
    "answer",
    "docstrings",
    "names",
    "skip_filters",
    "attempts",
    "pass_rate",
    "where",
    "max_per_behaviour",
    "max_per_function",
];

/// The last part of a path.
pub(crate) fn public_name(path: &Path) -> String {
    path.file_name().map_or_else(|| ".".to_owned(), |name| name.to_string_lossy().into_owned())
}

/// A server may name its model by a path.
pub(crate) fn model_name(name: &str) -> String {
    if name.starts_with(['/', '.', '~']) { public_name(name.as_ref()) } else { name.to_owned() }
}

/// The models and settings of each command that led to these datasets, the earliest first.
pub fn of(inputs: &[Dataset]) -> Vec<Value> {
    let mut sources = Vec::new();
    for input in inputs {
        let settings = input.identity.settings();
        let mut own = Map::new();
        let is_unreviewed = settings.get("review").is_some_and(|review| review == "off");
        for name in MODELS.into_iter().filter(|name| *name == "model" || !is_unreviewed) {
            let model = settings.get(name).and_then(Value::as_str);
            own.extend(model.map(|model| (name.to_owned(), model_name(model).into())));
        }
        let is_set = |value: &&Value| !value.is_null() && **value != json!([]);
        for name in SETTINGS {
            own.extend(settings.get(*name).filter(is_set).map(|value| ((*name).to_owned(), value.clone())));
        }
        for (name, label) in [("prompts_dir", "own_prompts"), ("wording_file", "own_wording")] {
            own.extend(settings.get(name).filter(is_set).map(|_| (label.to_owned(), true.into())));
        }
        let earlier = settings.get(KEY).and_then(Value::as_array).cloned().unwrap_or_default();
        for source in earlier.into_iter().chain([own.into()]) {
            if !sources.contains(&source) {
                sources.push(source);
            }
        }
    }
    sources
}

/// The identity of a selection with its sources, and without local paths. Hashes still identify its files.
pub(crate) fn publishable(identity: &Identity, inputs: &[Dataset]) -> anyhow::Result<Identity> {
    let mut stored = json!(identity);
    for name in ["inputs", "exclude", "pass_rates", "decontaminate"] {
        let paths = Vec::<PathBuf>::deserialize(&stored[name]["arguments"])?;
        stored[name]["arguments"] = match name {
            "decontaminate" => records::benchmark_names(&paths).into(),
            _ => paths.iter().map(|path| public_name(path)).collect(),
        };
    }
    if let Some(text) = stored["wording_file"].take().as_str().and_then(|file| fs::read_to_string(file).ok()) {
        stored["wording_text"] = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").into();
    }
    stored[KEY] = of(inputs).into();
    identity.with(stored)
}

/// A list for the dataset card, with an entry for each source.
pub(crate) fn list(identity: &Identity) -> String {
    let mut text = String::new();
    let sources = identity.settings().get(KEY).and_then(Value::as_array).into_iter().flatten();
    for source in sources.filter_map(Value::as_object) {
        let command = source.get("command").and_then(Value::as_str).unwrap_or("run");
        let settings = source.iter().filter(|(name, _)| *name != "command");
        let settings = Vec::from_iter(settings.map(|(name, value)| format!("`{name} = {value}`"))).join(", ");
        _ = match source.contains_key("profile") || source.contains_key("command") {
            true => writeln!(text, "- `case2code {command}`: {settings}"),
            false => writeln!(text, "- a table whose settings are unknown"),
        };
    }
    text
}
