//! The commands with which a refused run gets what it asks for, without paying again for finished work.

use std::path::{Path, PathBuf};

use assemble::AssembleSettings;
use runtime::{
    manifest::Identity,
    settings::{INHERITED, typed_arguments},
};
use serde_json::{Map, Value, json};

use crate::{command::shell_word, identity};

/// The new run needs its own value for each of these.
const PLACES: [&str; 3] = ["--out", "--work-dir", "--run"];
/// The settings that let further functions in.
const OF_SCOPE: [&str; 4] = ["max_functions", "sample", "licenses", "imports"];

/// Advises how to keep the `saved` run, if the new settings change only how samples look or which functions are taken.
pub fn for_settings(
    saved: &Identity,
    now: &Identity,
    samples: &AssembleSettings,
    out: &Path,
    excluded: &[PathBuf],
) -> Option<String> {
    let differs_only_in = |is_free: &dyn Fn(&str) -> bool| {
        let as_saved: Map<_, _> = saved.settings().clone().into_iter().filter(|(name, _)| is_free(name)).collect();
        now.with(as_saved).is_ok_and(|now| saved.ensure_continued_by(&now, "").is_ok())
    };
    if differs_only_in(&|_| false) || saved.is_selection() || saved.is_solved() || saved.is_varied() {
        return None;
    }
    let of_samples = identity::of_samples(samples).ok()?;
    let mut of_samples = Vec::from_iter(Map::from(of_samples).into_iter().map(|(name, _)| name));
    of_samples.push("seed".to_owned());
    let was_strict = saved.settings().get("profile").is_some_and(|profile| profile == "strict");
    if was_strict && samples.profile == runtime::profile::Profile::Reference {
        // That profile needs less than any run has stored.
        of_samples.extend(["mutants", "repair", "review", "writer", "added_inputs"].map(str::to_owned));
    }
    let is_of_samples = |name: &str| of_samples.iter().any(|own| own == name);
    let is_of_scope = |name: &str| OF_SCOPE.contains(&name);
    if !differs_only_in(&|name| is_of_samples(name) || is_of_scope(name)) {
        return None;
    }
    let mut advice = String::new();
    if !differs_only_in(&is_of_scope) {
        advice += &for_other_samples(samples, Some(now.seed).filter(|seed| *seed != saved.seed), out);
    }
    if is_narrower(&json!(saved), &json!(now)) {
        advice +=
            "\n`case2code select` keeps a part of the finished samples, without a model: see its --sample and --where.";
    } else if !differs_only_in(&is_of_samples) {
        advice += &for_new_functions(out, excluded);
    }
    Some(advice)
}

/// Whether the settings `now` leave out functions that the `saved` ones let in.
fn is_narrower(saved: &Value, now: &Value) -> bool {
    let limit = |value: &Value| value.as_f64().unwrap_or(f64::INFINITY);
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let has_lost = |name: &str| list(&saved[name]).iter().any(|entry| !list(&now[name]).contains(entry));
    let takes_any_licence = |settings: &Value| list(&settings["licenses"]).is_empty();
    ["max_functions", "sample"].iter().any(|name| limit(&now[name]) < limit(&saved[name]))
        || has_lost("imports")
        || !takes_any_licence(now) && (takes_any_licence(saved) || has_lost("licenses"))
}

fn for_other_samples(samples: &AssembleSettings, seed: Option<u64>, out: &Path) -> String {
    let old = out.to_string_lossy();
    let old = old.trim_end_matches('/');
    let mut names = (2..u32::MAX).map(|number| format!("{}-{number}", local_name(old)));
    let new = names.find(|name| !Path::new(name).exists()).unwrap_or_default();
    let mut words = ["assemble", old, "--out", &new].map(str::to_owned).to_vec();
    words.extend(seed.map(|seed| format!("--seed={seed}")));
    let defaults = json!(AssembleSettings::default());
    for (name, value) in
        json!(samples).as_object().into_iter().flatten().filter(|(name, value)| defaults[name] != **value)
    {
        words.push(format!("--{}", name.replace('_', "-")));
        match value {
            Value::Bool(_) => {}
            Value::String(text) => words.push(text.clone()),
            Value::Array(texts) => words.push(Vec::from_iter(texts.iter().filter_map(Value::as_str)).join(",")),
            number => words.push(number.to_string()),
        }
    }
    let command = Vec::from_iter(words.iter().map(|word| shell_word(word.as_ref()))).join(" ");
    format!(
        "\nThis makes such samples from the finished functions and their inputs, without a model:\n  case2code {command}\n\
         It needs the run's stages/. Without that, `case2code select` can still change --chat and --format."
    )
}

