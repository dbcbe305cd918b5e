//! The writer works with servers that have the habits of real providers.

use std::{
    assert_matches,
    sync::{Arc, Mutex},
};

use axum::http::{HeaderMap, StatusCode, Uri};
use queue::stage::{Stage, StageDecision, StageError};
use serde_json::{Value, json};
use worker_llm::WriteTask;

use crate::{
    chat,
    client::{function, record_of, settings, start_writer, task},
    fake::BLOCK,
};

const MODEL: [&str; 2] = ["--model", "any"];

/// Starts a server without a list of models. `reply` gets the body with the further fields `uri`, `api-key` and `authorization`.
async fn serve(reply: impl Fn(&Value) -> (u16, Value) + Clone + Send + Sync + 'static) -> (String, Requests) {
    let requests = Requests::default();
    let seen = requests.clone();
    let handler = move |uri: Uri, headers: HeaderMap, body: String| {
        let mut body: Value = serde_json::from_str(&body).expect("JSON");
        body["uri"] = json!(uri.to_string());
        for name in ["api-key", "authorization"] {
            body[name] = json!(headers.get(name).and_then(|value| value.to_str().ok()));
        }
        let (status, answer) = reply(&body);
        if is_question(&body) {
            seen.0.lock().expect("no panic").push(body);
        }
        std::future::ready((StatusCode::from_u16(status).expect("a status"), answer.to_string()))
    };
    (chat::serve(handler), requests)
}

/// The requests about functions.
#[derive(Clone, Default)]
struct Requests(Arc<Mutex<Vec<Value>>>);

impl Requests {
    fn take(&self) -> Vec<Value> {
        std::mem::take(&mut *self.0.lock().expect("no panic"))
    }
}

fn is_question(body: &Value) -> bool {
    let prompt = body["messages"][0]["content"].as_str().unwrap_or_default();
    !matches!(testing::script::step_of(prompt), "check" | "probe")
}

fn answer(text: &str, finish_reason: &str) -> (u16, Value) {
    (200, json!({ "choices": [{ "message": { "content": text }, "finish_reason": finish_reason }] }))
}

fn refuse_if(is_wrong: bool) -> (u16, Value) {
    if is_wrong { (422, json!("no")) } else { answer(BLOCK, "stop") }
}

#[tokio::test]
async fn only_refused_fields_are_left_out() {
    let all = ["max_tokens", "temperature", "top_p", "seed", "stop", "n"];
    for refused in all.chunks(1).chain(all.chunks(3)).map(<[_]>::to_vec) {
        let wrong = refused.clone();
        let (url, requests) = serve(move |body| refuse_if(wrong.iter().any(|name| body.get(name).is_some()))).await;
        let writer = start_writer(&url, &["--model", "any", "--n", "2", "--stop", "END"]).await.expect("it adapts");
        let generation = record_of(writer.process(task("x"), 7).await).generation;
        let sent = requests.take().remove(0);
        assert_eq!(all.into_iter().filter(|name| sent.get(name).is_none()).collect::<Vec<_>>(), refused);
        assert_eq!(sent["max_completion_tokens"] == 1024, refused.contains(&"max_tokens"));
        assert_eq!(generation.seed, sent["seed"].as_u64());
        assert_eq!(&json!(generation.temperature), sent.get("temperature").unwrap_or(&json!(1.0)));
    }
}

#[tokio::test]
async fn a_gateway_that_refuses_in_turns_loses_no_field() {
    for (period, refused) in [(2, 1), (3, 2), (4, 2), (4, 3)] {
        let turn = std::sync::atomic::AtomicUsize::new(0);
        let flap = move || turn.fetch_add(1, std::sync::atomic::Ordering::SeqCst) % period < refused;
        let flap = Arc::new(flap);
        let (url, _) = serve(move |_| refuse_if(flap())).await;

        let Ok(writer) = start_writer(&url, &MODEL).await else { continue };
        assert_eq!(writer.adaptations(), [""; 0], "{refused} of {period}");
    }
}

