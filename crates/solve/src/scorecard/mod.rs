//! Scores a model on fixed tasks, which are prompts or episodes. `benchmark` and `eval` use it.

mod baselines;
mod summary;

use evaluate::{
    comparison::Referee,
    format,
    model::Model,
    score::Scoring,
    verdict_file::{self, Row},
};
use futures_util::{StreamExt, future::join_all, stream};
use llm::{Answer, store::AnswerStore};
use records::Sample;
use runtime::{error::Failure, output_folder::OutputFolder, progress::Progress};
use serde::Serialize;
use serde_json::{Value, json};

pub use self::summary::Summary;
use crate::{
    judge::Judge,
    play::{Ending, Game, Played},
};

/// At least so many tasks are worked on at once.
const MIN_CONCURRENCY: usize = 16;

/// A hash of the prompts and tests of some tasks. Only scores with the same one can be compared.
pub fn version_of(tasks: &[Sample]) -> String {
    let content = |it: &Sample| json!([it.id, it.prompt, it.examples, it.traits.generator, it.published]);
    blake3::hash(tasks.iter().map(content).collect::<Value>().to_string().as_bytes()).to_hex()[..8].to_owned()
}

/// Tasks, and who answers them.
pub struct Scorecard<'a> {
    /// Names the tasks in the report.
    pub title: String,
    /// The tasks.
    pub tasks: &'a [Sample],
    /// Runs the answers.
    pub referee: Referee<'a>,
    /// Without one, only the baselines answer.
    pub model: Option<&'a Model>,
    /// The number of its answers to each task.
    pub attempts: u32,
    /// How the intervals are computed.
    pub scoring: Scoring,
}

/// A row of `verdicts.jsonl`.
type Scored<'a> = Row<'a, Details<'a>>;

#[derive(Serialize)]
struct Details<'a> {
    index: usize,
    #[serde(skip)]
    task: &'a Sample,
    /// The name of the model or of a baseline.
    player: &'a str,
    rules: Option<u32>,
    finish_reason: Option<&'static str>,
    failure: Option<String>,
    answer: String,
    /// The turns of an episode.
    messages: Vec<Value>,
}

/// Without `played`, a server or a sandbox has failed.
fn row<'a>(task: &'a Sample, player: &'a str, index: usize, played: Option<Played>) -> Scored<'a> {
    let reward = played.as_ref().map(|it| f64::from(it.failure.is_none()));
    let finish_reason = played.as_ref().map(|it| it.ending.name());
    let (failure, answer, messages) =
        played.map(|it| (it.failure, it.answer.with_reasoning(), it.messages)).unwrap_or_default();
    let details = Details { index, task, player, rules: task.traits.rules, finish_reason, failure, answer, messages };
    Row { id: &task.id, reward, details }
}

impl<'a> Scorecard<'a> {
    /// Writes `verdicts.jsonl`, `summary.json` and `report.html`. The model's answers stay in the folder, so the same command
    /// asks only for missing ones.
    ///
    /// # Errors
    /// The folder has another evaluation, no server or sandbox works, or a limit on the cost is reached.
    pub async fn write(&self, folder: &OutputFolder) -> Result<Summary, Failure> {
        let mut identity = self.model.map_or(json!({}), |model| model.identity.clone());
        (identity["data"], identity["n"]) = (version_of(self.tasks).into(), self.attempts.into());
        let concurrency = 2 * self.model.map_or(0, |model| model.max_in_flight) / self.attempts as usize;
        format::begin_generation(folder.path(), &identity)?;
        // Stored answers may be scored again with another tolerance.
        identity["float_tolerance"] = self.referee.float_tolerance.into();
        let store = AnswerStore::open(&folder.state_file("answers.jsonl"))?;
        let mut results =
            stream::iter(self.tasks).map(|task| self.score(task, &store)).buffered(concurrency.max(MIN_CONCURRENCY));
        let (mut progress, mut done, mut all) = (Progress::start("tasks"), 0, Vec::new());
        progress.waits_for(self.model.map(|_| "the model"));
        // After a failure, the answers that are on their way still have to be saved.
        while let Some(result) = results.next().await {
            all.push(result);
            done += 1;
            progress.update(done, self.tasks.len() as u64, String::new());
        }
        let scored: Vec<Scored> = all.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect();
        let summary = Summary::of(&self.title, identity, &scored, &self.scoring);
        verdict_file::write(folder.path(), &scored)?;
        folder.write("summary.json", &format!("{:#}\n", json!(summary)))?;
        folder.write("report.html", &summary.page()?)?;
        Ok(summary)
    }

    async fn score(&self, task: &'a Sample, store: &AnswerStore) -> Result<Vec<Scored<'a>>, Failure> {
        let referee = self.referee;
        let game = match if task.is_episode() { Some(Game::prepare(referee, task).await?) } else { None } {
            Some(Err(problem)) => {
                tracing::warn!(id = task.id, "an episode cannot be played: {problem}");
                return Ok(Vec::from_iter(self.model.map(|it| row(task, it.model.name(), 0, None))));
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
            for (index, played) in join_all((0..self.attempts).map(attempt)).await.into_iter().enumerate() {
                scored.push(row(task, model.model.name(), index, played?));
            }
        }
        for (name, text) in baselines::answers(task) {
            scored.push(row(task, name, 0, judge(Answer { text, ..Answer::default() }).await?));
        }
        Ok(scored)
    }
}
