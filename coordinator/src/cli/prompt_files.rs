//! Warns of files in `--prompts-dir` that have no effect.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use clap::ArgMatches;
use runtime::settings::suggestion;

macro_rules! with_texts {
    ($($name:literal),+ $(,)?) => {
        &[$(($name, include_str!(concat!("../../../prompts/", $name)))),+]
    };
}

/// The files of `prompts/`. Users copy them all, so an unchanged one needs no warning.
const BUILT_IN: &[(&str, &str)] = with_texts![
    "clarify-switches.jinja",
    "derive-hints.txt",
    "derive.jinja",
    "easy-task.txt",
    "episode-tools.json",
    "episode.jinja",
    "open-points.txt",
    "questions.txt",
    "repair-generator.jinja",
    "repair.jinja",
    "review-calls.jinja",
    "review-questions.jinja",
    "review-switches.jinja",
    "review.jinja",
    "revise.txt",
    "samples-reference.toml",
    "samples-terse.toml",
    "samples-test-set.toml",
    "samples.toml",
    "switches.jinja",
    "unclear.txt",
    "variant.jinja",
    "write-inputs-json.jinja",
    "write-inputs-zero-shot.jinja",
    "write-inputs.jinja",
];
const OF_REVIEWS: [&str; 4] = ["review", "review-calls", "review-questions", "repair-generator"];
const OF_VARIANTS: [&str; 3] = ["switches", "review-switches", "clarify-switches"];

pub(super) fn warn(command: &str, given: &ArgMatches) {
    let path = |id: &str| given.try_get_one::<PathBuf>(id).ok().flatten();
    let wording = path("wording").and_then(|file| file.canonicalize().ok());
    if let Some(file) = &wording {
        super::wording_file::warn(file, value_of(given, "profile") == Some("reference"));
    }
    let Some(folder) = path("prompts_dir").filter(|_| command != "doctor") else { return };
    let Ok(entries) = fs::read_dir(folder) else {
        return tracing::warn!("--prompts-dir {}: this is no folder that can be read", folder.display());
    };
    let files = BTreeSet::from_iter(entries.flatten().map(|entry| entry.path()).filter(|path| path.is_file()));
    if files.is_empty() {
        tracing::warn!("--prompts-dir {} has no effect, because it has no files", folder.display());
    }
    let used = used_templates(command, given);
    for file in files.iter().filter(|file| file.canonicalize().ok() != wording) {
        if let Some(remedy) = why_unused(file, &used) {
            tracing::warn!("--prompts-dir: {} has no effect{remedy}", file.display());
        }
    }
}

fn value_of<'a>(given: &'a ArgMatches, id: &str) -> Option<&'a str> {
    given.try_get_raw(id).ok()??.next()?.to_str()
}

/// The names of the files that the command reads with these settings.
fn used_templates(command: &str, given: &ArgMatches) -> Vec<String> {
    let value = |id: &str| value_of(given, id);
    let mut names = Vec::from_iter(value("prompt"));
    if matches!(command, "run" | "write-inputs") {
        if value("writer") == Some("builtin") {
            return Vec::new();
        }
        if value("structured") == Some("json") {
            names.extend(value("structured_prompt"));
        }
        names.extend(value("repair_prompt"));
    }
    if command == "run" && value("review") != Some("off") && value("profile") != Some("reference") {
        names.extend(OF_REVIEWS);
    }
    for (id, templates) in [("derive", &["derive"][..]), ("variants", &OF_VARIANTS)] {
        if value(id).is_some_and(|count| count != "0") {
            names.extend(templates);
        }
    }
    names.iter().map(|name| format!("{name}.jinja")).collect()
}

/// The end of the warning about a file. `None` if it needs none.
fn why_unused(file: &Path, used: &[String]) -> Option<String> {
    let name = &*file.file_name()?.to_string_lossy();
    let built_in = BUILT_IN.iter().find(|(known, _)| *known == name);
    let is_unchanged = built_in.is_some_and(|(_, text)| fs::read_to_string(file).is_ok_and(|own| own == *text));
    if is_unchanged || name.starts_with('.') || used.iter().any(|used| used == name) {
        return None;
    }
    let nearest = suggestion(name, used.iter().map(String::as_str));
    Some(match name.rsplit_once('.') {
        Some((_, "toml")) => "; name the wording of samples with --wording".to_owned(),
        Some(("write-inputs-json", "jinja")) => " on first requests without --structured json".to_owned(),
        _ if built_in.is_some() => {
            " in this command with these settings; docs/customising.md lists the templates".into()
        }
        Some((stem, "jinja")) if nearest.is_empty() => format!("; choose it with --prompt {stem}"),
        _ => nearest,
    })
}
