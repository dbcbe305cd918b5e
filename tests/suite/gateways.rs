//! Providers and gateways: their filters, their refusals, and what they call the model.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use axum::{
    http::{HeaderMap, StatusCode},
    routing::get,
};
use dataset::output::read_rejections;
use records::reason::Reason;
use serde_json::{Value, json};

use crate::{
    chat,
    failover::{Fault, faulty},
    healing::scene_with,
    process::{counts, expect_exit},
    review::Scene,
    standing::{Fleet, ONE_REQUEST_EACH, json},
};

const FILTERED_TOKENS: u64 = 1_000_000;

/// A server that gives this response to requests about `kept_1`, and the number of those requests.
fn filtering(scene: &Scene, status: StatusCode, mut response: Value) -> (String, Arc<AtomicUsize>) {
    response["usage"] = json!({ "prompt_tokens": FILTERED_TOKENS, "completion_tokens": 0 });
    let (complete, requests) = (Arc::clone(&scene.complete), Arc::new(AtomicUsize::new(0)));
    let counted = Arc::clone(&requests);
    let url = chat::serve(async move |body: String| {
        if !body.contains("kept_1") {
            return (StatusCode::OK, complete(body));
        }
        counted.fetch_add(1, Ordering::SeqCst);
        (status, response.to_string())
    });
    (url, requests)
}

#[test]
fn a_filtered_request_goes_to_each_server_once_and_is_no_verdict() {
    let stopped =
        |reason: &str, message: Value| json!({ "choices": [{ "message": message, "finish_reason": reason }] });
    let forms = [
        (StatusCode::OK, stopped("content_filter", json!({ "content": null }))),
        (StatusCode::OK, stopped("SAFETY", json!({ "content": "```python\nexamples = [" }))),
        (StatusCode::OK, stopped("stop", json!({ "content": null, "refusal": "I cannot help with that." }))),
        (StatusCode::OK, json!({ "choices": [], "promptFeedback": { "blockReason": "OTHER" } })),
        (StatusCode::BAD_REQUEST, json!({ "error": { "code": "content_filter", "message": "Filtered." } })),
        (StatusCode::FORBIDDEN, json!({ "error": { "code": 403, "metadata": { "flagged_input": "def" } } })),
    ];
    for (status, response) in forms {
        let scene = scene_with(3);
        let [(one, first), (other, second)] = [0, 1].map(|_| filtering(&scene, status, response.clone()));
        let line = format!("run corpus --out out --model any --llm-url {one},{other} {ONE_REQUEST_EACH}");
        expect_exit(0, scene.path(), &line);

        let out = scene.path().join("out");
        let reasons = Vec::from_iter(read_rejections(&out).expect("rejections").iter().map(|failed| failed.reason));
        assert_eq!(reasons, [Reason::RequestRefused], "{response}");
        assert_eq!([first, second].map(|requests| requests.load(Ordering::SeqCst)), [1, 1], "{response}");

        let tokens = json(&out.join("run.json"))["usage"]["prompt_tokens"].as_u64().expect("a count");
        assert!(!status.is_success() || tokens / FILTERED_TOKENS == 2, "{tokens} tokens for {response}");
    }
}

#[test]
fn a_server_that_refuses_without_a_pause_leaves_the_work_to_the_other() {
    let scene = scene_with(12);
    let (refusing, refusals) = faulty(&scene, |step, _| (step == "inputs").then_some(Fault::RateLimit));
    let urls = format!("{refusing},{}", scene.url);
    expect_exit(0, scene.path(), &format!("run corpus --out out --model any --llm-url {urls} {ONE_REQUEST_EACH}"));

    assert_eq!(counts(&scene.path().join("out"))["accepted"], 12);
    assert!(refusals.load(Ordering::SeqCst) <= 2 * 12, "{refusals:?} refusals");
}

/// A server that lists one model, and gives its replies the name `replied`.
fn listing(scene: &Scene, listed: &'static str, replied: &'static str) -> String {
    let complete = Arc::clone(&scene.complete);
    let answer = async move |body: String| {
        let mut reply: Value = serde_json::from_str(&complete(body)).expect("JSON");
        reply["model"] = replied.into();
        reply.to_string()
    };
    let list = async move || json!({ "data": [{ "id": listed }] }).to_string();
    chat::serve_app(chat::routes(answer).route("/v1/models", get(list))) + "/v1"
}

#[test]
fn answers_count_under_the_model_that_the_server_lists() {
    let cases = [
        ("coder:latest", "coder:latest", "coder"),
        ("models/coder", "coder", "coder"),
        ("other", "coder", "coder, on a server that lists only other"),
    ];
    for (listed, replied, counted) in cases {
        let scene = scene_with(2);
        let url = listing(&scene, listed, replied);
        let line = format!("run corpus --out out --model coder --llm-url {url} {ONE_REQUEST_EACH}");
        let said = expect_exit(0, scene.path(), &line);

        let usage = json(&scene.path().join("out/run.json"))["usage"].take();
        assert_eq!(usage["answered_by"], json!({ "coder": { counted: 2 } }));
        assert_eq!(said.contains("lists only"), listed == "other", "{said}");
    }
}

#[test]
fn a_header_makes_another_server_behind_the_same_url() {
    let fleet = Fleet::new(scene_with(6));
    let complete = Arc::clone(&fleet.scene.complete);
    let url = chat::serve(async move |headers: HeaderMap, body: String| {
        if body.contains("kept_") && headers["x-route"] == "small" {
            return Err((StatusCode::BAD_REQUEST, r#"{"error": {"code": "context_length_exceeded"}}"#));
        }
        Ok(complete(body))
    });
    let _workers = ["small", "large"]
        .map(|route| fleet.worker("worker-llm", &format!("--model any --llm-url {url} --llm-header x-route:{route}")));
    let _exec = fleet.worker("worker-exec", "");
    fleet.wait_for_llm_workers(2);

    fleet.expect_exit(0, &format!("run corpus --fleet --out out {ONE_REQUEST_EACH}"));
    assert_eq!(counts(&fleet.scene.path().join("out"))["accepted"], 6);
}

#[test]
fn an_at_sign_in_a_query_is_no_login() {
    let scene = scene_with(1);
    let url = format!("{}?user=team@example.org", scene.url);
    expect_exit(0, scene.path(), &format!("run corpus --out out --model any --llm-url {url} {ONE_REQUEST_EACH}"));
    assert_eq!(counts(&scene.path().join("out"))["accepted"], 1);
}
