//! Warns of flags on the command line that have no effect.

use clap::{Arg, ArgMatches, Args, Command};
use llm::settings::LlmSettings;
use sandbox::{ExecSettings, settings::CheckArgs};

use super::idle;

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

/// Warns of those that are on the command line. A settings file and the environment may serve other commands too.
pub(super) fn warn_of(flags: impl IntoIterator<Item = impl AsRef<str>>, circumstance: &str) {
    let words = std::env::args_os().filter_map(|word| word.into_string().ok()).take_while(|word| word != "--");
    let typed: Vec<String> =
        words.filter_map(|word| Some(word.strip_prefix("--")?.split('=').next()?.into())).collect();
    for flag in flags.into_iter().filter(|flag| typed.iter().any(|typed| typed == flag.as_ref())) {
        tracing::warn!("--{} has no effect {circumstance}", flag.as_ref());
    }
}
