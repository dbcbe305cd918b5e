//! Arranges the help texts. `--help` lists every option, in groups. `-h` shows an example and only the commonly used
//! options.

use clap::{Arg, Command};

/// What `-h` shows for one command.
struct CommandHelp {
    name: &'static str,
    /// The arguments of its example.
    example: &'static str,
    /// The options that `-h` shows besides the required ones.
    common: &'static [&'static str],
}

/// The commands that are listed under one heading.
struct HelpSection {
    heading: &'static str,
    commands: &'static [CommandHelp],
}

/// All visible commands, in the order of the help.
const SECTIONS: [HelpSection; 4] = [
    HelpSection { heading: "Making samples", commands: MAKING_SAMPLES },
    HelpSection { heading: "Training and scoring", commands: TRAINING_AND_SCORING },
    HelpSection { heading: "Inspecting and managing runs", commands: MANAGING_RUNS },
    HelpSection { heading: "Single stages", commands: SINGLE_STAGES },
];

const MAKING_SAMPLES: &[CommandHelp] = &[
    CommandHelp {
        name: "run",
        example: "corpus/ --llm-url http://localhost:8000/v1 --out OUT",
        common: &["dry-run", "max-samples", "sample", "exclude", "llm-url", "model", "cache", "task", "chat"],
    },
    CommandHelp {
        name: "retry",
        example: "OUT --llm-url http://localhost:8000/v1 --out NEW",
        common: &["llm-url", "model", "max-tokens", "reviewer", "cache", "price", "fleet"],
    },
    CommandHelp { name: "view", example: "OUT", common: &["where", "port"] },
    CommandHelp {
        name: "select",
        example: "OUT1 OUT2 --where 'lines>4' --out TRAIN",
        common: &["where", "exclude", "max-samples", "max-per-behaviour", "chat", "format"],
    },
    CommandHelp {
        name: "doctor",
        example: "--llm-url http://localhost:8000/v1",
        common: &["llm-url", "model", "python", "amqp-url"],
    },
    CommandHelp {
        name: "vary",
        example: "--n 1000 --out OUT",
        common: &["size", "hide-rules", "rules", "distractors", "seed", "chat", "format", "sandbox"],
    },
];

const TRAINING_AND_SCORING: &[CommandHelp] = &[
    CommandHelp {
        name: "serve",
        example: "--address 127.0.0.1:8080",
        common: &["address", "token", "curriculum", "episode-log", "imports", "sandbox", "slots", "run"],
    },
    CommandHelp { name: "export", example: "OUT --for verl --out FILES", common: &[] },
    CommandHelp {
        name: "make-episodes",
        example: "episodes.jsonl --from OUT",
        common: &["examples", "calls", "checks", "names"],
    },
    CommandHelp {
        name: "benchmark",
        example: "--llm-url http://localhost:8000/v1 --out SCORES",
        common: &["llm-url", "model", "size", "episodes", "rules", "attempts", "max-tokens"],
    },
    CommandHelp {
        name: "eval",
        example: "--data test.jsonl --llm-url http://localhost:8000/v1 --out SCORES",
        common: &["llm-url", "model", "completions", "n", "max-tokens"],
    },
    CommandHelp { name: "compare", example: "OUT1 OUT2", common: &["json"] },
    CommandHelp { name: "make-test", example: "test.jsonl --from OUT", common: &["n", "held-out", "seed"] },
    CommandHelp {
        name: "solve",
        example: "OUT --llm-url http://localhost:8000/v1 --out SOLVED",
        common: &[
            "out",
            "llm-url",
            "model",
            "attempts",
            "pass-rate",
            "completions",
            "requests",
            "dry-run",
            "price",
            "max-cost",
        ],
    },
];

const MANAGING_RUNS: &[CommandHelp] = &[
    CommandHelp { name: "show", example: "OUT my_function", common: &[] },
    CommandHelp { name: "report", example: "OUT", common: &["json"] },
    CommandHelp { name: "status", example: "--watch", common: &["run", "parts", "watch", "json", "amqp-url"] },
    CommandHelp { name: "dead", example: "--run demo", common: &["run", "amqp-url", "limit", "json"] },
    CommandHelp {
        name: "purge",
        example: "--run demo --yes",
        common: &["run", "amqp-url", "parts", "part", "yes", "force"],
    },
];

