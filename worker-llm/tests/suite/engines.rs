//! The writer works with servers whose context is too small. The responses have the forms of vLLM 0.28 and Ollama 0.24.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use axum::{http::StatusCode, routing::get};
use queue::stage::{Stage, StageDecision, StageError};
use records::GeneratedInputs;
use serde_json::{Value, json};

use crate::{
    chat,
    client::{record_of, start_writer, task},
    fake::BLOCK,
};

/// Starts a server. `listing` is its response to each GET request. `reply` gets the number of tokens in a prompt and the
/// token limit. Also returns the number of calls.
async fn serve(
    listing: Value,
    reply: impl Fn(u64, u64) -> (StatusCode, Value) + Clone + Send + Sync + 'static,
) -> (String, Arc<AtomicUsize>) {
    let calls = Arc::<AtomicUsize>::default();
    let counted = Arc::clone(&calls);
    let complete = move |body: String| {
        let body: Value = serde_json::from_str(&body).expect("JSON");
        counted.fetch_add(1, Ordering::SeqCst);
        let tokens = body["messages"].to_string().len() as u64 / 3;
        let (status, response) = reply(tokens, body["max_tokens"].as_u64().expect("a limit"));
        std::future::ready((status, response.to_string()))
    };
    let app = chat::routes(complete).fallback(get(listing.to_string()));
    (chat::serve_app(app) + "/v1", calls)
}

fn answer(fingerprint: &str, prompt_tokens: u64, completion_tokens: u64) -> (StatusCode, Value) {
    let choice = json!({ "message": { "content": BLOCK }, "finish_reason": "stop" });
    let usage = json!({ "prompt_tokens": prompt_tokens, "completion_tokens": completion_tokens });
    (StatusCode::OK, json!({ "system_fingerprint": fingerprint, "choices": [choice], "usage": usage }))
}

/// Its context has 1,000 tokens.
fn vllm(tokens: u64, limit: u64) -> (StatusCode, Value) {
    let (param, message) = match limit {
        1001.. => ("max_tokens", "The limit is above max_model_len=1000."),
        _ if tokens + limit > 1000 => ("input_tokens", "The maximum context length is 1000 tokens."),
        _ => return answer("vllm", tokens, 20),
    };
    let error = json!({ "message": message, "type": "BadRequestError", "param": param, "code": 400 });
    (StatusCode::BAD_REQUEST, json!({ "error": error }))
}

fn refusal_of(result: Result<StageDecision<GeneratedInputs>, StageError>) -> String {
    match result {
        Err(StageError::Refused(reason)) => reason,
        other => panic!("no refusal: {other:?}"),
    }
}

#[tokio::test]
async fn a_limit_beyond_the_context_stops_the_run() {
    let (url, calls) = serve(json!({ "data": [{ "id": "m", "max_model_len": 1000 }] }), vllm).await;
    let failure = start_writer(&url, &[]).await.expect_err("the default limit is 1024");
    assert!(failure.exit_code() == 2 && failure.to_string().contains("--max-tokens 1024"), "{failure}");
    assert_eq!(calls.load(Ordering::SeqCst), 0);

    let (url, _) = serve(json!({ "data": [{ "id": "m" }] }), vllm).await;
    let writer = start_writer(&url, &[]).await.expect("the server does not list its context");
    assert!(matches!(writer.process(task("x"), 7).await, Err(StageError::Unavailable(_))));
    let failure = writer.budget().failure().expect("the run stops").to_string();
    assert!(failure.contains("max_model_len=1000") && failure.contains("lower --max-tokens"), "{failure}");
}

#[tokio::test]
async fn a_prompt_that_is_too_long_costs_one_call() {
    let (url, calls) = serve(json!({ "data": [{ "id": "m", "max_model_len": 1000 }] }), vllm).await;
    let writer = start_writer(&url, &["--max-tokens", "950"]).await.expect("it starts");
    for id in ["x", "y"] {
        assert!(refusal_of(writer.process(task(id), 7).await).contains("maximum context length"));
    }
    let calls_before = calls.load(Ordering::SeqCst);
    refusal_of(writer.process(task("z"), 7).await);
    assert_eq!(calls.load(Ordering::SeqCst), calls_before + 1);
    assert!(writer.budget().failure().is_none());
}

#[tokio::test]
async fn an_answer_that_fills_the_context_is_the_limit_of_the_server() {
    // The server lists its context, or has one of a usual size. In the last case, it only counts badly.
    for (listed, used, is_full) in [(Some(3000), 3000, true), (None, 4095, true), (None, 3000, false)] {
        let cut = move |tokens: u64, _| {
            let (status, mut body) = answer("other", if tokens > 200 { used - 12 } else { tokens }, 12);
            body["choices"][0]["finish_reason"] = if tokens > 200 { "length" } else { "stop" }.into();
            (status, body)
        };
        let (url, _) = serve(json!({ "data": [{ "id": "m", "max_model_len": listed }] }), cut).await;
        let result = start_writer(&url, &[]).await.expect("it starts").process(task("x"), 7).await;
        assert_eq!(matches!(&result, Err(StageError::Refused(why)) if why.contains("has cut the answer")), is_full);
    }
}

#[tokio::test]
async fn a_prompt_that_is_cut_to_half_of_the_context_is_noticed() {
    let listing = json!({ "data": [{ "id": "m" }], "models": [{ "name": "m", "context_length": 70 }] });
    let (url, _) = serve(listing, |tokens, _| answer("fp_ollama", if tokens < 70 { tokens } else { 37 }, 20)).await;
    let result = start_writer(&url, &[]).await.expect("it starts").process(task("x"), 7).await;
    assert!(refusal_of(result).contains("has cut the prompt"));
}

#[tokio::test]
async fn an_answer_to_a_cut_prompt_is_not_used() {
    // In the second case, the prompt fits, but the answer pushes its start out.
    for (context, answer_tokens, is_cut) in [(70, 20, true), (2000, 1990, true), (2000, 20, false)] {
        let loaded = json!([{ "name": "m:latest", "context_length": context }]);
        let ollama = move |tokens: u64, _| answer("fp_ollama", tokens.min(context), answer_tokens);
        let (url, _) = serve(json!({ "data": [{ "id": "m:latest" }], "models": loaded }), ollama).await;
        let result = start_writer(&url, &["--model", "m"]).await.expect("it starts").process(task("x"), 7).await;
        match is_cut {
            true => assert!(refusal_of(result).contains(&format!("maximum context length of {context} tokens"))),
            false => assert!(!record_of(result).examples.is_empty()),
        }
    }
}

#[tokio::test]
async fn the_counts_of_any_server_show_a_cut() {
    let listing = json!({ "data": [{ "id": "m" }] });
    let (url, _) = serve(listing.clone(), |tokens, _| answer("other", tokens.min(30), 20)).await;
    let writer = start_writer(&url, &[]).await.expect("it starts");
    assert!(refusal_of(writer.process(task("x"), 7).await).contains("has cut the prompt"));

    // This one counts too few tokens, but reads all.
    let (url, calls) = serve(listing, |tokens, _| answer("other", tokens / 4, 20)).await;
    let writer = start_writer(&url, &[]).await.expect("it starts");
    for id in ["x", "y", "z"] {
        record_of(writer.process(task(id), 7).await);
    }
    assert_eq!(calls.load(Ordering::SeqCst), 3 + 4, "four requests test the server");
}
