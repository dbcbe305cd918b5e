//! `/verify`: scores one answer or several. The answer of an episode is passed on to `episodes`.

use std::{sync::Arc, time::Instant};

use axum::{
    extract::{Request, State},
    http::StatusCode,
    response::Response,
};
use futures_util::{StreamExt, TryStreamExt, stream};
use reward::{CheckedTask, Reward, Task, is_about_import};
use serde_json::Value;

use crate::{
    Refusal, Server, episodes,
    messages::{Answers, without_reward},
    sessions::SessionId,
};

pub(crate) async fn verify(State(server): State<Arc<Server>>, request: Request) -> Response {
    let started = Instant::now();
    let session = SessionId::of(request.headers());

    let result = server.handle(request, async |message| {
        // Only NeMo Gym sends the answer in a field `response`.
        let nemo_gym_row = message.as_object().filter(|row| row.contains_key("response")).cloned();
        let result = if session.is_some() || episodes::is_carried(&message) {
            episodes::verify(&server, session, message).await
        } else {
            verify_answers(&server, message).await
        };

        // An error status would end NeMo Gym's whole collection, so it gets a masked sample instead.
        if let Err(Refusal::TryAgain(problem)) = &result
            && let Some(row) = nemo_gym_row
        {
            return Ok(without_reward(row, problem));
        }
        result
    });
    server.respond("/verify", started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}

/// Some chat templates end the prompt with the tag that opens the model's thoughts, so the answer lacks that tag. This
/// copies it to the start of the answer. Otherwise an answer that was cut off while thinking would look final.
pub(crate) fn add_opening(prompt: &Value, answer: &mut Value) {
    let opening = prompt.as_str().and_then(markup::opening_of_thoughts);
    if let Some(opening) = opening
        && let Value::String(text) = answer
    {
        text.insert_str(0, &format!("{opening}\n"));
    }
}

/// Scores the answers of a request that belongs to no episode.
pub(crate) async fn verify_answers(server: &Server, mut message: Value) -> Result<Value, Refusal> {
    if let Some(prompt) = message.get("prompt_end").cloned()
        && let Some(answer) = message.get_mut("completion")
    {
        add_opening(&prompt, answer);
    }

    let answers = Answers::read(message).map_err(Refusal::invalid)?;
    let mut checked = Vec::new();
    for (index, task) in answers.tasks().iter().enumerate() {
        checked.push(task.check().map_err(|error| Refusal::invalid(format!("answer {index}: {error}")))?);
    }

    let mut work = Vec::with_capacity(checked.len());
    for (task, checked) in answers.tasks().iter().zip(&checked) {
        work.push(server.in_turn(score(server, task, checked)));
    }
    let rewards = stream::iter(work).buffered(server.runner.concurrency(1)).try_collect().await?;
    Ok(answers.response(rewards))
}

/// Scores one answer, and counts it in the metrics.
async fn score(server: &Server, task: &Task, checked: &CheckedTask<'_>) -> Result<Reward, Refusal> {
    let started = Instant::now();
    let result = server.referee().reward(task, checked).await;
    // A reward of NaN stands for an unknown one.
    let known = result.as_ref().ok().filter(|scored| !scored.reward.is_nan());

    // The answer is not to blame for a failed import if the sandbox lacks a package that the task needs.
    let failed_on_import = known.and_then(|scored| scored.failure.as_deref()).is_some_and(is_about_import);
    if failed_on_import && let Some(problem) = task.missing_package(&server.runner).await? {
        return Err(Refusal::invalid(problem));
    }

    let level = task.level.as_f64().unwrap_or_default() as u32;
    server.metrics.count_answer(level, known.map(|scored| scored.reward), started.elapsed());
    Ok(result?)
}
