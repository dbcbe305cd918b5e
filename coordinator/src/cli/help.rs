//! Arranges the help texts. `--help` lists every option, in groups. `-h` shows the common ones.

use clap::{Arg, Command};

/// Options that `-h` shows, with a text that fits on a line.
const COMMON: [(&str, &str); 20] = [
    ("raw", "Python files, notebooks or tables, or folders of them; also hf://, s3:// and gs://"),
    ("config", "Settings file (TOML)"),
    ("out", "Output folder; the same command continues a stopped run"),
    ("dry_run", "Estimate requests, tokens and cost; send nothing"),
    ("seed", "Seed for all random choices"),
    ("max_functions", "Stop after this many collected functions"),
    ("writer", "Who writes the inputs"),
    ("review", "Whether the model reviews the samples"),
    ("llm_url", "URL of the LLM server"),
    ("model", "Name of the model"),
    ("reviewer", "Flags of another model for reviews"),
    ("batch", "Use the batch API, at half the price"),
    ("cache", "Folder that keeps the model's answers"),
    ("price", "Price of a million prompt and completion tokens"),
    ("max_cost", "Stop at this cost"),
    ("sandbox", "How programs are isolated"),
    ("timeout", "CPU seconds for one call"),
    ("profile", "Rules for samples: our own, or the published ones"),
    ("format", "Format of the output"),
    ("task", "Kinds of samples"),
];

/// Options that `-h` also shows, with their whole text, except for `run`.
const COMMON_ELSEWHERE: [&str; 17] = [
    "episodes",
    "size",
    "hide_rules",
    "rules",
    "distractors",
    "address",
    "amqp_url",
    "attempts",
    "completions",
    "explain",
    "imports",
    "k",
    "pass_rate",
    "rejected",
    "requests",
    "run",
    "slots",
];

/// For a command with at most this many options, `-h` shows all.
const FEW_OPTIONS: usize = 10;

/// An option is in the group that its settings struct names, or else in that of the struct before it. These options
/// belong to no such struct, and would end up in a group that has nothing to do with them.
const GROUPS: [(&str, &[&str]); 2] = [
    ("General", &["config", "metrics_addr", "seed"]),
    (
        "Input and output",
        &["completions", "data", "dry_run", "no_stages", "out", "rejected", "requests", "shard_size", "work_dir"],
    ),
];

/// Settings of the writer that `eval` and `solve` do not use.
const NOT_FOR_EVAL: [&str; 8] =
    ["writer", "review", "structured", "structured_prompt", "rounds", "repair", "repair_prompt", "inputs"];

pub(super) const WITHOUT_EFFECT: &str = "Accepted, but without effect here";

/// Groups the options of all commands, shortens `-h`, and adapts the settings of the writer for `eval`.
pub(super) fn shorten(command: Command) -> Command {
    let prompt = "`code-block` adds to the item's prompt what the answer must look like, and `evaluate` does so in the \
                  published wording. `plain` is the item's prompt alone, for models that were tuned on such prompts";
    // A trial costs money, so OPENAI_BASE_URL, which may be meant for other programs, does not start one.
    let command = command.mut_subcommand("doctor", |doctor| doctor.mut_arg("llm_url", |url| url.env(None::<&str>)));
    let command = command.mut_args(group).mut_args(shorten_option).mut_subcommands(shorten_command);
    // A variant shows as many examples as it takes to rule out the others.
    let idle = |option: Arg| option.help_heading(WITHOUT_EFFECT);
    let command = command.mut_subcommand("vary", |it| it.mut_arg("shown", idle).mut_arg("max_output_chars", idle));
    let command = command.mut_subcommand("benchmark", |it| it.mut_arg("max_tokens", for_answers));
    command.mut_subcommand("solve", adapt_solve).mut_subcommand("eval", |eval| {
        eval.mut_arg("prompt", |arg| arg.default_value(evaluate::prompt::DEFAULT).help(prompt)).mut_args(group_for_eval)
    })
}

/// Attempts must differ from each other, and need room for reasoning.
fn adapt_solve(solve: Command) -> Command {
    let prompt = "`plain` is the sample's prompt alone. A template in --prompts-dir can add to it";
    let without_effect = |option: Arg| option.help_heading(WITHOUT_EFFECT).hide_short_help(true);
    solve
        .mut_arg("prompt", |arg| arg.default_value("plain").help(prompt))
        .mut_arg("temperature", |arg| arg.default_value("0.8"))
        .mut_arg("max_tokens", for_answers)
        .mut_args(group_for_eval)
        .mut_arg("n", without_effect)
        .mut_arg("frugal", without_effect)
}

fn for_answers(max_tokens: Arg) -> Arg {
    max_tokens.default_value("4096").help("Maximum number of tokens in one answer")
}

fn shorten_command(command: Command) -> Command {
    let command = command.mut_args(group);
    if command.get_arguments().count() <= FEW_OPTIONS {
        return command;
    }
    let is_run = command.get_name() == "run";
    let command = command.after_help("`--help` lists all options.");
    command.after_long_help("docs/providers.md explains environment variables and settings files.").mut_args(|option| {
        let name = option.get_id().as_str();
        let is_needed = option.is_positional() || option.is_required_set() || name == "out";
        if !is_run && (is_needed || COMMON_ELSEWHERE.contains(&name)) { option } else { shorten_option(option) }
    })
}

fn group(option: Arg) -> Arg {
    let option = option.hide(false);
    match GROUPS.iter().find(|(_, names)| names.contains(&option.get_id().as_str())) {
        Some((heading, _)) if !option.is_positional() => option.help_heading(*heading),
        _ => option,
    }
}

fn group_for_eval(option: Arg) -> Arg {
    if NOT_FOR_EVAL.contains(&option.get_id().as_str()) {
        option.help_heading(WITHOUT_EFFECT).hide_short_help(true)
    } else if option.get_help_heading() == Some("Writing inputs") {
        option.help_heading("Asking a model")
    } else {
        option
    }
}

fn shorten_option(option: Arg) -> Arg {
    let name = option.get_id().as_str();
    let Some((_, short)) = COMMON.iter().find(|(common, _)| *common == name) else {
        return option.hide_short_help(true);
    };
    let long = option.get_long_help().or(option.get_help()).cloned().unwrap_or_default();
    option.help(*short).long_help(long)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::{super::Cli, shorten};

    /// The options that have an entry of their own. Descriptions, which may name others, are indented further.
    fn listed(help: &str) -> Vec<&str> {
        help.lines().filter_map(|line| line.get(6..)?.strip_prefix("--")?.split([' ', '[']).next()).collect()
    }

    #[test]
    fn long_help_lists_every_option_and_short_help_few() {
        let mut program = shorten(Cli::command());
        program.build();
        for command in program.get_subcommands_mut() {
            let (long, short) = (command.render_long_help().to_string(), command.render_help().to_string());
            for option in command.get_arguments().filter_map(clap::Arg::get_long) {
                assert!(listed(&long).contains(&option), "`{command} --help` lacks --{option}");
            }
            let without_group = command.get_arguments().filter(|option| option.get_help_heading().is_none());
            assert!(without_group.count() <= 15, "{long}");
            assert!(listed(&short).len() <= 22, "{short}");
        }
    }
}
