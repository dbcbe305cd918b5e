//! The cache answers repeated requests, so that they cost nothing.

use std::{path::Path, sync::Arc};

use clap::Parser;
use llm::budget::Usage;
use queue::stage::Stage;
use records::{Function, GeneratedInputs};
use runtime::profile::ProfileArg;
use worker_llm::{WriteTask, Writer, settings::WriterSettings};

use crate::fake::{BLOCK, ONE_MODEL, Reply, Script, serve, serve_with_startup_status};

const NO_ANSWER: &str = r#"{"answers": [], "prompt_tokens": 1, "cached_tokens": 0, "completion_tokens": 1}"#;
const SERVER_ERROR: &str = r#"{
    "answers": [{"text": "", "finish_reason": "error"}],
    "prompt_tokens": 0, "cached_tokens": 0, "completion_tokens": 0
}"#;

#[derive(Parser)]
struct Cli {
    #[command(flatten)]
    writer: WriterSettings,
    #[command(flatten)]
    profile: ProfileArg,
}

async fn start_writer(url: &str, cache: &Path, flags: &[&str]) -> Arc<Writer> {
    let cache = cache.to_str().expect("UTF-8");
    let flags = [&["test", "--llm-url", url, "--cache", cache][..], flags].concat();
    let given = Cli::try_parse_from(flags).expect("the flags are valid");
    let settings = given.writer.under(given.profile.profile).without_auto();
    let budget = settings.budget(Usage::default()).expect("there is no limit");
    Writer::start(&settings, budget).await.expect("the server runs")
}

/// Writes inputs for one function.
async fn write_with(writer: &Arc<Writer>, id: &str) -> GeneratedInputs {
    let function = Function {
        id: id.into(),
        name: "f".into(),
        parameters: vec!["a".into()],
        code: "def f(a):\n    return a\n".into(),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: serde_json::Map::new(),
    };
    let verdict = writer.process(WriteTask::Write(function), 7).await.expect("the server works");
    verdict.into_result().expect("it has inputs")
}

/// Writes inputs for one function with a new writer.
async fn write(url: &str, cache: &Path, id: &str, flags: &[&str]) -> GeneratedInputs {
    write_with(&start_writer(url, cache, flags).await, id).await
}

fn request_count(script: &Arc<Script>) -> usize {
    script.requests.lock().expect("no test panicked").len()
}

