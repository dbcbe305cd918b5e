//! `case2code solve`, with answers from a file and from a model.

use std::{
    collections::BTreeMap,
    fs,
    path::Path,
    sync::{Arc, Mutex},
};

use axum::{Router, extract::State, http::StatusCode};
use dataset::output::{read_rejections, read_samples};
use records::{Sample, reason::Reason};
use serde_json::{Value, json};

use crate::{
    broker::Broker,
    chat::{self, serve_app},
    process::{Running, case2code, counts, program, succeed},
};

const CODE: &str = "def spread(numbers):
    if not numbers:
        return 0
    return max(numbers) - min(numbers)

def initials(name):
    return '.'.join(word[0].upper() for word in name.split())
";
const SPREAD: &str = "def spread(numbers):\n    return max(numbers, default=0) - min(numbers, default=0)";
const INITIALS: &str = "def initials(name):\n    return '.'.join(it[:1].upper() for it in name.split())";

/// Makes a dataset in `folder/out` and returns its samples.
fn dataset(folder: &Path, flags: &[&str]) -> Vec<Sample> {
    fs::write(folder.join("code.py"), CODE).expect("a file");
    let (code, out) = (text(folder, "code.py"), text(folder, "out"));
    succeed(&[&["run", &code, "--out", &out, "--writer", "builtin"][..], flags].concat());
    read_samples(out.as_ref()).expect("samples")
}

fn text(folder: &Path, name: &str) -> String {
    folder.join(name).display().to_string()
}

fn solve(folder: &Path, out: &str, flags: &[&str]) -> Vec<String> {
    let (dataset, out) = (text(folder, "out"), text(folder, out));
    let fixed = ["solve", &dataset, "--out", &out, "--format", "jsonl"];
    fixed.iter().chain(flags).map(|it| (*it).to_owned()).collect()
}

fn answer_file(folder: &Path, rows: &[(&str, Value)]) -> String {
    let lines = rows.iter().map(|(id, completion)| format!("{}\n", json!({ "id": id, "completion": completion })));
    fs::write(folder.join("answers.jsonl"), lines.collect::<String>()).expect("a file");
    text(folder, "answers.jsonl")
}

/// All files except those that have times or usage.
fn files(folder: &Path) -> BTreeMap<String, String> {
    let tables = ["data", "validation", "rejected", "answers", "sft/train", "sft/validation", "dpo/train"];
    let parts = tables.iter().flat_map(|table| {
        let entries = fs::read_dir(folder.join(table)).into_iter().flatten().flatten();
        entries.map(move |it| (format!("{table}/{}", it.file_name().display()), it.path()))
    });
    parts.map(|(name, path)| (name, fs::read_to_string(path).expect("a part"))).collect()
}

