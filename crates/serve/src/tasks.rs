//! The paths of a curriculum: `/task` gives a new variant, and `/task_rewards` takes its rewards.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    sync::Arc,
    time::Instant,
};

use anyhow::Context as _;
use assemble::{AssembleSettings, Assembler};
use axum::{
    extract::{Request, State},
    http::StatusCode,
    response::Response,
};
use evaluate::make_episodes::default_row;
use records::Sample;
use runtime::{error::Failure, saved_state};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use variants::{
    curriculum::{Assignment, Curriculum, LEVELS},
    source::{Source, Workshop},
};

use crate::{Refusal, Server, messages::read, sessions::SessionId};

const FORMAT: u64 = 1;
const MAX_KEY_BYTES: usize = 100;

/// Functions, and the file that says how hard their tasks should be. Several servers may share that file.
pub struct Tasks {
    sources: Vec<Source>,
    file: PathBuf,
}

#[derive(Serialize, Deserialize)]
struct Saved {
    format: u64,
    #[serde(flatten)]
    curriculum: Curriculum,
}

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

impl Tasks {
    /// Opens or creates the file. Functions of the validation split are left out.
    ///
    /// # Errors
    /// The file cannot be used, or no function is left.
    pub fn open(file: &Path, mut sources: Vec<Source>) -> Result<Self, Failure> {
        sources.retain(|source| !source.is_for_validation);
        if sources.is_empty() {
            return Err(Failure::Usage("--curriculum-from: all functions are in the validation split".into()));
        }
        let tasks = Self { sources, file: file.to_owned() };
        let opened =
            fs::create_dir_all(file.parent().unwrap_or(file)).map_err(Into::into).and_then(|()| tasks.update(|_| ()));
        opened.map_err(|error| Failure::Usage(format!("--curriculum {}: {error:#}", file.display())))?;
        Ok(tasks)
    }

    /// Changes the curriculum under a lock. Also returns the number of functions at each level.
    fn update<T>(&self, change: impl FnOnce(&mut Curriculum) -> T) -> anyhow::Result<(T, [u64; LEVELS.len()])> {
        let lock = File::create(self.file.with_added_extension("lock")).context("creating its lock")?;
        lock.lock()?;
        let saved = saved_state::read_json::<Saved>(&self.file)?;
        let mut saved = saved.unwrap_or(Saved { format: FORMAT, curriculum: Curriculum::default() });
        anyhow::ensure!(saved.format <= FORMAT, "a newer version has written it");
        let result = change(&mut saved.curriculum);
        saved_state::replace(&self.file, &serde_json::to_vec(&saved)?)?;
        let mut functions = [0; LEVELS.len()];
        for source in &self.sources {
            functions[saved.curriculum.level_of(&source.shared.id).round() as usize] += 1;
        }
        Ok((result, functions))
    }
}

impl Server {
    /// A model could post to these paths during an episode, and `/task` gives away code.
    fn tasks_for(&self, session: Option<SessionId>) -> Result<&Tasks, Refusal> {
        if session.is_some() {
            return Err(Refusal::no_tool());
        }
        self.tasks.as_ref().ok_or_else(|| Refusal::invalid("start the server with --curriculum FILE"))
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

    /// Every server makes the same sample from an assignment. A function that lacks the level gets the nearest one. If it gives
    /// no variant at all, the next function takes its place, so that the training goes on.
    async fn sample_for(&self, tasks: &Tasks, assignment: &Assignment) -> Result<Sample, Failure> {
        let &Assignment { seed, level, ref function, .. } = assignment;
        let mut levels: Vec<usize> = (0..LEVELS.len()).collect();
        levels.sort_by_key(|other| other.abs_diff(level));
        let (before, after) =
            tasks.sources.split_at(tasks.sources.iter().position(|it| it.shared.id == *function).unwrap_or(0));
        for source in after.iter().chain(before) {
            for (rules, distractors) in levels.iter().map(|level| LEVELS[*level]) {
                let settings = AssembleSettings { distractors: Some(distractors), ..AssembleSettings::default() };
                let workshop = Workshop { runner: &self.runner, assembler: &Assembler::new(&settings, seed)?, seed };
                if let Some(sample) = source.one_of_each(workshop, &(rules..=rules)).await?.pop() {
                    return Ok(sample);
                }
            }
            tracing::warn!(function = source.shared.id, "a function gives no variant, so another one takes its turn");
        }
        Err(Failure::Unavailable("no function gives a variant".into()))
    }

    async fn task(&self, tasks: &Tasks, message: Value) -> Result<Value, Refusal> {
        let TaskRequest { key, episodes } = read(message).map_err(Refusal::invalid)?;
        if key.len() > MAX_KEY_BYTES {
            return Err(Refusal::invalid(format!("key: it may have at most {MAX_KEY_BYTES} bytes")));
        }
        let functions = Vec::from_iter(tasks.sources.iter().map(|it| &*it.shared.id));
        let (assignment, _) = self.update_curriculum(tasks, |it| it.assign(&key, &functions))?;
        let sample = self.in_turn(async { Ok(self.sample_for(tasks, &assignment).await?) }).await?;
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

/// Serves `/task`, `/task_rewards` and `/curriculum`.
pub(crate) async fn serve(State(server): State<Arc<Server>>, request: Request) -> Response {
    let (started, session, path) = (Instant::now(), SessionId::of(request.headers()), request.uri().path().to_owned());
    let result = server.handle(request, async |message| {
        let tasks = server.tasks_for(session)?;
        match &*path {
            "/task" => server.task(tasks, message).await,
            "/task_rewards" => server.take_rewards(tasks, message),
            _ => server.summary(tasks),
        }
    });
    server.respond(&path, started, StatusCode::SERVICE_UNAVAILABLE, result.await)
}
