//! Tests of how executed functions become samples.
//!
//! Each folder in `tests/assemble/` is a case. `executed.jsonl` is the input, and `settings.json` contains settings
//! that differ from the defaults. The expected output is `tests/snapshots/CASE.snap`. To accept a changed output, run
//! `INSTA_UPDATE=always cargo test --workspace --test suite every_case`.
//!
//! The cases have too few examples for fair tests, so they switch these rules off. `samples.rs` of the coordinator tests them.

use std::{
    fs,
    io::{BufReader, Write as _},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use assemble::{AssembleSettings, Assembler};
use dataset::filter::run_filter;
use records::{Rejection, Sample};
use runtime::profile::Profile;
use serde_json::{Value, json};

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const SEED: u64 = 7;

/// A Python program that checks samples. Its input is `[[program, [statement, …], [[expression, repr], …]], …]`. After
/// each program, all its statements must run, and all its expressions must have the given `repr`. Prints how many
/// statements and expressions were right, and a list of the wrong ones.
const CHECK: &str = r#"
import json, sys
ran, equal, failures = 0, 0, []
for program, statements, pairs in json.load(sys.stdin):
    scope = {}
    exec(program, scope)
    for statement in statements:
        try:
            exec(statement, scope)
            ran += 1
        except BaseException as error:
            failures.append([statement, repr(error)])
    for expression, wanted in pairs:
        value = eval(expression, scope)
        # A set's repr depends on the hash seed.
        if repr(value) == wanted or eval(wanted, {**scope, "inf": float("inf")}) == value:
            equal += 1
        else:
            failures.append([expression, repr(value)])
print(json.dumps([ran, equal, failures]))
"#;

fn cases() -> Result<Vec<PathBuf>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/assemble");
    let mut cases = fs::read_dir(folder)?.map(|entry| entry.map(|e| e.path())).collect::<std::io::Result<Vec<_>>>()?;
    cases.retain(|path| path.is_dir());
    cases.sort();
    assert!(!cases.is_empty(), "no cases");
    Ok(cases)
}

fn settings(case: &Path) -> Result<AssembleSettings> {
    let mut all = serde_json::to_value(AssembleSettings::default())?;
    if let Ok(text) = fs::read_to_string(case.join("settings.json")) {
        let Value::Object(own) = serde_json::from_str(&text)? else { return Err("settings.json is no object".into()) };
        for (key, value) in own {
            all[key] = value;
        }
    }
    Ok(serde_json::from_value(all)?)
}

/// Returns the samples and the rejections of a case as JSON Lines.
fn assembled(case: &Path, seed: u64) -> Result<(String, String)> {
    assembled_from(&fs::read(case.join("executed.jsonl"))?, &settings(case)?, seed)
}

fn assembled_from(input: &[u8], settings: &AssembleSettings, seed: u64) -> Result<(String, String)> {
    let (mut samples, mut rejections) = (Vec::new(), Vec::new());
    let assembler = Assembler::new(settings, seed)?;
    let lines = input.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty()).count();
    let counts = run_filter(&mut &*input, "executed.jsonl", &assembler, &mut samples, Some(&mut rejections))?;
    assert_eq!(counts.passed + counts.rejected, lines as u64, "every line is either accepted or rejected");
    Ok((String::from_utf8(samples)?, String::from_utf8(rejections)?))
}

#[test]
fn every_case_has_the_expected_output() -> Result {
    for case in cases()? {
        let name = case.file_name().ok_or("a case has no name")?.display().to_string();
        let (samples, rejections) = assembled(&case, SEED)?;
        insta::with_settings!({
            snapshot_path => "../snapshots", prepend_module_to_snapshot => false, omit_expression => true
        }, {
            insta::assert_snapshot!(name, format!("# samples\n{samples}# rejected\n{rejections}"));
        });
    }
    Ok(())
}