fn rows(folder: &Path, table: &str) -> Vec<Value> {
    let parts = files(folder).into_iter().filter(|(name, _)| name.starts_with(table));
    let text: String = parts.map(|(_, text)| text).collect();
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// An answer that is right only on the examples of the sample.
fn table_of(sample: &Sample) -> String {
    let entry = |it: &records::Example| format!("(dict({}), {}),", it.input, it.output.as_deref().expect("it returns"));
    let table: String = sample.examples.iter().map(entry).collect();
    format!("def spread(**given):\n    return next((output for known, output in [{table}] if known == given), -1)")
}

#[test]
fn all_three_tasks_get_a_pass_rate() {
    let folder = tempfile::tempdir().expect("a folder");
    let flags = ["--task", "induction,deduction,abduction", "--skip-filters", "no_question"];
    let (folder, samples) = (folder.path(), dataset(folder.path(), &flags));
    assert_eq!(samples.len(), 6);
    let mut answers = vec![("nobody", json!("1"))];
    for sample in &samples[..3] {
        let own = [json!(sample.completion), json!("I give up."), json!(null), json!(sample.completion)];
        answers.extend(own.map(|it| (sample.id.as_str(), it)));
    }
    answers.push((&samples[3].id, json!(INITIALS)));
    let file = answer_file(folder, &answers);
    let said = succeed(&solve(folder, "solved", &["--completions", &file, "--model", "m", "--pass-rate", "0.1..0.9"]));
    assert!(String::from_utf8_lossy(&said.stderr).contains("answers with unknown ids: 1 (nobody;"));

    let out = folder.join("solved");
    let kept: Vec<Value> =
        rows(&out, "data").iter().map(|it| json!([it["attempts"], it["pass_rate"], it["model"]])).collect();
    assert_eq!(kept, [(); 3].map(|()| json!([3, 2.0 / 3.0, "m"])), "a missing answer is no wrong one");
    let rejected = read_rejections(&out).expect("rejections");
    assert_eq!(rejected.iter().map(|it| it.reason).collect::<Vec<_>>(), [Reason::PassRate; 3]);
    assert_eq!((rows(&out, "sft").len(), rows(&out, "dpo").len()), (4, 3));
    assert_eq!(rows(&out, "dpo")[0]["rejected"], json!([{ "role": "assistant", "content": "I give up." }]));
    assert!(fs::read_to_string(out.join("report.html")).expect("a report").contains("I give up."));

    let refused = |out: &str, flags: &[&str]| case2code(&solve(folder, out, flags)).status.code();
    assert_eq!(refused("solved", &["--completions", &file, "--model", "m"]), Some(2), "other settings");
    assert_eq!(refused("out", &["--completions", &file]), Some(2), "the dataset itself");
    assert_eq!(refused("new", &["--completions", &answer_file(folder, &answers[..1])]), Some(2), "no known id");
}

#[test]
fn an_answer_that_only_passes_the_tests_improves_its_sample() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, before) = (folder.path(), dataset(folder.path(), &["--no-stages"]));
    let (old, cheat) = (&before[0], table_of(&before[0]));
    let file =
        answer_file(folder, &[(&old.id, json!(cheat)), (&old.id, json!(SPREAD)), (&before[1].id, json!(INITIALS))]);
    succeed(&solve(folder, "solved", &["--completions", &file]));
    let out = folder.join("solved");
    let after = read_samples(&out).expect("samples");
    let new = &after[0];
    assert_eq!((&counts(&out)["passed"], &counts(&out)["exposed"]), (&json!(2), &json!(1)));
    assert!(new.examples.starts_with(&old.examples) && new.shown.starts_with(&old.shown));
    assert_eq!(
        (new.shown.len(), new.examples.len()),
        (old.shown.len() + 1, old.examples.len() + 2),
        "shown and tested"
    );
    assert!(old.prompt.lines().all(|line| new.prompt.contains(line)) && new.prompt.len() > old.prompt.len());
    let rates: Vec<_> = after.iter().map(|it| it.difficulty.as_ref().map(|it| (it.attempts, it.pass_rate))).collect();
    assert_eq!(rates, [Some((0, None)), Some((1, Some(1.0)))]);
    assert_eq!(after[1].prompt, before[1].prompt);
    let pair = &rows(&out, "dpo")[0];
    let texts = ["prompt", "chosen", "rejected"].map(|name| pair[name][0]["content"].clone());
    assert_eq!(texts, [new.prompt.trim_end(), SPREAD, &cheat]);

    // A fleet gives the same bytes.
    let (broker, run) = (Broker::shared(), ["--run", "solve"]);
    let url = broker.url();
    let run = [&run[..], &["--amqp-url", &url]].concat();
    let _worker = Running::start("worker-exec", &["--amqp-url", &url]);
    succeed(&solve(folder, "fleet", &[&["--completions", &file][..], &run].concat()));
    assert_eq!(files(&folder.join("fleet")), files(&out));
}

struct Model {
    cheat: (String, String),
    requests: Mutex<Vec<Value>>,
}

/// Cheats on one prompt, needs a second turn for `initials`, and refuses a third of the requests about that.
async fn answer(State(model): State<Arc<Model>>, body: String) -> (StatusCode, String) {
    let request: Value = serde_json::from_str(&body).expect("JSON");
    let messages = request["messages"].as_array().expect("messages");
    let text = match messages[0]["content"].as_str().expect("text") {
        "Say yes." => "yes",
        _ if messages.len() > 1 => INITIALS,
        prompt if prompt == model.cheat.0 => &model.cheat.1,
        prompt if prompt.contains("spread") => SPREAD,
        _ if request["seed"].as_u64().is_some_and(|seed| seed % 3 == 0) => {
            return (StatusCode::BAD_REQUEST, String::new());
        }
        _ => "def initials(name):\n    return name",
    };
    if text != "yes" {
        model.requests.lock().expect("nobody panics while holding it").push(request.clone());
    }
    let choice = json!({ "message": { "content": text, "reasoning_content": "Hm." }, "finish_reason": "stop" });
    (
        StatusCode::OK,
        json!({ "choices": [choice], "usage": { "prompt_tokens": 50, "completion_tokens": 50 } }).to_string(),
    )
}

