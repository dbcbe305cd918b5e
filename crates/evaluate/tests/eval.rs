//! Evaluates the cases in `tests/cases/<case>/`. Each has an item (`item.json`), completions (`*.txt`), and the
//! expected fields of each verdict (`expected.json`). All cases together form one evaluation.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

use evaluate::{
    completion::{Completion, read_completions},
    evaluation::Evaluation,
    item::{Item, read_items},
    summary::Summary,
};
use reward::runner::ProgramRunner;
use runtime::{
    output_folder::{Command, OutputFolder},
    shutdown::CancellationToken,
    telemetry::Telemetry,
};
use sandbox::settings::{CheckArgs, ExecOutput, ExecSettings};
use serde_json::Value;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

fn exec(slots: usize) -> ExecSettings {
    ExecSettings {
        has_only_keywords: false,
        sandbox_programs: 20_000,
        sandbox: testing::sandbox().parse().expect("the name of a sandbox"),
        python: None,
        sandbox_image: String::new(),
        runtime: None,
        slots: Some(slots),
        output: ExecOutput {
            timeout: 0.5,
            memory_limit: 256, // larger limits cost CPU time on a machine that has just started
            checks: CheckArgs { mutants: 0, ..CheckArgs::default() },
            imports: Vec::new(),
        },
    }
}

fn cases() -> Result<Vec<PathBuf>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases");
    let mut cases = fs::read_dir(folder)?.map(|entry| entry.map(|e| e.path())).collect::<std::io::Result<Vec<_>>>()?;
    cases.retain(|path| path.is_dir());
    cases.sort();
    assert!(!cases.is_empty(), "no cases");
    Ok(cases)
}

