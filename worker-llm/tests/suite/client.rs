//! How the writer behaves when a server fails, refuses requests, or sends unusual replies.

use std::{
    assert_matches,
    sync::{Arc, atomic::Ordering},
    time::{Duration, Instant},
};

use clap::Parser;
use llm::budget::Usage;
use queue::stage::{Stage, StageDecision, StageError};
use records::{Function, GeneratedInputs, reason::Reason};
use runtime::{error::Failure, settings::flags_of};
use worker_llm::{WriteTask, Writer, settings::WriterSettings};

use crate::fake::{BLOCK, ONE_MODEL, Reply, Script, serve, serve_failing_on, serve_with_startup_status};

#[derive(Parser)]
struct Cli {
    #[command(flatten)]
    writer: WriterSettings,
}

pub(crate) fn settings(flags: &[&str]) -> WriterSettings {
    Cli::try_parse_from([&["test"], flags].concat()).expect("the flags are valid").writer.without_auto()
}

pub(crate) fn function(id: &str) -> Function {
    Function {
        id: id.into(),
        name: "f".into(),
        parameters: vec!["a".into()],
        code: "def f(a):\n    return f'<{a}>' + '{{ a & b }}'\n".into(),
        context: "import math".into(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: serde_json::Map::new(),
    }
}

pub(crate) fn task(id: &str) -> WriteTask {
    WriteTask::Write(function(id))
}

pub(crate) async fn start_writer(url: &str, flags: &[&str]) -> Result<Arc<Writer>, Failure> {
    let mut settings = settings(&[&["--llm-url", url], flags].concat());
    settings.llm.fails_at_closed_port = true;
    Writer::start(&settings, settings.budget(Usage::default())?).await
}

/// Starts a writer that waits only a short time, for servers that never work.
async fn start_impatient_writer(url: &str, flags: &[&str]) -> Arc<Writer> {
    let mut settings = settings(&[&["--llm-url", url], flags].concat());
    settings.llm.max_wait = Some(Duration::from_secs(5));
    let budget = settings.budget(Usage::default()).expect("there is no limit");
    Writer::start(&settings, budget).await.expect("the server runs")
}

/// Writes inputs for one function with a server that gives these replies.
async fn write_with(
    replies: &[Reply],
    flags: &[&str],
) -> (Result<StageDecision<GeneratedInputs>, StageError>, Arc<Script>) {
    let (url, script) = serve(ONE_MODEL, replies).await;
    let writer = start_writer(&url, flags).await.expect("the server runs");
    (writer.process(task("x"), 7).await, script)
}

fn request_count(script: &Script) -> usize {
    script.requests.lock().expect("no test panicked").len()
}

/// The record of a function that was not rejected.
pub(crate) fn record_of(result: Result<StageDecision<GeneratedInputs>, StageError>) -> GeneratedInputs {
    match result {
        Ok(StageDecision::Pass(record)) => record,
        other => panic!("no record: {other:?}"),
    }
}

#[tokio::test]
async fn an_answer_becomes_a_record() {
    let (result, script) = write_with(&[Reply::Text(BLOCK)], &[]).await;
    let record = record_of(result);
    assert_eq!(record.examples, "examples = [dict(a=1), dict(a=2)]\n");
    assert_eq!(record.generation.completion, BLOCK);
    assert_eq!((record.generation.prompt_tokens, record.generation.completion_tokens), (100, 20));
    let request = script.requests.lock().expect("no test panicked")[0].clone();
    assert_eq!(request["seed"].as_u64(), record.generation.seed);
    assert!(record.generation.seed.is_some_and(|seed| seed < 1 << 31));
    let prompt = request["messages"][0]["content"].as_str().expect("text").to_owned();
    assert!(prompt.contains("import math\n\ndef f(a):\n    return f'<{a}>' + '{{ a & b }}'"), "{prompt}");
}

#[tokio::test]
async fn temporary_failures_do_not_change_the_record() {
    let expected = record_of(write_with(&[], &[]).await.0);
    let failures: [&[Reply]; 7] = [
        &[Reply::Status(500, ""), Reply::Status(503, "busy")],
        &[Reply::Status(400, "no credit"), Reply::Status(400, "no credit")],
        &[Reply::Status(401, "")],
        &[Reply::Status(200, "garbage")],
        &[Reply::Status(200, r#"{"choices": []}"#)],
        &[Reply::Hang],
        &[
            Reply::RateLimit("0"),
            Reply::RateLimit("0"),
            Reply::RateLimit("0"),
            Reply::RateLimit("0"),
            Reply::RateLimit("0"),
        ],
    ];
    for replies in failures {
        let (result, _) = write_with(replies, &["--llm-timeout", "1"]).await;
        assert_eq!(record_of(result), expected, "{replies:?}");
    }
}

#[tokio::test]
async fn unusual_fields_in_a_reply_do_not_matter() {
    let choices = [
        format!(r#"{{"index": null, "finish_reason": {{}}, "message": {{"content": {BLOCK:?}}}}}"#),
        format!(r#"{{"message": {{"content": [{{"type": "text", "text": {BLOCK:?}}}]}}}}"#),
    ];
    for choice in choices {
        let body = format!(r#"{{"choices": [{choice}], "usage": {{"prompt_tokens": {}}}}}"#, u64::MAX);
        let (result, script) = write_with(&[Reply::Status(200, body.leak())], &[]).await;
        assert_eq!(record_of(result).generation.completion, BLOCK, "{choice}");
        assert_eq!(request_count(&script), 1, "{choice}");
    }
}

#[tokio::test]
async fn invalid_token_counts_become_zero() {
    let usages = [
        r#", "usage": null"#,
        r#", "usage": {"prompt_tokens": -5, "completion_tokens": "7"}"#,
        r#", "usage": {"prompt_tokens": 1.5, "prompt_tokens_details": []}"#,
        r#", "usage": []"#,
        "",
    ];
    for usage in usages {
        let body = format!(r#"{{"choices": [{{"message": {{"content": {BLOCK:?}}}}}]{usage}}}"#);
        let (result, script) = write_with(&[Reply::Status(200, body.leak())], &[]).await;
        let record = record_of(result);
        assert_eq!((record.generation.prompt_tokens, record.generation.completion_tokens), (0, 0), "{usage}");
        assert_eq!(request_count(&script), 1, "{usage}");
    }
}

#[tokio::test]
async fn errors_about_settings_name_the_flag() {
    let wrong = [
        ("--top-p", "1.5"),
        ("--temperature", "101"),
        ("--max-tokens", "0"),
        ("--rounds", "65"),
        ("--repair", "17"),
        ("--concurrency", "0"),
    ];
    for (flag, value) in wrong {
        let failure = start_writer("http://127.0.0.1:1/v1", &[flag, value]).await.expect_err("it is out of range");
        assert_eq!(failure.exit_code(), 2, "{flag} {value}: {failure}");
        assert!(failure.to_string().contains(flag), "{flag} {value}: {failure}");
    }
    for flag in ["--temperature", "--top-p", "--max-cost"] {
        for value in ["nan", "inf", "x"] {
            assert!(Cli::try_parse_from(["test", flag, value]).is_err(), "{flag} {value}");
        }
    }
}

#[tokio::test]
async fn retry_after_is_obeyed() {
    let begun = Instant::now();
    record_of(write_with(&[Reply::RateLimit("1")], &[]).await.0);
    assert!(begun.elapsed() >= Duration::from_secs(1), "{:?}", begun.elapsed());
}

#[tokio::test]
async fn a_request_that_fails_on_a_working_server_counts_as_failed() {
    let refused = |status| (Reply::Status(status, "too long at 10:00 on host-7"), Some(status));
    let failures = [
        refused(400),
        refused(413),
        refused(422),
        (Reply::Status(500, ""), None),
        (Reply::Status(200, r#"{"choices": []}"#), None),
    ];
    futures_util::future::join_all(failures.map(|(reply, refused)| fail_half(reply, refused))).await;
}

#[tokio::test]
#[ignore = "long: make test-all runs it"]
async fn a_request_that_hangs_on_a_working_server_counts_as_failed() {
    fail_half(Reply::Hang, None).await;
}

/// Half of the requests always fail with this reply. The server answers the others. `refused` is the status with which it
/// refuses a function, if it does.
async fn fail_half(reply: Reply, refused: Option<u16>) {
    let (url, _) = serve_failing_on(&[("POISONED", reply)]).await;
    let writer = start_writer(&url, &["--llm-timeout", "30", "--concurrency", "8"]).await.expect("the server runs");
    let work = (0..16).map(|n| {
        let mut function = function(&n.to_string());
        if n < 8 {
            function.code.push_str("# POISONED\n");
        }
        let writer = Arc::clone(&writer);
        async move { (n, writer.process(WriteTask::Write(function), 7).await) }
    });
    for (n, result) in futures_util::future::join_all(work).await {
        match (result, refused) {
            (Ok(StageDecision::Pass(_)), _) if n >= 8 => {}
            (Err(StageError::Refused(reason)), Some(status)) if n < 8 => {
                assert_eq!(reason, format!("the LLM server refused the request (HTTP {status})"));
            }
            (Err(StageError::Unanswered(_)), None) if n < 8 => {}
            (result, _) => panic!("{n}, {reply:?}: {result:?}"),
        }
    }
}

/// A busy server may take long to answer the test question, but other answers show as well that it works.
#[tokio::test]
async fn a_request_that_fails_on_a_busy_server_counts_as_failed() {
    // The request that finds the dialect is answered. It has this seed.
    let faults = [("POISONED", Reply::Status(500, "")), ("1073741824", Reply::Text("Yes.")), ("Say yes.", Reply::Hang)];
    let (url, _) = serve_failing_on(&faults).await;
    let writer = start_writer(&url, &["--structured", "off"]).await.expect("the server runs");
    let mut poisoned = function("poisoned");
    poisoned.code.push_str("# POISONED\n");
    let others = async {
        for n in 0..u32::MAX {
            record_of(writer.process(task(&n.to_string()), 7).await);
        }
    };
    tokio::select! {
        result = writer.process(WriteTask::Write(poisoned), 7) => {
            assert_matches!(result, Err(StageError::Unanswered(_)));
        }
        () = others => {}
    }
}

#[tokio::test]
async fn a_function_is_not_blamed_for_a_server_that_always_fails() {
    let failures = [
        (Reply::Status(400, "unknown field top_p"), "unknown field top_p"),
        (Reply::Status(400, "no credit"), "--top-p"),
        (Reply::Status(401, ""), "OPENAI_API_KEY"),
        (Reply::Status(502, ""), "HTTP 502"),
        (Reply::Status(200, r#"{"choices": []}"#), "no valid answer"),
        (Reply::RateLimit("0"), "HTTP 429"),
    ];
    let cases = failures.map(|(reply, words)| async move {
        let (url, _) = serve_failing_on(&[("", reply)]).await;
        let writer = start_impatient_writer(&url, &[]).await;
        let result = writer.process(task("x"), 7).await;
        assert!(matches!(&result, Err(StageError::Unavailable(said)) if said.contains(words)), "{reply:?}: {result:?}");
    });
    futures_util::future::join_all(cases).await;
}

/// Neither for a single rate limit with a long pause, nor for one that never ends.
#[tokio::test]
async fn a_function_is_not_blamed_for_a_rate_limit() {
    for rate_limits in [1, 1000] {
        let (url, _) = serve(ONE_MODEL, &vec![Reply::RateLimit("500"); rate_limits]).await;
        let writer = start_impatient_writer(&url, &[]).await;
        let result = writer.process(task("x"), 7).await;
        assert_matches!(result, Err(StageError::Unavailable(_)));
    }
}

/// Otherwise the worker's own deadline would end the attempt first and count it as a failure of the function.
#[tokio::test]
async fn all_requests_for_a_function_share_one_deadline() {
    let (url, _) = serve(ONE_MODEL, &[Reply::RateLimit("1"), Reply::Text(BLOCK)].repeat(20)).await;
    let writer = start_impatient_writer(&url, &["--rounds", "20"]).await;
    let result = writer.process(task("x"), 7).await;
    assert_matches!(result, Err(StageError::Unavailable(_)));
}

/// An attempt may end at its deadline although the server works. The next one must not pay for the same answers again.
#[tokio::test]
async fn a_function_that_comes_back_keeps_its_answers() {
    let (url, script) = serve(ONE_MODEL, &[]).await;
    let writer = start_writer(&url, &["--rounds", "3"]).await.expect("the server runs");
    let first = record_of(writer.process(task("x"), 7).await);
    assert_eq!(request_count(&script), 3);
    assert_eq!(record_of(writer.process(task("x"), 7).await), first);
    assert_eq!(request_count(&script), 3);

    let mut settings = settings(&["--llm-url", &url]);
    settings.llm.max_wait = Some(Duration::ZERO);
    let writer = Writer::start(&settings, settings.budget(Usage::default()).expect("there is no limit")).await;
    let result = writer.expect("the server runs").process(task("x"), 7).await;
    assert_matches!(result, Err(StageError::Unavailable(_)));
    assert_eq!(request_count(&script), 3, "a request was sent after the deadline");
}

#[tokio::test]
async fn a_function_without_a_usable_answer_has_failed() {
    let cases = [("No idea, sorry.", Reason::UnparsableCompletion), ("x = 1", Reason::NoExamples)];
    for (text, reason) in cases {
        let (result, script) = write_with(&[Reply::Text(text); 3], &["--repair", "0"]).await;
        assert_eq!(request_count(&script), 3);
        assert_has_failed(&result, reason);
    }
}

fn assert_has_failed(result: &Result<StageDecision<GeneratedInputs>, StageError>, problem: Reason) {
    let Ok(StageDecision::Reject(rejection)) = result else { panic!("{result:?}") };
    assert!(rejection.reason.is_failure() && rejection.detail.contains(problem.describe()), "{rejection:?}");
}

/// A server that fails may give empty answers with HTTP status 200.
#[tokio::test]
async fn only_a_server_that_works_can_give_an_empty_answer() {
    let (url, _) = serve_failing_on(&[("", Reply::Text(""))]).await;
    let result = start_impatient_writer(&url, &[]).await.process(task("x"), 7).await;
    assert_matches!(&result, Err(StageError::Unavailable(why)) if why.contains("empty answers"));

    let (url, _) = serve_failing_on(&[("def f", Reply::Text(""))]).await;
    let result = start_writer(&url, &["--repair", "0"]).await.expect("the server runs").process(task("x"), 7).await;
    let reason = Reason::EmptyCompletion;
    assert_has_failed(&result, reason);
}

/// Whether later functions are asked for with a schema depends on the server alone.
#[tokio::test]
async fn schemas_are_switched_off_only_if_the_server_refuses_all() {
    let refused = Reply::Status(400, "");
    let servers = [("json_schema", "write-inputs"), ("POISONED", "write-inputs-json")];
    let cases = servers.map(|(refused_text, next_prompt)| async move {
        let (url, script) = serve_failing_on(&[(refused_text, refused)]).await;
        let writer = start_writer(&url, &["--structured", "json"]).await.expect("the server runs");
        let mut first = function("x");
        first.code.push_str("# POISONED\n");
        let result = writer.process(WriteTask::Write(first), 7).await;
        assert_matches!(result, Ok(_) | Err(StageError::Refused(_)));
        let before = request_count(&script);
        let record = record_of(writer.process(task("y"), 7).await);
        assert_eq!(record.generation.prompt, next_prompt, "{refused_text}");
        assert_eq!(request_count(&script), before + 1, "{refused_text}");
    });
    futures_util::future::join_all(cases).await;
}

#[tokio::test]
async fn concurrency_is_limited() {
    let (url, script) = serve(ONE_MODEL, &[Reply::Hang, Reply::Hang]).await;
    let writer = start_writer(&url, &["--concurrency", "2", "--llm-timeout", "1"]).await.expect("the server runs");
    let begun = Instant::now();
    let all = (0..5).map(|n| {
        let writer = Arc::clone(&writer);
        tokio::spawn(async move { record_of(writer.process(task(&n.to_string()), 7).await) })
    });
    let all: Vec<_> = all.collect();
    // Both allowed requests hang until their timeout. A third one may be sent only after it.
    while request_count(&script) <= 2 {
        tokio::task::yield_now().await;
    }
    assert!(begun.elapsed() >= Duration::from_secs(1), "a third request after {:?}", begun.elapsed());
    for task in all {
        task.await.expect("it does not panic");
    }
}

#[tokio::test]
async fn errors_at_the_start_name_the_setting_to_change() {
    let closed = "http://127.0.0.1:1/v1";
    const TWO: &str = r#"{"data": [{"id": "small"}, {"id": "large"}]}"#;
    let table: [(&str, &[&str], u8, &str); 8] = [
        ("", &[], 3, "--llm-url"),
        ("401", &[], 3, "OPENAI_API_KEY"),
        ("403", &[], 3, "OPENAI_API_KEY"),
        ("500", &[], 3, "--llm-url"),
        ("<html>", &[], 3, "--llm-url"),
        ("404", &[], 2, "--model"),
        (TWO, &[], 2, "small, large"),
        (ONE_MODEL, &["--prompt", "nope"], 2, "write-inputs, write-inputs-json, write-inputs-questions"),
    ];
    for (models, flags, code, words) in table {
        let url = if models.is_empty() { closed.to_owned() } else { serve(models, &[]).await.0 };
        let failure = start_writer(&url, flags).await.expect_err("it cannot start");
        assert_eq!(failure.exit_code(), code, "{models} {flags:?}: {failure}");
        assert!(failure.to_string().contains(words), "{models} {flags:?}: {failure}");
    }
    // Some servers list their models without a key, but refuse requests.
    let (url, _) = serve_with_startup_status(ONE_MODEL, 401, &[]).await;
    let failure = start_writer(&url, &[]).await.expect_err("the key is wrong");
    assert!(failure.exit_code() == 3 && failure.to_string().contains("OPENAI_API_KEY"), "{failure}");
    let (url, _) = serve_with_startup_status(TWO, 404, &[]).await;
    let failure = start_writer(&url, &["--model", "medium"]).await.expect_err("there is no such model");
    assert!(failure.exit_code() == 2 && failure.to_string().contains("small, large"), "{failure}");
    let (url, _) = serve_with_startup_status(ONE_MODEL, 400, &[]).await;
    let failure = start_writer(&url, &[]).await.expect_err("the server refuses all requests");
    assert!(failure.exit_code() == 3 && failure.to_string().contains("--top-p"), "{failure}");
    // One working server of two is enough.
    let (url, _) = serve(ONE_MODEL, &[]).await;
    record_of(
        start_writer(closed, &["--llm-url", &url]).await.expect("the other server works").process(task("x"), 7).await,
    );
    let (url, _) = serve_with_startup_status(ONE_MODEL, 503, &[]).await;
    start_writer(&url, &[]).await.expect("a busy server can be used later");
    let (url, _) = serve("404", &[]).await;
    assert_eq!(start_writer(&url, &["--model", "any"]).await.expect("the model is named").identity()["model"], "any");
    let (url, _) = serve(TWO, &[]).await;
    assert_eq!(
        start_writer(&url, &["--model", "large"]).await.expect("the model is named").identity()["model"],
        "large"
    );
}

#[tokio::test]
async fn a_users_template_replaces_the_builtin_one() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let write = |text: &str| std::fs::write(folder.path().join("write-inputs.jinja"), text).expect("it is writable");
    let flags = ["--prompts-dir", folder.path().to_str().expect("UTF-8")];
    let (url, script) = serve(ONE_MODEL, &[]).await;
    write("Mine: {{ code }}");
    let record = record_of(start_writer(&url, &flags).await.expect("it renders").process(task("x"), 7).await);
    // printf 'Mine: {{ code }}' | sha256sum
    let sha256 = "d80c27280196fc99f378c4d9f45c282489875925f31c183709697ba7ccae9c93";
    assert_eq!(record.generation.prompt_sha256, sha256);
    let request = script.requests.lock().expect("no test panicked")[0].clone();
    assert!(request["messages"][0]["content"].as_str().is_some_and(|text| text.starts_with("Mine: def f(a):")));
    for wrong in ["No function", "{{ code", "{{ code }}{{ nothing }}"] {
        write(wrong);
        let failure = start_writer(&url, &flags).await.expect_err("the template is wrong");
        assert_eq!(failure.exit_code(), 2, "{wrong}: {failure}");
    }
}

/// Waits until clients have closed this many connections before the server replied.
async fn wait_for_abandoned(script: &Script, number: usize) {
    let waiting = async {
        while script.abandoned.load(Ordering::SeqCst) < number {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(300), waiting).await.expect("the connection is closed");
}

#[tokio::test]
async fn a_timeout_closes_the_connection() {
    let (result, script) = write_with(&[Reply::Hang], &["--llm-timeout", "1"]).await;
    record_of(result);
    wait_for_abandoned(&script, 1).await;
}

#[tokio::test]
async fn cancelled_work_closes_the_connection() {
    let (url, script) = serve(ONE_MODEL, &[Reply::Hang]).await;
    let writer = start_writer(&url, &[]).await.expect("the server runs");
    let work = tokio::spawn(async move { writer.process(task("x"), 7).await });
    while request_count(&script) < 1 {
        tokio::task::yield_now().await;
    }
    work.abort();
    wait_for_abandoned(&script, 1).await;
}

/// The writer's metrics, as Prometheus reads them.
pub(crate) fn metrics_of(writer: &Writer) -> String {
    let registry = prometheus::Registry::new();
    runtime::telemetry::register(&registry, writer.metrics().collectors()).expect("distinct names");
    prometheus::TextEncoder::new().encode_to_string(&registry.gather()).expect("valid metrics")
}

#[tokio::test]
async fn a_refused_schema_is_counted() {
    let (url, _) = serve_failing_on(&[("maxItems", Reply::Status(400, ""))]).await;
    let writer = start_writer(&url, &["--structured", "json"]).await.expect("the server runs");
    record_of(writer.process(task("x"), 7).await);
    assert!(metrics_of(&writer).contains("case2code_writer_schemas_refused_total 1\n"));
}

#[tokio::test]
async fn a_request_without_a_first_byte_is_sent_again() {
    let writing = write_with(&[Reply::Hang], &["--llm-first-byte-timeout", "1", "--llm-connect-timeout", "30"]);
    let (result, script) = tokio::time::timeout(Duration::from_secs(120), writing).await.expect("before --llm-timeout");
    record_of(result);
    assert!(request_count(&script) > 1);
}

#[test]
fn the_worker_has_flags_for_its_servers_and_none_for_what_a_plan_decides() {
    let help = std::process::Command::new(env!("CARGO_BIN_EXE_worker-llm")).arg("--help").output().expect("it starts");
    let help = String::from_utf8_lossy(&help.stdout);
    let is_listed = |flag: &String| [" ", "\n"].iter().any(|end| help.contains(&format!("\n      --{flag}{end}")));

    assert!(flags_of::<llm::settings::ServerSettings>().iter().all(is_listed), "{help}");
    let planned = [flags_of::<llm::settings::Sampling>(), flags_of::<worker_llm::settings::WriterOutput>()].concat();
    assert!(!planned.iter().any(is_listed), "{help}");
}
