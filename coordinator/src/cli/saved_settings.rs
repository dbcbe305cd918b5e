//! The settings that a command takes from the run that it continues. So new defaults do not change a run.

use std::path::{Path, PathBuf};

use assemble::ShownRange;
use clap::{ArgMatches, FromArgMatches};
use evaluate::prompt;
use queue::rabbitmq::BrokerSettings;
use runtime::{
    error::Failure,
    format::MAX_SHARD_SIZE,
    manifest::Identity,
    output_folder::{Command, saved_identity},
};
use serde_json::{Map, Value};

use crate::{
    destination::local_folder,
    legacy::{
        self,
        submit::{CURSOR_FILE, state_folder},
    },
    part::Part,
    restart,
    run::part_job::{PartArgs, work_name},
};

/// The settings of the run that `command` continues, by the names of their flags. Empty for a new run.
///
/// # Errors
/// The run has a newer format. Nothing in its folder has been touched yet.
pub fn of_run(command: &str, given: &ArgMatches) -> Result<Map<String, Value>, Failure> {
    let path = |name: &str| given.try_get_one::<PathBuf>(name).ok().flatten().map(PathBuf::as_path);
    if let ("eval", Some(out)) = (command, path("out")) {
        evaluate::format::check(out)?;
        return Ok(of_evaluation(out, path("prompts_dir")));
    }
    let saved = match (command, path("out"), part_of(command, given)) {
        ("show" | "report", Some(out), _) => saved_identity(out).map(|_| None),
        ("run" | "sink", Some(out), Some((name, part))) => {
            let command = if command == "run" { Command::Run } else { Command::Sink };
            restart::own_identity(out, &local_folder(out, path("work_dir"), &name, part), part, command)
        }
        ("submit", _, Some((name, _))) => {
            let state = state_folder(path("state"), &name);
            Identity::in_file(&state.join(CURSOR_FILE), state.display())
        }
        _ => Ok(None),
    };
    let identity = match saved {
        Ok(Some(identity)) if !identity.is_solved() && !identity.is_selection() && !identity.is_varied() => identity,
        Err(newer @ Failure::Usage(_)) => return Err(newer),
        _ => return Ok(Map::new()), // the command itself reports files that it cannot use
    };
    let mut settings: Map<_, _> = identity.settings().clone().into_iter().filter_map(as_setting).collect();
    if settings.get("profile").is_some_and(|it| it == "strict")
        && settings.get("answer").is_some_and(|it| it == "clean")
        && settings.get("docstrings").is_some_and(|it| it == false)
    {
        settings.remove("answer"); // the profile implies it
    }
    if settings.remove(MAX_SHARD_SIZE).is_some() {
        settings.remove("shard_size"); // the flag would fix the size
    }
    if command == "run" && given.try_get_one("fleet").is_ok_and(|flag| flag == Some(&true)) {
        settings.remove("sandbox"); // the workers have their own
    }
    Ok(settings)
}

/// The template `evaluate` was the default of 0.2.0. It stays so where it has begun, or where the user has replaced it.
fn of_evaluation(out: &Path, prompts: Option<&Path>) -> Map<String, Value> {
    let has = |name| prompts.is_some_and(|folder| folder.join(format!("{name}.jinja")).exists());
    let is_published = match evaluate::format::generation_setting(out, "prompt") {
        Ok(Some(name)) => name == prompt::PUBLISHED,
        _ => has(prompt::PUBLISHED) && !has(prompt::DEFAULT),
    };
    is_published.then(|| ("prompt".to_owned(), prompt::PUBLISHED.into())).into_iter().collect()
}

/// The part of a `run`, a `submit` or a sink, and its name.
pub fn part_of(command: &str, given: &ArgMatches) -> Option<(String, Part)> {
    if command == "run" {
        let part = PartArgs::from_arg_matches(given).ok()?.part().ok()?;
        return Some((work_name(part), part));
    }
    let broker = matches!(command, "submit" | "sink").then(|| BrokerSettings::from_arg_matches(given).ok())??;
    Some((broker.part_name().ok()?, legacy::part_of(&broker).ok()?))
}

/// The range of the run if the user gave only its maximum, as in `--shown 6`. The default minimum may have changed.
pub fn shown_of_run(command: &str, given: &ArgMatches) -> Option<ShownRange> {
    let maximum: usize = given.try_get_raw("shown").ok()??.next()?.to_str()?.parse().ok()?;
    let saved: ShownRange = of_run(command, given).ok()?.get("shown")?.as_str()?.parse().ok()?;
    (saved.max == maximum).then_some(saved)
}

/// The flag and its value for an entry of an identity. Most entries have the name of their flag.
fn as_setting((key, value): (String, Value)) -> Option<(String, Value)> {
    let flag = match key.as_str() {
        "timeout_s" => "timeout",
        "memory_limit_mib" => "memory_limit",
        "answers" => "n",
        "added_inputs" => "inputs",
        "wording_file" => "wording",
        "exclude" | "decontaminate" => return Some((key, value.get("arguments")?.clone())),
        // These describe what a flag named, and are no values of it.
        "inputs" | "python" | "wording" | "version" | "reviewer" | "reader" => return None,
        // They say where the run is.
        "part" | "parts" | "shared_index" => return None,
        "model" if value == "builtin" => return None,
        // Only the user may choose less isolation, or the folder of a socket.
        "sandbox" if value != "docker" && value != "namespace" => return None,
        other => other,
    };
    Some((flag.to_owned(), value))
}
