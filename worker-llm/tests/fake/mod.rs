//! A fake OpenAI-compatible server. It gives the replies that a test prepared.

#![allow(dead_code, reason = "each test file uses only a part of it")]

use std::{
    collections::VecDeque,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::{
    extract::State,
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use serde_json::json;

use crate::chat;

/// A prepared reply.
#[derive(Clone, Copy, Debug)]
pub enum Reply {
    /// This HTTP status with this body.
    Status(u16, &'static str),
    /// HTTP 429 with this number of seconds in `Retry-After`.
    RateLimit(&'static str),
    /// One answer with this text.
    Text(&'static str),
    /// Several answers, each with its text and its finish reason.
    Answers(&'static [(&'static str, &'static str)]),
    /// The server never replies.
    Hang,
}

/// The prepared replies, and the requests that the server got.
#[derive(Default)]
pub struct Script {
    replies: Mutex<VecDeque<Reply>>,
    /// Number of requests whose client closed the connection before the server replied.
    pub abandoned: AtomicUsize,
    /// Bodies of the requests, in order.
    pub requests: Mutex<Vec<serde_json::Value>>,
    models: &'static str,
    /// HTTP status of the reply to the test request at the client's start.
    startup_status: u16,
    /// Requests that contain one of these texts always get its reply, instead of the next prepared one.
    faults: Vec<(&'static str, Reply)>,
}

pub const BLOCK: &str = "```python\nexamples = [dict(a=1), dict(a=2)]\n```";
pub const ONE_MODEL: &str = r#"{"data": [{"id": "small"}]}"#;

/// Starts a server that gives `replies` in order, and then always [`BLOCK`]. `models` is the body of its list of
/// models, or an HTTP status. Returns the server's base URL and its script.
pub async fn serve(models: &'static str, replies: &[Reply]) -> (String, Arc<Script>) {
    serve_with_startup_status(models, 200, replies).await
}

/// Like [`serve`], with another HTTP status for the test request that a client sends at its start. This request uses no
/// prepared reply and is not recorded.
pub async fn serve_with_startup_status(
    models: &'static str,
    startup_status: u16,
    replies: &[Reply],
) -> (String, Arc<Script>) {
    let replies = Mutex::new(replies.iter().copied().collect());
    start(Script { replies, models, startup_status, ..Script::default() }).await
}

/// Starts a server that gives a certain reply to every request that contains a text, and [`BLOCK`] to all others.
pub async fn serve_failing_on(faults: &[(&'static str, Reply)]) -> (String, Arc<Script>) {
    start(Script { models: ONE_MODEL, startup_status: 200, faults: faults.to_vec(), ..Script::default() }).await
}

async fn start(script: Script) -> (String, Arc<Script>) {
    let script = Arc::new(script);
    let app = chat::routes(complete)
        .route("/v1/models", get(list_models))
        .route("/v1/completions", post(complete))
        .with_state(Arc::clone(&script));
    (chat::serve_app(app) + "/v1", script)
}

async fn list_models(State(script): State<Arc<Script>>) -> Response {
    match script.models.parse::<u16>() {
        Ok(status) => StatusCode::from_u16(status).expect("a status").into_response(),
        Err(_) => script.models.into_response(),
    }
}

async fn complete(State(script): State<Arc<Script>>, body: String) -> Response {
    let request: serde_json::Value = serde_json::from_str(&body).expect("a JSON request");
    let is_chat = request.get("prompt").is_none();
    if request["max_tokens"] == 1 || (script.startup_status != 200 && body.contains("Say yes.")) {
        return StatusCode::from_u16(script.startup_status).expect("a status").into_response();
    }
    // Probes use no prepared reply and are not recorded.
    let is_trial_of_dialect = body.contains("Say yes.") && (request["seed"] == 1 << 30 || body.contains("json_schema"));
    let is_probe = is_trial_of_dialect || body.contains("Say yes. (") || body.contains("Write three example inputs");
    if !is_probe {
        script.requests.lock().expect("no test panics in here").push(request);
    }
    let next = match script.faults.iter().find(|(text, _)| body.contains(text)) {
        Some((_, reply)) => Some(*reply),
        None if is_probe => None,
        None => script.replies.lock().expect("no test panics in here").pop_front(),
    };
    match next.unwrap_or(Reply::Text(BLOCK)) {
        Reply::Status(status, body) => (StatusCode::from_u16(status).expect("a status"), body).into_response(),
        Reply::RateLimit(seconds) => (StatusCode::TOO_MANY_REQUESTS, [(header::RETRY_AFTER, seconds)]).into_response(),
        Reply::Text(text) => completion(&[(text, "stop")], is_chat),
        Reply::Answers(answers) => completion(answers, is_chat),
        Reply::Hang => {
            let _abandoned = Abandoned(script);
            std::future::pending().await
        }
    }
}

/// Counts an abandoned request. The server drops it when the client closes the connection.
struct Abandoned(Arc<Script>);

impl Drop for Abandoned {
    fn drop(&mut self) {
        self.0.abandoned.fetch_add(1, Ordering::SeqCst);
    }
}

fn completion(answers: &[(&str, &str)], is_chat: bool) -> Response {
    let choice = |(index, (text, finish_reason)): (usize, &(&str, &str))| {
        // Servers have different names for the model's thoughts. The client must not take inputs from them.
        let thought = "examples = [dict(a=0)]";
        let message = json!({
            "role": "assistant", "reasoning_content": thought, "reasoning": thought, "content": text,
        });
        if is_chat {
            json!({ "index": index, "message": message, "finish_reason": finish_reason })
        } else {
            json!({ "index": index, "text": text, "finish_reason": finish_reason })
        }
    };
    let choices: Vec<_> = answers.iter().enumerate().map(choice).collect();
    let usage = json!({
        "prompt_tokens": 100, "completion_tokens": 20 * answers.len(), "prompt_tokens_details": { "cached_tokens": 64 },
    });
    json!({ "choices": choices, "usage": usage }).to_string().into_response()
}
