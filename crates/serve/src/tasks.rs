//! The paths that give tasks. `/sequence` gives them by their indices. With a curriculum, `/task` gives a new one, and
//! `/task_rewards` takes its rewards.

use std::{sync::Arc, time::Instant};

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
    curriculum::{Curriculum, LEVELS, Tasks},
};

use crate::{Refusal, Server, messages::read, sessions::SessionId};

const MAX_KEY_BYTES: usize = 100;

#[derive(Deserialize)]
struct TaskRequest {
    key: String,
    #[serde(default)]
    episodes: bool,
}

#[derive(Deserialize)]
struct Rewards {
    key: String,
    /// Null is an unknown reward.
    rewards: Vec<Option<f64>>,
}

impl Server {
    fn workshop(&self) -> Workshop<'_> {
        Workshop { runner: &self.runner, lab: &self.lab }
    }

    async fn sequence(&self, message: Value) -> Result<Value, Refusal> {
        let request = read(message).map_err(Refusal::invalid)?;
        self.in_turn(async { self.catalog.answer(self.workshop(), request).await.map_err(blamed) }).await
    }

    pub(crate) fn update_curriculum<T>(
        &self,
        tasks: &Tasks,
        change: impl FnOnce(&mut Curriculum) -> T,
    ) -> Result<(T, [u64; LEVELS.len()]), Refusal> {
        let (result, functions) = tokio::task::block_in_place(|| tasks.update(change)).map_err(Failure::from)?;
        self.metrics.set_levels(&functions);
        Ok((result, functions))
    }

    async fn task(&self, tasks: &Tasks, message: Value) -> Result<Value, Refusal> {
        let TaskRequest { key, episodes } = read(message).map_err(Refusal::invalid)?;
        if key.len() > MAX_KEY_BYTES {
            return Err(Refusal::invalid(format!("key: it may have at most {MAX_KEY_BYTES} bytes")));
        }
        let functions = Vec::from_iter(tasks.sources().iter().map(|it| &*it.id));
        let (assignment, _) = self.update_curriculum(tasks, |it| it.assign(&key, &functions))?;
        let sample =
            self.in_turn(async { tasks.sample_for(self.workshop(), &assignment).await.map_err(blamed) }).await?;
        if episodes { default_row(sample).map_err(Refusal::TryAgain) } else { Ok(json!(sample)) }
    }

    fn take_rewards(&self, tasks: &Tasks, message: Value) -> Result<Value, Refusal> {
        let Rewards { key, rewards } = read(message).map_err(Refusal::invalid)?;
        let rewards: Vec<f64> = rewards.into_iter().flatten().collect();
        if !rewards.iter().all(|reward| (0.0..=1.0).contains(reward)) {
            return Err(Refusal::invalid("rewards: each must be from 0 to 1, or null"));
        }
        if rewards.is_empty() {
            return Ok(json!({ "learned": false }));
        }
        let mean = rewards.iter().sum::<f64>() / rewards.len() as f64;
        let (learned, _) = self.update_curriculum(tasks, |it| it.learn(&key, mean))?;
        self.metrics.count_group(mean);
        Ok(json!({ "learned": learned }))
    }

    fn summary(&self, tasks: &Tasks) -> Result<Value, Refusal> {
        let (scored, functions) = self.update_curriculum(tasks, |it| it.scored)?;
        Ok(json!({ "scored": scored, "functions_by_level": functions }))
    }
}

/// Asking again does not mend a fault in a function or in an option.
fn blamed(failure: Failure) -> Refusal {
    if let Failure::Usage(problem) = failure { Refusal::invalid(problem) } else { failure.into() }
}

/// Serves all these paths.
pub(crate) async fn serve(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (started, session, path) = (Instant::now(), SessionId::of(request.headers()), request.uri().path().to_owned());
    let result = server.handle(request, async |message| {
        // A model could post to these paths during an episode, and a task gives away code.
        if session.is_some() {
            return Err(Refusal::no_tool());
        }
        let tasks = || server.tasks.as_ref().ok_or_else(|| Refusal::invalid("start the server with --curriculum FILE"));
        match &*path {
            "/sequence" => server.sequence(message).await,
            "/episode_row" => read(message).and_then(default_row).map_err(Refusal::invalid),
            "/task" => server.task(tasks()?, message).await,
            "/task_rewards" => server.take_rewards(tasks()?, message),
            _ => server.summary(tasks()?),
        }
    });
    server.respond(&path, started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}
