//! The paths of an episode. A client either gets a cookie, as in the protocol of NeMo Gym, or carries the whole episode in each
//! request. Then any server can answer, and a request can be repeated.
//!
//! NeMo Gym is a training framework whose agent forwards the model's tool calls as HTTP requests.

use std::{sync::Arc, time::Instant};

use axum::{
    body::Bytes,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, Uri},
    response::Response,
};
use evaluate::{
    answer_file::one_answer,
    episode::{self, Episode},
};
use reward::{Reward, comparison::Referee};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use tokio::sync::SemaphorePermit;

use super::{
    Refusal, Server,
    messages::{with_metadata, with_reward, without_reward},
    respond,
    sessions::{MAX_AGE, Owner, SessionId},
};

const NO_SUCH_EPISODE: &str = "no such episode";
/// The field in which NeMo Gym sends its own id of a session.
const GYM_ID: &str = "resources_session_id";

/// The field `episode` of a request without a cookie.
#[derive(Deserialize)]
struct CarriedEpisode {
    row: Map<String, Value>,
    state: Option<episode::EpisodeState>,
}

/// Whether the message carries its whole episode, in place of a cookie.
pub(super) fn is_carried(message: &Value) -> bool {
    message["episode"]["row"].is_object()
}

/// What a model does in an episode.
enum Move<'a> {
    Call(&'a Value),
    Check(&'a Value),
    /// The final answer, and the column `code` if the request has one.
    Answer(&'a str, Option<&'a str>),
}

impl Server {
    pub(crate) fn referee(&self) -> Referee<'_> {
        Referee { runner: &self.runner, float_tolerance: self.float_tolerance }
    }

    async fn episode_of(
        &self,
        row: &Map<String, Value>,
        state: Option<episode::EpisodeState>,
    ) -> Result<Episode, Refusal> {
        Ok(Episode::new(self.in_turn(self.rows.get(self.referee(), row)).await?, state))
    }

    async fn carried_episode(&self, message: &Value) -> Result<Episode, Refusal> {
        let carried = CarriedEpisode::deserialize(&message["episode"]);
        let CarriedEpisode { row, state } = carried.map_err(|error| Refusal::invalid(format!("episode: {error}")))?;
        self.episode_of(&row, state).await
    }

    /// Makes a move in the episode of the cookie, or else in the one that the message carries.
    async fn play(&self, id: Option<SessionId>, message: &Value, next: Move<'_>) -> Result<Value, Refusal> {
        match id {
            Some(id) => self.play_in_session(id, next).await,
            None => self.play_carried(message, next).await,
        }
    }

    async fn play_carried(&self, message: &Value, next: Move<'_>) -> Result<Value, Refusal> {
        if !is_carried(message) {
            return Err(Refusal::invalid("send the cookie that /seed_session sets for a row"));
        }

        let mut episode = self.carried_episode(message).await?;
        let mut response = self.make_move(&mut episode, next).await?;
        response["state"] = json!(episode.state);
        Ok(response)
    }

    async fn play_in_session(&self, id: SessionId, next: Move<'_>) -> Result<Value, Refusal> {
        let episode = self.sessions.get(id, Instant::now()).ok_or_else(|| {
            let hours = MAX_AGE.as_secs() / 3600;
            Refusal::Invalid(
                StatusCode::GONE,
                format!("{NO_SUCH_EPISODE}: it is closed, older than {hours} hours, or from another server"),
            )
        })?;

        let mut episode = episode.lock().await;
        let response = self.make_move(&mut episode, next).await;
        if episode.is_over() {
            // A finished episode is kept for repeated requests, but its turns are no longer needed.
            episode.state.turns = Vec::new();
            self.sessions.end(id);
        }
        response
    }

    async fn make_move(&self, episode: &mut Episode, next: Move<'_>) -> Result<Value, Refusal> {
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

    /// Scores the final answer of an episode, and counts and logs it once.
    async fn reward(&self, episode: &mut Episode, answer: &str, code: Option<&str>) -> Result<Reward, Refusal> {
        let started = Instant::now();
        let was_over = episode.is_over();
        let result = episode.verify(self.referee(), answer, code).await;
        // Only the first answer of an episode is counted and logged.
        if was_over {
            return Ok(result?);
        }

        // A client that has got no response sends the same state and the same answer again. That must not count twice.
        let is_repeated = result.is_ok() && !self.finished.remember(episode, answer);
        if !is_repeated {
            let reward = result.as_ref().ok().map(|scored| scored.reward);
            self.metrics.count_answer(episode.row.level, reward, started.elapsed());
            if let Some(log) = &self.log
                && let Ok(scored) = &result
            {
                log.add(episode, answer, scored, started.elapsed());
            }
        }
        Ok(result?)
    }

    async fn begin_episode(&self, row: Map<String, Value>) -> Result<SessionId, Refusal> {
        let episode = self.episode_of(&row, None).await?;
        let id = SessionId::random().map_err(|error| Refusal::TryAgain(error.to_string()))?;
        let is_from_nemo_gym = row.contains_key("responses_create_params");
        let owner = if is_from_nemo_gym { Owner::Agent(row.get(GYM_ID).cloned()) } else { Owner::Trainer };
        let fits = self.sessions.insert(id, episode, owner, Instant::now());
        if fits { Ok(id) } else { Err(Refusal::TryAgain("too many episodes are open".into())) }
    }
}

/// Whether `/seed_session` begins an episode for this row. A row of NeMo Gym, which has `responses_create_params`, must
/// offer the model one of the tools; otherwise it is a single question. Any other row must have a column of a sample.
fn wants_episode(row: &Map<String, Value>) -> bool {
    match row.get("responses_create_params") {
        Some(request) => {
            let mut tools = request["tools"].as_array().into_iter().flatten();
            tools.any(|tool| tool["name"] == "call" || tool["name"] == "check")
        }
        None => ["function_name", "code", "examples"].iter().any(|name| row.contains_key(*name)),
    }
}

/// A request that begins or closes a session.
struct SessionRequest<'a> {
    fields: Map<String, Value>,
    /// The body of a successful response. It repeats NeMo Gym's own id of the session, if there is one.
    confirmation: Value,
    /// The permit for the memory of `fields`.
    memory: Option<SemaphorePermit<'a>>,
}

