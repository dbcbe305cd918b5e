//! Keeps released flags accepted that a command does not read. They are not in its help.
//! `tests/suite/idle_flags.rs` checks that all other flags act.

use clap::{Arg, ArgAction, Args, Command};
use sandbox::settings::CheckArgs;
use worker_llm::settings::WriterSettings;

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
    ("eval", &[OF_FUNCTIONS, OF_WRITER, "bootstrap resume"]),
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

pub(super) fn flags_of(command: &str) -> impl Iterator<Item = &'static str> {
    let lists = IDLE.iter().filter(move |(name, _)| *name == command).flat_map(|(_, lists)| *lists);
    lists.flat_map(|list| list.split(' ')).chain((!serves_metrics(command)).then_some("metrics-addr"))
}

/// Gives each command its idle flags, and hides them.
pub(super) fn accept(program: Command) -> Command {
    // A command's own flag takes the place of a global one.
    let metrics = program.get_arguments().find(|flag| flag.get_id() == "metrics_addr").cloned();
    let released = WriterSettings::augment_args(CheckArgs::augment_args(Command::new("released")))
        .arg(Arg::new("resume").long("resume").action(ArgAction::SetTrue))
        .arg(Arg::new("bootstrap").long("bootstrap").value_name("N"))
        .args(metrics);
    program.mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        let is_idle = |flag: &Arg| flags_of(&name).any(|idle| flag.get_long() == Some(idle));
        let is_missing = |flag: &Arg| command.get_arguments().all(|own| own.get_long() != flag.get_long());
        let added = Vec::from_iter(released.get_arguments().filter(|flag| is_idle(flag) && is_missing(flag)).cloned());
        command.args(added).mut_args(|flag| if is_idle(&flag) { flag.hide(true) } else { flag })
    })
}