#[test]
fn another_seed_changes_the_wording_but_not_the_functions() -> Result {
    let mut different = 0;
    for case in cases()? {
        let (one, other) = (assembled(&case, SEED)?, assembled(&case, SEED + 1)?);
        // Only ids and reasons are compared, because the detail may contain the length of the prompt.
        assert_eq!(reasons(&one.1)?, reasons(&other.1)?, "rejections depend on the seed in {}", case.display());
        for (one, other) in one.0.lines().zip(other.0.lines()) {
            let (one, other): (Sample, Sample) = (serde_json::from_str(one)?, serde_json::from_str(other)?);
            assert_eq!((one.id, one.code), (other.id, other.code));
            different += u32::from(one.prompt != other.prompt);
        }
    }
    assert!(different > 0, "no prompt changed");
    Ok(())
}

fn reasons(rejections: &str) -> Result<Vec<(String, String)>> {
    let reason = |line: &str| {
        let rejection: Rejection = serde_json::from_str(line)?;
        Ok((rejection.id, rejection.reason.to_string()))
    };
    rejections.lines().map(reason).collect()
}

/// Runs the answers and checks that all examples and all statements in the prompts are true. It takes many seeds to
/// cover every format.
#[test]
fn strict_samples_are_true_when_run() -> Result {
    let (mut programs, mut statements, mut expressions) = (Vec::new(), 0, 0);
    let mut tasks = std::collections::BTreeSet::new();
    for case in cases()? {
        if settings(&case)?.profile != Profile::Strict {
            continue;
        }
        for seed in 0..40 {
            for line in assembled(&case, seed)?.0.lines() {
                let sample: Sample = serde_json::from_str(line)?;
                check_shape(&sample);
                let call = format!("{}(", sample.function_name);
                let assertions = sample.prompt.lines().filter_map(|line| assertion(line, &call)).collect::<Vec<_>>();
                let pairs = sample.examples.iter().filter_map(|example| {
                    let output = example.output.as_ref()?;
                    Some(json!([format!("{call}{})", example.input), output]))
                });
                let mut pairs: Vec<Value> = pairs.collect();
                let answer = match sample.task.as_str() {
                    "induction" => sample.completion.trim_matches('`').strip_prefix("python\n"),
                    _ => sample.completion.strip_prefix("<answer>").and_then(|it| it.strip_suffix("</answer>")),
                };
                let answer = answer.ok_or("the answer has another form")?;
                let asked = &sample.examples[sample.shown[0]];
                let program = match sample.task.as_str() {
                    "induction" => answer,
                    "deduction" => {
                        pairs.push(json!([format!("{call}{})", asked.input), answer]));
                        sample.code.as_str()
                    }
                    _ => {
                        pairs.push(json!([answer, asked.output]));
                        sample.code.as_str()
                    }
                };
                tasks.insert(sample.task.clone());
                statements += assertions.len();
                expressions += pairs.len();
                programs.push(json!([program, assertions, pairs]));
            }
        }
    }
    assert_eq!(tasks.len(), 3, "{tasks:?}");
    assert!(statements > 100, "only {statements} statements were checked");
    let (ran, equal, failures) = run_check(&Value::from(programs))?;
    assert!(failures.is_empty(), "{failures:?}");
    assert_eq!((ran, equal), (statements, expressions));
    Ok(())
}