/// Parses a request about a session. A body that is no JSON object counts as an empty one.
async fn read_session(server: &Server, body: Bytes) -> SessionRequest<'_> {
    let (fields, memory) = match server.parse(body).await {
        Ok((Value::Object(fields), _, memory)) => (fields, Some(memory)),
        _ => (Map::new(), None),
    };
    let gym_id = fields.get_key_value(GYM_ID).map(|(name, id)| (name.clone(), id.clone()));
    SessionRequest { fields: with_metadata(fields), confirmation: Map::from_iter(gym_id).into(), memory }
}

/// Begins an episode. The response has its cookie, or its state if the client carries it.
pub(super) async fn seed_session(
    State(server): State<Arc<Server>>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let started = Instant::now();
    let SessionRequest { fields: row, confirmation, memory: _memory } = read_session(&server, body).await;
    let message = json!({ "episode": row.get("episode") });
    // There is no episode to begin, so the request is only confirmed.
    if !wants_episode(&row) && !is_carried(&message) {
        return respond(StatusCode::OK, confirmation);
    }

    let mut id = None;
    let begun = async {
        server.check_password(&uri, &headers)?;
        // The cookie names an episode that a model is still playing, so the model may have posted this as a tool call.
        if SessionId::of(&headers).is_some_and(|current| server.sessions.is_guarded(current, None)) {
            return Err(Refusal::no_tool());
        }
        let _place = server.queue_slots.try_acquire().map_err(|_| Refusal::busy())?;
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

/// Forgets an episode, unless the request may come from its model: NeMo Gym posts any tool name that a model gives as a
/// path, so a model could reach this one.
pub(super) async fn close_session(
    State(server): State<Arc<Server>>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let started = Instant::now();
    let confirmation = read_session(&server, body).await.confirmation;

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
    let started = Instant::now();
    let id = SessionId::of(request.headers());

    let result = server.handle(request, async |message| server.play(id, &message, Move::Call(&message)).await);
    server.respond("/call", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// The tool that compares a draft with the hidden function.
pub(super) async fn check(State(server): State<Arc<Server>>, request: Request) -> Response {
    let started = Instant::now();
    let id = SessionId::of(request.headers());

    let result =
        server.handle(request, async |message| server.play(id, &message, Move::Check(&message["draft"])).await);
    server.respond("/check", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// Scores the answer of an episode. The tests are those of the row that began it, even if this request has a row too.
pub(super) async fn verify(server: &Server, id: Option<SessionId>, message: Value) -> Result<Value, Refusal> {
    let Value::Object(row) = &message else {
        return Err(Refusal::invalid("an episode has one answer; send several without its cookie"));
    };
    let gym_response = row.get("response");
    let answer = match gym_response {
        Some(response) => response.get("output"),
        None => row.get("completion"),
    };
    let answer = answer.ok_or_else(|| Refusal::invalid("the answer must be `completion` or `response.output`"))?;
    let answer = one_answer(answer).map_err(|problem| Refusal::invalid(format!("completion: {problem}")))?;

    let fields = with_metadata(row.clone());
    let code = fields.get("code").and_then(Value::as_str);
    let reward = match server.play(id, &message, Move::Answer(&answer, code)).await {
        // The episode is gone. But NeMo Gym sends the row again, so the answer can be scored in a new episode.
        Err(Refusal::Invalid(StatusCode::GONE, problem)) if gym_response.is_some() && code.is_some() => {
            let mut episode = server.episode_of(&fields, None).await?;
            let reward = server.make_move(&mut episode, Move::Answer(&answer, None)).await?;
            // A wrong answer is not the model's fault if its tools had stopped working.
            if reward["reward"] != 1.0 && gym_response.is_some_and(has_lost_its_tools) {
                return Ok(without_reward(row.clone(), &problem));
            }
            reward
        }
        result => result?,
    };

    Ok(if gym_response.is_some() { with_reward(row.clone(), reward) } else { reward })
}

/// Whether any tool result in this response of NeMo Gym contains the error that the episode does not exist.
fn has_lost_its_tools(response: &Value) -> bool {
    let items = response["output"].as_array().into_iter().flatten();
    let tool_results = items.filter(|item| item["type"] == "function_call_output");
    tool_results.filter_map(|item| item["output"].as_str()).any(|text| text.contains(NO_SUCH_EPISODE))
}