/// The commands that make the new functions of this process's run, and merge them with those in `out`.
pub fn for_new_functions(out: &Path, excluded: &[PathBuf]) -> String {
    format!(
        "\nTo pay only for the new functions, and to merge them with the finished ones:\n{}\n\
         There, --max-functions counts only new functions. The merge keeps all finished samples, unless you add --where.\n\
         The finished samples keep the licence that they had. If one has changed, start anew.",
        run_and_merge(out, excluded, None)
    )
}

/// The commands that try the `failed` functions of this process's run again. `None` if there are none.
pub fn for_failed(failed: u64, parts: u64, out: &Path, excluded: &[PathBuf]) -> Option<String> {
    // A part knows only its own failures, and all parts need the same --max-functions.
    let (when, limit) = if parts > 1 { (" once all parts are finished", None) } else { ("", Some(failed)) };
    let commands = run_and_merge(out, excluded, limit);
    (failed > 0).then(|| format!("To try the failed functions again{when}, and to merge the samples:\n{commands}"))
}

/// This process's command for what `out` lacks, and the merge of both outputs. `limit` replaces a `--max-functions`.
fn run_and_merge(out: &Path, excluded: &[PathBuf], limit: Option<u64>) -> String {
    let old = out.to_string_lossy();
    let old = old.trim_end_matches('/');
    let is_free =
        |number: &u32| ["new", "all"].iter().all(|kind| !Path::new(&format!("{old}-{kind}{number}")).exists());
    let number = (1..u32::MAX).find(is_free).unwrap_or_default();
    let mut words = Vec::<String>::new();
    for word in typed_arguments().chain(INHERITED.get().into_iter().flatten().cloned()) {
        let word = word.to_string_lossy();
        let (start, value) = word.split_at(word.find('=').filter(|_| word.starts_with("--")).map_or(0, |at| at + 1));
        let flag = start.strip_suffix('=').or(words.last().map(String::as_str)).unwrap_or_default();
        let may_be_secret = word.contains("llm-header ") || flag == "--llm-header" || has_credentials(value);
        words.push(if may_be_secret {
            format!("{start}AS_BEFORE")
        } else if PLACES.contains(&flag) {
            format!("{start}{}-new{number}", value.trim_end_matches('/'))
        } else if let Some(limit) = limit.filter(|_| flag == "--max-functions") {
            format!("{start}{limit}")
        } else {
            word.to_string()
        });
    }
    // A flag would hide those of a settings file.
    let unnamed = excluded.iter().filter(|_| !words.iter().any(|word| word.starts_with("--exclude")));
    let all = Vec::from_iter(unnamed.map(|path| path.display().to_string()).chain([old.to_owned()]));
    words.extend(["--exclude".to_owned(), all.join(",")]);
    let merge = [
        "select".to_owned(),
        old.to_owned(),
        format!("{old}-new{number}"),
        "--out".to_owned(),
        format!("{}-all{number}", local_name(old)),
    ];
    let [run, merge] =
        [&words[..], &merge].map(|words| shlex::try_join(words.iter().map(String::as_str)).unwrap_or_default());
    format!("  case2code {run}\n  case2code {merge}")
}

/// `select` and `assemble` write to a folder.
fn local_name(old: &str) -> &str {
    if old.contains("://") { old.rsplit('/').next().unwrap_or_default() } else { old }
}

fn has_credentials(value: &str) -> bool {
    let mut hosts = value.split("://").skip(1).filter_map(|rest| rest.split('/').next());
    hosts.any(|host| host.contains('@')) || value.contains("http") && value.contains('?')
}
