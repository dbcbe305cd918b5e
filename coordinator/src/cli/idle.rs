//! Flags that a command accepts without an effect, because it shares a group of settings with others. They are not in its
//! help, and give a warning. `tests/suite/idle_flags.rs` checks that all other flags act.

use clap::{Arg, ArgMatches, Args, Command};
use llm::settings::LlmSettings;
use sandbox::ExecSettings;

/// Only the stage that runs collected functions reads these.
const OF_FUNCTIONS: &str = "mutants stability";
/// Only the stage that writes inputs reads these.
const OF_WRITER: &str = "frugal inputs repair repair-prompt review rounds structured structured-prompt writer";

/// Commands with their idle flags.
const IDLE: [(&str, &[&str]); 8] = [
    ("benchmark", &[OF_FUNCTIONS, "n"]),
    (
        "doctor",
        &[
            OF_FUNCTIONS,
            "sandbox sandbox-programs slots timeout part parts run",
            "cache frugal inputs repair repair-prompt review rounds structured writer",
        ],
    ),
    ("eval", &[OF_FUNCTIONS, OF_WRITER, "resume"]),
    ("make-test", &[OF_FUNCTIONS]),
    ("serve", &[OF_FUNCTIONS]),
    ("solve", &[OF_WRITER, "n"]),
    ("vary", &[OF_FUNCTIONS, "max-output-chars min-mutation-score shown"]),
    ("write-inputs", &["frugal review"]),
];

/// The commands that serve metrics. The others must not open that port: under `kubectl exec`, it is already in use.
const WITH_METRICS: [&str; 7] = ["eval", "run", "serve", "sink", "solve", "submit", "write-inputs"];

pub(super) fn serves_metrics(command: &str) -> bool {
    WITH_METRICS.contains(&command)
}

fn flags_of(command: &str) -> impl Iterator<Item = &'static str> {
    let lists = IDLE.iter().filter(move |(name, _)| *name == command).flat_map(|(_, lists)| *lists);
    lists.flat_map(|list| list.split(' ')).chain((!serves_metrics(command)).then_some("metrics-addr"))
}

/// Takes the idle flags out of the help of each command.
pub(super) fn hide(program: Command) -> Command {
    let metrics = program.get_arguments().find(|flag| flag.get_id() == "metrics_addr").cloned();
    program.mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        let is_idle = |flag: &Arg| flags_of(&name).any(|idle| flag.get_long() == Some(idle));
        // A command's own flag takes the place of a global one.
        let command = command.args(metrics.clone().filter(is_idle));
        command.mut_args(|flag| if is_idle(&flag) { flag.hide(true) } else { flag })
    })
}

/// Warns of the flags that the command ignores, always or beside another flag.
pub(super) fn warn(command: &str, given: &ArgMatches) {
    warn_of(flags_of(command), &format!("in `{command}`"));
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
        match has("run", None) {
            true => warn_of(group::<ExecSettings>(), "with --run, because the workers have their own settings"),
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