fn name(path: &Path) -> String {
    path.file_stem().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

/// All cases as one evaluation, with the case and file name of each completion.
fn evaluation() -> Result<(Evaluation, Vec<(String, String)>)> {
    let (mut items, mut completions, mut names) = (Vec::new(), Vec::new(), Vec::new());
    for case in cases()? {
        let mut item: Value = serde_json::from_str(&fs::read_to_string(case.join("item.json"))?)?;
        item["id"] = name(&case).into();
        items.push(serde_json::from_value::<Item>(item)?);
        let expected: BTreeMap<String, Value> = serde_json::from_str(&fs::read_to_string(case.join("expected.json"))?)?;
        for file in expected.into_keys() {
            let text = fs::read_to_string(case.join(format!("{file}.txt")))?;
            completions.push(Completion { gen_answer_id: name(&case), completions: text, outcome: None });
            names.push((name(&case), file));
        }
    }
    Ok((
        Evaluation {
            title: "m on test.jsonl".into(),
            items,
            completions,
            float_tolerance: 0.0,
            ..Evaluation::default()
        },
        names,
    ))
}

/// Whether `actual` has all fields of `expected` with the same values. It may have more.
fn contains(expected: &Value, actual: &Value) -> bool {
    match (expected, actual) {
        (Value::Object(expected), Value::Object(actual)) => {
            expected.iter().all(|(key, value)| actual.get(key).is_some_and(|actual| contains(value, actual)))
        }
        (Value::Array(expected), Value::Array(actual)) => {
            expected.len() == actual.len() && expected.iter().zip(actual).all(|(e, a)| contains(e, a))
        }
        _ => expected == actual,
    }
}

fn rows(out: &Path) -> Result<Vec<Value>> {
    let text = fs::read_to_string(out.join("verdicts.jsonl"))?;
    Ok(text.lines().map(serde_json::from_str).collect::<std::result::Result<_, _>>()?)
}

async fn start_runner(slots: usize) -> Result<ProgramRunner> {
    let telemetry = Telemetry::of("eval", None)?;
    Ok(ProgramRunner::start_local(&exec(slots), &telemetry).await?)
}

async fn run(evaluation: &Evaluation, runner: &ProgramRunner, out: &Path) -> Result<Summary> {
    let folder = OutputFolder::open(out, Command::Eval)?;
    Ok(evaluation.run(runner, &folder, &CancellationToken::new()).await?)
}

#[tokio::test]
async fn every_case_gets_its_verdict() -> Result {
    let scratch = tempfile::tempdir()?;
    let (evaluation, names) = evaluation()?;
    let four_slots = start_runner(4).await?;
    let summary = run(&evaluation, &four_slots, &scratch.path().join("four")).await?;
    let rows = rows(&scratch.path().join("four"))?;
    let mut wrong = Vec::new();
    for ((case, file), row) in names.iter().zip(&rows) {
        assert_eq!(row["gen_answer_id"], case.as_str(), "the rows are not in the order of the completions");
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases").join(case).join("expected.json");
        let expected: BTreeMap<String, Value> = serde_json::from_str(&fs::read_to_string(path)?)?;
        if !contains(&expected[file], row) {
            wrong.push(format!("{case}/{file}.txt: expected {}\n  got {row}", expected[file]));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let page = fs::read_to_string(scratch.path().join("four/report.html"))?;
    assert!(
        page.contains("double") && !page.contains("http"),
        "the page must show completions and must not need a network"
    );
    assert_eq!(summary.inputs.repeats, 1, "an input that equals a shown one was counted as held out");
    assert_eq!(summary.items_set_aside, 1);

    // The number of sandboxes must not change the results.
    let one_slot = start_runner(1).await?;
    run(&evaluation, &one_slot, &scratch.path().join("one")).await?;
    for file in ["verdicts.jsonl", "summary.json", "report.html"] {
        let (four, one) = (scratch.path().join("four").join(file), scratch.path().join("one").join(file));
        let (four, one) = (fs::read_to_string(four)?, fs::read_to_string(one)?);
        for (four, one) in four.lines().zip(one.lines()) {
            assert_eq!(four, one, "{file} depends on the number of slots");
        }
        assert_eq!(four.lines().count(), one.lines().count());
    }
    Ok(())
}

#[tokio::test]
async fn the_reference_solution_is_right_on_every_scoreable_item() -> Result {
    let scratch = tempfile::tempdir()?;
    let (mut evaluation, _) = evaluation()?;
    let runner = start_runner(4).await?;
    let solution =
        |item: &Item| Completion { outcome: None, gen_answer_id: item.id.clone(), completions: item.code.clone() };
    evaluation.completions = evaluation.items.iter().map(solution).collect();
    let summary = run(&evaluation, &runner, scratch.path()).await?;
    let clean = &summary.pass_at[&1].clean;
    assert_eq!((clean.passed, clean.items), (summary.items - 1, summary.items - 1), "{:?}", summary.aside);
    Ok(())
}

#[tokio::test]
async fn an_interrupted_evaluation_can_be_resumed() -> Result {
    let scratch = tempfile::tempdir()?;
    let (mut evaluation, _) = evaluation()?;
    let runner = start_runner(2).await?;
    evaluation.items.retain(|item| ["double", "values", "printed"].contains(&item.id.as_str()));
    let (whole, cut) = (scratch.path().join("whole"), scratch.path().join("cut"));
    run(&evaluation, &runner, &whole).await?;
    run(&evaluation, &runner, &cut).await?;
    // A crash may leave one complete item and an incomplete one.
    let journal = cut.join(".state/items.jsonl");
    let text = fs::read(&journal)?;
    let first = text.iter().position(|byte| *byte == b'\n').ok_or("an empty journal")?;
    fs::write(&journal, &text[..first + 100])?;
    fs::remove_file(cut.join("verdicts.jsonl"))?;
    run(&evaluation, &runner, &cut).await?;
    for file in ["verdicts.jsonl", "summary.json"] {
        assert_eq!(fs::read_to_string(whole.join(file))?, fs::read_to_string(cut.join(file))?, "{file}");
    }
    evaluation.float_tolerance = 0.5;
    let refused = run(&evaluation, &runner, &cut).await;
    assert!(refused.is_err_and(|error| error.to_string().contains("float_tolerance (was 0.0, is 0.5)")));
    Ok(())
}

#[tokio::test]
async fn missing_completions_count_and_unknown_ones_do_not() -> Result {
    let scratch = tempfile::tempdir()?;
    let (mut evaluation, _) = evaluation()?;
    let runner = start_runner(2).await?;
    let wanted = ["double", "nothing_to_tell", "recursion"];
    evaluation.items.retain(|item| wanted.contains(&item.id.as_str()));
    let answer =
        |id: &str, text: &str| Completion { outcome: None, gen_answer_id: id.into(), completions: text.into() };
    let right = "def double(x):\n    return x * 2\n";
    evaluation.completions =
        vec![answer("who?", ""), answer("double", ""), answer("recursion", ""), answer("double", right)];
    let summary = run(&evaluation, &runner, scratch.path()).await?;
    let describe = |row: &Value| format!("{} {} {} {}", row["gen_answer_id"], row["index"], row["raw"], row["clean"]);
    let rows: Vec<String> = rows(scratch.path())?.iter().map(describe).collect();
    let expected = [
        r#""double" 0 "wrong" "wrong""#,
        r#""recursion" 0 "wrong" "wrong""#,
        r#""double" 1 "correct" "correct""#,
        r#""nothing_to_tell" 0 "missing" "unscoreable""#,
        r#""nothing_to_tell" 1 "missing" "unscoreable""#,
        r#""recursion" 1 "missing" "wrong""#,
    ];
    assert_eq!(rows, expected);
    assert_eq!((summary.completions, summary.unknown, summary.completions_per_item), (3, 1, 2));
    let two = &summary.pass_at[&2];
    assert_eq!((two.raw.passed, two.raw.items, two.clean.items), (1, 3, 2));
    Ok(())
}

#[test]
fn errors_name_the_invalid_row() -> Result {
    let scratch = tempfile::tempdir()?;
    let cases = [
        ("", "holds no test item"),
        ("{\"id\": 1}\n", ":1: not a test item: missing field `func_name`"),
        ("\n[1]\n", ":2: not a test item"),
    ];
    for (text, expected) in cases {
        let path = scratch.path().join("test.jsonl");
        fs::write(&path, text)?;
        let message = read_items(&path).err().map(|error| error.to_string()).unwrap_or_default();
        assert!(message.starts_with("--data ") && message.contains(expected), "{message}");
    }
    let path = scratch.path().join("completions.jsonl");
    fs::write(
        &path,
        "{\"gen_answer_id\": \"a\", \"completions\": [\"x\", \"y\"]}\n{\"id\": 7, \"completions\": \"z\"}\n\
         {\"id\": 8, \"gen_answer_id\": \"b\", \"completions\": \"\\ud800\"}\n",
    )?;
    let (completions, _) = read_completions(&path, &[])?;
    let read: Vec<_> = completions.iter().map(|c| (c.gen_answer_id.as_str(), c.completions.as_str())).collect();
    assert_eq!(read, [("a", "x"), ("a", "y"), ("7", "z"), ("b", "\u{fffd}")]);
    let odd = r#"{"id": 1, "completions": [null, [{"type": "text", "text": "x"}]]}"#;
    fs::write(&path, format!("\u{feff}{odd}"))?;
    assert!(read_completions(&path, &[])?.0.iter().map(|it| &it.completions).eq(["", "x"]));
    assert!(read_completions(&scratch.path().join("none"), &[]).is_err());
    Ok(())
}