const SINGLE_STAGES: &[CommandHelp] = &[
    CommandHelp {
        name: "collect",
        example: "corpus/ > functions.jsonl",
        common: &["explain", "rejected", "imports", "max-functions"],
    },
    CommandHelp {
        name: "write-inputs",
        example: "functions.jsonl --llm-url http://localhost:8000/v1 > inputs.jsonl",
        common: &["rejected", "llm-url", "model", "writer", "cache"],
    },
    CommandHelp {
        name: "execute",
        example: "inputs.jsonl > executed.jsonl",
        common: &["rejected", "imports", "sandbox", "timeout"],
    },
    CommandHelp {
        name: "assemble",
        example: "OUT --chat --out CHAT",
        common: &["out", "rejected", "chat", "format", "task"],
    },
];

/// Pairs of a heading and the ids of the options that are moved under it. clap puts an option under the heading of its
/// settings struct, or else under that of the struct before it. These options are in no struct with a heading, and
/// would end up under a wrong one.
const HEADINGS: [(&str, &[&str]); 2] = [
    ("General", &["config", "metrics_addr", "seed"]),
    (
        "Input and output",
        &["completions", "data", "dry_run", "no_stages", "out", "rejected", "requests", "shard_size", "work_dir"],
    ),
];

fn all_command_help() -> impl Iterator<Item = &'static CommandHelp> {
    SECTIONS.iter().flat_map(|section| section.commands)
}

/// The headings of the help, each with its commands.
pub(super) fn sections(program: &Command) -> impl Iterator<Item = (&'static str, Vec<&Command>)> {
    SECTIONS.into_iter().map(|HelpSection { heading, commands }| {
        (heading, commands.iter().filter_map(|help| program.find_subcommand(help.name)).collect())
    })
}

/// The command line that the help of a command shows as its example.
pub(super) fn example_of(command: &Command) -> Option<String> {
    let help = all_command_help().find(|help| help.name == command.get_name())?;
    Some(format!("case2code {} {}", help.name, help.example))
}

/// Gives the program its help texts. Also adapts the flags that commands share to each command.
pub(super) fn arrange(program: Command) -> Command {
    // `mut_args` reaches only the global options here. They are shown by `--help`, but not by `-h`.
    let program = program
        .mut_subcommand("doctor", adapt_doctor)
        .mut_subcommand("benchmark", |benchmark| benchmark.mut_arg("max_tokens", with_room_for_answers))
        .mut_subcommand("eval", adapt_eval)
        .mut_subcommand("solve", adapt_solve)
        .mut_args(|option| with_heading(option).hide_short_help(true));

    let commands = list_of_commands(&program);
    let template = format!("{{about}}\n\n{{usage-heading}} {{usage}}\n{commands}\nOptions:\n{{options}}{{after-help}}");
    program
        .help_template(template)
        .after_help("`case2code COMMAND -h` shows an example.")
        .mut_subcommands(arrange_command)
}

/// `doctor` does not read OPENAI_BASE_URL. Trying a server costs money, and the variable may be meant for other programs.
fn adapt_doctor(doctor: Command) -> Command {
    doctor.mut_arg("llm_url", |url| url.env(None::<&str>))
}

fn adapt_eval(eval: Command) -> Command {
    let prompt_help = "For a test set: `code-block` adds to the item's prompt what the answer must look like, and `evaluate` also names \
                       `**input_dict`, like the paper. `plain` is the item's prompt alone, for models that were tuned on such prompts";
    eval.mut_arg("prompt", |prompt| prompt.default_value(evaluate::prompt::DEFAULT).help(prompt_help))
        .mut_arg("max_tokens", |max_tokens| max_tokens.help("Maximum number of tokens in one answer"))
}

/// The attempts of `solve` must differ from each other, and need room for reasoning.
fn adapt_solve(solve: Command) -> Command {
    solve
        .mut_arg("temperature", |temperature| temperature.default_value("0.8"))
        .mut_arg("max_tokens", with_room_for_answers)
}

