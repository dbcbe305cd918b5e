//! The HTTP server of `case2code serve`. It runs scripts, scores answers, holds episodes and gives tasks.
//!
//! Its only state in memory are the episodes of clients that use cookies. Requests wait for their turn. Only beyond `--queue` are clients told
//! to try again, and no answer ever gets the reward 0 because of that.

mod body;
mod episodes;
mod log;
mod messages;
mod metrics;
mod rows;
mod scripts;
mod sessions;
mod slime;
mod tasks;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    Router,
    body::{Body, Bytes, to_bytes},
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, StatusCode, Uri, header},
    middleware,
    response::Response,
    routing::post,
};
use futures_util::{StreamExt, TryStreamExt, stream};
use runtime::{error::Failure, log_throttle::LogThrottle, shutdown::CancellationToken};
use serde_json::{Value, json};
use tokio::{
    net::TcpListener,
    sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit},
    time::timeout,
};

use self::{
    body::Lists,
    log::Finished,
    messages::{Answers, without_reward},
    rows::Rows,
    sessions::{SessionId, Sessions},
};
pub use self::{log::EpisodeLog, metrics::ServeMetrics};
use evaluate::{
    reward::{CheckedTask, Reward, Task, is_about_import},
    runner::ProgramRunner,
};
use variants::{Lab, catalog::Catalog, curriculum::Tasks};

/// Largest body of a request.
const MAX_BODY_BYTES: usize = 32 << 20;
/// Largest size of all bodies together, in KiB. Requests beyond it wait before they are read.
const MAX_BODIES_KIB: usize = 256 << 10;
/// The same for the memory that they take once they are parsed. A single request that needs more is refused.
const MAX_PARSED_KIB: usize = 384 << 10;
/// Time for a client to send its request.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// Work that takes longer gives its turn to the next request, and goes on without one.
const MAX_TURN: Duration = Duration::from_secs(1);
/// No program runs this long. So if an answer has no reward by then, there is probably no worker.
const MAX_ANSWER_TIME: Duration = Duration::from_secs(10 * 60);

/// What the server needs to work.
pub struct Server {
    runner: ProgramRunner,
    float_tolerance: f64,
    /// The password of the clients, if they need one.
    token: Option<blake3::Hash>,
    /// One permit for each request that may be here, waiting or not.
    places: Semaphore,
    /// One permit for each KiB of their bodies.
    memory: Arc<Semaphore>,
    /// One permit for each KiB that they take once they are parsed.
    parsed: Semaphore,
    /// One permit for each answer or use of a tool that has its turn.
    permits: Semaphore,
    rows: Rows,
    finished: Finished,
    log: Option<EpisodeLog>,
    tasks: Option<Tasks>,
    catalog: Catalog,
    lab: Lab,
    throttle: LogThrottle,
    sessions: Sessions,
    metrics: ServeMetrics,
}

/// The JSON of a response.
struct Reply {
    value: Value,
    /// Those of the request, and the memory that they hold until they are sent.
    lists: Option<(Lists, OwnedSemaphorePermit)>,
}

impl From<Value> for Reply {
    fn from(value: Value) -> Self {
        Self { value, lists: None }
    }
}

/// Why a request gets no result.
enum Refusal {
    /// The request is wrong.
    Invalid(StatusCode, String),
    /// The client should send it again.
    TryAgain(String),
}

impl Refusal {
    fn busy() -> Self {
        Self::TryAgain("the server is busy".into())
    }

    /// NeMo Gym posts any tool name that a model gives as a path.
    fn no_tool() -> Self {
        Self::Invalid(StatusCode::FORBIDDEN, "this is no tool of the episode".into())
    }

    fn invalid(message: impl Into<String>) -> Self {
        Self::Invalid(StatusCode::BAD_REQUEST, message.into())
    }
}

impl From<Failure> for Refusal {
    fn from(failure: Failure) -> Self {
        Self::TryAgain(failure.to_string())
    }
}

impl Server {
    /// `queue` is the number of requests that may be in the server at once. Floats may differ by `float_tolerance`.
    pub fn new(
        runner: ProgramRunner,
        queue: usize,
        token: Option<&str>,
        float_tolerance: f64,
        metrics: ServeMetrics,
        log: Option<EpisodeLog>,
        tasks: Option<Tasks>,
    ) -> Self {
        Self {
            places: Semaphore::new(queue),
            memory: Arc::new(Semaphore::new(MAX_BODIES_KIB)),
            parsed: Semaphore::new(MAX_PARSED_KIB),
            finished: Finished::default(),
            permits: Semaphore::new(runner.concurrency(1)),
            token: token.map(|token| blake3::hash(token.as_bytes())),
            sessions: Sessions::new(metrics.episodes.clone()),
            rows: Rows::default(),
            catalog: Catalog::default(),
            lab: Lab::default(),
            throttle: LogThrottle::default(),
            log,
            tasks,
            runner,
            float_tolerance,
            metrics,
        }
    }

