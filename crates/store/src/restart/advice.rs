//! Suggests commands to a user whose run was refused. With those commands, the user gets the
//! wanted samples without paying again for finished work.

use std::path::{Path, PathBuf};

use assemble::AssembleSettings;
use runtime::{
    command::shell_word,
    manifest::Identity,
    profile::Profile,
    settings::{INHERITED, typed_arguments},
};
use serde_json::{Map, Value, json};

use crate::identity;

/// The flags that say where a run keeps its state. A new run needs its own value for each of them.
const PLACE_FLAGS: [&str; 3] = ["--out", "--work-dir", "--run"];

/// Stands in a printed command for a value that may be secret.
pub const HIDDEN_VALUE: &str = "AS_BEFORE";

/// The settings that decide which functions of the input a run takes. Together they are called its scope.
const SCOPE_SETTINGS: [&str; 5] = ["max_functions", "max_samples", "sample", "licenses", "imports"];

/// Advises how to keep the work of the `saved` run, although the `current` command has other settings.
///
/// There is advice only if the settings differ in nothing but the scope and the settings that format the samples.
/// `samples` are the command's settings for samples, and `excluded` is its `--exclude`.
pub fn for_settings(
    saved: &Identity,
    current: &Identity,
    samples: &AssembleSettings,
    out: &Path,
    excluded: &[PathBuf],
) -> Option<String> {
    let is_unchanged = differs_only_in(&[], saved, current);
    let is_from_other_command = saved.is_selection() || saved.is_solved() || saved.is_varied();
    if is_unchanged || is_from_other_command {
        return None;
    }

    let sample_settings = sample_setting_names(saved, samples)?;
    let sample_settings: Vec<&str> = sample_settings.iter().map(String::as_str).collect();
    let both = [sample_settings.as_slice(), &SCOPE_SETTINGS].concat();
    if !differs_only_in(&both, saved, current) {
        return None;
    }

    // Only these two groups of settings differ. So one group has changed if the other does not explain all differences.
    let wants_other_samples = !differs_only_in(&SCOPE_SETTINGS, saved, current);
    let wants_other_scope = !differs_only_in(&sample_settings, saved, current);

    let mut advice = String::new();
    if wants_other_samples {
        let new_seed = if current.seed == saved.seed { None } else { Some(current.seed) };
        advice += &for_other_samples(samples, new_seed, out);
    }
    if has_narrower_scope(&json!(saved), &json!(current)) {
        advice +=
            "\n`case2code select` keeps a part of the finished samples, without a model: see its --sample and --where.";
    } else if wants_other_scope {
        advice += &for_new_functions(out, excluded);
    }
    Some(advice)
}

/// Whether `current` could continue the `saved` run if it had the saved values for the settings with these `names`.
fn differs_only_in(names: &[&str], saved: &Identity, current: &Identity) -> bool {
    let mut saved_values = saved.settings().clone();
    saved_values.retain(|name, _| names.contains(&name.as_str()));

    current.with(saved_values).is_ok_and(|adjusted| saved.ensure_continued_by(&adjusted, "").is_ok())
}

/// Returns the names of the settings that `case2code assemble` can change for the finished functions of the `saved` run.
fn sample_setting_names(saved: &Identity, samples: &AssembleSettings) -> Option<Vec<String>> {
    let sample_identity = identity::of_samples(samples).ok()?;
    let mut names: Vec<String> = Map::from(sample_identity).into_iter().map(|(name, _)| name).collect();
    names.push("seed".to_owned());

    // Going from the profile `strict` to `reference` also changes the following settings of earlier stages. They need
    // no new run, because `reference` uses less than a strict run has stored.
    let was_strict = saved.settings().get("profile").is_some_and(|profile| profile == "strict");
    if was_strict && samples.profile == Profile::Reference {
        names.extend(["mutants", "repair", "review", "writer", "added_inputs"].map(str::to_owned));
    }
    Some(names)
}

/// Whether the `current` settings leave out functions that the `saved` settings let in.
fn has_narrower_scope(saved: &Value, current: &Value) -> bool {
    let limit = |settings: &Value, name: &str| settings[name].as_f64().unwrap_or(f64::INFINITY);
    let list = |settings: &Value, name: &str| settings[name].as_array().cloned().unwrap_or_default();
    let is_lower = |name: &str| limit(current, name) < limit(saved, name);
    let has_lost_entry = |name: &str| list(saved, name).iter().any(|entry| !list(current, name).contains(entry));

    if is_lower("max_functions") || is_lower("max_samples") || is_lower("sample") || has_lost_entry("imports") {
        return true;
    }

    // An empty list of licences allows every licence.
    if list(current, "licenses").is_empty() {
        return false;
    }
    list(saved, "licenses").is_empty() || has_lost_entry("licenses")
}

/// Advises the `assemble` command that makes samples with these settings from the finished functions in `out`.
fn for_other_samples(samples: &AssembleSettings, new_seed: Option<u64>, out: &Path) -> String {
    let old_out = without_final_slash(out);
    let mut candidates = (2..u32::MAX).map(|number| format!("{}-{number}", local_name(&old_out)));
    let new_out = candidates.find(|name| !Path::new(name).exists()).unwrap_or_default();

    let mut words = vec!["assemble".to_owned(), old_out, "--out".to_owned(), new_out];
    if let Some(seed) = new_seed {
        words.push(format!("--seed={seed}"));
    }
    words.extend(flags_of(&samples.without_retired()));

    let quoted_words: Vec<_> = words.iter().map(|word| shell_word(word.as_ref())).collect();
    let command = quoted_words.join(" ");
    format!(
        "\nThis makes such samples from the finished functions and their inputs, without a model:\n  case2code {command}\n\
         It needs the run's stages/. Without that, `case2code select` can still change --chat and --format."
    )
}

