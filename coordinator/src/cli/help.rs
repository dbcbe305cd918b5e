//! Arranges the help texts. `--help` lists every option, in groups. `-h` shows an example and the common ones.

use clap::{Arg, Command};

use super::idle;

/// A command, the arguments of its example, and the options that `-h` shows besides the required ones.
type Entry = (&'static str, &'static str, &'static str);

/// The commands under their headings, in the order of the help.
#[rustfmt::skip]
const COMMANDS: [(&str, &[Entry]); 5] = [
    ("Making samples", &[
        ("run", "corpus/ --llm-url http://localhost:8000/v1 --out OUT",
            "dry-run max-functions derive variants imports validation chat format llm-url model reviewer batch cache price max-cost fleet parts part sandbox"),
        ("view", "OUT", "where port"),
        ("select", "OUT1 OUT2 --where 'lines>4' --out TRAIN", "where exclude max-per-behaviour chat format"),
        ("doctor", "--llm-url http://localhost:8000/v1", "llm-url model python amqp-url"),
        ("vary", "--n 1000 --out OUT", "size hide-rules rules distractors seed chat format sandbox"),
    ]),
    ("Training and scoring", &[
        ("serve", "--address 127.0.0.1:8080", "address token curriculum episode-log imports sandbox slots run"),
        ("export", "OUT --for verl --out FILES", ""),
        ("make-episodes", "episodes.jsonl --from OUT", "examples calls checks names"),
        ("benchmark", "--llm-url http://localhost:8000/v1 --out SCORES", "llm-url model size episodes rules attempts max-tokens"),
        ("eval", "--data test.jsonl --llm-url http://localhost:8000/v1 --out SCORES", "llm-url model completions n max-tokens"),
        ("compare", "SCORES1 SCORES2", "json"),
        ("make-test", "test.jsonl --from OUT", "n held-out seed"),
        ("solve", "OUT --llm-url http://localhost:8000/v1 --out SOLVED",
            "out llm-url model attempts pass-rate completions requests dry-run price max-cost"),
    ]),
    ("Looking after a run", &[
        ("show", "OUT my_function", ""),
        ("report", "OUT", "json"),
        ("status", "--run demo", "run parts watch json amqp-url"),
        ("dead", "--run demo", "run amqp-url limit json"),
        ("purge", "--run demo --yes", "run amqp-url parts part yes force"),
    ]),
    ("Single stages", &[
        ("collect", "corpus/ > functions.jsonl", "explain rejected imports max-functions"),
        ("write-inputs", "functions.jsonl --llm-url http://localhost:8000/v1 > inputs.jsonl", "rejected llm-url model writer cache"),
        ("execute", "inputs.jsonl > executed.jsonl", "rejected imports sandbox timeout"),
        ("assemble", "OUT --chat --out CHAT", "out rejected chat format task"),
    ]),
    ("The old fleet (new runs use `run --fleet`)", &[
        ("submit", "corpus/ --run demo", "run amqp-url parts part derive imports max-functions validation"),
        ("sink", "--run demo --out OUT", "run amqp-url parts part chat format"),
    ]),
];

/// An option is in the group that its settings struct names, or else in that of the struct before it. These options
/// belong to no such struct, and would end up in a group that has nothing to do with them.
const GROUPS: [(&str, &[&str]); 2] = [
    ("General", &["config", "metrics_addr", "seed"]),
    (
        "Input and output",
        &["completions", "data", "dry_run", "no_stages", "out", "rejected", "requests", "shard_size", "work_dir"],
    ),
];

/// The commands in the order of the help.
#[cfg(test)]
pub(super) fn commands(program: &Command) -> impl Iterator<Item = &Command> {
    COMMANDS.iter().flat_map(|(_, entries)| *entries).filter_map(|(name, ..)| program.find_subcommand(name))
}

/// Gives the program its help texts, and the commands that score answers their defaults.
pub(super) fn arrange(program: Command) -> Command {
    let prompt = "For a test set: `code-block` adds to the item's prompt what the answer must look like, and `evaluate` also names \
                  `**input_dict`, like the paper. `plain` is the item's prompt alone, for models that were tuned on such prompts";
    let program = program
        // A trial costs money, so OPENAI_BASE_URL, which may be meant for other programs, does not start one.
        .mut_subcommand("doctor", |doctor| doctor.mut_arg("llm_url", |url| url.env(None::<&str>)))
        .mut_subcommand("benchmark", |benchmark| benchmark.mut_arg("max_tokens", for_answers))
        .mut_subcommand("eval", |eval| {
            eval.mut_arg("prompt", |it| it.default_value(evaluate::prompt::DEFAULT).help(prompt))
                .mut_arg("max_tokens", |it| it.help("Maximum number of tokens in one answer"))
        })
        .mut_subcommand("solve", adapt_solve);
    let program = idle::accept(program.mut_args(|option| group(option).hide_short_help(true)));
    let template =
        format!("{{about}}\n\n{{usage-heading}} {{usage}}\n{}\nOptions:\n{{options}}{{after-help}}", list(&program));
    let program = program.help_template(template).after_help("`case2code COMMAND -h` shows an example.");
    program.mut_subcommands(arrange_command)
}

/// The commands under their headings.
fn list(program: &Command) -> String {
    let mut text = String::new();
    for (heading, entries) in COMMANDS {
        text += &format!("\n{heading}:\n");
        for command in entries.iter().filter_map(|(name, ..)| program.find_subcommand(name)) {
            text += &format!("  {:<15}{}\n", command.get_name(), command.get_about().cloned().unwrap_or_default());
        }
    }
    text
}

/// Attempts must differ from each other, and need room for reasoning.
fn adapt_solve(solve: Command) -> Command {
    solve.mut_arg("temperature", |arg| arg.default_value("0.8")).mut_arg("max_tokens", for_answers)
}

fn for_answers(max_tokens: Arg) -> Arg {
    max_tokens.default_value("4096").help("Maximum number of tokens in one answer")
}

fn arrange_command(command: Command) -> Command {
    let mut entries = COMMANDS.iter().flat_map(|(_, entries)| *entries);
    let Some(&(name, example, common)) = entries.find(|(name, ..)| *name == command.get_name()) else { return command };
    let note = command.get_after_help().map(|note| format!("{note}\n\n")).unwrap_or_default();
    let example = format!("{note}Example:\n  case2code {name} {example}\n\n");
    let command = command.after_help(format!("{example}`--help` lists all options."));
    let command =
        command.after_long_help(example + "docs/customising.md explains environment variables and settings files.");
    command.mut_args(|mut option| {
        if matches!(name, "benchmark" | "eval" | "solve") && option.get_help_heading() == Some("Writing inputs") {
            option = option.help_heading("Asking a model");
        }
        let is_common = common.split(' ').any(|flag| option.get_long() == Some(flag));
        let is_needed = option.is_positional() || option.is_required_set();
        if is_common || is_needed { with_short_text(group(option)) } else { group(option).hide_short_help(true) }
    })
}

fn group(option: Arg) -> Arg {
    match GROUPS.iter().find(|(_, names)| names.contains(&option.get_id().as_str())) {
        Some((heading, _)) if !option.is_positional() => option.help_heading(*heading),
        _ => option,
    }
}

/// Lets `-h` show only the first sentence.
fn with_short_text(option: Arg) -> Arg {
    let long = option.get_long_help().or(option.get_help()).map(ToString::to_string).unwrap_or_default();
    let end = long.match_indices(". ").map(|(at, _)| at).find(|at| !long[..*at].ends_with("e.g"));
    option.help(long[..end.unwrap_or(long.len())].to_owned()).long_help(long)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::{super::Cli, COMMANDS, arrange};

    /// The options that have an entry of their own. Descriptions, which may name others, are indented further.
    fn listed(help: &str) -> Vec<&str> {
        help.lines().filter_map(|line| line.get(6..)?.strip_prefix("--")?.split([' ', '[']).next()).collect()
    }

    #[test]
    fn each_command_has_a_valid_example_and_its_common_options() {
        let mut program = arrange(Cli::command());
        let entries = Vec::from_iter(COMMANDS.iter().flat_map(|(_, entries)| *entries));
        assert_eq!(entries.len(), program.get_subcommands().filter(|it| !it.is_hide_set()).count());
        program.build();
        for (name, example, common) in entries {
            let line = format!("case2code {name} {}", example.split(" > ").next().unwrap_or_default());
            assert!(program.clone().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
            let command = program.find_subcommand_mut(name).expect("a command");
            let (long, short) = (command.render_long_help().to_string(), command.render_help().to_string());
            for option in command.get_arguments().filter(|it| !it.is_hide_set()).filter_map(clap::Arg::get_long) {
                assert!(listed(&long).contains(&option), "`{name} --help` lacks --{option}");
            }
            assert!(common.split_whitespace().all(|option| listed(&short).contains(&option)), "{short}");
            assert!(listed(&short).len() <= 22 && short.contains("Example:"), "{short}");
        }
    }
}
