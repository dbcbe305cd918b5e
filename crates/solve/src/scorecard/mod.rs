//! Scores a model on fixed tasks, which are prompts or episodes. `benchmark` and `eval` use it.

mod baselines;
mod summary;

use evaluate::{DEFAULT_TOLERANCE, comparison::Referee, format, json_lines, runner::ProgramRunner};
use futures_util::{StreamExt, future::join_all, stream};
use llm::{Answer, store::AnswerStore};
use records::Sample;
use runtime::{error::Failure, output_folder::OutputFolder, progress::Progress};
use serde::Serialize;
use serde_json::Value;

pub use self::summary::Summary;
use crate::{
    judge::Judge,
    model::Model,
    play::{Ending, Game, Played},
};

/// Tasks, and who answers them.
pub struct Scorecard<'a> {
    /// Names the tasks in the report.
    pub title: String,
    /// The tasks.
    pub tasks: &'a [Sample],
    /// Runs the answers.
    pub runner: &'a ProgramRunner,
    /// Without one, only the baselines answer.
    pub model: Option<&'a Model>,
    /// The number of its answers to each task.
    pub attempts: u32,
    /// So many tasks are worked on at once.
    pub concurrency: usize,
}

/// A row of `verdicts.jsonl`.
#[derive(Serialize)]
struct Scored<'a> {
    id: &'a str,
    #[serde(skip)]
    task: &'a Sample,
    /// The name of the model or of a baseline.
    player: &'a str,
    rules: Option<u32>,
    /// Null if a server or a sandbox has failed.
    reward: Option<f64>,
    finish_reason: Option<&'static str>,
    failure: Option<String>,
    answer: String,
    /// The turns of an episode.
    messages: Vec<Value>,
}

impl<'a> Scored<'a> {
    fn new(task: &'a Sample, player: &'a str, played: Option<Played>) -> Self {
        let reward = played.as_ref().map(|it| f64::from(u8::from(it.failure.is_none())));
        let finish_reason = played.as_ref().map(|it| it.ending.name());
        let (failure, answer, messages) =
            played.map(|it| (it.failure, it.answer.with_reasoning(), it.messages)).unwrap_or_default();
        Self { id: &task.id, task, player, rules: task.traits.rules, reward, finish_reason, failure, answer, messages }
    }
}

impl<'a> Scorecard<'a> {
    /// Writes `verdicts.jsonl`, `summary.json` and `report.html`. The model's answers stay in the folder, so the same command
    /// asks only for missing ones. `identity` has all that the scores depend on.
    ///
    /// # Errors
    /// The folder has another evaluation, no server or sandbox works, or a limit on the cost is reached.
    pub async fn write(&self, folder: &OutputFolder, identity: Value) -> Result<Summary, Failure> {
        format::begin_generation(folder.path(), &identity)?;
        let store = AnswerStore::open(&folder.state_file("answers.jsonl"))?;
        let mut results = stream::iter(self.tasks).map(|task| self.score(task, &store)).buffered(self.concurrency);
        let (mut progress, mut done, mut all) = (Progress::start("tasks"), 0, Vec::new());
        progress.waits_for(self.model.map(|_| "the model"));
        // After a failure, the answers that are on their way still have to be saved.
        while let Some(result) = results.next().await {
            all.push(result);
            done += 1;
            progress.update(done, self.tasks.len() as u64, String::new());
        }
        let scored: Vec<Scored> = all.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect();
        let summary = Summary::of(&self.title, identity, &scored);
        json_lines::write(&folder.path().join("verdicts.jsonl"), &scored)?;
        folder.write("summary.json", &format!("{:#}\n", serde_json::json!(summary)))?;
        folder.write("report.html", &summary.page()?)?;
        Ok(summary)
    }

    async fn score(&self, task: &'a Sample, store: &AnswerStore) -> Result<Vec<Scored<'a>>, Failure> {
        let referee = Referee { runner: self.runner, float_tolerance: DEFAULT_TOLERANCE };
        let game = match if task.is_episode() { Some(Game::prepare(referee, task).await?) } else { None } {
            Some(Err(problem)) => {
                tracing::warn!(id = task.id, "an episode cannot be played: {problem}");
                return Ok(Vec::from_iter(self.model.map(|it| Scored::new(task, it.model.name(), None))));
            }
            game => game.and_then(Result::ok),
        };
        let judge = async |answer: Answer| {
            if let Some(game) = &game {
                return game.score(answer).await.map(Some);
            }
            let finding = Judge { referee, original: None, fresh: Default::default() }.judge(task, &answer).await?;
            let ending = if answer.is_unfinished() { Ending::CutOff } else { Ending::Answer };
            let failure = finding.map(|it| (!it.passes()).then_some(it.failure));
            Ok(failure.map(|failure| Played { ending, answer, failure, messages: Vec::new(), has_mistakes: false }))
        };
        let mut scored = Vec::new();
        if let Some(model) = self.model {
            let attempt = async |number: u32| match &game {
                Some(game) => game.play(model, number, store).await,
                None => match model.ask(&model.request(task, &number.to_string())?, store).await? {
                    Some(answer) => judge(answer).await,
                    None => Ok(None),
                },
            };
            for played in join_all((0..self.attempts).map(attempt)).await {
                scored.push(Scored::new(task, model.model.name(), played?));
            }
        }
        for (name, text) in baselines::answers(task) {
            scored.push(Scored::new(task, name, judge(Answer { text, ..Answer::default() }).await?));
        }
        Ok(scored)
    }
}
