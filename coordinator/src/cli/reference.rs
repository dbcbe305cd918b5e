//! Checks that `docs/flags.md` agrees with the program. `UPDATE_DOCS=1 cargo test --workspace --lib cli::reference`
//! writes it.

use std::{fs, path::Path};

use clap::{Arg, Command, CommandFactory as _};

use super::{Cli, help};

const INTRODUCTION: &str = "# Flags\n\nThis page is generated from `case2code COMMAND --help`. The workers take the flags \
                            of their stages.\n";

/// The cells of an option's row in the page: its name, its default and its meaning.
fn row(option: &Arg) -> String {
    let defaults: Vec<_> = option.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    let cells = [format!("`{}`", name_with_values(option)), defaults.join(","), meaning(option)];
    cells.map(|cell| cell.replace('|', "\\|")).join(" | ")
}

/// The option as it is typed, such as `--out DIR`.
fn name_with_values(option: &Arg) -> String {
    let mut words = Vec::from_iter(option.get_long().map(|name| format!("--{name}")));
    if option.get_action().takes_values() {
        words.extend(option.get_value_names().unwrap_or_default().iter().map(ToString::to_string));
    }
    words.join(" ")
}

/// The help text of an option and its possible values, on one line.
fn meaning(option: &Arg) -> String {
    let mut text = option.get_long_help().or(option.get_help()).map(ToString::to_string).unwrap_or_default();

    let visible_choices = option.get_possible_values().into_iter().filter(|choice| !choice.is_hide_set());
    let choices: Vec<String> = visible_choices.map(|choice| format!("`{}`", choice.get_name())).collect();
    if !choices.is_empty() && option.get_action().takes_values() {
        text = format!("{}. One of {}", text.trim_end_matches('.'), choices.join(", "));
    }

    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A row of the page, and the commands that have its option.
struct FlagRow<'a> {
    cells: String,
    commands: Vec<&'a str>,
}

/// The rows of the global options, and then those of the commands. A row that several commands have stands only once.
fn rows(program: &Command) -> Vec<FlagRow<'_>> {
    let mut command_rows: Vec<FlagRow> = Vec::new();
    for command in help::commands(program) {
        for option in command.get_arguments().filter(|option| !option.is_hide_set()) {
            let cells = row(option);
            match command_rows.iter_mut().find(|known| known.cells == cells) {
                Some(known) => known.commands.push(command.get_name()),
                None => command_rows.push(FlagRow { cells, commands: vec![command.get_name()] }),
            }
        }
    }

    let global_rows = program.get_arguments().map(|option| FlagRow { cells: row(option), commands: vec!["general"] });
    global_rows.chain(command_rows).collect()
}

fn page() -> String {
    let program = help::arrange(Cli::command());

    let mut page = format!("{INTRODUCTION}\n");
    for command in help::commands(&program) {
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        page += &format!("- `{}`: {about}\n", command.get_name());
    }

    // All rows that belong to the same commands form one section.
    let mut rows = rows(&program);
    while let Some(commands) = rows.first().map(|row| row.commands.clone()) {
        page += &format!("\n## {}\n\n| Flag | Default | Meaning |\n|---|---|---|\n", commands.join(", "));
        for row in rows.extract_if(.., |row| row.commands == commands) {
            page += &format!("| {} |\n", row.cells);
        }
    }
    page
}

#[test]
fn the_reference_has_every_flag() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/flags.md");
    if std::env::var_os("UPDATE_DOCS").is_some() {
        fs::write(&path, page()).expect("a file");
    }
    assert!(fs::read_to_string(path).is_ok_and(|saved| saved == page()), "docs/flags.md is out of date");
}
