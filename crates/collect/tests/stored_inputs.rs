//! The identities that older releases have stored recognise their input, and no other.

#![allow(clippy::expect_used, reason = "a test fails by panicking")]

use std::{
    fs,
    path::{Path, PathBuf},
};

use collect::{CollectSettings, InputIdentity, Listing, compat::ContinuedInput};
use runtime::manifest::Identity;
use serde_json::{Value, json};

const FUNCTION: &str = "def fee(x):\n    return x * 3 + 1\n";

fn write(folder: &Path, name: &str, text: &str) {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, text)).expect("a file");
}

fn row() -> String {
    json!({ "content": FUNCTION, "code": FUNCTION }).to_string()
}

/// A command with one input.
struct Command {
    arguments: [PathBuf; 1],
    settings: CollectSettings,
}

impl Command {
    fn new(input: impl Into<PathBuf>) -> Self {
        Self { arguments: [input.into()], settings: CollectSettings::default() }
    }

    fn in_form_of(&self, saved: &Identity) -> Identity {
        let Self { arguments, settings } = self;
        let listing = &Listing::of(arguments, settings).expect("input");
        let (inputs, _) = InputIdentity::of(arguments, &listing.inputs, settings).expect("no stdin");

        let identity = Identity::new(json!({ "inputs": inputs })).expect("a table");
        let identity = identity.with(settings.identity().expect("files")).expect("a table");
        ContinuedInput { saved, arguments, listing, settings }.in_saved_form(identity).expect("files")
    }

    /// The identity of a run that begins now with these rules. The archives of the releases check that this is their form.
    fn stored_with(&self, mut rules: Value) -> Identity {
        rules["inputs"] = Value::Null;
        self.in_form_of(&Identity::new(rules).expect("a table"))
    }

    fn continues(&self, saved: &Identity) -> bool {
        saved.ensure_continued_by(&self.in_form_of(saved), "the run").is_ok()
    }
}

#[test]
fn a_run_keeps_its_rules_and_notices_another_file() {
    for rules in [None, Some(2), Some(3), Some(4), Some(5), Some(6)] {
        let folder = tempfile::tempdir().expect("a folder");
        write(folder.path(), "fees.py", FUNCTION);
        let command = Command::new(folder.path());

        let saved = command.stored_with(rules.map_or(json!({}), |rules| json!({ "item_rules": rules })));
        assert_eq!(json!(saved)["item_rules"], json!(rules));
        assert_eq!(command.in_form_of(&saved), saved);

        write(folder.path(), "fees.py", &FUNCTION.replace('3', "33"));
        assert!(!command.continues(&saved), "{rules:?}");
    }
}

#[test]
fn a_licence_that_the_release_has_not_read_is_no_change() {
    let capitals = ("setup.cfg", "[metadata]\nLicense = ISC");
    let license_file = ("LICENSE", "MIT License");
    for (rules, (name, text), continues) in
        [(2, license_file, true), (5, capitals, true), (5, license_file, false), (6, capitals, false)]
    {
        let folder = tempfile::tempdir().expect("a folder");
        write(folder.path(), "fees.py", FUNCTION);
        let command = Command::new(folder.path());
        let saved = command.stored_with(json!({ "item_rules": rules }));

        write(folder.path(), name, text);
        assert_eq!(command.continues(&saved), continues, "{rules}: {name}");
        write(folder.path(), "more.py", FUNCTION);
        assert!(!command.continues(&saved), "{rules}: {name}");
    }
}

#[test]
fn the_folders_that_a_pattern_matches_are_no_change() {
    let folder = tempfile::tempdir().expect("a folder");
    let pattern = |name: &str| PathBuf::from(format!("file://{}/{name}/*", folder.path().display()));
    let mut command = Command::new(pattern("corpus"));
    command.settings.decontaminate = vec![pattern("benchmarks")];

    for name in ["corpus", "benchmarks"] {
        write(folder.path(), &format!("{name}/one.jsonl"), &row());
    }
    let saved = command.stored_with(json!({}));

    for name in ["corpus", "benchmarks"] {
        write(folder.path(), &format!("{name}/more/two.jsonl"), &row());
        assert!(command.continues(&saved), "{name}");

        let file = format!("{name}/two.jsonl");
        write(folder.path(), &file, &row());
        assert!(!command.continues(&saved), "{name}");
        fs::remove_file(folder.path().join(file)).expect("a file");
    }
}

#[test]
fn a_clone_that_ignores_all_its_files_is_no_change() {
    testing::need(testing::Need::Git);
    let folder = tempfile::tempdir().expect("a folder");
    write(folder.path(), "fees.py", FUNCTION);
    let command = Command::new(folder.path());
    let saved = command.stored_with(json!({}));

    write(folder.path(), "clone/taxes.py", FUNCTION);
    let git = std::process::Command::new("git").arg("init").current_dir(folder.path().join("clone")).output();
    assert!(git.expect("git").status.success());
    assert!(!command.continues(&saved));

    write(folder.path(), "clone/.gitignore", "*\n");
    assert_eq!(Listing::of(&command.arguments, &command.settings).expect("input").inputs.len(), 2);
    assert!(command.continues(&saved));
}

#[test]
fn stale_shards_are_no_change() {
    let folder = tempfile::tempdir().expect("a folder");
    let [stale, current] = ["data-00000-of-00002.arrow", "data-00000-of-00001.arrow"];
    for name in [stale, current] {
        // The format of a table is recognised from its content.
        write(folder.path(), name, &row());
    }
    let command = Command::new(folder.path());
    let saved = command.stored_with(json!({}));

    write(folder.path(), "state.json", &json!({ "_data_files": [{ "filename": current }] }).to_string());
    assert_eq!(Listing::of(&command.arguments, &command.settings).expect("input").inputs.len(), 1);
    assert!(command.continues(&saved));

    fs::remove_file(folder.path().join(stale)).expect("a file");
    assert!(!command.continues(&saved));
}