    /// Answers requests until `stop` is cancelled. Then it finishes those that it has begun.
    pub async fn run(self, listener: TcpListener, stop: CancellationToken) -> std::io::Result<()> {
        let server = Arc::new(self);
        // This sets the metrics of the levels.
        server.tasks.iter().for_each(|tasks| _ = server.curriculum_status(tasks, ""));
        let app = Router::new()
            .route("/run_code", post(scripts::run_code))
            .route("/verify", post(verify))
            .route("/slime", post(slime::reward))
            .route("/seed_session", post(episodes::seed_session))
            .route("/call", post(episodes::call))
            .route("/check", post(episodes::check))
            .route("/close_session", post(episodes::close_session))
            .route("/sequence", post(tasks::serve))
            .route("/episode_row", post(tasks::serve))
            .route("/task", post(tasks::serve))
            .route("/task_rewards", post(tasks::serve))
            .route("/curriculum", post(tasks::serve))
            // NeMo Gym calls this path. It does nothing here.
            .route("/aggregate_metrics", post(aggregate_metrics))
            .layer(middleware::from_fn(sessions::repeat_cookie))
            .with_state(Arc::clone(&server));
        let result = tokio::select! {
            result = axum::serve(listener, app).with_graceful_shutdown(stop.cancelled_owned()) => result,
            never = log::keep_summarizing(&server.metrics) => match never {},
        };
        server.runner.shutdown().await;
        result
    }

    /// Checks the password, reads the request and does its work.
    async fn handle(
        &self,
        request: Request,
        work: impl AsyncFnOnce(Value) -> Result<Value, Refusal>,
    ) -> Result<Reply, Refusal> {
        self.check_password(request.uri(), request.headers())?;
        let _place = self.places.try_acquire().map_err(|_| Refusal::busy())?;
        let length = request.headers().get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
        let body_kib = 1 + length.unwrap_or(MAX_BODY_BYTES).min(MAX_BODY_BYTES) / 1024;
        let memory = Arc::clone(&self.memory).acquire_many_owned(body_kib as u32).await;
        let mut memory = memory.map_err(|_| Refusal::busy())?;
        let body = timeout(BODY_TIMEOUT, to_bytes(request.into_body(), MAX_BODY_BYTES)).await;
        let body =
            body.map_err(|_| Refusal::Invalid(StatusCode::REQUEST_TIMEOUT, "the request is incomplete".into()))?;
        let body = body.map_err(|_| {
            let message = format!("the request is longer than {MAX_BODY_BYTES} bytes, or it was cut off");
            Refusal::Invalid(StatusCode::PAYLOAD_TOO_LARGE, message)
        })?;
        // A request that names no length has reserved the largest.
        drop(memory.split(body_kib.saturating_sub(1 + body.len() / 1024)));
        let (message, lists, _parsed) = self.parse(body).await?;
        Ok(Reply { value: work(message).await?, lists: Some((lists, memory)) })
    }

    /// Parses a body once there is memory for it. The permit stands for that memory.
    async fn parse(&self, bytes: Bytes) -> Result<(Value, Lists, SemaphorePermit<'_>), Refusal> {
        let body = body::Body::of(&bytes);
        drop(bytes);
        let kib = 1 + body.cost_bytes() / 1024;
        if kib > MAX_PARSED_KIB {
            let message = "the request has too many values; send its answers in several";
            return Err(Refusal::Invalid(StatusCode::PAYLOAD_TOO_LARGE, message.into()));
        }
        let permit = self.parsed.acquire_many(kib as u32).await.map_err(|_| Refusal::busy())?;
        let (message, lists) = body.parse().map_err(|error| Refusal::invalid(format!("no JSON: {error}")))?;
        Ok((message, lists, permit))
    }

    /// Does some work when it is its turn. Turns come in the order of arrival, so the first of a burst get their rewards early.
    async fn in_turn<T>(&self, work: impl Future<Output = Result<T, Refusal>>) -> Result<T, Refusal> {
        let (permit, mut work) = (self.permits.acquire().await, Box::pin(work));
        if let Ok(result) = timeout(MAX_TURN, &mut work).await {
            return result;
        }
        drop(permit);
        timeout(MAX_ANSWER_TIME, work).await.map_err(|_| Refusal::busy())?
    }

    /// Scores an answer outside of an episode.
    async fn score(&self, task: &Task, checked: &CheckedTask<'_>) -> Result<Reward, Refusal> {
        let started = Instant::now();
        let reward = self.referee().reward(task, checked).await;
        if reward.iter().filter(|it| !it.reward.is_nan()).filter_map(|it| it.failure.as_deref()).any(is_about_import)
            && let Some(problem) = task.missing_package(&self.runner).await?
        {
            return Err(Refusal::invalid(problem));
        }
        let level = task.level.as_f64().unwrap_or_default() as u32;
        self.metrics.count_answer(
            level,
            reward.as_ref().ok().map(|it| it.reward).filter(|it| !it.is_nan()),
            started.elapsed(),
        );
        Ok(reward?)
    }

