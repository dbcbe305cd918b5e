//! The settings that a command takes from the run that it continues, so that new defaults do not change a run.
//!
//! This module finds the identity that a run has stored, and turns it back into flags.

use std::path::{Path, PathBuf};

use assemble::{AssembleSettings, ShownRange, Task};
use clap::{ArgMatches, FromArgMatches};
use dataset::output::counts::has_task;
use runtime::{error::Failure, format::MAX_SHARD_SIZE, manifest::Identity, output_folder::saved_identity};
use serde_json::{Map, Value};
use store::{destination::folder_of_run, restart};

use crate::{
    compat,
    run::{part_job::PartArgs, retry_args::folder_of_retry},
};

/// The settings of the run that `command` continues, by the names of their flags. Empty for a new run.
///
/// # Errors
/// The run has a newer format, or `retry` cannot read it. Nothing in its folder has been touched yet.
pub fn of_run(command: &str, given: &ArgMatches) -> Result<Map<String, Value>, Failure> {
    if command == "eval"
        && let Some(out) = path_of(given, "out")
    {
        evaluate::format::check(out)?;
        return Ok(compat::evaluation_prompt::settings(out, path_of(given, "prompts_dir")));
    }

    let identity = match identity_to_continue(command, given) {
        Ok(Some(identity)) => identity,
        Err(newer_format @ Failure::Usage(_)) => return Err(newer_format),
        // `retry` downloads the run again later. If only that download worked, it would run with default settings.
        Err(failure) if command == "retry" => return Err(failure),
        // The command itself reports files that it cannot use.
        Ok(None) | Err(_) => return Ok(Map::new()),
    };
    // The output of `solve`, `select` or `vary` is no run, so it has no settings to pass on.
    if identity.is_solved() || identity.is_selection() || identity.is_varied() {
        return Ok(Map::new());
    }

    let mut settings: Map<_, _> = identity.settings().clone().into_iter().filter_map(as_setting).collect();
    compat::retired_flags::remove(&mut settings);

    // A run stores `answer` even if the user gave none. The default must not come back as if it were a flag.
    if is_answer_implied(&settings) {
        settings.remove("answer");
    }

    // The same goes for `--review off` in a run without inductions.
    if !has_task(&identity, Task::Induction) && !compat::run_settings::treats_all_tasks_alike(&identity) {
        settings.remove("review");
    }

    // If the shards of the run grow, the flag `--shard-size` must not be given, because it would fix their size.
    let shards_grow = settings.remove(MAX_SHARD_SIZE).is_some();
    if shards_grow {
        settings.remove("shard_size");
    }

    // The workers of a fleet choose their own sandboxes.
    if matches!(command, "run" | "retry") && given.try_get_one("fleet").is_ok_and(|flag| flag == Some(&true)) {
        settings.remove("sandbox");
    }
    Ok(settings)
}

/// Gives `vary` those settings of its saved output which flags cannot carry.
pub fn complete_vary(samples: &mut AssembleSettings, given: &ArgMatches) {
    if let Some(out) = path_of(given, "out")
        && let Ok(Some(saved)) = saved_identity(out)
    {
        compat::retired_flags::restore_vary(&saved, samples);
    }
}

/// The run's range of shown examples, if the user gave only its maximum, as in `--shown 6`. The default minimum may have
/// changed since the run began, and must not count as another setting.
pub fn shown_of_run(given: &ArgMatches) -> Option<ShownRange> {
    let given_text = given.get_raw("shown")?.next()?.to_str()?;
    let maximum: usize = given_text.parse().ok()?;

    let run = identity_to_continue("run", given).ok()??;
    let saved: ShownRange = run.settings().get("shown")?.as_str()?.parse().ok()?;
    if saved.max == maximum { Some(saved) } else { None }
}

/// The identity of the work that `command` continues, if there is any.
fn identity_to_continue(command: &str, given: &ArgMatches) -> Result<Option<Identity>, Failure> {
    let out = path_of(given, "out");

    match command {
        // These commands take no settings. The identity is read only to refuse a newer format.
        "show" | "report" if let Some(out) = out => saved_identity(out).map(|_| None),
        "run" => {
            // The command itself reports wrong flags.
            let part = PartArgs::from_arg_matches(given).ok().and_then(|args| args.part().ok());
            let (Some(out), Some(part)) = (out, part) else { return Ok(None) };

            restart::own_identity(out, &folder_of_run(out, path_of(given, "work_dir"), part), part)
        }
        "retry" if let (Some(from), Some(out)) = (path_of(given, "failed_run"), out) => {
            match saved_identity(&folder_of_retry(out, path_of(given, "work_dir")))? {
                Some(of_begun_retry) => Ok(Some(of_begun_retry)),
                None => saved_identity(&remote::local_path(from, remote::Needed::Samples)?),
            }
        }
        _ => Ok(None),
    }
}

fn path_of<'a>(given: &'a ArgMatches, id: &str) -> Option<&'a Path> {
    given.try_get_one::<PathBuf>(id).ok().flatten().map(PathBuf::as_path)
}

/// Whether `--answer` has the value that the strict profile gives it anyway.
fn is_answer_implied(settings: &Map<String, Value>) -> bool {
    let has = |name: &str, value: Value| settings.get(name) == Some(&value);
    has("profile", "strict".into()) && has("answer", "clean".into()) && has("docstrings", false.into())
}

/// Turns an entry of an identity into a flag and its value. Most entries have the name of their flag. Returns `None` for
/// an entry that must not become a flag.
fn as_setting((key, value): (String, Value)) -> Option<(String, Value)> {
    let flag = match key.as_str() {
        "timeout_s" => "timeout",
        "memory_limit_mib" => "memory_limit",
        "answers" => "n",
        "added_inputs" => "inputs",
        "wording_file" => "wording",
        // These entries are objects. Their field `arguments` has the values of the flag.
        "exclude" | "decontaminate" => return Some((key, value.get("arguments")?.clone())),
        // These keys are also names of flags, but their values are not valid for those flags. For example, `python`
        // stores a version, while the flag takes a program.
        "inputs" | "python" | "wording" | "version" | "reviewer" | "reader" => return None,
        // These entries say where the run is stored.
        "part" | "parts" | "shared_index" => return None,
        // `--writer builtin` stores this in place of the name of a model.
        "model" if value == "builtin" => return None,
        // Only `docker` and `namespace` are taken from the saved run. The user must choose any other sandbox
        // explicitly, because it has less isolation or needs the folder of a socket.
        "sandbox" if value != "docker" && value != "namespace" => return None,
        other => other,
    };
    Some((flag.to_owned(), value))
}
