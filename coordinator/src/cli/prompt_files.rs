//! Warns of files in `--prompts-dir` that have no effect. It also starts the check of the `--wording` file.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use assemble::Task;
use clap::ArgMatches;
use runtime::settings::suggestion;

/// Pairs each name of a file in `prompts/` with the text of that file.
macro_rules! with_texts {
    ($($name:literal),+ $(,)?) => {
        &[$(($name, include_str!(concat!("../../../prompts/", $name)))),+]
    };
}

/// The files of `prompts/`. Users copy the whole folder to edit some of its files, so an unchanged copy of a file needs
/// no warning.
const BUILT_IN: &[(&str, &str)] = with_texts![
    "clarify-switches.jinja",
    "derive-hints.txt",
    "derive.jinja",
    "easy-task.txt",
    "episode-tools.json",
    "episode.jinja",
    "fix.jinja",
    "further-calls.jinja",
    "generator.jinja",
    "judge.jinja",
    "open-points.txt",
    "questions.txt",
    "repair.jinja",
    "review-switches.jinja",
    "revise.txt",
    "rewrite.jinja",
    "samples-reference.toml",
    "samples-terse.toml",
    "samples-test-set.toml",
    "samples.toml",
    "switches.jinja",
    "unclear.txt",
    "variant.jinja",
    "write-inputs-json.jinja",
    "write-inputs-questions.jinja",
    "write-inputs-zero-shot.jinja",
    "write-inputs.jinja",
];
/// The templates with which a model reviews functions.
const REVIEW_TEMPLATES: [&str; 5] = ["judge", "further-calls", "generator", "rewrite", "fix"];
/// The templates that `--variants` uses.
const VARIANT_TEMPLATES: [&str; 3] = ["switches", "review-switches", "clarify-switches"];

pub(super) fn warn(command: &str, given: &ArgMatches) {
    let path_of = |id: &str| given.try_get_one::<PathBuf>(id).ok().flatten();

    let wording_file = path_of("wording").and_then(|file| file.canonicalize().ok());
    if let Some(file) = &wording_file {
        let is_for_reference = value_of(given, "profile") == Some("reference");
        super::wording_file::warn(file, is_for_reference);
    }

    if command != "doctor"
        && let Some(folder) = path_of("prompts_dir")
    {
        warn_of_unused_files(folder, &used_templates(command, given), wording_file);
    }
}

/// Warns of the files in `folder` that are neither among the `used` templates nor the file of `--wording`.
fn warn_of_unused_files(folder: &Path, used: &[String], wording_file: Option<PathBuf>) {
    let Ok(entries) = fs::read_dir(folder) else {
        tracing::warn!("--prompts-dir {}: this is no folder that can be read", folder.display());
        return;
    };

    let files = BTreeSet::from_iter(entries.flatten().map(|entry| entry.path()).filter(|path| path.is_file()));
    if files.is_empty() {
        tracing::warn!("--prompts-dir {} has no effect, because it has no files", folder.display());
    }

    for file in files.iter().filter(|file| file.canonicalize().ok() != wording_file) {
        if let Some(remedy) = why_unused(file, used) {
            tracing::warn!("--prompts-dir: {} has no effect{remedy}", file.display());
        }
    }
}

/// The first value of a flag. `None` if it has none, or if the command lacks the flag.
fn value_of<'a>(given: &'a ArgMatches, id: &str) -> Option<&'a str> {
    let mut values = given.try_get_raw(id).ok().flatten()?;
    values.next()?.to_str()
}

/// The names of the files that the command reads with these settings.
fn used_templates(command: &str, given: &ArgMatches) -> Vec<String> {
    let value = |id: &str| value_of(given, id);
    let is_above_zero = |id: &str| value(id).is_some_and(|count| count != "0");

    let mut names = Vec::from_iter(value("prompt"));
    if matches!(command, "run" | "write-inputs") {
        // The built-in writer asks no model, so it reads no template.
        if value("writer") == Some("builtin") {
            return Vec::new();
        }
        if value("structured") == Some("json") {
            names.extend(value("structured_prompt"));
        }
        names.extend(value("repair_prompt"));
    }

    if command == "run" && value("profile") != Some("reference") {
        let tasks = Vec::from_iter(given.try_get_many::<Task>("task").ok().flatten().into_iter().flatten());
        if tasks.iter().any(|task| task.is_question()) && value("prompt") == Some("write-inputs") {
            names.push("write-inputs-questions");
        }
        if value("review") != Some("off") && tasks.contains(&&Task::Induction) {
            names.extend(REVIEW_TEMPLATES);
        }
    }
    if is_above_zero("derive") {
        names.push("derive");
    }
    if is_above_zero("variants") {
        names.extend(VARIANT_TEMPLATES);
    }

    names.iter().map(|name| format!("{name}.jinja")).collect()
}

/// The text that follows "FILE has no effect" in the warning about a file. `None` if the file needs no warning.
fn why_unused(file: &Path, used: &[String]) -> Option<String> {
    let name = &*file.file_name()?.to_string_lossy();
    let built_in_text = BUILT_IN.iter().find(|(known, _)| *known == name).map(|(_, text)| *text);

    let is_unchanged = built_in_text.is_some_and(|text| fs::read_to_string(file).is_ok_and(|content| content == text));
    let is_hidden = name.starts_with('.');
    let is_used = used.iter().any(|used_name| used_name == name);
    if is_unchanged || is_hidden || is_used {
        return None;
    }

    let similar_name = suggestion(name, used.iter().map(String::as_str));
    let explanation = if name.ends_with(".toml") {
        "; name the wording of samples with --wording".to_owned()
    } else if name == "write-inputs-json.jinja" {
        " on first requests without --structured json".to_owned()
    } else if built_in_text.is_some() {
        " in this command with these settings; docs/customising.md lists the templates".to_owned()
    } else if let Some(stem) = name.strip_suffix(".jinja")
        && similar_name.is_empty()
    {
        format!("; choose it with --prompt {stem}")
    } else {
        similar_name
    };
    Some(explanation)
}
