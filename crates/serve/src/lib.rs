//! The HTTP server of `case2code serve`. It runs scripts, scores answers, holds episodes and gives tasks.
//!
//! The only state in memory is the episodes of clients that use cookies. Requests wait for their turn. A client must
//! retry only if the server is full (see `--queue`), and no answer ever gets the reward 0 because of that.
//!
//! [`command`] starts the server. This file has the routes, and the steps that all requests share. The handlers are in
//! `answers`, `episodes`, `scripts`, `slime` and `tasks`.
//!
//! A *turn* is a permit to do sandbox work, such as scoring an answer. It limits how much work begins at once.

mod answers;
mod body;
pub mod command;
mod episodes;
mod log;
mod messages;
mod metrics;
mod refusal;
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
    extract::Request,
    http::{HeaderMap, HeaderValue, StatusCode, Uri, header},
    middleware,
    response::Response,
    routing::post,
};
use futures_util::{StreamExt, TryStreamExt, stream};
use runtime::{log_throttle::LogThrottle, shutdown::CancellationToken};
use serde_json::{Value, json};
use tokio::{
    net::TcpListener,
    sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit},
    time::timeout,
};

pub use self::metrics::ServeMetrics;
use self::{
    body::UnparsedLists,
    log::{AnsweredEpisodes, EpisodeLog},
    refusal::Refusal,
    rows::RowCache,
    sessions::Sessions,
};
use reward::runner::ProgramRunner;
use variants::{Lab, catalog::Catalog, curriculum::Tasks};

/// Largest body of a request.
const MAX_BODY_BYTES: usize = 32 << 20;
/// Largest size of all bodies together, in KiB. Requests beyond it wait before they are read.
const MAX_BODIES_KIB: usize = 256 << 10;
/// Largest memory that all parsed bodies take together, in KiB. A single request that needs more is refused.
const MAX_PARSED_KIB: usize = 384 << 10;
/// Time for a client to send its request.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// After this time, a request releases its turn for the next request, and its work continues without a turn.
const MAX_TURN: Duration = Duration::from_secs(1);
/// No program runs this long. So if an answer has no reward by then, there is probably no worker.
const MAX_ANSWER_TIME: Duration = Duration::from_secs(10 * 60);

/// What the server needs to work.
struct Server {
    runner: ProgramRunner,
    float_tolerance: f64,
    /// The hash of the password that clients must send, if there is one.
    token: Option<blake3::Hash>,
    /// One permit for each request that may be here, waiting or not.
    queue_slots: Semaphore,
    /// One permit for each KiB of the bodies of requests.
    body_memory: Arc<Semaphore>,
    /// One permit for each KiB that the bodies take once they are parsed.
    parsed_memory: Semaphore,
    /// One permit for each answer or use of a tool that has its turn.
    turns: Semaphore,
    rows: RowCache,
    finished: AnsweredEpisodes,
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
    /// The lists of the request that the response may repeat, and the permit for their memory until they are sent.
    lists: Option<(UnparsedLists, OwnedSemaphorePermit)>,
}

impl From<Value> for Reply {
    fn from(value: Value) -> Self {
        Self { value, lists: None }
    }
}

