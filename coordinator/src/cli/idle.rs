//! The idle flags of a command are those that it accepts, but does not read. A release has accepted them, so scripts
//! may still pass them. They are hidden from the help.
//!
//! `tests/suite/idle_flags.rs` checks that all other flags have an effect.

use clap::{Arg, ArgAction, Args, Command};
use sandbox::settings::CheckArgs;
use worker_llm::settings::WriterSettings;

/// Only the stage that runs collected functions reads these flags.
const EXECUTION_FLAGS: &[&str] = &["mutants", "stability"];
/// Only the stage that writes inputs reads these flags.
const WRITER_FLAGS: &[&str] =
    &["frugal", "inputs", "repair", "repair-prompt", "review", "rounds", "structured", "structured-prompt", "writer"];

/// The commands that serve metrics. The others must not open that port: under `kubectl exec`, it is already in use.
const WITH_METRICS: [&str; 8] = ["eval", "retry", "run", "serve", "sink", "solve", "submit", "write-inputs"];

pub(super) fn serves_metrics(command: &str) -> bool {
    WITH_METRICS.contains(&command)
}

/// The long names of the idle flags of a command.
pub(super) fn flags_of(command: &str) -> Vec<&'static str> {
    let lists: &[&[&str]] = match command {
        "benchmark" => &[EXECUTION_FLAGS, &["n"]],
        "doctor" => &[
            EXECUTION_FLAGS,
            &["sandbox", "sandbox-programs", "slots", "timeout", "part", "parts", "run"],
            &["cache", "frugal", "inputs", "repair", "repair-prompt", "review", "rounds", "structured", "writer"],
        ],
        "eval" => &[EXECUTION_FLAGS, WRITER_FLAGS, &["bootstrap", "resume"]],
        "make-test" | "serve" => &[EXECUTION_FLAGS],
        "solve" => &[WRITER_FLAGS, &["n"]],
        "vary" => &[EXECUTION_FLAGS, &["max-output-chars", "min-mutation-score", "shown"]],
        "write-inputs" => &[&["frugal", "review"]],
        _ => &[],
    };

    let mut flags = lists.concat();
    if !serves_metrics(command) {
        flags.push("metrics-addr");
    }
    flags
}

/// Gives each command its idle flags, and hides them.
pub(super) fn accept(program: Command) -> Command {
    // A global flag cannot be hidden in a single command. So such a command gets its own copy of `--metrics-addr`, which
    // takes the place of the global one.
    let metrics_flag = program.get_arguments().find(|flag| flag.get_id() == "metrics_addr").cloned();
    // This command is never run. It only holds the declarations of idle flags, for the commands that lack them.
    let declarations = WriterSettings::augment_args(CheckArgs::augment_args(Command::new("released")))
        .arg(Arg::new("resume").long("resume").action(ArgAction::SetTrue))
        .arg(Arg::new("bootstrap").long("bootstrap").value_name("N"))
        .args(metrics_flag);

    program.mut_subcommands(|command| with_hidden_idle_flags(command, &declarations))
}

/// Hides the idle flags of a command. Those that it does not declare itself are copied from `declarations`.
fn with_hidden_idle_flags(command: Command, declarations: &Command) -> Command {
    let idle_names = flags_of(command.get_name());
    let is_idle = |flag: &Arg| flag.get_long().is_some_and(|name| idle_names.contains(&name));
    let is_declared = |flag: &Arg| command.get_arguments().any(|declared| declared.get_long() == flag.get_long());

    let missing =
        Vec::from_iter(declarations.get_arguments().filter(|flag| is_idle(flag) && !is_declared(flag)).cloned());
    command.args(missing).mut_args(|flag| if is_idle(&flag) { flag.hide(true) } else { flag })
}
