//! Checks that `docs/flags.md` agrees with the program. `UPDATE_DOCS=1 cargo test --workspace --lib cli::reference`
//! writes it.

use std::{fs, path::Path};

use clap::{Arg, CommandFactory as _};

use super::{Cli, help};

const INTRODUCTION: &str = "# Flags\n\nThis page is generated from `case2code COMMAND --help`. The workers take the flags \
                            of their stages.\n";

fn row(option: &Arg) -> String {
    let values = option.get_value_names().filter(|_| option.get_action().takes_values()).unwrap_or_default();
    let name = option.get_long().map(|name| format!("--{name}"));
    let name = name.into_iter().chain(values.iter().map(ToString::to_string)).collect::<Vec<_>>().join(" ");
    let mut text = option.get_long_help().or(option.get_help()).map(ToString::to_string).unwrap_or_default();
    let choices = option.get_possible_values().into_iter().filter(|it| !it.is_hide_set());
    let choices: Vec<String> = choices.map(|it| format!("`{}`", it.get_name())).collect();
    if !choices.is_empty() && option.get_action().takes_values() {
        text = format!("{}. One of {}", text.trim_end_matches('.'), choices.join(", "));
    }
    let default: Vec<_> = option.get_default_values().iter().map(|it| it.to_string_lossy()).collect();
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    [format!("`{name}`"), default.join(","), text].map(|cell| cell.replace('|', "\\|")).join(" | ")
}

fn page() -> String {
    let (program, mut page) = (help::arrange(Cli::command()), format!("{INTRODUCTION}\n"));
    // Each row stands once, under the commands that have it.
    let mut rows: Vec<(String, Vec<&str>)> = Vec::new();
    for command in help::commands(&program) {
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        page += &format!("- `{}`: {about}\n", command.get_name());
        for option in command.get_arguments().filter(|it| !it.is_hide_set()) {
            let row = row(option);
            match rows.iter_mut().find(|(known, _)| *known == row) {
                Some((_, commands)) => commands.push(command.get_name()),
                None => rows.push((row, vec![command.get_name()])),
            }
        }
    }
    rows.splice(..0, program.get_arguments().map(|option| (row(option), vec!["general"])));
    while let Some((_, commands)) = rows.first().cloned() {
        page += &format!("\n## {}\n\n| Flag | Default | Meaning |\n|---|---|---|\n", commands.join(", "));
        page.extend(rows.extract_if(.., |(_, own)| *own == commands).map(|(row, _)| format!("| {row} |\n")));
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
