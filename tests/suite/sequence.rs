//! The sequence of tasks: `vary` with a user's own functions, `--start`, a stop, the route `/sequence` and Python.

use std::{collections::HashSet, fs, path::Path, process::Command};

use dataset::output::read_samples;
use serde_json::{Value, json};
use testing::script::SWITCHED;

use crate::{
    process::{command, counts, expect_exit, parts, repository},
    serve::Server,
};

fn folder_with(name: &str, text: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    fs::create_dir(folder.path().join("mine")).expect("a folder");
    fs::write(folder.path().join("mine").join(name), text).expect("a file");
    folder
}

fn lines(out: &Path) -> Vec<Value> {
    let mut files = Vec::from_iter(fs::read_dir(out.join("data")).expect("parts").map(|it| it.expect("a part").path()));
    files.sort();
    let text: String = files.iter().map(|file| fs::read_to_string(file).expect("a part")).collect();
    text.lines().map(|line| serde_json::from_str(line).expect("a row")).collect()
}

#[test]
fn variants_are_not_made_again_from_a_table_that_another_program_has_saved() {
    let folder = folder_with("ship.py", SWITCHED);
    let vary = |inputs: &str, out: &str| {
        expect_exit(0, folder.path(), &format!("vary {inputs} --n 3 --format jsonl --out {out}"));
        lines(&folder.path().join(out))
    };
    let mut first = vary("mine", "first");
    for row in &mut first {
        row["switched_code"] = row["switched_code"].as_str().expect("code").trim().replace('\n', "\r\n").into();
        for value in row["switches"].as_object_mut().expect("switches").values_mut() {
            *value = u8::from(*value == true).into();
        }
    }
    fs::write(folder.path().join("saved.jsonl"), first.iter().map(|row| format!("{row}\n")).collect::<String>())
        .expect("a file");
    let later = vary("mine saved.jsonl", "later");
    assert_eq!(first.iter().chain(&later).map(|row| &row["code"]).collect::<HashSet<_>>().len(), 6);
}

#[test]
fn a_file_and_its_folder_and_the_server_give_the_same_sequence() {
    let folder = folder_with("ship.py", &format!("\u{feff}{}", SWITCHED.replace('\n', "\r\n")));
    let vary = |flags: &str, out: &str| {
        expect_exit(0, folder.path(), &format!("vary {flags} --seed 3 --format jsonl --out {out}"));
        lines(&folder.path().join(out))
    };
    let all = vary("mine --n 1000", "all");
    assert!(all.len() > 30 && all.iter().map(|it| &it["code"]).collect::<HashSet<_>>().len() == all.len());
    assert_eq!(vary("mine/ship.py --start 7 --n 5 --slots 1", "some"), all[7..12]);
    fs::write(folder.path().join("mine/ship.py"), fs::read(folder.path().join("mine/ship.py")).expect("a file"))
        .expect("a file");
    assert_eq!(vary("mine --n 1000", "all"), all);
    let refusal = expect_exit(2, folder.path(), "vary mine --start 99 --n 1 --out none");
    assert!(refusal.contains(&format!("only {} variants", all.len())), "{refusal}");
    let report = fs::read_to_string(folder.path().join("all/report.html")).expect("a page");
    assert!(report.contains("<th>ship</th>") && !report.contains("selected"), "{report}");
    assert_eq!(counts(&folder.path().join("all"))["by_function"]["ship"]["1"], 16);

    let server = Server::start(&[]);
    let ask = |request: Value| server.post("/sequence", &request.to_string());
    let (_, first) = ask(json!({ "files": [{ "path": "ship.py", "text": SWITCHED }], "seed": 3 }));
    assert_eq!(first["length"], all.len());
    let (_, second) = ask(json!({ "name": first["name"], "seed": 3, "indices": [20, 4] }));
    assert_eq!(second["tasks"], json!([all[20], all[4]]));
    assert_eq!(ask(json!({ "name": "forgotten" })).1, json!({ "needs_files": true }));
    assert_eq!(ask(json!({ "name": first["name"], "indices": [1000] })).0, 400);
}

