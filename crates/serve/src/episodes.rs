//! The paths of an episode. A client either gets a cookie, as in the protocol of NeMo Gym, or carries the whole episode in each
//! request. Then any server can answer, and a request can be repeated.

use std::{sync::Arc, time::Instant};

use axum::{
    body::Bytes,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, Uri},
    response::Response,
};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use tokio::sync::SemaphorePermit;

use super::{
    Refusal, Server,
    messages::{with_metadata, with_reward, without_reward},
    respond,
    sessions::{MAX_AGE, Owner, SessionId},
};
use evaluate::{
    answer_file::one_answer,
    comparison::Referee,
    episode::{self, Episode},
    reward::Reward,
};

const LOST: &str = "no such episode";
const GYM_ID: &str = "resources_session_id";

/// The field `episode` of a request without a cookie.
#[derive(Deserialize)]
struct Carried {
    row: Map<String, Value>,
    state: Option<episode::State>,
}

pub(super) fn is_carried(message: &Value) -> bool {
    message["episode"]["row"].is_object()
}

/// What a model does in an episode.
enum Move<'a> {
    Call(&'a Value),
    Check(&'a Value),
    /// With the code of the row that the request names.
    Answer(&'a str, Option<&'a str>),
}

impl Server {
    pub(crate) fn referee(&self) -> Referee<'_> {
        Referee { runner: &self.runner, float_tolerance: self.float_tolerance }
    }

    async fn episode_of(&self, row: &Map<String, Value>, state: Option<episode::State>) -> Result<Episode, Refusal> {
        Ok(Episode::new(self.in_turn(self.rows.get(self.referee(), row)).await?, state))
    }

    async fn carried_episode(&self, message: &Value) -> Result<Episode, Refusal> {
        let carried = Carried::deserialize(&message["episode"]);
        let Carried { row, state } = carried.map_err(|error| Refusal::invalid(format!("episode: {error}")))?;
        self.episode_of(&row, state).await
    }

    /// Makes a move in the episode of the cookie, or else in the one that the message carries.
    async fn play(&self, id: Option<SessionId>, message: &Value, next: Move<'_>) -> Result<Value, Refusal> {
        let Some(id) = id else {
            if !is_carried(message) {
                return Err(Refusal::invalid("send the cookie that /seed_session sets for a row"));
            }
            let mut episode = self.carried_episode(message).await?;
            let mut response = self.make(&mut episode, next).await?;
            response["state"] = json!(episode.state);
            return Ok(response);
        };
        let episode = self.sessions.get(id, Instant::now()).ok_or_else(|| {
            let hours = MAX_AGE.as_secs() / 3600;
            Refusal::Invalid(
                StatusCode::GONE,
                format!("{LOST}: it is closed, older than {hours} hours, or from another server"),
            )
        })?;
        let mut episode = episode.lock().await;
        let response = self.make(&mut episode, next).await;
        if episode.is_over() {
            episode.state.turns = Vec::new();
            self.sessions.end(id);
        }
        response
    }

    async fn make(&self, episode: &mut Episode, next: Move<'_>) -> Result<Value, Refusal> {
        let work = async {
            let (tool, response) = match next {
                Move::Call(message) => ("call", episode.call(self.referee(), message).await?),
                Move::Check(draft) => ("check", episode.check(self.referee(), draft).await?),
                Move::Answer(answer, code) => return Ok(json!(self.reward(episode, answer, code).await?)),
            };
            self.metrics.count_tool(episode.row.level, tool, response.get("error").is_some());
            Ok(response)
        };
        self.in_turn(work).await
    }

    async fn reward(&self, episode: &mut Episode, answer: &str, code: Option<&str>) -> Result<Reward, Refusal> {
        let (started, was_over) = (Instant::now(), episode.is_over());
        let reward = episode.verify(self.referee(), answer, code).await;
        // A client that has got no response sends the same state and the same answer again.
        if !was_over && (reward.is_err() || self.finished.is_new(episode, answer)) {
            self.metrics.count_answer(episode.row.level, reward.as_ref().ok().map(|it| it.reward), started.elapsed());
            self.log.iter().zip(&reward).for_each(|(log, reward)| log.add(episode, answer, reward, started.elapsed()));
        }
        Ok(reward?)
    }

    async fn begin_episode(&self, row: Map<String, Value>) -> Result<SessionId, Refusal> {
        let episode = self.episode_of(&row, None).await?;
        let id = SessionId::random().map_err(|error| Refusal::TryAgain(error.to_string()))?;
        let is_of_gym = row.contains_key("responses_create_params");
        let owner = if is_of_gym { Owner::Agent(row.get(GYM_ID).cloned()) } else { Owner::Trainer };
        let fits = self.sessions.insert(id, episode, owner, Instant::now());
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
async fn read_session(server: &Server, body: Bytes) -> (Map<String, Value>, Value, Option<SemaphorePermit<'_>>) {
    let (fields, memory) = match server.parse(body).await {
        Ok((Value::Object(fields), _, memory)) => (fields, Some(memory)),
        _ => (Map::new(), None),
    };
    let id = fields.get_key_value(GYM_ID).map(|(name, id)| (name.clone(), id.clone()));
    (with_metadata(fields), Map::from_iter(id).into(), memory)
}

/// Begins an episode. The response has its cookie, or its state if the client carries it.
pub(super) async fn seed_session(
    State(server): State<Arc<Server>>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (started, (row, confirmation, _memory), mut id) = (Instant::now(), read_session(&server, body).await, None);
    let message = json!({ "episode": row.get("episode") });
    if !wants_episode(&row) && !is_carried(&message) {
        return respond(StatusCode::OK, confirmation);
    }
    let begun = async {
        server.check_password(&uri, &headers)?;
        if SessionId::of(&headers).is_some_and(|own| server.sessions.is_guarded(own, None)) {
            return Err(Refusal::no_tool());
        }
        let _place = server.places.try_acquire().map_err(|_| Refusal::busy())?;
        if is_carried(&message) {
            return Ok(json!({ "state": server.carried_episode(&message).await?.state }));
        }
        id = Some(server.begin_episode(row).await?);
        Ok(confirmation)
    };
    let mut response = server.respond("/seed_session", started, StatusCode::SERVICE_UNAVAILABLE, begun.await);
    if let Some(id) = id {
        id.set_in(&mut response);
    }
    response
}

/// Forgets an episode, unless the request may come from its model.
pub(super) async fn close_session(
    State(server): State<Arc<Server>>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (started, confirmation) = (Instant::now(), read_session(&server, body).await.1);
    let close = |id| {
        server.check_password(&uri, &headers)?;
        if !server.sessions.is_guarded(id, confirmation.get(GYM_ID)) {
            server.sessions.remove(id);
        }
        Ok(())
    };
    let closed = SessionId::of(&headers).map_or(Ok(()), close);
    server.respond("/close_session", started, StatusCode::SERVICE_UNAVAILABLE, closed.map(|()| confirmation))
}

/// The tool that calls the hidden function.
pub(super) async fn call(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (started, id) = (Instant::now(), SessionId::of(request.headers()));
    let result = server.handle(request, async |message| server.play(id, &message, Move::Call(&message)).await);
    server.respond("/call", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// The tool that compares a draft with the hidden function.
pub(super) async fn check(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (started, id) = (Instant::now(), SessionId::of(request.headers()));
    let result =
        server.handle(request, async |message| server.play(id, &message, Move::Check(&message["draft"])).await);
    server.respond("/check", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// Scores the answer of an episode. The tests are those of its first row.
pub(super) async fn verify(server: &Server, id: Option<SessionId>, message: Value) -> Result<Value, Refusal> {
    let Value::Object(row) = &message else {
        return Err(Refusal::invalid("an episode has one answer; send several without its cookie"));
    };
    let output = row.get("response").map(|response| response.get("output"));
    let answer = output.unwrap_or(row.get("completion"));
    let answer = answer.ok_or_else(|| Refusal::invalid("the answer must be `completion` or `response.output`"))?;
    let answer = one_answer(answer).map_err(|problem| Refusal::invalid(format!("completion: {problem}")))?;
    let fields = with_metadata(row.clone());
    let code = fields.get("code").and_then(Value::as_str);
    let reward = match server.play(id, &message, Move::Answer(&answer, code)).await {
        // NeMo Gym sends the row again, so the answer can be scored. It was not the model's fault if it lost its tools.
        Err(Refusal::Invalid(StatusCode::GONE, problem)) if output.is_some() && code.is_some() => {
            let reward = server.make(&mut server.episode_of(&fields, None).await?, Move::Answer(&answer, None)).await?;
            let outputs = output.flatten().and_then(Value::as_array).into_iter().flatten();
            let mut results =
                outputs.filter(|it| it["type"] == "function_call_output").filter_map(|it| it["output"].as_str());
            if reward["reward"] != 1.0 && results.any(|result| result.contains(LOST)) {
                return Ok(without_reward(row.clone(), &problem));
            }
            reward
        }
        reward => reward?,
    };
    Ok(if output.is_some() { with_reward(row.clone(), reward) } else { reward })
}