#[test]
fn a_wording_file_is_used_and_its_mistakes_are_reported() -> Result {
    let folder = tempfile::tempdir()?;
    let words = include_str!("../../../../prompts/samples.toml");
    let input = fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/assemble/ways/executed.jsonl"))?;
    let with = |what: &str, instead: &str| -> Result<AssembleSettings> {
        assert!(words.contains(what), "{what}");
        let file = folder.path().join("words.toml");
        fs::write(&file, words.replacen(what, instead, 1))?;
        Ok(AssembleSettings { wording: Some(file), ..AssembleSettings::default() })
    };
    let start = words.find("instructions = [").ok_or("no instructions")?;
    let instructions = words[start..].split("\n]").next().unwrap_or_default();
    let settings = with(
        instructions,
        "instructions = [{text = \"No\", weight = 0}, {text = \"Mine, and {name}.\", weight = 0.25}",
    )?;
    assert_ne!(settings.identity(), AssembleSettings::default().identity());
    for line in assembled_from(&input, &settings, SEED)?.0.lines() {
        let sample: Sample = serde_json::from_str(line)?;
        assert!(sample.prompt.contains(&format!("Mine, and {}.", sample.function_name)), "{}", sample.prompt);
    }
    for (what, instead, message) in [
        ("header = 0.7", "header = 1.7", "order.header"),
        ("quoted = 0.3", "quoted = 3", "order.quoted"),
        ("header = 0.7", "haeder = 0.7", "haeder"),
        ("\"Signature: `{signature}`\"", "\"Signature: {name}\"", "{signature}"),
        ("\"function\", \"examples\"]", "\"examples\", \"examples\"]", "arrangement"),
        ("answers = [\"{fence}\"]", "answers = [\"x\"]", "{fence}"),
        ("answers = [\"{fence}\"]", "answers = []", "answers"),
        ("weight = 10 }", "weight = -1 }", "order.arrangements"),
        ("returns = \"assert {call} == {output}\"", "returns = \"assert {call}\"", "format `assert`"),
    ] {
        let error = Assembler::new(&with(what, instead)?, SEED).map(|_| ()).expect_err(instead).to_string();
        assert!(error.contains(message) && error.contains("words.toml"), "{instead}: {error}");
    }
    Ok(())
}

const QUOTED: &str = "The double quotes around an output are not part of it.\nInput: dict(";

/// The samples of all strict cases that ask for the function, with these keys of a wording file.
fn samples_with(keys: &str) -> Result<Vec<Sample>> {
    let file = tempfile::NamedTempFile::new()?;
    fs::write(&file, keys)?;
    let mut samples = Vec::<Sample>::new();
    for case in cases()? {
        let settings = AssembleSettings { wording: Some(file.path().into()), ..settings(&case)? };
        if settings.profile == Profile::Strict {
            for line in assembled_from(&fs::read(case.join("executed.jsonl"))?, &settings, SEED)?.0.lines() {
                samples.push(serde_json::from_str(line)?);
            }
        }
    }
    samples.retain(|it| it.task == "induction");
    assert!(!samples.is_empty());
    Ok(samples)
}

#[test]
fn quotes_are_explained_need_no_escapes_and_change_nothing_else() -> Result {
    let mut changed = 0;
    for (plain, quoted) in samples_with("order.quoted = 0")?.into_iter().zip(samples_with("order.quoted = 1")?) {
        assert!(!plain.prompt.contains(QUOTED), "{}", plain.prompt);
        assert_eq!((&plain.shown, &plain.completion), (&quoted.shown, &quoted.completion));
        let mut outputs = plain.shown.iter().filter_map(|at| plain.examples[*at].output.as_ref());
        if outputs.any(|it| it.contains(['"', '\\'])) || !quoted.prompt.contains(QUOTED) {
            assert_eq!(plain.prompt, quoted.prompt);
        } else {
            changed += 1;
        }
    }
    assert!(changed > 5, "only {changed} prompts have quotes");
    Ok(())
}

#[test]
fn a_wording_file_with_its_own_notation_gets_no_quoted_format() -> Result {
    let formats = "formats = [{name = 'own', returns = '{call}: {output}', raises = '{call}: {error}'}]";
    for keys in [formats, "quoting = 'json'"] {
        for sample in samples_with(&format!("{keys}\norder.quoted = 1"))? {
            assert!(!sample.prompt.contains(QUOTED), "{}", sample.prompt);
        }
    }
    Ok(())
}

