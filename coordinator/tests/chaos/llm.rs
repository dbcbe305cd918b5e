//! The LLM server of a case. It has the scripted model, and can be killed and restarted.

use std::{
    collections::HashSet,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use axum::{Router, extract::State, http::StatusCode, response::ErrorResponse, routing::post};
use serde_json::{Value, json};
use testing::script::{self, Course, Subject};
use tokio::runtime::{Builder, Runtime};

use crate::broker::free_port;

/// The server refuses every request with this field, and fails on every request with that one.
pub const REFUSED_FIELD: &str = "unknown_option";
pub const CRASHING_FIELD: &str = "fatal_option";

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Condition {
    #[default]
    Sound,
    Failing,
    /// No request is answered until this ends.
    Hanging,
    Nonsense,
    /// It never answers a review.
    Slow,
    /// Its context holds no review.
    Small,
    /// It refuses four of five requests for their rate.
    Limited,
    /// It finishes the requests that it has begun, and refuses new ones.
    Draining,
}

/// A server. It is killed when dropped.
pub struct Llm {
    /// `None` while it is down.
    server: Option<Runtime>,
    port: u16,
    behaviour: Arc<Mutex<Behaviour>>,
}

#[derive(Default)]
struct Behaviour {
    /// The mean time until an answer about a function.
    latency: Duration,
    is_holding: bool,
    holds_all: bool,
    condition: Condition,
    /// The body of each request about a function.
    requests: Vec<String>,
    arrivals: usize,
    /// Number of requests that it has not answered because it only half works.
    unanswered: usize,
}

impl Behaviour {
    /// The status and the words with which a server that half works fails on the next request, if it does.
    fn failure(&mut self, prompt: &str) -> Option<(StatusCode, &'static str)> {
        self.arrivals += 1;
        let is_review = script::step_of(prompt) == "review";

        let failure = match self.condition {
            Condition::Slow if is_review => (StatusCode::GATEWAY_TIMEOUT, "too slow"),
            Condition::Small if is_review => (StatusCode::BAD_REQUEST, "the maximum context length is 2048 tokens"),
            Condition::Limited if !self.arrivals.is_multiple_of(5) => (StatusCode::TOO_MANY_REQUESTS, "slow down"),
            Condition::Draining => (StatusCode::SERVICE_UNAVAILABLE, "shutting down"),
            _ => return None,
        };
        self.unanswered += 1;
        Some(failure)
    }
}

impl Llm {
    pub fn start(latency: Duration) -> Self {
        let behaviour = Arc::new(Mutex::new(Behaviour { latency, ..Behaviour::default() }));
        let mut llm = Self { server: None, port: free_port(), behaviour };
        llm.restart();
        llm
    }

    fn behaviour(&self) -> MutexGuard<'_, Behaviour> {
        self.behaviour.lock().expect("no panic")
    }

    /// Holds back the review of the last function in each scripted corpus, so that no run can end before [`Self::release`].
    pub fn hold(&self) {
        self.behaviour().is_holding = true;
    }

    /// Holds back all answers about functions, or no longer.
    pub fn hold_all(&self, holds_all: bool) {
        self.behaviour().holds_all = holds_all;
    }

    pub fn release(&self) {
        self.behaviour().is_holding = false;
    }

    pub fn set_condition(&self, condition: Condition) {
        self.behaviour().condition = condition;
    }

    /// Number of requests that the server had got before.
    pub fn repeated_requests(&self) -> usize {
        let requests = &self.behaviour().requests;
        requests.len() - requests.iter().collect::<HashSet<_>>().len()
    }

    /// Number of requests that it has not answered because it only half works.
    pub fn unanswered(&self) -> usize {
        self.behaviour().unanswered
    }

    /// The flags that make a program use this server.
    pub fn flags(&self) -> String {
        format!("--llm-url http://127.0.0.1:{}/v1 --model scripted --concurrency 6", self.port)
    }

    /// Closes the port and all connections.
    pub fn kill(&mut self) {
        self.server = None;
    }

    /// Starts the server again on the same port.
    pub fn restart(&mut self) {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");
        let listener = runtime.block_on(tokio::net::TcpListener::bind(("127.0.0.1", self.port))).expect("our port");
        let app = Router::new().route("/v1/chat/completions", post(answer)).with_state(Arc::clone(&self.behaviour));
        runtime.spawn(axum::serve(listener, app).into_future());
        self.server = Some(runtime);
    }
}

async fn answer(State(behaviour): State<Arc<Mutex<Behaviour>>>, body: String) -> Result<String, ErrorResponse> {
    let behaviour = || behaviour.lock().expect("no panic");
    let request: Value = serde_json::from_str(&body).expect("JSON");
    let prompt = request["messages"][0]["content"].as_str().expect("a prompt");
    while behaviour().condition == Condition::Hanging {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    if behaviour().condition == Condition::Failing || request.get(CRASHING_FIELD).is_some() {
        return Err(StatusCode::INTERNAL_SERVER_ERROR.into());
    }
    if request.get(REFUSED_FIELD).is_some() {
        return Err(StatusCode::BAD_REQUEST.into());
    }

    let failure = behaviour().failure(prompt);
    match failure {
        Some((StatusCode::GATEWAY_TIMEOUT, _)) => std::future::pending().await,
        Some((status, words)) => return Err((status, json!({ "error": { "message": words } }).to_string()).into()),
        None => {}
    }

    if let Some(subject) = Subject::named_in(prompt) {
        // Answers overtake each other.
        let latency = behaviour().latency * u32::from(blake3::hash(body.as_bytes()).as_bytes()[0]) / 128;
        behaviour().requests.push(body);
        tokio::time::sleep(latency).await;
        let may_be_held = subject.course == Course::Questioned && script::step_of(prompt) != "inputs";
        let is_held = |behaviour: &Behaviour| behaviour.holds_all || may_be_held && behaviour.is_holding;
        while is_held(&behaviour()) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
    let text = if behaviour().condition == Condition::Nonsense { "!".repeat(200) } else { script::answer(prompt) };
    let usage = json!({ "prompt_tokens": prompt.len() / 4, "completion_tokens": text.len() / 4 });
    Ok(json!({ "choices": [{ "message": { "content": text }, "finish_reason": "stop" }], "usage": usage }).to_string())
}