/// All files in a folder and its subfolders, except the one that names the format.
fn files(folder: &Path) -> Vec<std::path::PathBuf> {
    let entries = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
    let entries = entries.filter(|path| !path.ends_with("format.json"));
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

#[tokio::test]
async fn the_same_requests_are_not_sent_again() {
    let folder = tempfile::tempdir().expect("a folder");
    // An unusable answer is stored as well, so that a second run takes the same steps as the first.
    let (url, script) = serve(ONE_MODEL, &[Reply::Text("No.")]).await;
    let first = write(&url, folder.path(), "x", &[]).await;
    assert_eq!(request_count(&script), 2);
    // With a cache, the writer must not send the test request at the start, which would fail here.
    let (url, script) = serve_with_startup_status(ONE_MODEL, 401, &[Reply::Text("another answer")]).await;
    assert_eq!(write(&url, folder.path(), "x", &[]).await, first);
    assert_eq!(request_count(&script), 0);
}

#[tokio::test]
async fn other_settings_are_other_requests() {
    let folder = tempfile::tempdir().expect("a folder");
    let (url, script) = serve(ONE_MODEL, &[]).await;
    let all_flags: [&[&str]; 9] = [
        &[],
        &["--temperature", "0.5"],
        &["--top-p", "0.5"],
        &["--max-tokens", "5"],
        &["--stop", "x"],
        &["--extra-body", "{\"top_k\": 1}"],
        &["--api", "completion"],
        &["--structured", "json"],
        &["--prompt", "write-inputs-zero-shot"],
    ];
    for (nth, flags) in all_flags.iter().enumerate() {
        write(&url, folder.path(), "x", flags).await;
        assert_eq!(request_count(&script), nth + 1, "{flags:?}");
    }
    // Another function is another request, because its seed differs.
    write(&url, folder.path(), "y", &[]).await;
    assert_eq!(request_count(&script), all_flags.len() + 1);
}

#[tokio::test]
async fn a_damaged_entry_is_replaced() {
    let folder = tempfile::tempdir().expect("a folder");
    let (url, script) = serve(ONE_MODEL, &[]).await;
    let first = write(&url, folder.path(), "x", &[]).await;
    let entries = files(folder.path());
    assert_eq!(entries.len(), 1, "{entries:?}");
    let whole = std::fs::read(&entries[0]).expect("an entry");
    for damage in ["", "{\"answers\": [", "[]", NO_ANSWER, SERVER_ERROR] {
        std::fs::write(&entries[0], damage).expect("writable");
        let before = request_count(&script);
        assert_eq!(write(&url, folder.path(), "x", &[]).await, first);
        assert_eq!(request_count(&script), before + 1, "{damage}");
        assert!(std::fs::read(&entries[0]).expect("an entry") == whole, "{damage}");
        assert_eq!(write(&url, folder.path(), "x", &[]).await, first);
        assert_eq!(request_count(&script), before + 1, "{damage}");
    }
}

/// Some servers report an error with HTTP status 200.
#[tokio::test]
async fn an_error_of_the_server_is_not_stored() {
    let errors = [
        r#"{"choices": [{"finish_reason": "error", "message": {"content": ""}}]}"#,
        r#"{"choices": [{"finish_reason": "abort", "message": {"content": "exam"}}]}"#,
        r#"{"choices": [{"error": {"code": 502}, "message": {"content": ""}}]}"#,
        r#"{"choices": [{"message": {"content": ""}}], "error": {"code": 502}}"#,
        r#"{"choices": []}"#,
    ];
    for error in errors {
        let folder = tempfile::tempdir().expect("a folder");
        let (url, _) = serve(ONE_MODEL, &[Reply::Status(200, error)]).await;
        let inputs = write(&url, folder.path(), "x", &[]).await;
        assert_eq!(inputs.generation.completion, BLOCK, "{error}");
        assert_eq!(files(folder.path()).len(), 1, "{error}");
    }
}

#[tokio::test]
async fn several_writers_can_share_a_folder() {
    let folder = tempfile::tempdir().expect("a folder");
    let (url, script) = serve(ONE_MODEL, &[]).await;
    let ids: Vec<String> = (0..8).map(|nth| (nth % 4).to_string()).collect();
    let mut writers = Vec::new();
    for _ in &ids {
        writers.push(start_writer(&url, folder.path(), &[]).await);
    }
    let all = writers.iter().zip(&ids).map(|(writer, id)| write_with(writer, id));
    futures_util::future::join_all(all).await;
    assert_eq!(files(folder.path()).len(), 4, "a temporary file was left behind");
    let before = request_count(&script);
    for id in &ids {
        write(&url, folder.path(), id, &[]).await;
    }
    assert_eq!(request_count(&script), before);
}

/// Writes the inputs of a release's cases again, with a copy of its cache and with `further_flags`. Returns the number
/// of requests that reach the server. Where there is none, the inputs must be those that the release wrote.
///
/// Each line of `releases/RELEASE/cases.jsonl` has flags, and what the release's `write-inputs --seed 7` wrote with them
/// for a function of `examples/`. `cache/` is the cache that it left.
async fn requests_beside_cache_of(release: &str, further_flags: &[&str]) -> usize {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(release);
    let folder = tempfile::tempdir().expect("a folder");
    for file in files(&stored) {
        let copy = folder.path().join(file.strip_prefix(&stored).expect("it is in there"));
        std::fs::create_dir_all(copy.parent().expect("a folder")).expect("writable");
        std::fs::copy(file, copy).expect("writable");
    }

    let (url, script) = serve(ONE_MODEL, &[]).await;
    for case in std::fs::read_to_string(stored.join("cases.jsonl")).expect("cases").lines() {
        let (flags, old): (Vec<String>, GeneratedInputs) = serde_json::from_str(case).expect("a case");
        let flags = Vec::from_iter(flags.iter().map(String::as_str).chain(further_flags.iter().copied()));
        let writer = start_writer(&url, &folder.path().join("cache"), &flags).await;
        let new = writer.process(WriteTask::Write(old.function), 7).await.expect("the server works");

        if request_count(&script) == 0 {
            let mut new = new.into_result().expect("it has inputs");
            // A template may gain parts that these functions do not use.
            new.generation.prompt_sha256.clone_from(&old.generation.prompt_sha256);
            assert_eq!((new.examples, new.generation), (old.examples, old.generation), "{release} {flags:?}");
        }
    }

    assert_eq!(std::fs::read(folder.path().join("cache/format.json")).expect("a file"), br#"{"format":3}"#);
    request_count(&script)
}

#[tokio::test]
async fn the_caches_of_the_releases_answer_the_requests_that_are_still_the_same() {
    assert_eq!(requests_beside_cache_of("c9f0b18", &[]).await, 0);

    // The wording of these releases is that of the reference profile.
    for release in ["a76d395", "8f9fe95"] {
        assert_eq!(requests_beside_cache_of(release, &["--profile", "reference"]).await, 0, "{release}");
        assert!(requests_beside_cache_of(release, &[]).await > 0, "{release}");
    }
}

#[tokio::test]
async fn a_newer_cache_is_refused_and_left_alone() {
    let folder = tempfile::tempdir().expect("a folder");
    let (url, _) = serve(ONE_MODEL, &[]).await;
    write(&url, folder.path(), "x", &[]).await;
    let (file, entries) = (folder.path().join("format.json"), files(folder.path()));
    let settings = Cli::parse_from(["test", "--llm-url", &url, "--cache", &folder.path().to_string_lossy()]).writer;
    for (text, message) in [(r#"{"format": 4, "more": 1}"#, "has format 4"), ("?", "does not name a format")] {
        std::fs::write(&file, text).expect("writable");
        let budget = settings.budget(Usage::default()).expect("there is no limit");
        let error = Writer::start(&settings, budget).await.expect_err(text).to_string();
        assert!(error.contains(message), "{error}");
        assert_eq!(std::fs::read_to_string(&file).expect("a file"), text);
        assert_eq!(files(folder.path()), entries);
    }
}

#[tokio::test]
async fn several_answers_are_stored_and_metrics_count_the_hit() {
    let folder = tempfile::tempdir().expect("a folder");
    let (url, _) = serve(ONE_MODEL, &[Reply::Answers(&[(BLOCK, "stop"), ("examples = [dict(a=9)]", "stop")])]).await;
    let writer = start_writer(&url, folder.path(), &["--n", "2", "--inputs", "8", "--price", "1,2"]).await;
    assert_eq!(write_with(&writer, "x").await, write_with(&writer, "x").await);
    let metrics = crate::client::metrics_of(&writer);
    for line in [
        r#"llm_cache_total{outcome="hit"} 1"#,
        r#"llm_cache_total{outcome="miss"} 1"#,
        r#"llm_price{kind="prompt"} 1"#,
        r#"llm_price{kind="completion"} 2"#,
        &format!(r#"llm_first_byte_seconds_count{{endpoint="{url}"}} 4"#),
        "writer_mutated_inputs_total 10",
        r#"writer_written_total{method="plain+mutated"} 2"#,
    ] {
        assert!(metrics.contains(&format!("case2code_{line}\n")), "{line} is not in {metrics}");
    }
}