    fn check_password(&self, uri: &Uri, headers: &HeaderMap) -> Result<(), Refusal> {
        let Some(token) = &self.token else { return Ok(()) };
        let header = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let in_header = header.and_then(|value| value.strip_prefix("Bearer "));
        let query = uri.query().unwrap_or_default().replace('+', "%2B");
        let in_query = url::form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "token");
        let given = in_header.or(in_query.as_ref().map(|(_, value)| &**value));
        // Comparing hashes takes the same time for every wrong password.
        if given.is_some_and(|given| blake3::hash(given.as_bytes()) == *token) {
            return Ok(());
        }
        let message = "send the header `Authorization: Bearer TOKEN`, or add ?token=TOKEN to the URL";
        Err(Refusal::Invalid(StatusCode::UNAUTHORIZED, message.into()))
    }

    /// Makes the response and counts it. Clients of this path repeat a request after the status `try_again`.
    fn respond(
        &self,
        path: &str,
        started: Instant,
        try_again: StatusCode,
        result: Result<impl Into<Reply>, Refusal>,
    ) -> Response {
        let (status, body) = match result {
            Ok(body) => (StatusCode::OK, body.into()),
            Err(Refusal::Invalid(status, error)) => (status, json!({ "error": error }).into()),
            Err(Refusal::TryAgain(error)) => (try_again, Reply::from(json!({ "error": error }))),
        };
        if let Some(error) =
            body.value["error"].as_str().filter(|_| !status.is_success() && self.throttle.allows("refusal"))
        {
            tracing::warn!(path, status = status.as_u16(), error, "a request gets no result");
        }
        self.metrics.requests.with_label_values(&[path, status.as_str()]).inc();
        self.metrics.seconds.with_label_values(&[path]).observe(started.elapsed().as_secs_f64());
        let mut response = respond(status, body);
        if status == try_again {
            response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
        }
        response
    }
}

fn respond(status: StatusCode, reply: impl Into<Reply>) -> Response {
    let Reply { value, lists } = reply.into();
    let (lists, memory) = lists.unzip();
    let pieces = lists.unwrap_or_default().restore(value.to_string());
    let length: usize = pieces.iter().map(Bytes::len).sum();
    let send = move |piece| {
        let _until_the_end = &memory;
        Ok::<_, std::convert::Infallible>(piece)
    };
    let mut response = Response::new(Body::from_stream(stream::iter(pieces).map(send)));
    response.headers_mut().insert(header::CONTENT_LENGTH, length.into());
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

/// Reads the whole request, because a client that is still sending would get an error instead of the response.
async fn aggregate_metrics(body: Body) -> Response {
    let _ = timeout(BODY_TIMEOUT, body.into_data_stream().try_for_each(async |_| Ok(()))).await;
    respond(StatusCode::OK, json!({}))
}

/// Scores one answer or several.
async fn verify(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (started, session) = (Instant::now(), SessionId::of(request.headers()));
    let result = server.handle(request, async |message| {
        let of_nemo_gym = message.as_object().filter(|row| row.contains_key("response")).cloned();
        let result = match session.is_some() || episodes::is_carried(&message) {
            true => episodes::verify(&server, session, message).await,
            false => verify_answers(&server, message).await,
        };
        match (result, of_nemo_gym) {
            // Any other status would end its whole collection.
            (Err(Refusal::TryAgain(problem)), Some(row)) => Ok(without_reward(row, &problem)),
            (result, _) => result,
        }
    });
    server.respond("/verify", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// A chat template may begin the model's thoughts. An answer that is cut off then has no sign that it consists of them.
fn add_opening(prompt: &Value, answer: &mut Value) {
    if let (Some(opening), Value::String(text)) =
        (prompt.as_str().and_then(python::answer::opening_of_thoughts), answer)
    {
        text.insert_str(0, &format!("{opening}\n"));
    }
}

async fn verify_answers(server: &Server, mut message: Value) -> Result<Value, Refusal> {
    if let Some((prompt, answer)) = message.get("prompt_end").cloned().zip(message.get_mut("completion")) {
        add_opening(&prompt, answer);
    }
    let answers = Answers::read(message).map_err(Refusal::invalid)?;
    let mut checked = Vec::new();
    for (index, task) in answers.tasks().iter().enumerate() {
        checked.push(task.check().map_err(|error| Refusal::invalid(format!("answer {index}: {error}")))?);
    }
    let mut work = Vec::with_capacity(checked.len());
    for (task, checked) in answers.tasks().iter().zip(&checked) {
        work.push(server.in_turn(server.score(task, checked)));
    }
    let rewards = stream::iter(work).buffered(server.runner.concurrency(1)).try_collect().await?;
    Ok(answers.response(rewards))
}