/// Turns a line of a prompt into an `assert` statement, if the line says what a call returns.
fn assertion(line: &str, call: &str) -> Option<String> {
    if line.starts_with("assert ") {
        return Some(line.to_owned());
    }
    if let Some((input, output)) = line.strip_prefix("Input: dict(").and_then(|it| it.rsplit_once("), Output: \"")) {
        // Not every `repr` can be evaluated, a set has no order, and nan is not equal to itself.
        let (result, text) = (format!("{call}**dict({input}))"), format!("\"{output}"));
        let is_equal = format!("{result} == eval({text}) or repr({result}) == repr(eval({text}))");
        return Some(format!("assert repr({result}) == {text} or {is_equal}"));
    }
    (line.starts_with(call) && line.contains(") == ")).then(|| format!("assert {line}"))
}

fn check_shape(sample: &Sample) {
    let (all, shown) = (sample.examples.len(), &sample.shown);
    let allowed = if sample.task == "induction" { 3..=8 } else { 1..=1 };
    assert!(allowed.contains(&shown.len()), "{}: {} shown", sample.id, shown.len());
    assert!(all < 5 || all - shown.len() >= 2, "{}: {} of {all} shown", sample.id, shown.len());
    assert!(shown.iter().all(|at| *at < all));
    assert!(sample.examples.iter().all(|e| e.output.is_some() != e.error.is_some()), "{}", sample.id);
    assert!(sample.prompt.contains(&format!("def {}(", sample.function_name)), "{}: no signature", sample.id);
    assert!(!sample.prompt.contains(" nan"), "{}", sample.prompt);
}

fn run_check(programs: &Value) -> Result<(usize, usize, Vec<Value>)> {
    let mut child = Command::new("python3")
        .args(["-c", CHECK])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .map_err(|error| format!("python3 is needed (apt-get install python3): {error}"))?;
    let mut stdin = child.stdin.take().ok_or("no stdin")?;
    stdin.write_all(programs.to_string().as_bytes())?;
    drop(stdin);
    let answer = child.wait_with_output()?;
    assert!(answer.status.success(), "the check itself failed");
    Ok(serde_json::from_reader(BufReader::new(answer.stdout.as_slice()))?)
}

#[test]
fn published_columns_are_written_and_read_back() -> Result {
    let input = include_bytes!("../assemble/ways/executed.jsonl");
    let plain = AssembleSettings { profile: Profile::Reference, ..AssembleSettings::default() };
    let examples = |input: &[u8]| -> Result<Vec<Value>> {
        let samples = assembled_from(input, &plain, SEED)?.0;
        samples.lines().map(|line| Ok(serde_json::from_str::<Value>(line)?["examples"].take())).collect()
    };
    let raw = "id prompt output code func_name example_str exec_status example_inputs example_outputs";
    for (for_eval, columns) in [(false, raw), (true, &format!("{raw} parsed_inputs exec_code choosed_example_idx"))] {
        let mut settings = AssembleSettings { keep_raw: !for_eval, for_eval, ..plain.clone() };
        assert!(Assembler::new(&settings, SEED).is_err_and(|error| error.to_string().contains("--format reference")));
        settings.format = dataset::output::Format::Reference;
        let rows = assembled_from(input, &settings, SEED)?.0;
        assert_eq!(rows.lines().count(), 5);
        for row in rows.lines() {
            let row: serde_json::Map<String, Value> = serde_json::from_str(row)?;
            assert!(row.keys().eq(columns.split(' ')), "{row:?}");
            let inputs = row["example_str"].as_str().and_then(python::entries).map(|inputs| inputs.len());
            assert_eq!(inputs, row["example_outputs"].as_array().map(Vec::len));
        }
        assert_eq!(examples(rows.as_bytes())?, examples(input)?);
    }
    let damaged = br#"{"code": "", "func_name": "f", "example_inputs": ["1"], "example_outputs": []}"#;
    assert!(assembled_from(damaged, &plain, SEED)?.1.contains("1 inputs but 0 outputs"));
    Ok(())
}

#[test]
fn a_stored_run_may_name_a_rule_that_moved_to_collect() {
    let settings = AssembleSettings { skip_filters: vec!["context_too_long".into()], ..AssembleSettings::default() };
    assert!(Assembler::new(&settings, SEED).is_ok());
}
