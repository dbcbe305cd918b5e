//! A command offers only settings that it reads.
//!
//! The compiler finds an unread field of a command's own struct. A flag from a shared group must change the command's
//! output here, or belong to a part of the program that the command uses whole.

use std::{collections::BTreeMap, fs, path::Path, sync::Arc};

use runtime::settings::flags_of;
use serde_json::json;

use crate::{
    chat,
    process::{command, expect_exit, repository},
};

/// Each command that opens a sandbox, connects to a model, or connects to a broker reads these.
const OF_SERVICES: &str = "sandbox python sandbox-image runtime slots sandbox-programs timeout memory-limit \
    llm-url llm-header model temperature top-p max-tokens concurrency api stop extra-body llm-connect-timeout \
    llm-first-byte-timeout llm-timeout requests-per-minute tokens-per-minute cache price max-tokens-total max-cost \
    amqp-url run parts part startup-wait";

/// The commands that run the whole stage to which a group belongs. The tests of that stage show its flags.
const WHOLE_STAGES: [(&str, &str); 4] = [
    ("collect", "run collect"),
    ("writer", "run retry"),
    ("exec", "run retry execute solve"),
    ("assemble", "run assemble"),
];

/// Flags that need special input or much time to show, and `--n` where a command has its own.
const NOT_PROBED: [(&str, &str); 5] = [
    ("select", "sample exclude decontaminate by-repository"),
    ("vary", "skip-filters docstrings"),
    ("write-inputs", "repair-prompt"),
    ("doctor", "n prompt prompts-dir structured-prompt"),
    ("eval", "n"),
];

/// A command line, and flags that must each change its output. Those after a `|` are given with and without the flag.
const PROBES: [(&str, &[&str]); 5] = [
    (
        "vary --size small --n 1 --out OUT",
        &[
            "--profile reference",
            "--format jsonl",
            "--chat",
            "--keep-raw | --format reference",
            "--for-eval | --format reference",
            "--task deduction",
            "--renderings 2",
            "--distractors 0",
            "--names mask",
            "--wording wording.toml | --task deduction",
        ],
    ),
    ("vary --n 1 --out OUT", &["--answer bare"]),
    (
        "write-inputs functions.jsonl MODEL",
        &[
            "--writer builtin",
            "--n 2",
            "--prompt own | --prompts-dir prompts",
            "--prompts-dir prompts",
            "--structured json",
            "--structured-prompt own | --structured json --prompts-dir prompts",
            "--rounds 2",
            "--repair 0",
            "--inputs 9",
        ],
    ),
    ("eval --data test.jsonl --out OUT MODEL", &["--prompt plain", "--prompts-dir prompts"]),
    ("solve samples --attempts 1 --dry-run --out OUT", &["--prompt code-block", "--prompts-dir prompts"]),
];

/// The names that a help text lists after this indentation.
fn listed(line: &str, start: &str) -> Vec<String> {
    let help = command(&repository(), line).output().expect("it starts").stdout;
    let help = String::from_utf8_lossy(&help).into_owned();
    let names = help.lines().filter_map(|line| line.strip_prefix(start)?.split([' ', '[']).next());
    names.filter(|name| name.starts_with(char::is_lowercase)).map(str::to_owned).collect()
}

#[test]
fn each_offered_flag_of_a_shared_group_is_known_to_act() {
    let groups = BTreeMap::from([
        ("collect", flags_of::<collect::CollectSettings>()),
        ("writer", flags_of::<worker_llm::settings::WriterSettings>()),
        ("exec", [flags_of::<sandbox::ExecSettings>(), flags_of::<sandbox::settings::CheckArgs>()].concat()),
        ("assemble", flags_of::<assemble::AssembleSettings>()),
        ("broker", flags_of::<queue::rabbitmq::BrokerSettings>()),
    ]);
    let has = |list: &str, word: &str| list.split_whitespace().any(|it| it == word);
    let mut unknown = Vec::new();
    for name in listed("--help", "  ") {
        let offered = listed(&format!("{name} --help"), "      --");
        for (group, flags) in &groups {
            // Commands also have flags of their own with such names, but no more than a few.
            let offered = Vec::from_iter(flags.iter().filter(|flag| offered.contains(flag)));
            if offered.len() <= 2 || WHOLE_STAGES.iter().any(|(own, names)| own == group && has(names, &name)) {
                continue;
            }
            let probes = PROBES.iter().filter(|(line, _)| line.starts_with(&name)).flat_map(|(_, probes)| *probes);
            let probed: Vec<&str> = probes.filter_map(|probe| probe[2..].split(' ').next()).collect();
            let is_exempt = |flag: &str| NOT_PROBED.iter().any(|(own, flags)| *own == name && has(flags, flag));
            let is_known = |flag: &str| has(OF_SERVICES, flag) || probed.contains(&flag) || is_exempt(flag);
            unknown.extend(offered.into_iter().filter(|flag| !is_known(flag)).map(|flag| format!("{name} --{flag}")));
        }
    }
    assert!(unknown.is_empty(), "add a probe here, or list them in the command's `UnreadFlags`: {unknown:#?}");
}