impl Server {
    /// `queue` is the number of requests that may be in the server at once. Floats may differ by `float_tolerance`.
    fn new(
        runner: ProgramRunner,
        queue: usize,
        token: Option<&str>,
        float_tolerance: f64,
        metrics: ServeMetrics,
        log: Option<EpisodeLog>,
        tasks: Option<Tasks>,
    ) -> Self {
        Self {
            queue_slots: Semaphore::new(queue),
            body_memory: Arc::new(Semaphore::new(MAX_BODIES_KIB)),
            parsed_memory: Semaphore::new(MAX_PARSED_KIB),
            finished: AnsweredEpisodes::default(),
            turns: Semaphore::new(runner.concurrency(1)),
            token: token.map(|token| blake3::hash(token.as_bytes())),
            sessions: Sessions::new(metrics.episodes.clone()),
            rows: RowCache::default(),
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
    async fn run(self, listener: TcpListener, stop: CancellationToken) -> std::io::Result<()> {
        let server = Arc::new(self);
        if let Some(tasks) = &server.tasks {
            // Reading the status sets the metrics of the levels.
            _ = server.curriculum_status(tasks, "");
        }

        let app = Router::new()
            .route("/run_code", post(scripts::run_code))
            .route("/verify", post(answers::verify))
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
        let _queue_slot = self.queue_slots.try_acquire().map_err(|_| Refusal::busy())?;

        let (body, body_memory) = self.read_body(request).await?;
        let (message, lists, _parsed_memory) = self.parse(body).await?;
        Ok(Reply { value: work(message).await?, lists: Some((lists, body_memory)) })
    }

    /// Reads the body of a request once there is memory for it. The permit stands for that memory.
    async fn read_body(&self, request: Request) -> Result<(Bytes, OwnedSemaphorePermit), Refusal> {
        let length = request.headers().get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
        let reserved_kib = 1 + length.unwrap_or(MAX_BODY_BYTES).min(MAX_BODY_BYTES) / 1024;
        let memory = Arc::clone(&self.body_memory).acquire_many_owned(reserved_kib as u32).await;
        let mut memory = memory.map_err(|_| Refusal::busy())?;

        let Ok(received) = timeout(BODY_TIMEOUT, to_bytes(request.into_body(), MAX_BODY_BYTES)).await else {
            return Err(Refusal::Invalid(StatusCode::REQUEST_TIMEOUT, "the request is incomplete".into()));
        };
        let Ok(body) = received else {
            let message = format!("the request is longer than {MAX_BODY_BYTES} bytes, or it was cut off");
            return Err(Refusal::Invalid(StatusCode::PAYLOAD_TOO_LARGE, message));
        };

        // A request that names no length has reserved the maximum, and now gives back what it does not need.
        let unused_kib = reserved_kib.saturating_sub(1 + body.len() / 1024);
        drop(memory.split(unused_kib));
        Ok((body, memory))
    }

    /// Parses a body once there is memory for it. The permit stands for that memory.
    async fn parse(&self, bytes: Bytes) -> Result<(Value, UnparsedLists, SemaphorePermit<'_>), Refusal> {
        let body = body::RequestBody::of(&bytes);
        drop(bytes);
        let kib = 1 + body.cost_bytes() / 1024;
        if kib > MAX_PARSED_KIB {
            let message = "the request has too many values; send its answers in several";
            return Err(Refusal::Invalid(StatusCode::PAYLOAD_TOO_LARGE, message.into()));
        }

        let permit = self.parsed_memory.acquire_many(kib as u32).await.map_err(|_| Refusal::busy())?;
        let (message, lists) = body.parse().map_err(|error| Refusal::invalid(format!("no JSON: {error}")))?;
        Ok((message, lists, permit))
    }

    /// Does some work when it is its turn. Turns come in the order of arrival, so the first of a burst get their rewards early.
    async fn in_turn<T>(&self, work: impl Future<Output = Result<T, Refusal>>) -> Result<T, Refusal> {
        let permit = self.turns.acquire().await;
        let mut work = Box::pin(work);
        if let Ok(result) = timeout(MAX_TURN, &mut work).await {
            return result;
        }

        // Slow work goes on, but lets the next request begin.
        drop(permit);
        timeout(MAX_ANSWER_TIME, work).await.map_err(|_| Refusal::busy())?
    }

    fn check_password(&self, uri: &Uri, headers: &HeaderMap) -> Result<(), Refusal> {
        let Some(token) = &self.token else { return Ok(()) };
        let header = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let in_header = header.and_then(|value| value.strip_prefix("Bearer "));
        // A `+` in a token is meant literally, and not as an encoded space.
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

    /// Builds and counts the response. `try_again` is the HTTP status for a `Refusal::TryAgain`, chosen so that the
    /// clients of this path repeat their request.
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

        if let Some(error) = body.value["error"].as_str()
            && !status.is_success()
            && self.throttle.allows("refusal")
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

    // The closure owns the permit, so the memory stays reserved until the last piece is sent.
    let send = move |piece| {
        let _permit = &memory;
        Ok::<_, !>(piece)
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
