//! The LLM server of a case. It has the scripted model, and can be killed and restarted.

use std::{
    collections::HashSet,
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, Instant},
};

use axum::{
    Router,
    extract::State,
    http::{HeaderMap, StatusCode, header::RETRY_AFTER},
    response::ErrorResponse,
    routing::{get, post},
};
use serde_json::{Value, json};
use testing::script::{self, Course, Subject};
use tokio::runtime::{Builder, Runtime};

use crate::{broker::free_port, context::DEADLINE, model::Model, process::wait_until};

/// The server refuses every request with this field, and fails on every request with that one.
pub const REFUSED_FIELD: &str = "unknown_option";
pub const CRASHING_FIELD: &str = "fatal_option";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Condition {
    #[default]
    Sound,
    Failing,
    /// No request is answered until this ends.
    Hanging,
    Nonsense,
    /// It is a gateway that takes three back ends in turn, two of which refuse every request.
    Flapping,
    /// It fails on every request with a JSON schema.
    WithoutSchemas,
    /// It never answers a review.
    Slow,
    /// Its context holds no review.
    Small,
    /// It refuses four of five requests for their rate.
    Limited,
    /// It finishes the requests that it has begun, and refuses new ones.
    Draining,
    /// It does not even list its models yet.
    Loading,
    /// It refuses all requests with HTTP 429.
    Overloaded {
        retry_after_s: Option<u16>,
    },
}

/// An answer that has reached its client.
#[derive(Clone)]
pub struct BilledAnswer {
    pub time: Instant,
    pub request: blake3::Hash,
    pub tokens: u64,
    /// The number of the function that the request is about.
    pub function: Option<u32>,
    pub is_sound: bool,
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
    model: Model,
    is_holding: bool,
    holds_all: bool,
    condition: Condition,
    /// The body of each request about a function.
    requests: Vec<String>,
    /// When each request has come.
    arrivals: Vec<Instant>,
    bill: Vec<BilledAnswer>,
    /// Number of requests that it has not answered because it only half works.
    unanswered: usize,
    /// The most that a client may count for the requests on which the server has hung.
    hung_tokens: u64,
}

impl Behaviour {
    /// The status and the words with which a server that half works fails on the next request, if it does.
    fn failure(&mut self, prompt: &str) -> Option<(StatusCode, &'static str)> {
        let is_review = script::step_of(prompt) == "review";

        let failure = match self.condition {
            Condition::Slow if is_review => (StatusCode::GATEWAY_TIMEOUT, "too slow"),
            Condition::Small if is_review => (StatusCode::BAD_REQUEST, "the maximum context length is 2048 tokens"),
            Condition::Limited if !self.arrivals.len().is_multiple_of(5) => {
                (StatusCode::TOO_MANY_REQUESTS, "slow down")
            }
            Condition::Flapping if !self.arrivals.len().is_multiple_of(3) => (StatusCode::BAD_REQUEST, "no such model"),
            Condition::Draining => (StatusCode::SERVICE_UNAVAILABLE, "shutting down"),
            Condition::Loading => (StatusCode::SERVICE_UNAVAILABLE, "loading the model"),
            Condition::Overloaded { .. } => (StatusCode::TOO_MANY_REQUESTS, "no capacity"),
            _ => return None,
        };
        self.unanswered += 1;
        Some(failure)
    }
}

impl Llm {
    pub fn start(latency: Duration) -> Self {
        Self::with_model(Model::Scripted, latency)
    }

