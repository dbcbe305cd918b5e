//! Warns of flags and values that have no effect.

use std::ffi::OsStr;

use clap::ArgMatches;
use llm::settings::{LlmSettings, ServerSettings};
use runtime::settings::{flags_of, is_set};
use sandbox::{
    ExecSettings,
    settings::{CheckArgs, ExecOutput},
};

use super::prompt_files;
use crate::{command::StayArgs, run::fleet::args::FleetArgs};
pub(super) use runtime::settings::warn_of;

/// With `--FLAG VALUE`, the `overridden` flags have no effect.
struct FlagOverride {
    flag: &'static str,
    value: &'static str,
    overridden: &'static [&'static str],
}

const OVERRIDES: [FlagOverride; 7] = [
    FlagOverride {
        flag: "profile",
        value: "reference",
        overridden: &[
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
    },
    FlagOverride { flag: "collect", value: "reference", overridden: &["max-code-chars", "min-lines"] },
    FlagOverride { flag: "review", value: "off", overridden: &["reviewer", "reader"] },
    FlagOverride {
        flag: "writer",
        value: "builtin",
        overridden: &[
            "review",
            "frugal",
            "prompt",
            "structured",
            "structured-prompt",
            "repair",
            "repair-prompt",
            "rounds",
        ],
    },
    FlagOverride { flag: "writer", value: "openai", overridden: &["frugal"] },
    FlagOverride { flag: "mutants", value: "0", overridden: &["min-mutation-score"] },
    FlagOverride { flag: "variants", value: "0", overridden: &["distractors"] },
];

/// Warns of the flags that the command ignores because of its other flags.
pub(super) fn warn(command: &str, given: &ArgMatches) {
    warn_of_overridden(given);
    warn_of_skipped_filters(given);
    warn_of_unknown_licenses(given);
    prompt_files::warn(command, given);
    warn_of_flags_for_no_model(command, given);

    if matches!(command, "run" | "retry") {
        warn_of_fleet_flags(given);
    }
    if matches!(command, "benchmark" | "eval") && !has_any_value(given, "max-cost") {
        warn_of(["price"], &format!("in `{command}` without --max-cost"));
    }
    if ["namespace", "process", "none"].iter().any(|backend| has_value(given, "sandbox", backend)) {
        warn_of(["runtime", "sandbox-image"], "outside the sandbox `docker`");
    }
    if matches!(command, "eval" | "serve" | "solve") {
        warn_of_runner_flags(given);
    }
}

fn warn_of_overridden(given: &ArgMatches) {
    for FlagOverride { flag: cause, value, overridden } in OVERRIDES {
        if !has_value(given, cause, value) {
            continue;
        }

        for flag in overridden {
            // A flag that switches something off agrees with its override, and needs no warning.
            let switches_off = has_value(given, flag, "0") || has_value(given, flag, "off");
            if is_set(flag) && !switches_off {
                tracing::warn!("--{flag} has no effect with --{cause} {value}");
            }
        }
    }
}

/// Warns of values of `--skip-filters` that name a check which would not be applied anyway.
fn warn_of_skipped_filters(given: &ArgMatches) {
    if !is_set("skip-filters") {
        return;
    }

    for rule in values_of(given, "skip-filters") {
        let is_rule_of_reference = rule == "nothing_returned" || rule == "prompt_too_long";
        if has_value(given, "profile", "reference") && !is_rule_of_reference {
            tracing::warn!(
                "--skip-filters {} has no effect, because the reference profile lacks that rule",
                rule.display()
            );
        }
    }
}

fn warn_of_unknown_licenses(given: &ArgMatches) {
    for name in values_of(given, "licenses").map(OsStr::to_string_lossy) {
        if let Some(nearest) = collect::unknown_license(&name) {
            tracing::warn!("--licenses {name} is no SPDX id, so it matches only a column with that very text{nearest}");
        }
    }
}

/// Warns of the flags for a model if the command calls no model.
fn warn_of_flags_for_no_model(command: &str, given: &ArgMatches) {
    if has_any_value(given, "completions") {
        // `--model` still names the author of the answers.
        let flags = flags_of::<LlmSettings>().into_iter().filter(|flag| flag != "model");
        warn_of(flags.chain(["prompt", "prompts-dir"].map(str::to_owned)), "with --completions");
    }
    if matches!(command, "run" | "write-inputs") && has_value(given, "writer", "builtin") {
        warn_of(flags_of::<LlmSettings>(), "with --writer builtin");
    }
}

/// Some flags of `run` are only for a fleet, and others only for a single process.
fn warn_of_fleet_flags(given: &ArgMatches) {
    if has_value(given, "fleet", "true") {
        warn_of(flags_of_workers(), "with --fleet; give it to the workers");
    } else {
        warn_of([flags_of::<FleetArgs>(), flags_of::<StayArgs>()].concat(), "without --fleet");
    }
}

/// The flags that describe servers and sandboxes. In a fleet, each worker has its own. The sandbox flags that change the
/// output are not among them, because the run sends these to its workers.
fn flags_of_workers() -> Vec<String> {
    let output_flags = flags_of::<ExecOutput>();
    let sandbox_flags = flags_of::<ExecSettings>().into_iter().filter(|flag| !output_flags.contains(flag));
    sandbox_flags.chain(flags_of::<ServerSettings>()).collect()
}

/// To score answers, a command executes them either on the workers of `--run` or in its own sandboxes. This warns about
/// sandbox flags in the first case, and about broker flags in the second.
fn warn_of_runner_flags(given: &ArgMatches) {
    if has_any_value(given, "run") {
        let sandbox_flags = [flags_of::<ExecSettings>(), flags_of::<CheckArgs>()].concat();
        warn_of(sandbox_flags, "with --run, because the workers have their own settings");
    } else {
        warn_of(["amqp-url", "part", "parts", "programs-in-flight", "startup-wait"], "without --run");
    }
}

/// The values of a flag, which may be its defaults. There are none if the command lacks the flag.
fn values_of<'a>(given: &'a ArgMatches, flag: &str) -> impl Iterator<Item = &'a OsStr> + use<'a> {
    let id = flag.replace('-', "_");
    given.try_get_raw(&id).ok().flatten().unwrap_or_default()
}

fn has_value(given: &ArgMatches, flag: &str, wanted: &str) -> bool {
    values_of(given, flag).any(|value| value == wanted)
}

fn has_any_value(given: &ArgMatches, flag: &str) -> bool {
    values_of(given, flag).next().is_some()
}