fn with_room_for_answers(max_tokens: Arg) -> Arg {
    max_tokens.default_value("4096").help("Maximum number of tokens in one answer")
}

/// The text that lists the commands under their headings.
fn list_of_commands(program: &Command) -> String {
    let mut text = String::new();
    for (heading, commands) in sections(program) {
        text += &format!("\n{heading}:\n");
        for command in commands {
            text += &format!("  {:<15}{}\n", command.get_name(), command.get_about().cloned().unwrap_or_default());
        }
    }
    text
}

/// Gives a command its example, and arranges its options.
fn arrange_command(command: Command) -> Command {
    let Some(help) = all_command_help().find(|help| help.name == command.get_name()) else { return command };

    let note = command.get_after_help().map(|note| format!("{note}\n\n")).unwrap_or_default();
    let example = format!("{note}Example:\n  {}\n\n", example_of(&command).unwrap_or_default());
    command
        .after_help(format!("{example}`--help` lists all options."))
        .after_long_help(example + "docs/customising.md explains environment variables and settings files.")
        .mut_args(|option| arrange_option(option, help))
}

/// Puts an option under its heading, and decides whether `-h` shows it.
fn arrange_option(option: Arg, command: &CommandHelp) -> Arg {
    let option = with_heading(option);

    let is_common = option.get_long().is_some_and(|name| command.common.contains(&name));
    let is_needed = option.is_positional() || option.is_required_set();
    if is_common || is_needed { with_short_text(option) } else { option.hide_short_help(true) }
}

fn with_heading(option: Arg) -> Arg {
    match HEADINGS.iter().find(|(_, ids)| ids.contains(&option.get_id().as_str())) {
        Some((heading, _)) if !option.is_positional() => option.help_heading(*heading),
        _ => option,
    }
}

/// Lets `-h` show only the first sentence of an option's help.
fn with_short_text(option: Arg) -> Arg {
    let long_text = option.get_long_help().or(option.get_help()).map(ToString::to_string).unwrap_or_default();
    option.help(first_sentence(&long_text).to_owned()).long_help(long_text)
}

/// The text before the first full stop. That of "e.g." does not count.
fn first_sentence(text: &str) -> &str {
    let mut candidates = text.match_indices(". ").map(|(end, _)| &text[..end]);
    candidates.find(|sentence| !sentence.ends_with("e.g")).unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::{super::program, CommandHelp, all_command_help};

    /// The options that have an entry of their own. Descriptions, which may name others, are indented further.
    fn listed(help: &str) -> Vec<&str> {
        help.lines().filter_map(|line| line.get(6..)?.strip_prefix("--")?.split([' ', '[']).next()).collect()
    }

    #[test]
    fn each_command_has_a_valid_example_and_its_common_options() {
        let mut program = program();
        let entries = Vec::from_iter(all_command_help());
        assert_eq!(entries.len(), program.get_subcommands().filter(|command| !command.is_hide_set()).count());
        program.build();
        for CommandHelp { name, example, common } in entries {
            let line = format!("case2code {name} {}", example.split(" > ").next().unwrap_or_default());
            assert!(program.clone().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
            let command = program.find_subcommand_mut(name).expect("a command");
            let (long, short) = (command.render_long_help().to_string(), command.render_help().to_string());
            for option in command.get_arguments().filter_map(clap::Arg::get_long) {
                assert!(listed(&long).contains(&option), "`{name} --help` lacks --{option}");
            }
            assert!(common.iter().all(|option| listed(&short).contains(option)), "{short}");
            assert!(listed(&short).len() <= 22 && short.contains("Example:"), "{short}");
        }
    }

    #[test]
    fn the_short_help_of_run_fits_on_one_screen() {
        let mut program = program().term_width(100);
        program.build();
        let help = program.find_subcommand_mut("run").expect("a command").render_help().to_string();

        assert!(help.lines().count() <= 40 && help.lines().all(|line| line.chars().count() <= 100), "{help}");
        for option in ["out", "llm-url", "task", "sample", "exclude"] {
            assert!(listed(&help).contains(&option), "--{option} is missing in {help}");
        }
        assert!(help.trim_end().ends_with("`--help` lists all options."), "{help}");
    }
}