#[test]
fn a_fault_is_named_with_its_place_and_a_call() {
    let line_of = |text: &str| 1 + SWITCHED.lines().position(|it| it.contains(text)).expect("a line");
    let crash = format!("mine/bad.py:{}: with ", line_of("MERGE and sent"));
    let syntax = format!("mine/bad.py:{}: it is not valid Python", line_of("stock -= amount"));
    for (old, new, expected) in [
        ("MERGE and sent and", "MERGE and", vec![&*crash, "ship(orders=[(", "raises IndexError"]),
        ("stock -= amount", "stock -= = amount", vec![&*syntax]),
        ("if RESTOCK:", "if RESTOCK and stock > 99:", vec!["mine/bad.py: these switches", ": RESTOCK"]),
        ("    return sent", "    return sent + list(served)", vec!["mine/bad.py: ship(orders=", "another process"]),
        ("stock: int)", "stock: int = START)", vec!["mine/bad.py: it cannot be tried: NameError: name 'START'"]),
        (
            "    return sent",
            "    while ONCE: stock += 1\n    return sent",
            vec!["ONCE", "ship(orders=", "does not end", "`while ONCE: stock += 1`"],
        ),
        ("    return sent", "    print(sent)", vec!["always returns None"]),
        ("\"ivo\"], 3)", "\"ivo\"], 7)", vec!["`generate_wide` is of no use", "ValueError"]),
        ("SUMMARY", "SUMARY", vec!["no text SUMMARY"]),
        ("def generate(", "def other(", vec!["mine/bad.py: ", "generate"]),
    ] {
        let folder = folder_with("bad.py", &SWITCHED.replace(old, new));
        let message = expect_exit(2, folder.path(), "vary mine --n 1 --out out");
        assert!(expected.iter().all(|part| message.contains(part)), "{message}");
    }
}

#[test]
fn a_variant_keeps_its_dead_code_if_cleaning_would_change_a_result() {
    // Cleaning takes `x * 1` for `x`, but here it makes a copy.
    let text = "SUMMARY = 'It pads.'
RULES = {'TWICE': 'It repeats the list.', 'ZERO': 'It adds a 0.'}
def pad(numbers):
    other = numbers[:]
    own = other * (2 if TWICE else 1)
    own.append(1)
    if ZERO:
        own.append(0)
    return own + other
def generate(rng):
    return dict(numbers=rng.choices(range(9), k=rng.randint(1, 6)))
";
    let folder = folder_with("pad.py", text);
    expect_exit(0, folder.path(), "vary mine --n 9 --out out");
    let samples = read_samples(&folder.path().join("out")).expect("samples");
    assert!(samples.len() == 3 && samples.iter().any(|it| it.code.contains("other * 1")), "{samples:?}");
}

#[test]
fn a_killed_vary_keeps_its_parts_and_two_halves_give_the_same_bytes() {
    let folder = tempfile::tempdir().expect("a folder");
    let line = |range: &str, out: &str| format!("vary {range} --out {out}");
    let (whole, parts_of) = ("--start 997 --n 6", |out: &str| parts(&folder.path().join(out)));
    expect_exit(0, folder.path(), &line(whole, "whole"));
    let killed =
        command(folder.path(), &line(whole, "killed")).env("CASE2CODE_FAILPOINT", "part.before_rename=2").output();
    assert!(!killed.expect("it starts").status.success());
    let modified = || fs::metadata(folder.path().join("killed/data/part-00000.parquet")).and_then(|it| it.modified());
    let before = modified().expect("the first part");
    assert!(expect_exit(2, folder.path(), &line("--start 997 --n 7", "killed")).contains("n (was 6, is 7)"));
    expect_exit(0, folder.path(), &line(whole, "killed"));
    assert_eq!((parts_of("killed"), modified().ok()), (parts_of("whole"), Some(before)));
    assert_eq!(counts(&folder.path().join("killed")), counts(&folder.path().join("whole")));

    expect_exit(0, folder.path(), &line("--start 997 --n 3", "first"));
    expect_exit(0, folder.path(), &line("--start 1000 --n 3", "second"));
    assert!(parts_of("first").into_iter().chain(parts_of("second")).eq(parts_of("whole")));
}

#[test]
fn python_gives_a_task_and_scores_an_answer() {
    run_python("python/tests/use_tasks.py");
}

#[test]
fn adaptive_tasks_suit_the_processes_of_a_trainer() {
    run_python("python/tests/adapt_tasks.py");
}

fn run_python(script: &str) {
    let program = Path::new(env!("CARGO_BIN_EXE_case2code")).parent().expect("a folder").display();
    let output = Command::new("python3")
        .args(["-B", script])
        .current_dir(repository())
        .env("PATH", format!("{program}:{}", std::env::var("PATH").unwrap_or_default()))
        .env("PYTHONPATH", repository().join("python"))
        .env("CASE2CODE_SANDBOX", testing::sandbox())
        .output()
        .expect("it starts");
    let printed = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    assert_eq!(printed, ["done\n", ""]);
}

#[test]
#[ignore = "it makes 10,000 variants"]
fn no_variant_comes_twice_among_the_first_10_000() {
    let folder = tempfile::tempdir().expect("a folder");
    expect_exit(0, folder.path(), "vary --n 10000 --out out");
    let samples = read_samples(&folder.path().join("out")).expect("samples");
    assert_eq!(samples.iter().map(|it| &it.code).collect::<HashSet<_>>().len(), 10_000);
}