/// What a command prints, writes as samples, and asks the model.
fn output_of(folder: &Path, line: &str) -> Vec<Vec<u8>> {
    let requests = Arc::new(std::sync::Mutex::new(Vec::new()));
    let seen = Arc::clone(&requests);
    let complete = move |body: String| {
        // The inputs of `odd` need a repair.
        let text = if body.contains("def odd") { "No." } else { "```python\nexamples = [dict(x=1), dict(x=2)]\n```" };
        // The probes of the server's health have random numbers.
        if !body.contains("Write three example inputs") {
            seen.lock().expect("no panic").push(body.into_bytes());
        }
        std::future::ready(chat::reply(text))
    };
    let url = chat::serve(complete);
    let _ = fs::remove_dir_all(folder.join("OUT"));
    let mut command = command(folder, &line.replace("MODEL", &format!("--model m --llm-url {url}")));
    let output = command.env("CASE2CODE_SANDBOX", testing::sandbox()).output().expect("it starts");
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    let mut all = std::mem::take(&mut *requests.lock().expect("no panic"));
    all.sort();
    all.extend(crate::process::parts(&folder.join("OUT")).into_values().chain([output.stdout]));
    all
}

#[test]
fn each_probed_flag_changes_the_output() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let write = |name: &str, text: &str| fs::write(folder.join(name), text).expect("a file");
    fs::create_dir(folder.join("prompts")).expect("a folder");
    write("prompts/own.jinja", "Own. {{ program }}");
    write("prompts/write-inputs.jinja", "Other. {{ program }}");
    write("prompts/code-block.jinja", "Other. {{ prompt }}");
    write("prompts/plain.jinja", "Other. {{ prompt }}");
    let wording = fs::read_to_string(repository().join("prompts/samples.toml")).expect("a file");
    write("wording.toml", &wording.replace(" the ", " that "));
    let function = |name: &str| json!({ "id": name, "name": name, "parameters": ["x"], "code": format!("def {name}(x):\n    return x + 1\n") });
    write("functions.jsonl", &format!("{}\n{}\n", function("even"), function("odd")));
    let test_set = fs::read_to_string(repository().join("tests/interface/evaluations/test.jsonl"));
    write("test.jsonl", test_set.expect("a file").lines().next().expect("an item"));
    expect_exit(0, folder, "vary --size small --n 1 --out samples");

    let mut usual = BTreeMap::new();
    for (line, probes) in PROBES {
        for probe in probes {
            let (flag, both) = probe.split_once('|').unwrap_or((probe, ""));
            let line = format!("{line} {both}");
            let usual = usual.entry(line.clone()).or_insert_with(|| output_of(folder, &line));
            assert!(output_of(folder, &format!("{line} {flag}")) != *usual, "{line} {flag}");
        }
    }
    for (line, output) in usual.iter().filter(|(line, _)| line.ends_with(' ')) {
        assert!(output_of(folder, line) == *output, "the output of `{line}` changes by itself");
    }
}

#[test]
fn a_command_refuses_the_flags_that_it_does_not_read() {
    let folder = tempfile::tempdir().expect("a folder");
    for line in [
        "vary --n 1 --out out --shown",
        "vary --n 1 --out out --metrics-addr",
        "doctor --slots",
        "doctor --rounds",
        "benchmark --out out --n",
        "solve samples --out out --n",
        "eval --data none --out out --mutants",
        "write-inputs --review",
    ] {
        let said = expect_exit(2, folder.path(), &format!("{line} 5"));
        let flag = line.rsplit(' ').next().expect("a flag");
        assert!(said.contains(&format!("unexpected argument '{flag}'")), "{line}: {said}");
    }

    let said = expect_exit(2, folder.path(), "eval --data none --out none --completions none --temperature 1");
    assert!(said.contains("--temperature has no effect with --completions"), "{said}");
}

#[test]
fn one_settings_file_and_one_environment_serve_all_commands() {
    let folder = tempfile::tempdir().expect("a folder");
    let settings = "stability = false\nshown = '4..6'\nmetrics_addr = '127.0.0.1:0'\n";
    fs::write(folder.path().join("fleet.toml"), settings).expect("a file");

    let mut vary = command(folder.path(), "vary --size small --n 1 --out out");
    let output = vary.env("CASE2CODE_CONFIG", "fleet.toml").env("CASE2CODE_MAX_OUTPUT_CHARS", "1").output();
    let output = output.expect("it starts");

    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !said.contains("no effect"), "{said}");
    assert!(expect_exit(0, folder.path(), "vary --size small --n 1 --out out").contains("complete already"));
}
