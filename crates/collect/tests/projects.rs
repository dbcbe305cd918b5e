//! Folders of clones: where their code comes from, and what becomes of their methods.

#![allow(clippy::expect_used, reason = "a test fails by panicking")]

use std::{collections::BTreeMap, fs, path::Path, process::Command};

use collect::{CollectSettings, Collector, Input, InputIdentity, run_filter};
use records::Meta;
use serde_json::json;

const FUNCTION: &str = "def fee(x):\n    return x * 3 + 1\n";

fn output(folder: &Path, program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).current_dir(folder).output().expect("it starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

fn git(folder: &Path, line: &str) -> String {
    testing::need(testing::Need::Git);
    let line = format!("-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false {line}");
    output(folder, "git", &Vec::from_iter(line.split(' ')))
}

fn write(folder: &Path, name: &str, text: &str) {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, text)).expect("a file");
}

fn text(id: &str) -> &'static str {
    spdx::text::LICENSE_TEXTS.iter().find(|(known, _)| *known == id).expect("an id").1
}

fn without_screens(screens: &[&str]) -> CollectSettings {
    CollectSettings { without_screens: screens.iter().map(ToString::to_string).collect(), ..CollectSettings::default() }
}

/// The `meta` of each accepted function, by its path.
fn collected(input: &Path, licenses: &[&str]) -> BTreeMap<String, Meta> {
    let licenses = licenses.iter().map(ToString::to_string).collect();
    let items = Collector::new(&[input.into()], &CollectSettings { licenses, ..without_screens(&["duplicate"]) });
    let functions = items.expect("input").filter_map(|item| item.expect("an item").outcome.ok());
    functions.map(|function| (function.meta["path"].as_str().expect("a path").to_owned(), function.meta)).collect()
}

/// `PROPTEST_CASES` sets the number of classes.
#[test]
fn a_function_has_the_results_of_its_method() {
    let folder = tempfile::tempdir().expect("a folder");
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/methods.py");
    let classes = std::env::var("PROPTEST_CASES").unwrap_or("150".into());
    write(folder.path(), "classes.py", &output(folder.path(), "python3", &[script, "write", "1", &classes]));
    let mut functions = fs::File::create(folder.path().join("functions")).expect("a file");
    let settings = without_screens(&["context_too_long", "trivial_body"]);
    run_filter(&[folder.path().join("classes.py")], &settings, &mut functions, None).expect("it is collected");
    let compared = output(folder.path(), "python3", &[script, "compare", "classes.py", "functions"]);
    let [compared, classes] = [compared, classes].map(|text| text.parse::<usize>().expect("a number"));
    assert!(compared > 3 * classes, "only {compared} of {} methods became functions", 4 * classes);
}

#[test]
fn a_clone_gives_its_name_and_commit_only_to_its_own_code() {
    let folder = tempfile::tempdir().expect("a folder");
    let shop = folder.path().join("shop");
    write(&shop, "src/fees.py", FUNCTION);
    write(&shop, "LICENSE", text("MIT"));
    for line in ["init -q", "add .", "commit -qm first", "remote add origin https://me:word@example.org/team/shop.git"]
    {
        git(&shop, line);
    }
    let expected = |path: &str| {
        let commit = git(&shop, "rev-parse HEAD");
        json!({ path: { "path": path, "repo_name": "team/shop", "repo_url": "https://example.org/team/shop", "commit": commit, "license": "MIT" } })
    };
    assert_eq!(json!(collected(folder.path(), &["mit"])), expected("shop/src/fees.py"));
    git(&shop, "pack-refs --all");
    git(&shop, "worktree add -q --detach ../linked");
    for input in ["shop/src", "shop/src/fees.py", "linked/src"] {
        assert_eq!(json!(collected(&folder.path().join(input), &[])), expected("fees.py"), "{input}");
    }

    write(&shop, "downloads/fees.py", FUNCTION);
    assert_eq!(json!(collected(&shop.join("downloads"), &[])), json!({ "fees.py": { "path": "fees.py" } }));
    assert_eq!(json!(collected(&shop, &[])["downloads/fees.py"]), json!({ "path": "downloads/fees.py" }));
    git(&shop.join("downloads"), "init -q");
    let inner = json!({ "path": "downloads/fees.py", "repo_name": "downloads" });
    assert_eq!(json!(collected(&shop, &["unknown"])), json!({ "downloads/fees.py": inner }));
    write(&shop, "downloads/.gitignore", "*");
    assert_eq!(json!(collected(&shop, &["unknown"])), json!({ "downloads/fees.py": inner }));
}

