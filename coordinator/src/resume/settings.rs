//! The settings that a command takes from the run that it continues. So new defaults do not change a run.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::{Path, PathBuf},
};

use clap::{ArgMatches, FromArgMatches};
use dataset::assemble::ShownRange;
use queue::rabbitmq::BrokerSettings;
use runtime::{error::Failure, format::ensure_readable, saved_state::read_json};
use serde_json::{Map, Value};

use super::saved::{format_of, implied_settings};
use crate::{destination::local_folder, identity::to_map, part::Part, run, submit::state_folder};

/// The settings of the run that `command` continues, by the names of their flags. Empty for a new run.
///
/// # Errors
/// The run has a newer format. Nothing in its folder has been touched yet.
pub fn of_run(command: &str, given: &ArgMatches) -> Result<Map<String, Value>, Failure> {
    let path = |name: &str| given.try_get_one::<PathBuf>(name).ok().flatten().map(PathBuf::as_path);
    let folder = match (command, path("out"), part_of(command, given)) {
        ("show" | "report", Some(out), _) => out.to_owned(),
        ("run", Some(out), _) => local_folder(out, path("work_dir"), run::WORK_NAME, Part::WHOLE),
        ("sink", Some(out), Some((name, part))) => local_folder(out, path("work_dir"), &name, part),
        ("submit", _, Some((name, _))) => state_folder(path("state"), &name),
        _ => return Ok(Map::new()),
    };
    // The command itself reports files that cannot be read.
    let read = |name: &str| read_json::<Value>(&folder.join(name)).ok().flatten();
    let identity = match read(if command == "submit" { "cursor.json" } else { "run.json" }) {
        Some(mut file) => file.get_mut("identity").map(Value::take),
        None => match identity_in_state(&folder) {
            Some(identity) if command == "sink" => {
                ensure_readable(format_of(&identity), folder.display())?;
                read(".state/sink.json")
            }
            identity => identity,
        },
    };
    let Some(identity) = identity else { return Ok(Map::new()) };
    ensure_readable(format_of(&identity), folder.display())?;
    if matches!(command, "show" | "report") {
        return Ok(Map::new());
    }
    let mut settings = implied_settings(&identity);
    settings.extend(to_map(identity).into_iter().filter_map(as_setting));
    if settings.get("profile").is_some_and(|it| it == "strict")
        && settings.get("answer").is_some_and(|it| it == "no-comments")
    {
        settings.remove("answer"); // the profile implies it
    }
    Ok(settings)
}

/// The part of a `submit` or a sink, and its name.
pub fn part_of(command: &str, given: &ArgMatches) -> Option<(String, Part)> {
    let broker = matches!(command, "submit" | "sink").then(|| BrokerSettings::from_arg_matches(given).ok())??;
    Some((broker.part_name().ok()?, Part::of(&broker).ok()?))
}

/// `--shown 6` meant `3..6` in format 1. Returns the range of the run if the user gave only its maximum.
pub fn shown_of_run(command: &str, given: &ArgMatches) -> Option<ShownRange> {
    let maximum: usize = given.try_get_raw("shown").ok()??.next()?.to_str()?.parse().ok()?;
    let saved: ShownRange = of_run(command, given).ok()?.get("shown")?.as_str()?.parse().ok()?;
    (saved.max == maximum).then_some(saved)
}

fn identity_in_state(out: &Path) -> Option<Value> {
    let line = BufReader::new(File::open(out.join(".state/run.jsonl")).ok()?).lines().next()?.ok()?;
    serde_json::from_str::<Value>(&line).ok()?.pointer_mut("/open/identity").map(Value::take)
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
        "inputs" | "python" | "wording" | "version" => return None,
        // They say where the run is.
        "part" | "parts" => return None,
        "model" if value == "builtin" => return None,
        // Only the user may choose less isolation, or the folder of a socket.
        "sandbox" if value != "docker" && value != "namespace" => return None,
        other => other,
    };
    Some((flag.to_owned(), value))
}
