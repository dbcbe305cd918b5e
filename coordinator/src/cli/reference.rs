//! Generates the manual's pages on flags and on rejection reasons, and checks that the saved pages agree with the programs.
//! `UPDATE_DOCS=1 cargo test --workspace --lib cli::reference` writes them.

use std::{fs, path::Path};

use clap::{Arg, Command};
use queue::worker_process::WorkerProcess;
use records::reason::{Reason, StageName};

use super::{help, program};

const FLAGS_INTRODUCTION: &str = "\
# Commands and flags

This page is generated from `--help`. Most flags can also be set in [an environment variable or a settings file](customising.md#settings).
";

const WORKERS_INTRODUCTION: &str = "\
The flags that affect samples come from each run's [plan](fleet.md#the-plan), so pass those to `case2code run --fleet`.
";

const REASONS_INTRODUCTION: &str = "\
# Rejection reasons

Each row in `OUT/rejected/` has one of these reasons. [Find out why a function was rejected](rejections.md) shows how to look it up, and how to
switch a check off. This page is generated from the texts that `report.html` shows.
";

/// Returns the page with one section for each command and each worker.
fn flags_page() -> String {
    let mut program = program();
    program.build();
    let workers = [worker_llm::process::command(), worker_exec::process::command()].map(WorkerProcess::with_flags);

    let mut page = FLAGS_INTRODUCTION.to_owned();
    for (heading, commands) in help::sections(&program) {
        page += &format!("\n**{heading}**\n\n");
        page.extend(commands.iter().map(|command| overview_line(&title(command), command)));
    }
    page += "\n**Workers**\n\n";
    page.extend(workers.iter().map(|worker| overview_line(worker.get_name(), worker)));

    for command in help::sections(&program).flat_map(|(_, commands)| commands) {
        let example = help::example_of(command).unwrap_or_default();
        page += &section(&title(command), command, &format!("```bash\n{example}\n```\n"));
    }
    for worker in &workers {
        page += &section(worker.get_name(), worker, WORKERS_INTRODUCTION);
    }
    page
}

fn title(command: &Command) -> String {
    format!("case2code {}", command.get_name())
}

fn overview_line(title: &str, command: &Command) -> String {
    format!("- [`{}`](#{}): {}\n", command.get_name(), title.replace(' ', "-"), about(command))
}

fn about(command: &Command) -> String {
    sentences(&command.get_about().map(ToString::to_string).unwrap_or_default())
}

/// Returns the section of a command, with its flags in the groups of `--help`.
fn section(title: &str, command: &Command, introduction: &str) -> String {
    let mut text = format!("\n## {title}\n\n{}\n\n{introduction}", about(command));

    let is_listed = |option: &&Arg| !["help", "version"].contains(&option.get_id().as_str());
    let mut options: Vec<&Arg> = command.get_arguments().filter(is_listed).collect();
    options.sort_by_key(|option| (!option.is_positional(), option.get_help_heading().is_some()));

    while let Some(group) = options.first().map(|option| group_of(option)) {
        text += &format!("\n### {}: {group}\n\n", command.get_name());
        text.extend(options.extract_if(.., |option| group_of(option) == group).map(entry));
    }
    text
}

/// The heading under which `--help` lists an option.
fn group_of(option: &Arg) -> &str {
    option.get_help_heading().unwrap_or(if option.is_positional() { "Arguments" } else { "Options" })
}

/// Returns the list item of an option: its name, its meaning, its default and its possible values.
fn entry(option: &Arg) -> String {
    let help = option.get_long_help().or(option.get_help()).map(ToString::to_string).unwrap_or_default();
    let mut text = format!("- `{}`: {}", name_with_values(option), sentences(&help));
    if option.is_required_set() {
        text += " Required.";
    }
    if let Some(variable) = option.get_env() {
        text += &format!(" Variable: `{}`.", variable.display());
    }
    if !option.get_action().takes_values() {
        return text + "\n";
    }

    let defaults: Vec<_> = option.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    if !defaults.is_empty() {
        text += &format!(" Default: `{}`.", defaults.join(","));
    }
    text + &possible_values(option)
}

/// Returns the rest of an option's list item. Values that have an explanation each get a line.
fn possible_values(option: &Arg) -> String {
    let mut choices = option.get_possible_values();
    choices.retain(|choice| !choice.is_hide_set());

    if choices.iter().any(|choice| choice.get_help().is_some()) {
        let lines = choices.iter().map(|choice| {
            let help = choice.get_help().map(ToString::to_string).unwrap_or_default();
            format!("\n  - `{}`: {}", choice.get_name(), sentences(&help))
        });
        return lines.collect::<String>() + "\n";
    }

    let names: Vec<String> = choices.iter().map(|choice| format!("`{}`", choice.get_name())).collect();
    if names.is_empty() { "\n".to_owned() } else { format!(" One of {}.\n", names.join(", ")) }
}

/// The option as it is typed, such as `--out DIR`.
fn name_with_values(option: &Arg) -> String {
    let mut words = Vec::from_iter(option.get_long().map(|name| format!("--{name}")));
    if option.get_action().takes_values() {
        words.extend(option.get_value_names().unwrap_or_default().iter().map(ToString::to_string));
    }
    // A value that needs an `=` may be left out.
    if option.is_require_equals_set() { words.join("[=") + "]" } else { words.join(" ") }
}

/// Turns a help text into Markdown sentences on one line.
fn sentences(help: &str) -> String {
    let mut text = String::new();
    let mut is_in_code = false;
    for word in help.split_whitespace() {
        text += " ";
        text += &if is_in_code || word.contains('`') { word.to_owned() } else { marked_up(word) };
        is_in_code ^= word.matches('`').count() % 2 == 1;
    }
    format!("{}.", text.trim().trim_end_matches('.'))
}

/// Links a word that names a page of the manual. Sets flags, URLs and patterns as code, so that Markdown leaves them
/// alone.
fn marked_up(word: &str) -> String {
    let core = word.trim_start_matches(['(', '\'']).trim_end_matches(['.', ',', ';', ':', ')', ']', '\'']);

    if let Some(page) = core.strip_prefix("docs/") {
        return word.replacen(core, &format!("[{core}]({page})"), 1);
    }
    if core.starts_with("--") || core.contains("://") || core.contains(['*', '<']) && core.len() > 1 {
        return word.replacen(core, &format!("`{core}`"), 1);
    }
    word.to_owned()
}

/// Returns the page that explains each reason for a rejection.
fn reasons_page() -> String {
    let heading_of = |reason: Reason| match reason.stage() {
        _ if reason.is_failure() => "Failed functions",
        StageName::Collect => "Collecting",
        StageName::WriteInputs => "Writing inputs",
        StageName::Execute => "Execution",
        StageName::Assemble => "Reviews and filters",
    };

    let mut reasons = Reason::ALL.to_vec();
    reasons.sort_by_key(|reason| reason.is_failure());

    let mut page = REASONS_INTRODUCTION.to_owned();
    for group in reasons.chunk_by(|first, second| heading_of(*first) == heading_of(*second)) {
        page += &format!("\n## {}\n\n", heading_of(group[0]));
        page.extend(group.iter().map(|reason| format!("- `{reason}`: {}\n", reason.describe())));
    }
    page + "\nA failed function may be a good one, so you can [retry it](retrying.md).\n"
}

fn check(name: &str, page: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs").join(name);
    if std::env::var_os("UPDATE_DOCS").is_some() {
        fs::write(&path, page).expect("a file");
    }
    assert!(fs::read_to_string(path).is_ok_and(|saved| saved == page), "docs/{name} is out of date");
}

#[test]
fn the_reference_has_every_flag() {
    check("flags.md", &flags_page());
}

#[test]
fn the_reference_has_every_reason() {
    check("reasons.md", &reasons_page());
}