#[test]
fn each_layout_of_a_clone_is_read_and_nothing_of_it_runs() {
    let layouts = [
        ("init -q", "update-index --index-version 4"),
        ("init -q", "update-index --split-index"),
        ("init -q --object-format=sha256", "gc -q"),
        ("init -q --separate-git-dir ../store", "checkout -q --detach"),
    ];
    for (first, last) in layouts {
        let folder = tempfile::tempdir().expect("a folder");
        let shop = folder.path().join("shop");
        write(&shop, "src/fees.py", FUNCTION);
        for line in [first, "add .", "commit -qm first", last] {
            git(&shop, line);
        }
        write(&shop, "src/added.py", FUNCTION);
        git(&shop, "add .");
        let commit = git(&shop, "rev-parse HEAD");
        output(&shop, "git", &["config", "core.fsmonitor", "touch ran"]);

        let all = collected(&shop.join("src"), &[]);
        assert_eq!(all["fees.py"]["commit"], commit, "{first}, {last}");
        assert_eq!(all["added.py"].get("commit"), None);
        assert!(!shop.join("ran").exists());
    }
}

#[test]
fn the_statement_in_a_row_wins_over_its_column() {
    let folder = tempfile::tempdir().expect("a folder");
    let headers = [("plain.py", ""), ("gnu.py", "# License: GPLv3"), ("own.py", "# Proprietary and confidential.")];
    let row = |(path, header)| json!({ "path": path, "license": "mit", "content": format!("{header}\n{FUNCTION}") });
    write(folder.path(), "rows.jsonl", &headers.map(|header| row(header).to_string()).join("\n"));
    for (license, path) in [("mit", "plain.py"), ("gpl-3.0", "gnu.py"), ("unknown", "own.py")] {
        assert_eq!(Vec::from_iter(collected(&folder.path().join("rows.jsonl"), &[license]).into_keys()), [path]);
    }
}

#[test]
fn the_nearest_clear_statement_gives_the_licence() {
    let bsd_comment = format!("# {}", text("BSD-3-Clause").replace('\n', "\n# "));
    let restricted = format!("{}Not for commercial use.", text("MIT"));
    let lesser = text("LGPL-3.0").split("GNU GENERAL PUBLIC LICENSE").next().expect("a text");
    let reuse = "version = 1\n[[annotations]]\npath = '*.py'\nSPDX-License-Identifier = 'Zlib'\n";
    let installed =
        [("fees-1.dist-info/RECORD", "fees.py,,\n"), ("fees-1.dist-info/METADATA", "License-Expression: ISC\n")];
    // A folder of an MIT project, the top of its Python file, its other files, and the licence.
    let cases = [
        ("plain", "# Copyright 2020 The Shop. See LICENSE.", vec![], "MIT"),
        ("tagged", "# SPDX-License-Identifier: MIT OR Zlib", vec![], "MIT OR Zlib"),
        ("odd_tag", "# SPDX-License-Identifier: Ours", vec![], "unknown"),
        ("tag_in_code", "TAG = 'SPDX-License-Identifier: Zlib'", vec![], "MIT"),
        ("copied", &bsd_comment, vec![], "BSD-3-Clause"),
        ("named", "'''Fees.\n\nThis script is licensed under GPLv2.\n'''", vec![], "GPL-2.0"),
        ("with_credits", "# License: GNU GPL version 3, see AUTHORS.", vec![], "GPL-3.0"),
        ("misnamed", "# Released under the GNU Public License, version 3.", vec![], "GPL-3.0"),
        ("plain_words", "# Licensed under the Open Software License.", vec![], "unknown"),
        ("vague", "# License: BSD", vec![], "unknown"),
        ("research", "# For non-commercial research use only.", vec![], "unknown"),
        ("community", "# Use it according to the terms of the Lynx 2 Community License Agreement.", vec![], "unknown"),
        ("business", "# Use of this software is governed by the Business Source License.", vec![], "unknown"),
        ("tagged_and_limited", "# SPDX-License-Identifier: MIT\n# Commercial use is prohibited.", vec![], "unknown"),
        ("listed", "", vec![("REUSE.toml", reuse)], "Zlib"),
        ("listed_and_tagged", "# SPDX-License-Identifier: ISC", vec![("REUSE.toml", reuse)], "ISC"),
        ("broken_list", "", vec![("REUSE.toml", "[[annotations")], "unknown"),
        (
            "debian",
            "",
            vec![(".reuse/dep5", "Files: *\nLicense: ISC\n\nFiles: a.py\n fe*.py\nLicense: Zlib\n")],
            "Zlib",
        ),
        ("sidecar", "", vec![("fees.py.license", "SPDX-License-Identifier: Zlib")], "Zlib"),
        ("installed", "", installed.to_vec(), "ISC"),
        ("quoted", "# From a forum, CC BY-SA 4.0", vec![], "unknown"),
        ("reuse", "", vec![("LICENSES/GPL-3.0-only.txt", text("GPL-3.0"))], "GPL-3.0"),
        ("by_name", "", vec![("gpl-3.0.txt", text("GPL-3.0")), ("apache.txt", "Listen 80")], "GPL-3.0"),
        ("_vendor/bare", "", vec![], "unknown"),
        ("_vendor/own", "", vec![("LICENSE.txt", text("Apache-2.0"))], "Apache-2.0"),
        ("lesser", "", vec![("COPYING", text("GPL-3.0")), ("COPYING.LESSER", lesser)], "LGPL-3.0"),
        ("restricted", "", vec![("LICENSE", &restricted), ("setup.py", "setup(license='MIT')")], "unknown"),
        ("conflict", "", vec![("LICENSE", text("ISC")), ("setup.py", "setup(license='BSD')")], "unknown"),
        ("poetry", "", vec![("pyproject.toml", "[tool.poetry]\nlicense = 'ISC'")], "ISC"),
        ("capitals", "", vec![("setup.cfg", "[metadata]\nLICENSE = GPL-3.0-only\n")], "GPL-3.0-only"),
        ("described", "", vec![("setup.cfg", "[metadata]\nlicense = ISC\ndescription =\n License: see it")], "ISC"),
        ("config", "", vec![("setup.cfg", "[metadata]\r\nlicense = Apache 2.0\r\n")], "Apache-2.0"),
        ("classified", "", vec![("PKG-INFO", "Classifier: License :: OSI Approved :: BSD License")], "unknown"),
        ("silent", "", vec![("pyproject.toml", "[project]\nname = 'part'"), ("license.py", "")], "MIT"),
    ];
    let folder = tempfile::tempdir().expect("a folder");
    write(folder.path(), "LICENSE", text("MIT"));
    for (name, header, files, _) in &cases {
        write(&folder.path().join(name), "fees.py", &format!("{header}\n\n{FUNCTION}"));
        files.iter().for_each(|(file, text)| write(&folder.path().join(name), file, text));
    }
    for name in ["plain", "named"] {
        write(
            folder.path(),
            &format!("uses_{name}.py"),
            &format!("from {name}.fees import fee\ndef f(x):\n    return fee(x) + 1\n"),
        );
    }
    let all = collected(folder.path(), &[]);
    for (name, .., expected) in cases {
        assert_eq!(all[&format!("{name}/fees.py")].get("license").unwrap_or(&json!("unknown")), expected, "{name}");
    }
    assert!(all.contains_key("uses_plain.py") && !all.contains_key("uses_named.py"), "a helper needs the same licence");
}