#[tokio::test]
async fn the_cache_keeps_what_was_sent() {
    let (url, requests) = serve(|body| refuse_if(body["temperature"].is_number() && body["top_p"].is_number())).await;
    let folder = tempfile::tempdir().expect("a folder");
    let flags = ["--model", "any", "--cache", folder.path().to_str().expect("UTF-8")];
    for expected_requests in [1, 0] {
        let writer = start_writer(&url, &flags).await.expect("it starts");
        let generation = record_of(writer.process(task("x"), 7).await).generation;
        assert_eq!(json!([generation.temperature, generation.top_p]), json!([0.2, 1.0]));
        assert_eq!(requests.take().len(), expected_requests);
    }
}

#[tokio::test]
async fn null_removes_a_field() {
    let (url, requests) = serve(|_| refuse_if(false)).await;
    let flags = ["--model", "any", "--extra-body", r#"{"seed": null, "top_p": null}"#];
    let record = record_of(start_writer(&url, &flags).await.expect("it starts").process(task("x"), 7).await);
    let sent = requests.take().remove(0);
    assert_eq!((sent.get("seed"), sent.get("top_p"), record.generation.seed), (None, None, None));
}

#[tokio::test]
async fn headers_and_the_query_are_sent_but_not_shown() {
    let (url, _) = serve(|body| (401, json!([body["uri"], body["api-key"]]))).await;
    let flags = ["--model", "any", "--llm-header", "Api-Key: sesame-1"];
    let failure = start_writer(&format!("{url}/?key=sesame-2"), &flags).await.expect_err("it is refused");
    assert!(failure.to_string().contains(r#"["/v1/chat/completions?key=***","***"]"#), "{failure}");
    let wrong = start_writer(&url, &["--llm-header", "sesame"]).await.expect_err("it has no name");
    assert!(!format!("{wrong} {:?} {}", settings(&flags), settings(&flags).identity()).contains("sesame"));
}

#[tokio::test]
async fn tuples_and_enums_are_strict() {
    let text = r#"{"examples": [{"a": {"tuple_item_1": "x", "tuple_item_0": 1}}]}"#;
    let (url, requests) = serve(move |_| answer(text, "stop")).await;
    let writer = start_writer(&url, &["--model", "any", "--structured", "json"]).await.expect("it starts");
    for (kind, is_strict) in [("list[tuple[int, int]]", true), ("Literal['a', 1]", true), ("dict[str, int]", false)] {
        let mut function = function("x");
        function.code = format!("def f(a: tuple[int, str], b: {kind}):\n    return a, b\n");
        let record = record_of(writer.process(WriteTask::Write(function), 7).await);
        assert!(record.examples.contains("(1, 'x')"), "{}", record.examples);
        let format = requests.take()[0]["response_format"]["json_schema"].clone();
        assert_eq!(format["strict"], is_strict, "{format}");
        for wrong in ["prefixItems", r#""items":false"#, r#"{"enum""#] {
            assert!(!format.to_string().contains(wrong), "{format}");
        }
    }
}

#[tokio::test]
async fn reasoning_tokens_count_once() {
    for (completion, reasoning, total) in [(950, 900, 1050), (50, 900, 1050), (50, 0, 1050), (50, 900, 0)] {
        let mut reply = answer(BLOCK, "stop");
        reply.1["usage"] = json!({
            "prompt_tokens": 100, "completion_tokens": completion, "total_tokens": total,
            "completion_tokens_details": { "reasoning_tokens": reasoning },
        });
        let (url, _) = serve(move |_| reply.clone()).await;
        let record = record_of(start_writer(&url, &MODEL).await.expect("it starts").process(task("x"), 7).await);
        assert_eq!(record.generation.completion_tokens, 950);
    }
}

#[tokio::test]
async fn a_quota_that_ends_stops_the_run() {
    let daily = json!([{ "error": { "details": [{ "violations": [{ "quotaId": "RequestsPerDay" }] }] } }]);
    let coded = json!({ "error": { "code": "insufficient_quota" } });
    let worded = json!({ "error": { "type": "invalid_request_error", "message": "Your credit balance is too low." } });
    for reply in [(429, coded), (402, json!("")), (429, daily), (400, worded)] {
        let (url, requests) = serve(move |body| if is_question(body) { reply.clone() } else { refuse_if(false) }).await;
        let writer = start_writer(&url, &MODEL).await.expect("it starts");
        assert!(matches!(writer.process(task("x"), 7).await, Err(StageError::Unavailable(_))));
        let failure = writer.budget().failure().expect("the run stops");
        assert!(failure.exit_code() == 3 && failure.to_string().contains("quota is used up"), "{failure}");
        assert_eq!(requests.take().len(), 1);
    }
}

#[tokio::test]
async fn thinking_raises_the_limit_or_stops_the_run() {
    let cases: [(u64, u64, &[u64], bool); 3] = [
        (2000, u64::MAX, &[4096, 4096], true),
        (2000, 3000, &[2048, 2048], true),
        (u64::MAX, u64::MAX, &[16384, 1024, 4096, 16384], false),
    ];
    for (needed, allowed, expected, passes) in cases {
        let (url, requests) = serve(move |body| match body["max_tokens"].as_u64().expect("a limit") {
            limit if limit < needed => answer("<think>Let me see", "length"),
            limit => refuse_if(limit > allowed),
        })
        .await;
        let writer = start_writer(&url, &MODEL).await.expect("it starts");
        for id in ["x", "y"] {
            match writer.process(task(id), 7).await {
                Ok(StageDecision::Pass(_)) if passes => {}
                Err(StageError::Unavailable(reason)) if !passes && reason.contains("--max-tokens") => {}
                other => panic!("{expected:?}: {other:?}"),
            }
        }
        let limits: Vec<u64> = requests.take().iter().filter_map(|body| body["max_tokens"].as_u64()).collect();
        assert_eq!(limits, expected);
    }
}

#[tokio::test]
async fn only_thoughts_about_the_first_function_reject_only_that_one() {
    let is_hard = |body: &Value| body["messages"].to_string().contains("import math");
    let (url, _) =
        serve(move |body| if is_hard(body) { answer("<think>Hm", "length") } else { refuse_if(false) }).await;
    let writer = start_writer(&url, &MODEL).await.expect("it starts");
    let verdict = writer.process(task("x"), 7).await;
    assert_matches!(&verdict, Ok(StageDecision::Reject(it)) if it.detail.contains("--max-tokens"));
    assert!(writer.budget().failure().is_none());
}

#[tokio::test]
async fn the_password_of_a_url_is_sent_but_not_shown() {
    let (url, _) = serve(|body| (401, json!([body["authorization"], "open/sesame"]))).await;
    let failure = start_writer(&url.replace("//", "//ali:open%2Fsesame@"), &MODEL).await.expect_err("it is refused");
    assert!(failure.to_string().contains(r#"["Basic ***","***"]"#), "{failure}");
    for login in ["ali:sesame", "sesame", "ali:1/sesame", "ali:sesame,x", "ali:sesame?x", "ali:1#sesame"] {
        let failure =
            start_writer(&format!("http://{login}@127.0.0.1:1/v1"), &[]).await.expect_err("there is no server");
        assert!(!failure.to_string().contains("sesame"), "{failure}");
    }
    let (url, _) = serve(|_| refuse_if(false)).await;
    let writer = start_writer(&url.replace("//", "//ali:sesame@"), &MODEL).await.expect("it starts");
    let metrics: Vec<_> = writer.metrics().collectors().iter().flat_map(|it| it.collect()).collect();
    assert!(format!("{metrics:?}").contains(&url) && !format!("{metrics:?}").contains("sesame"));
}

#[tokio::test]
async fn a_trial_names_what_the_server_refuses() {
    let (url, _) = serve(|body| refuse_if(body["seed"].is_number() || body["response_format"].is_object())).await;
    let findings =
        worker_llm::trial::try_server(&settings(&MODEL), &settings(&MODEL).llm, &url).await.expect("it works");
    assert_eq!(findings[1].explanation, "seed is left out, response_format is left out");
}

#[tokio::test]
async fn a_function_that_starts_again_does_not_pay_again_for_thoughts() {
    let is_hard = |body: &Value| body["messages"].to_string().contains("import math");
    let (url, requests) =
        serve(move |body| if is_hard(body) { answer("<think>Hm", "length") } else { refuse_if(false) }).await;
    let writer = start_writer(&url, &MODEL).await.expect("it starts");
    for _ in 0..2 {
        assert!(matches!(writer.process(task("x"), 7).await, Ok(StageDecision::Reject(_))));
    }
    let limits: Vec<_> = requests.take().iter().filter(|it| is_hard(it)).map(|it| it["max_tokens"].clone()).collect();
    assert_eq!(limits, [1024, 4096, 16384]);
}
