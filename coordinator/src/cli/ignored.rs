//! Warns of flags on the command line that have no effect.

use clap::{Arg, ArgMatches, Args, Command};
use llm::settings::LlmSettings;
pub(super) use runtime::settings::warn_of;
use sandbox::{ExecSettings, settings::CheckArgs};

use super::idle;

/// The flags that describe servers and sandboxes.
const OF_STANDING_WORKERS: [&str; 13] = [
    "cache",
    "concurrency",
    "llm-connect-timeout",
    "llm-first-byte-timeout",
    "llm-header",
    "llm-timeout",
    "llm-url",
    "python",
    "runtime",
    "sandbox",
    "sandbox-image",
    "sandbox-programs",
    "slots",
];

/// Warns of the flags that the command ignores, always or beside another flag.
pub(super) fn warn(command: &str, given: &ArgMatches) {
    warn_of(idle::flags_of(command), &format!("in `{command}`"));
    let has = |id: &str, value: Option<&str>| {
        let raw = given.try_get_raw(id).ok().flatten().and_then(|mut values| values.next());
        raw.is_some_and(|raw| value.is_none_or(|value| raw == value))
    };
    if has("completions", None) {
        let flags = group::<LlmSettings>().into_iter().filter(|flag| flag != "model");
        warn_of(flags.chain(["prompt", "prompts-dir"].map(str::to_owned)), "with --completions");
    }
    if matches!(command, "run" | "write-inputs") && has("writer", Some("builtin")) {
        warn_of(group::<LlmSettings>(), "with --writer builtin");
    }
    match (command, has("fleet", Some("true"))) {
        ("run", true) => warn_of(OF_STANDING_WORKERS, "with --fleet; give it to the workers"),
        ("run", false) => warn_of(["amqp-url", "run", "startup-wait", "stay"], "without --fleet"),
        _ => {}
    }
    if matches!(command, "benchmark" | "eval") && !has("max_cost", None) {
        warn_of(["price"], &format!("in `{command}` without --max-cost"));
    }
    if ["namespace", "process", "none"].iter().any(|kind| has("sandbox", Some(kind))) {
        warn_of(["runtime", "sandbox-image"], "outside the sandbox `docker`");
    }
    if matches!(command, "eval" | "serve" | "solve") {
        let of_workers = [group::<ExecSettings>(), group::<CheckArgs>()].concat();
        match has("run", None) {
            true => warn_of(of_workers, "with --run, because the workers have their own settings"),
            false => warn_of(["amqp-url", "part", "parts", "programs-in-flight", "startup-wait"], "without --run"),
        }
    }
}

/// The flags of a group of settings.
fn group<T: Args>() -> Vec<String> {
    let command = T::augment_args(Command::new("group"));
    command.get_arguments().filter_map(Arg::get_long).map(str::to_owned).collect()
}
