//! Tests the first steps of a new user. Steps that need a trainer or a model are tested by `tests/package/python`.

use std::{fs, path::Path, process::Command};

use crate::process::{counts, repository};

fn with_program(program: &str) -> Command {
    let programs = Path::new(env!("CARGO_BIN_EXE_case2code")).parent().expect("a folder");
    let mut command = Command::new(program);
    command.env("PATH", format!("{}:{}", programs.display(), std::env::var("PATH").unwrap_or_default()));
    command.env("CASE2CODE_SANDBOX", testing::sandbox());
    command
}

fn check(command: &mut Command) {
    let output = command.output().expect("it starts");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn the_commands_of_the_tutorial_work() {
    let folder = tempfile::tempdir().expect("a folder");
    std::os::unix::fs::symlink(repository().join("examples"), folder.path().join("examples")).expect("a link");
    let tutorial = fs::read_to_string(repository().join("docs/tutorial.md")).expect("the tutorial");
    let is_run = |line: &&str| {
        line.starts_with("case2code ") && !["--llm-url", " view ", "SOLVED"].iter().any(|it| line.contains(it))
    };
    for line in tutorial.lines().filter(is_run) {
        check(with_program("sh").args(["-c", line]).current_dir(folder.path()));
    }
    let [selected, train] = ["SELECTED", "TRAIN"].map(|name| counts(&folder.path().join(name))["samples"].as_u64());
    assert!(train > Some(20) && train < selected, "{train:?} of {selected:?}");
}

#[test]
fn the_python_package_takes_functions_texts_and_rows() {
    let mut python = with_program("python3");
    python.args(["-B", "-m", "unittest", "discover", "python/tests"]).env("PYTHONPATH", repository().join("python"));
    check(python.current_dir(repository()));
}

#[test]
fn the_demo_prints_the_sample_of_the_readme() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut make = with_program("make");
    make.args(["demo", "--assume-old=program", "PROGRAM=case2code", "LLM_URL="]).env("OUT", folder.path());
    let output = make.current_dir(repository()).output().expect("make starts");
    let printed = String::from_utf8_lossy(&output.stdout);
    let readme = fs::read_to_string(repository().join("README.md")).expect("the README");
    let (_, from_sample_on) = readme.split_once("## A sample").expect("the section");
    for block in from_sample_on.split("```").skip(1).step_by(2).take(2) {
        let (_language, text) = block.split_once('\n').expect("a block");
        assert!(printed.contains(text), "{output:?}");
    }
    assert!(printed.contains("report.html") && folder.path().join("report.html").exists());
}
