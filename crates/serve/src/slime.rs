//! `/slime`: the remote reward of slime. It posts `prompt`, `response` and `label`, and takes the whole reply as the reward.

use std::{sync::Arc, time::Instant};

use axum::{
    extract::{Request, State},
    http::StatusCode,
    response::Response,
};
use serde_json::{Value, json};

use crate::{
    Refusal, Server,
    answers::{add_opening, verify_answers},
    episodes,
    sessions::SessionId,
};

pub(crate) async fn reward(State(server): State<Arc<Server>>, request: Request) -> Response {
    let started = Instant::now();
    let session = SessionId::of(request.headers());

    let result = server.handle(request, async |message| {
        // A request with the cookie of an episode may come from its model, which may use only the episode's tools.
        if session.is_some() {
            return Err(Refusal::no_tool());
        }

        // The label is a sample, either as an object or as a string of JSON.
        let label = message["label"].as_str().and_then(|text| serde_json::from_str(text).ok());
        let Value::Object(mut row) = label.unwrap_or_else(|| message["label"].clone()) else {
            return Err(Refusal::invalid("label: it must hold a sample, as `case2code export --for slime` writes it"));
        };
        let mut response = message["response"].clone();
        add_opening(&message["prompt"], &mut response);

        let is_episode = row.contains_key("max_calls");
        let reward = if is_episode {
            let message = json!({ "episode": { "row": row }, "completion": response });
            episodes::verify(&server, None, message).await?
        } else {
            row.insert("completion".into(), response);
            verify_answers(&server, row.into()).await?
        };

        // slime has no value for an unknown reward.
        if reward["reward"].is_null() {
            return Err(Refusal::invalid(reward["failure"].as_str().unwrap_or_default()));
        }
        Ok(reward["reward"].clone())
    });
    server.respond("/slime", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}
