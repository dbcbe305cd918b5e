//! Says how the inputs of a selection were made. A selection may be published, so it must not contain local paths. A
//! source is the models and settings of one command that led to an input.

use std::{
    fmt::Write as _,
    path::{Path, PathBuf},
};

use dataset::input::Dataset;
use runtime::manifest::Identity;
use serde::Deserialize as _;
use serde_json::{Map, Value, json};

/// The key of an identity under which [`of`] is stored.
pub const KEY: &str = "sources";
const MODELS: [&str; 3] = ["model", "reviewer_model", "reader_model"];
/// The settings that shape samples. None of them holds a path or an API key.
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
    "by_repository",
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
    "max_per_repository",
    "select_max_samples",
    "select_max_tokens_total",
    "shares",
    "sets",
    "set",
    "select_by_repository",
    "select_seed",
];

/// The last part of a path.
pub(crate) fn public_name(path: &Path) -> String {
    path.file_name().map_or_else(|| ".".to_owned(), |name| name.to_string_lossy().into_owned())
}

/// The models and settings of each command that led to these datasets, the earliest first.
pub fn of(inputs: &[Dataset]) -> Vec<Value> {
    let mut sources = Vec::new();
    for input in inputs {
        let settings = input.identity.settings();
        let earlier = settings.get(KEY).and_then(Value::as_array).cloned().unwrap_or_default();
        for source in earlier.into_iter().chain([public_settings(settings).into()]) {
            if !sources.contains(&source) {
                sources.push(source);
            }
        }
    }
    sources
}

/// Returns the models and settings of one command that may be published.
fn public_settings(settings: &Map<String, Value>) -> Map<String, Value> {
    let mut public = Map::new();

    // Without a review, the models of the reviewer and the reader were never asked.
    let is_unreviewed = settings.get("review").is_some_and(|review| review == "off");
    for name in MODELS.into_iter().filter(|name| *name == "model" || !is_unreviewed) {
        if let Some(model) = settings.get(name).and_then(Value::as_str) {
            public.insert(name.to_owned(), records::public_model_name(model).into());
        }
    }

    let value_if_set = |name: &str| settings.get(name).filter(|value| !value.is_null() && **value != json!([]));
    for name in SETTINGS {
        if let Some(value) = value_if_set(name) {
            public.insert((*name).to_owned(), value.clone());
        }
    }

    // These settings are paths, so only the fact that they were set is published.
    for (name, label) in [("prompts_dir", "own_prompts"), ("wording_file", "own_wording")] {
        if value_if_set(name).is_some() {
            public.insert(label.to_owned(), true.into());
        }
    }
    public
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

    // The text of a wording file takes the place of its path.
    let wording_file = stored["wording_file"].take();
    if let Some(path) = wording_file.as_str()
        && let Ok(text) = runtime::text::read_file(path.as_ref())
    {
        stored["wording_text"] = text.replace("\r\n", "\n").into();
    }
    stored[KEY] = of(inputs).into();
    identity.with(stored)
}

/// A list for the dataset card, with an entry for each source, and one for the selection itself.
pub(crate) fn list(identity: &Identity) -> String {
    let mut text = String::new();
    let sources = identity.settings().get(KEY).and_then(Value::as_array).into_iter().flatten();
    let own_settings = public_settings(identity.settings());
    for source in sources.filter_map(Value::as_object).chain([&own_settings]) {
        let command = source.get("command").and_then(Value::as_str).unwrap_or("run");
        let settings = source.iter().filter(|(name, _)| *name != "command");
        let settings = Vec::from_iter(settings.map(|(name, value)| format!("`{name} = {value}`"))).join(", ");
        // A run stores a `profile`, and the other commands a `command`. A source with neither is a plain table.
        if source.contains_key("profile") || source.contains_key("command") {
            _ = writeln!(text, "- `case2code {command}`: {settings}");
        } else {
            _ = writeln!(text, "- a table whose settings are unknown");
        }
    }
    text
}
