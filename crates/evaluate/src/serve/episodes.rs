//! The paths of an episode, in the protocol of NeMo Gym.

use std::{sync::Arc, time::Instant};

use axum::{
    body::Bytes,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, Uri},
    response::Response,
};
use serde_json::{Map, Value};
use tokio::time::timeout;

use super::{
    MAX_ANSWER_TIME, MAX_WAIT, Refusal, Server,
    messages::{read_json, with_metadata, with_reward},
    respond,
    sessions::{MAX_AGE, SessionId},
};
use crate::{
    answer_file::answer_text,
    episode::{Episode, Referee},
};

impl Server {
    fn referee(&self) -> Referee<'_> {
        Referee { runner: &self.runner, float_tolerance: self.float_tolerance }
    }

    /// Waits until the episode and the sandboxes are free, and then does the work.
    async fn in_episode<T>(
        &self,
        id: Option<SessionId>,
        work: impl AsyncFnOnce(&mut Episode) -> Result<T, runtime::error::Failure>,
    ) -> Result<T, Refusal> {
        let id = id.ok_or_else(|| Refusal::invalid("send the cookie that /seed_session sets for a row"))?;
        let episode = self.sessions.get(id, Instant::now()).ok_or_else(|| {
            let hours = MAX_AGE.as_secs() / 3600;
            let message = format!("no such episode: it is closed, older than {hours} hours, or from another server");
            Refusal::Invalid(StatusCode::GONE, message)
        })?;
        let turn = async { (episode.lock().await, self.permits.acquire().await) };
        let (mut episode, _permit) = timeout(MAX_WAIT, turn).await.map_err(|_| Refusal::busy())?;
        Ok(timeout(MAX_ANSWER_TIME, work(&mut episode)).await.map_err(|_| Refusal::busy())??)
    }

    async fn begin_episode(&self, row: Map<String, Value>) -> Result<SessionId, Refusal> {
        let _place = self.places.try_acquire().map_err(|_| Refusal::busy())?;
        let mut episode = Episode::of_row(row.into()).map_err(Refusal::invalid)?;
        let prepared =
            timeout(MAX_ANSWER_TIME, episode.prepare(self.referee())).await.map_err(|_| Refusal::busy())??;
        prepared.map_err(Refusal::invalid)?;
        let id = SessionId::random().map_err(|error| Refusal::TryAgain(error.to_string()))?;
        let fits = self.sessions.insert(id, episode, Instant::now());
        fits.then_some(id).ok_or_else(|| Refusal::TryAgain("too many episodes are open".into()))
    }
}

/// A row of NeMo Gym that offers the model none of the tools is a single question, and its reward needs no episode.
fn wants_episode(row: &Map<String, Value>) -> bool {
    match row.get("responses_create_params") {
        Some(request) => {
            let mut tools = request["tools"].as_array().into_iter().flatten();
            tools.any(|tool| tool["name"] == "call" || tool["name"] == "check")
        }
        None => ["function_name", "code", "examples"].iter().any(|name| row.contains_key(*name)),
    }
}

/// The fields of a request, and the response to it. That repeats NeMo Gym's own id of the session, if there is one.
fn read_session(body: &[u8]) -> (Map<String, Value>, Value) {
    let fields = if let Ok(Value::Object(fields)) = read_json(body) { fields } else { Map::new() };
    let id = fields.get_key_value("resources_session_id").map(|(name, id)| (name.clone(), id.clone()));
    (with_metadata(fields), Map::from_iter(id).into())
}

/// Begins an episode, and sets its cookie.
pub(super) async fn seed_session(
    State(server): State<Arc<Server>>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (started, (row, confirmation)) = (Instant::now(), read_session(&body));
    if !wants_episode(&row) {
        return respond(StatusCode::OK, &confirmation);
    }
    let begun = async {
        server.check_password(&uri, &headers)?;
        server.begin_episode(row).await
    };
    let begun = begun.await;
    let id = begun.as_ref().ok().copied();
    let mut response =
        server.respond("/seed_session", started, StatusCode::SERVICE_UNAVAILABLE, begun.map(|_| confirmation));
    if let Some(id) = id {
        id.set_in(&mut response);
    }
    response
}

/// Forgets an episode.
pub(super) async fn close_session(
    State(server): State<Arc<Server>>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (started, confirmation) = (Instant::now(), read_session(&body).1);
    let close = |id| server.check_password(&uri, &headers).map(|()| server.sessions.remove(id));
    let closed = SessionId::of(&headers).map_or(Ok(()), close);
    server.respond("/close_session", started, StatusCode::SERVICE_UNAVAILABLE, closed.map(|()| confirmation))
}

/// The tool that calls the hidden function.
pub(super) async fn call(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (started, id) = (Instant::now(), SessionId::of(request.headers()));
    let result = server.handle(request, async |message| {
        server.in_episode(id, async |episode| episode.call(server.referee(), message["input"].as_str()).await).await
    });
    server.respond("/call", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// The tool that compares a draft with the hidden function.
pub(super) async fn check(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (started, id) = (Instant::now(), SessionId::of(request.headers()));
    let result = server.handle(request, async |message| {
        server.in_episode(id, async |episode| episode.check(server.referee(), message["draft"].as_str()).await).await
    });
    server.respond("/check", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// Scores the answer of an episode. The tests are those of its first row.
pub(super) async fn verify(server: &Server, id: SessionId, message: Value) -> Result<Value, Refusal> {
    let Value::Object(row) = message else {
        return Err(Refusal::invalid("an episode has one answer; send several without its cookie"));
    };
    let is_for_nemo_gym = row.contains_key("response");
    let answer = if is_for_nemo_gym { row["response"].get("output") } else { row.get("completion") };
    let answer =
        answer_text(answer.ok_or_else(|| Refusal::invalid("the answer must be `completion` or `response.output`"))?);
    let fields = with_metadata(row.clone());
    let code = fields.get("code").and_then(Value::as_str);
    let reward =
        server.in_episode(Some(id), async |episode| episode.verify(server.referee(), &answer, code).await).await?;
    server.sessions.end(id);
    Ok(with_reward(if is_for_nemo_gym { row } else { Map::new() }, Some(reward)))
}