#[test]
fn a_run_does_not_continue_with_another_licence() {
    let folder = tempfile::tempdir().expect("a folder");
    write(folder.path(), "fees.py", FUNCTION);
    let identity_with = |license: &str| {
        write(folder.path(), "LICENSE", license);
        let arguments = [folder.path().to_owned()];
        let inputs = Input::discover(&arguments, &CollectSettings::default()).expect("input");
        InputIdentity::of(&arguments, &inputs, &CollectSettings::default()).expect("an identity").0
    };
    assert_eq!(identity_with(text("MIT")), identity_with("MIT License"));
    assert_ne!(identity_with(text("MIT")), identity_with(text("ISC")));
}

#[test]
fn the_key_of_a_licence_in_setup_cfg_may_have_capitals() {
    let folder = tempfile::tempdir().expect("a folder");
    write(folder.path(), "fees.py", FUNCTION);
    write(folder.path(), "setup.cfg", "[metadata]\nLICENSE = ISC");
    assert_eq!(collected(folder.path(), &[])["fees.py"]["license"], json!("ISC"));
}

#[test]
fn a_near_twin_in_the_file_of_a_project_is_rejected() {
    let above = "def above(rows, limit):\n    found = []\n    for row in rows:\n        if row > limit:\n            found.append(row * 2)\n    return found\n";
    let source = [above.to_owned(), above.replace("above", "below").replace('>', "<"), above.replace("above", "over")];
    let folder = tempfile::tempdir().expect("a folder");
    write(folder.path(), "rows.py", &source.concat());
    let reasons = || {
        let items = Collector::new(&[folder.path().into()], &CollectSettings::default()).expect("input").flatten();
        Vec::from_iter(items.map(|item| item.outcome.err().map_or("accepted", |rejection| rejection.reason.as_str())))
    };
    assert_eq!(reasons(), ["accepted", "accepted", "duplicate"]);
    git(folder.path(), "init -q");
    assert_eq!(reasons(), ["accepted", "near_duplicate", "duplicate"]);
}