    pub fn with_model(model: Model, latency: Duration) -> Self {
        let behaviour = Arc::new(Mutex::new(Behaviour { latency, model, ..Behaviour::default() }));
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

    pub fn bill(&self) -> Vec<BilledAnswer> {
        self.behaviour().bill.clone()
    }

    pub fn model(&self) -> Model {
        self.behaviour().model
    }

    pub fn hung_tokens(&self) -> u64 {
        self.behaviour().hung_tokens
    }

    pub fn arrivals(&self) -> Vec<Instant> {
        self.behaviour().arrivals.clone()
    }

    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}/v1", self.port)
    }

    /// The flags that make a program use this server.
    pub fn flags(&self) -> String {
        format!("--llm-url {} --model scripted --concurrency 6", self.url())
    }

    /// Closes the port and all connections.
    pub fn kill(&mut self) {
        self.server = None;
    }

    /// Starts the server again on the same port.
    pub fn restart(&mut self) {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");

        // A process that another thread is starting holds a copy of the last listener until it runs its program.
        let mut listener = None;
        wait_until("our port is free", DEADLINE, || {
            listener = runtime.block_on(tokio::net::TcpListener::bind(("127.0.0.1", self.port))).ok();
            listener.is_some()
        });
        let listener = listener.expect("the wait has ended");

        let routes = Router::new().route("/v1/chat/completions", post(answer)).route("/v1/models", get(list_models));
        let app = routes.with_state(Arc::clone(&self.behaviour));
        runtime.spawn(axum::serve(listener, app).into_future());
        self.server = Some(runtime);
    }
}

/// The server has no list of models, but says here that it is loading.
async fn list_models(State(behaviour): State<Arc<Mutex<Behaviour>>>) -> StatusCode {
    match behaviour.lock().expect("no panic").condition {
        Condition::Loading => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::NOT_FOUND,
    }
}

fn refusal(status: StatusCode, words: &str, condition: Condition) -> ErrorResponse {
    let mut headers = HeaderMap::new();
    if let Condition::Overloaded { retry_after_s: Some(seconds) } = condition {
        headers.insert(RETRY_AFTER, seconds.into());
    }
    (status, headers, json!({ "error": { "message": words } }).to_string()).into()
}

async fn answer(State(behaviour): State<Arc<Mutex<Behaviour>>>, body: String) -> Result<String, ErrorResponse> {
    let behaviour = || behaviour.lock().expect("no panic");
    let request: Value = serde_json::from_str(&body).expect("JSON");
    let prompt = request["messages"][0]["content"].as_str().expect("a prompt");
    let request_hash = blake3::hash(body.as_bytes());
    behaviour().arrivals.push(Instant::now());
    if behaviour().condition == Condition::Hanging {
        behaviour().hung_tokens += body.len() as u64 + request["max_tokens"].as_u64().unwrap_or_default();
    }
    while behaviour().condition == Condition::Hanging {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let fails_on_schema =
        behaviour().condition == Condition::WithoutSchemas && request.get("response_format").is_some();
    if behaviour().condition == Condition::Failing || fails_on_schema || request.get(CRASHING_FIELD).is_some() {
        return Err(StatusCode::INTERNAL_SERVER_ERROR.into());
    }
    if request.get(REFUSED_FIELD).is_some() {
        return Err(StatusCode::BAD_REQUEST.into());
    }

    let failure = behaviour().failure(prompt);
    match failure {
        Some((StatusCode::GATEWAY_TIMEOUT, _)) => std::future::pending().await,
        Some((status, words)) => return Err(refusal(status, words, behaviour().condition)),
        None => {}
    }

    if let Some(subject) = Subject::named_in(prompt) {
        // Answers overtake each other.
        let latency = behaviour().latency * u32::from(request_hash.as_bytes()[0]) / 128;
        behaviour().requests.push(body);
        tokio::time::sleep(latency).await;
        let may_be_held = subject.course == Course::Questioned && script::step_of(prompt) != "inputs";
        let is_held = |behaviour: &Behaviour| behaviour.holds_all || may_be_held && behaviour.is_holding;
        while is_held(&behaviour()) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    let is_sound = behaviour().condition != Condition::Nonsense;
    let model = behaviour().model;
    let (text, finish_reason) = if is_sound { model.answer(&request, prompt) } else { ("!".repeat(200), "stop") };
    let usage = json!({ "prompt_tokens": prompt.len() / 4, "completion_tokens": text.len() / 4 });
    behaviour().bill.push(BilledAnswer {
        time: Instant::now(),
        request: request_hash,
        tokens: (prompt.len() / 4 + text.len() / 4) as u64,
        function: Subject::named_in(prompt).map(|subject| subject.number),
        is_sound,
    });
    Ok(json!({ "choices": [{ "message": { "content": text }, "finish_reason": finish_reason }], "usage": usage })
        .to_string())
}
