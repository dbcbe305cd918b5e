//! Warns of flags on the command line that have no effect.

use clap::ArgMatches;
use llm::settings::{LlmSettings, ServerSettings};
use runtime::settings::flags_of;
use sandbox::{
    ExecSettings,
    settings::{CheckArgs, ExecOutput},
};

use super::idle;
use crate::{command::StayArgs, run::fleet::args::FleetArgs};
pub(super) use runtime::settings::warn_of;

/// Warns of the flags that the command ignores, always or beside another flag.
pub(super) fn warn(command: &str, given: &ArgMatches) {
    warn_of(idle::flags_of(command), &format!("in `{command}`"));
    let has = |id: &str, value: Option<&str>| {
        let raw = given.try_get_raw(id).ok().flatten().and_then(|mut values| values.next());
        raw.is_some_and(|raw| value.is_none_or(|value| raw == value))
    };
    if has("completions", None) {
        let flags = flags_of::<LlmSettings>().into_iter().filter(|flag| flag != "model");
        warn_of(flags.chain(["prompt", "prompts-dir"].map(str::to_owned)), "with --completions");
    }
    if matches!(command, "run" | "write-inputs") && has("writer", Some("builtin")) {
        warn_of(flags_of::<LlmSettings>(), "with --writer builtin");
    }
    match (command, has("fleet", Some("true"))) {
        ("run", true) => warn_of(of_standing_workers(), "with --fleet; give it to the workers"),
        ("run", false) => warn_of([flags_of::<FleetArgs>(), flags_of::<StayArgs>()].concat(), "without --fleet"),
        _ => {}
    }
    if matches!(command, "benchmark" | "eval") && !has("max_cost", None) {
        warn_of(["price"], &format!("in `{command}` without --max-cost"));
    }
    if ["namespace", "process", "none"].iter().any(|kind| has("sandbox", Some(kind))) {
        warn_of(["runtime", "sandbox-image"], "outside the sandbox `docker`");
    }
    if matches!(command, "eval" | "serve" | "solve") {
        let of_workers = [flags_of::<ExecSettings>(), flags_of::<CheckArgs>()].concat();
        match has("run", None) {
            true => warn_of(of_workers, "with --run, because the workers have their own settings"),
            false => warn_of(["amqp-url", "part", "parts", "programs-in-flight", "startup-wait"], "without --run"),
        }
    }
}

/// The flags that describe servers and sandboxes.
fn of_standing_workers() -> Vec<String> {
    let planned = flags_of::<ExecOutput>();
    let of_sandboxes = flags_of::<ExecSettings>().into_iter().filter(|flag| !planned.contains(flag));
    of_sandboxes.chain(flags_of::<ServerSettings>()).collect()
}
