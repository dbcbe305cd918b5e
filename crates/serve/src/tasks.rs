//! The paths that give tasks. `/sequence` gives them by their indices. With a curriculum, `/task` gives a new one, and
//! `/task_rewards` takes its rewards.
//!
//! A task is identified by a key that the client chooses. `training` is the name of a training run.

use std::{collections::BTreeMap, sync::Arc, time::Instant};

use axum::{
    extract::{Request, State},
    http::StatusCode,
    response::Response,
};
use evaluate::make_episodes::default_row;
use runtime::error::Failure;
use serde::Deserialize;
use serde_json::{Value, json};
use variants::{
    Workshop,
    curriculum::{Groups, Reporter, Status, Tasks},
};

use crate::{Refusal, Server, messages::read, sessions::SessionId};

const MAX_KEY_BYTES: usize = 100;

#[derive(Deserialize)]
struct TaskRequest {
    key: String,
    #[serde(default)]
    episodes: bool,
}

/// Null is an unknown reward.
type Rewards = Vec<Option<f64>>;

/// The rewards of all answers to one task.
#[derive(Deserialize)]
struct Group {
    key: String,
    rewards: Rewards,
}

/// What one process has scored in a round, by the keys of the tasks.
#[derive(Deserialize)]
struct ProcessReport {
    groups: BTreeMap<String, Rewards>,
    #[serde(flatten)]
    reporter: Reporter,
}

impl Server {
    fn workshop(&self) -> Workshop<'_> {
        Workshop { runner: &self.runner, lab: &self.lab }
    }

    async fn sequence(&self, message: Value) -> Result<Value, Refusal> {
        let request = read(message).map_err(Refusal::invalid)?;
        self.in_turn(async { self.catalog.answer(self.workshop(), request).await.map_err(refusal_for) }).await
    }

    /// Returns the status of the curriculum, and sets the metrics of the levels from it.
    pub(crate) fn curriculum_status(&self, tasks: &Tasks, training: &str) -> Result<Status, Refusal> {
        let status = tokio::task::block_in_place(|| tasks.status(training)).map_err(Failure::from)?;
        self.metrics.set_levels(&status.small_functions_by_level, &status.functions_by_level);
        Ok(status)
    }

    async fn task(&self, tasks: &Tasks, message: Value) -> Result<Value, Refusal> {
        let TaskRequest { key, episodes } = read(message).map_err(Refusal::invalid)?;
        check_length("key", &key)?;
        let sample = self.in_turn(async { tasks.task(self.workshop(), &key).await.map_err(refusal_for) }).await?;
        if episodes { default_row(sample).map_err(Refusal::TryAgain) } else { Ok(json!(sample)) }
    }

    fn take_rewards(&self, tasks: &Tasks, message: Value) -> Result<Value, Refusal> {
        if message.get("groups").is_some() && message.get("key").is_some() {
            return Err(Refusal::invalid("give either `key` and `rewards`, or `groups`"));
        }

        let (groups, reporter) = read_report(message)?;
        let without_unknown = |(key, rewards): (String, Rewards)| (key, rewards.into_iter().flatten().collect());
        let groups: Groups = groups.into_iter().map(without_unknown).collect();
        if !groups.values().flatten().all(|reward| (0.0..=1.0).contains(reward)) {
            return Err(Refusal::invalid("rewards: each must be from 0 to 1, or null"));
        }

        let counted = tokio::task::block_in_place(|| tasks.learn(groups, reporter.as_ref())).map_err(Failure::from)?;
        for (mean_reward, _) in &counted {
            self.metrics.count_group(*mean_reward);
        }
        // The rewards may have moved functions to other levels. Reading the status updates the metrics of the levels.
        self.curriculum_status(tasks, "")?;
        Ok(json!({ "learned": counted.iter().any(|(_, is_known)| *is_known) }))
    }
}

/// Parses a `Group` or a `ProcessReport`. Returns the rewards by task key, and for a `ProcessReport` also its sender.
fn read_report(message: Value) -> Result<(BTreeMap<String, Rewards>, Option<Reporter>), Refusal> {
    if message.get("groups").is_none() {
        let Group { key, rewards } = read(message).map_err(Refusal::invalid)?;
        return Ok((BTreeMap::from([(key, rewards)]), None));
    }

    let ProcessReport { groups, reporter } = read(message).map_err(Refusal::invalid)?;
    check_length("training", &reporter.training)?;
    if reporter.rank >= reporter.processes {
        return Err(Refusal::invalid("rank: it must be less than `processes`"));
    }
    Ok((groups, Some(reporter)))
}

fn check_length(field: &str, value: &str) -> Result<(), Refusal> {
    if value.len() > MAX_KEY_BYTES {
        return Err(Refusal::invalid(format!("{field}: it may have at most {MAX_KEY_BYTES} bytes")));
    }
    Ok(())
}

/// A fault in a function or in an option makes the request invalid, because asking again would not help.
fn refusal_for(failure: Failure) -> Refusal {
    if let Failure::Usage(problem) = failure { Refusal::invalid(problem) } else { failure.into() }
}

/// Serves `/sequence`, `/episode_row`, `/task`, `/task_rewards` and `/curriculum`.
pub(crate) async fn serve(State(server): State<Arc<Server>>, request: Request) -> Response {
    let started = Instant::now();
    let session = SessionId::of(request.headers());
    let path = request.uri().path().to_owned();

    let result = server.handle(request, async |message| {
        // A request with a session cookie might come from the model, which must not see the code in a task.
        if session.is_some() {
            return Err(Refusal::no_tool());
        }

        let tasks = || server.tasks.as_ref().ok_or_else(|| Refusal::invalid("start the server with --curriculum FILE"));
        match &*path {
            "/sequence" => server.sequence(message).await,
            "/episode_row" => read(message).and_then(default_row).map_err(Refusal::invalid),
            "/task" => server.task(tasks()?, message).await,
            "/task_rewards" => server.take_rewards(tasks()?, message),
            // The only path left is `/curriculum`.
            _ => Ok(json!(server.curriculum_status(tasks()?, message["training"].as_str().unwrap_or_default())?)),
        }
    });
    server.respond(&path, started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}