#[test]
fn a_model_answers_changed_prompts_again_and_is_paid_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, before) = (folder.path(), dataset(folder.path(), &["--shard-size", "1", "--validation", "1"]));
    let cheat = (before[0].prompt.clone(), table_of(&before[0]));
    let model = Arc::new(Model { cheat, requests: Mutex::default() });
    let url = serve_app(chat::routes(answer).with_state(Arc::clone(&model)));
    let url = format!("{url}/v1");
    let flags = ["--llm-url", &url, "--model", "m", "--attempts", "6", "--revise", "2"];
    let requests = || std::mem::take(&mut *model.requests.lock().expect("nobody panics while holding it")).len();
    let estimate = succeed(&solve(folder, "solved", &[&flags[..], &["--dry-run"]].concat())).stdout;
    assert!(String::from_utf8_lossy(&estimate).contains("12 calls") && !folder.join("solved").exists());

    succeed(&solve(folder, "solved", &flags));
    let (out, paid) = (folder.join("solved"), requests());
    let (samples, total) = (rows(&out, "validation"), counts(&out));
    assert_eq!(json!([samples[0]["attempts"], samples[0]["pass_rate"], total["exposed"]]), json!([6, 1.0, 6]));
    assert_ne!(samples[0]["prompt"], before[0].prompt);
    let refused = total["unanswered"].as_u64().expect("a count");
    assert!(refused > 0);
    assert_eq!(json!([samples[1]["attempts"], samples[1]["pass_rate"]]), json!([6 - refused, 0.0]));
    let sft = rows(&out, "sft/validation");
    assert_eq!(sft[0]["completion"][0]["content"], format!("<think>\nHm.\n</think>\n\n{SPREAD}"));
    let feedback = sft[1]["prompt"][2]["content"].as_str().expect("a revision");
    assert!(feedback.contains("initials(name=") && sft.len() == 2, "{sft:?}");

    // A limit stops it, and then a crash.
    let limited = [&flags[..], &["--max-tokens-total", "300", "--concurrency", "1"]].concat();
    assert_eq!(case2code(&solve(folder, "stopped", &limited)).status.code(), Some(5));
    let lifted = [&flags[..], &["--max-tokens-total", "1000000"]].concat();
    let mut crash = program("case2code");
    crash.args(solve(folder, "stopped", &lifted)).env("CASE2CODE_FAILPOINT", "part.renamed=5");
    assert_eq!(crash.output().expect("it starts").status.code(), None);
    succeed(&solve(folder, "stopped", &flags));
    assert_eq!(files(&folder.join("stopped")), files(&out));
    // Only revisions can have been in flight at the crash.
    assert!((paid..=paid + 6).contains(&requests()));
}

#[test]
fn a_server_that_is_loading_its_model_is_waited_for() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    dataset(folder, &[]);
    let polls = Arc::new(Mutex::new(0));
    let load = async |State(polls): State<Arc<Mutex<u32>>>, uri: axum::http::Uri| {
        let mut polls = polls.lock().expect("nobody panics while holding it");
        *polls += u32::from(uri.path().ends_with("models"));
        let choice = json!({ "message": { "content": SPREAD }, "finish_reason": "stop" });
        let body = json!({ "data": [{ "id": "m" }], "choices": [choice] }).to_string();
        if *polls < 3 { (StatusCode::SERVICE_UNAVAILABLE, "Loading model".into()) } else { (StatusCode::OK, body) }
    };
    let url = format!("{}/v1", serve_app(Router::new().fallback(load).with_state(polls)));
    let said = succeed(&solve(folder, "solved", &["--llm-url", &url, "--attempts", "1"])).stderr;
    assert!(String::from_utf8_lossy(&said).contains("may be loading its model"));
    assert!(rows(&folder.join("solved"), "data").iter().any(|row| row["pass_rate"] == 1.0));
}