/// Returns the flags and their values for those settings that differ from the defaults.
fn flags_of(samples: &AssembleSettings) -> Vec<String> {
    let defaults = json!(AssembleSettings::default());
    let Value::Object(settings) = json!(samples) else { return Vec::new() };

    let mut words = Vec::new();
    for (name, value) in settings {
        if defaults[&name] == value {
            continue;
        }

        words.push(format!("--{}", name.replace('_', "-")));
        match value {
            // A switch takes no value.
            Value::Bool(_) => {}
            Value::String(text) => words.push(text),
            Value::Array(entries) => words.push(entries.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(",")),
            number => words.push(number.to_string()),
        }
    }
    words
}

/// Suggests two commands. The first processes only the functions that `out` lacks, and the second merges the new
/// samples with those in `out`.
pub fn for_new_functions(out: &Path, excluded: &[PathBuf]) -> String {
    format!(
        "\nTo pay only for the new functions, and to merge them with the finished ones:\n{}\n\
         There, --max-functions and --max-samples count only what is new. The merge keeps all finished samples, unless you add --where.\n\
         The finished samples keep the licence that they had. If one has changed, start anew.",
        run_and_merge_commands(out, excluded)
    )
}

/// Returns two command lines. The first repeats this process's command with a new output, and excludes what `out` has. The
/// second merges both outputs.
fn run_and_merge_commands(out: &Path, excluded: &[PathBuf]) -> String {
    let old_out = without_final_slash(out);
    let is_taken = |kind: &str, number: u32| Path::new(&format!("{old_out}-{kind}{number}")).exists();
    let number = (1..u32::MAX).find(|&number| !is_taken("new", number) && !is_taken("all", number)).unwrap_or_default();

    let mut run = repeated_command(number);

    // The new command gets an `--exclude` flag, which overrides the `exclude` of a settings file. So if `excluded` did
    // not come from a flag, the new flag must repeat those paths.
    let mut paths_to_exclude = Vec::new();
    let has_exclude_flag = run.iter().any(|word| word.starts_with("--exclude"));
    if !has_exclude_flag {
        paths_to_exclude.extend(excluded.iter().map(|path| path.display().to_string()));
    }
    paths_to_exclude.push(old_out.clone());
    run.extend(["--exclude".to_owned(), paths_to_exclude.join(",")]);

    let new_out = format!("{old_out}-new{number}");
    let merged_out = format!("{}-all{number}", local_name(&old_out));
    let merge = ["select", &old_out, &new_out, "--out", &merged_out];

    let run_line = shlex::try_join(run.iter().map(String::as_str)).unwrap_or_default();
    let merge_line = shlex::try_join(merge).unwrap_or_default();
    format!("  case2code {run_line}\n  case2code {merge_line}")
}

/// Returns the arguments of this process for a new run. The values of `PLACE_FLAGS` get the suffix `-new{number}`, and
/// secrets are hidden.
fn repeated_command(number: u32) -> Vec<String> {
    let inherited_arguments = INHERITED.get().into_iter().flatten().cloned();

    let mut words: Vec<String> = Vec::new();
    for argument in typed_arguments().chain(inherited_arguments) {
        let word = argument.to_string_lossy();

        // A value comes as `--flag=value`, or as the word after `--flag`.
        let (prefix, value) = split_after_flag(&word);
        let previous_word = words.last().map_or("", String::as_str);
        let flag = prefix.strip_suffix('=').unwrap_or(previous_word);

        let new_word = if may_be_secret(flag, value) {
            format!("{prefix}{HIDDEN_VALUE}")
        } else if PLACE_FLAGS.contains(&flag) {
            format!("{prefix}{}-new{number}", value.trim_end_matches('/'))
        } else {
            word.to_string()
        };
        words.push(new_word);
    }
    words
}

/// Whether the value of a flag must not be printed.
pub fn may_be_secret(flag: &str, value: &str) -> bool {
    value.contains("llm-header ") || value.contains("llm-header=") || flag == "--llm-header" || has_credentials(value)
}

/// Splits `--flag=value` into `--flag=` and `value`. For any other word, the first half is empty.
fn split_after_flag(word: &str) -> (&str, &str) {
    match word.find('=') {
        Some(position) if word.starts_with("--") => word.split_at(position + 1),
        _ => ("", word),
    }
}

fn without_final_slash(out: &Path) -> String {
    out.to_string_lossy().trim_end_matches('/').to_owned()
}

/// Returns a path as it is, and the last segment of a URL. `select` and `assemble` can write only to a local folder.
fn local_name(out: &str) -> &str {
    if out.contains("://") { out.rsplit('/').next().unwrap_or_default() } else { out }
}

/// Whether a value has a URL with a user name or with a query. Both may hold a secret.
fn has_credentials(value: &str) -> bool {
    let mut authorities = value.split("://").skip(1).filter_map(|after_scheme| after_scheme.split('/').next());
    let has_user = authorities.any(|authority| authority.contains('@'));
    let has_query = value.contains("http") && value.contains('?');

    has_user || has_query
}
