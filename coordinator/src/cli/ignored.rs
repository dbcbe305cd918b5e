//! Warns of flags and values that have no effect.

use clap::ArgMatches;
use llm::settings::{LlmSettings, ServerSettings};
use runtime::settings::{flags_of, is_set};
use sandbox::{
    ExecSettings,
    settings::{CheckArgs, ExecOutput},
};

use super::{idle, prompt_files};
use crate::{command::StayArgs, run::fleet::args::FleetArgs};
pub(super) use runtime::settings::warn_of;

/// A flag with a value, and the flags that it overrides.
const OVERRIDES: [(&str, &str, &[&str]); 8] = [
    (
        "profile",
        "reference",
        &[
            "shown",
            "min-mutation-score",
            "max-output-chars",
            "mutants",
            "repair",
            "inputs",
            "frugal",
            "review",
            "reviewer",
            "reader",
        ],
    ),
    ("collect", "reference", &["max-code-chars", "min-lines"]),
    ("format", "reference", &["legacy-columns"]),
    ("review", "off", &["reviewer", "reader"]),
    (
        "writer",
        "builtin",
        &["review", "frugal", "prompt", "structured", "structured-prompt", "repair", "repair-prompt", "rounds"],
    ),
    ("writer", "openai", &["frugal"]),
    ("mutants", "0", &["min-mutation-score"]),
    ("variants", "0", &["distractors"]),
];

fn warn_of_overridden(command: &str, given: &ArgMatches) {
    let values = |flag: &str| given.try_get_raw(&flag.replace('-', "_")).ok().flatten().into_iter().flatten();
    let has = |flag: &str, value: &str| values(flag).any(|own| own == value);
    // A flag that switches something off agrees with its override.
    let is_on = |flag: &&&str| is_set(flag) && !has(flag, "0") && !has(flag, "off");
    for (cause, value, flags) in OVERRIDES.into_iter().filter(|(cause, value, _)| has(cause, value)) {
        for flag in flags.iter().filter(is_on).filter(|flag| idle::flags_of(command).all(|idle| idle != **flag)) {
            tracing::warn!("--{flag} has no effect with --{cause} {value}");
        }
    }
    for rule in values("skip-filters").filter(|_| is_set("skip-filters")) {
        if rule == "context_too_long" {
            tracing::warn!("--skip-filters context_too_long has no effect; give it to --without-screens");
        } else if has("profile", "reference") && rule != "nothing_returned" && rule != "prompt_too_long" {
            tracing::warn!(
                "--skip-filters {} has no effect, because the reference profile lacks that rule",
                rule.display()
            );
        }
    }
    for name in values("licenses").map(|name| name.to_string_lossy()) {
        if let Some(nearest) = collect::unknown_license(&name) {
            tracing::warn!("--licenses {name} is no SPDX id, so it matches only a column with that very text{nearest}");
        }
    }
}

/// Warns of the flags that the command ignores, always or beside another flag.
pub(super) fn warn(command: &str, given: &ArgMatches) {
    warn_of(idle::flags_of(command), &format!("in `{command}`"));
    let has = |id: &str, value: Option<&str>| {
        let raw = given.try_get_raw(id).ok().flatten().and_then(|mut values| values.next());
        raw.is_some_and(|raw| value.is_none_or(|value| raw == value))
    };
    warn_of_overridden(command, given);
    prompt_files::warn(command, given);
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
