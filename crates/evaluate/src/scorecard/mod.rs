//! Scores a model on fixed tasks, which are prompts or episodes. `benchmark` and `eval` use it.

mod summary;

use futures_util::{StreamExt, stream};
use llm::{Answer, store::AnswerStore};
use records::Sample;
use runtime::{error::Failure, output_folder::OutputFolder, progress::Progress};
use serde::Serialize;
use serde_json::{Value, json};

pub use self::summary::Summary;
use crate::{
    attempt::{Attempt, outcome_of},
    comparison::Referee,
    format,
    judge::Judge,
    outcome::Outcome,
    play::Game,
    reward::Task,
    source::{Source, judged},
    verdict_file::{self, Row},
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
    /// The split of each task.
    pub splits: Vec<&'static str>,
    /// Runs the answers.
    pub referee: Referee<'a>,
    /// The name of the model, and its answers. Without one, only the baselines answer.
    pub model: Option<(&'a str, &'a Source)>,
    /// The number of its answers to each task.
    pub attempts: u32,
    /// Gives the name of each baseline that suits a task, and its answer.
    pub baselines: fn(&Sample) -> Vec<(&'static str, String)>,
}

/// A row of `verdicts.jsonl`.
type Scored<'a> = Row<'a, Details<'a>>;

#[derive(Default, Serialize)]
struct Details<'a> {
    index: usize,
    split: &'static str,
    /// The name of the model or of a baseline.
    player: &'a str,
    rules: Option<u32>,
    finish_reason: Option<&'static str>,
    failure: Option<String>,
    answer: String,
    /// The turns of an episode.
    messages: Vec<Value>,
}

fn row<'a>(task: &'a Sample, split: &'static str, player: &'a str, index: usize, attempt: Attempt) -> Scored<'a> {
    let outcome = outcome_of(&attempt);
    let mut details = Details { index, split, player, rules: task.traits.rules, ..Details::default() };
    if let Ok(judged) = attempt {
        details.finish_reason = Some(judged.ending.name());
        details.failure = (!judged.finding.passes()).then_some(judged.finding.failure);
        details.answer = judged.answer.with_reasoning();
        details.messages = judged.messages;
    }
    Row::new(&task.id, outcome, details)
}

impl<'a> Scorecard<'a> {
    /// Writes `verdicts.jsonl`, `summary.json` and `report.html`. The model's answers stay in the folder, so the same command
    /// asks only for missing ones.
    ///
    /// # Errors
    /// The folder has another evaluation, no server or sandbox works, or a limit on the cost is reached.
    pub async fn write(&self, folder: &OutputFolder) -> Result<Summary, Failure> {
        let mut identity = match self.model {
            Some((_, Source::Model(model))) => model.identity.clone(),
            Some((name, Source::File(file))) => json!({ "model": name, "completions": file.hash }),
            None => json!({}),
        };
        let asked = self.model.and_then(|(_, source)| source.model());
        (identity["data"], identity["n"]) = (version_of(self.tasks).into(), self.attempts.into());
        let concurrency = 2 * asked.map_or(0, |model| model.max_in_flight) / self.attempts as usize;
        format::begin_generation(folder.path(), &identity)?;
        // Stored answers may be scored again with another tolerance.
        identity["float_tolerance"] = self.referee.float_tolerance.into();
        let store = AnswerStore::open(&folder.state_file("answers.jsonl"))?;
        let work = self.tasks.iter().zip(&self.splits).map(|(task, split)| self.score(task, split, &store));
        let mut results = stream::iter(work).buffered(concurrency.max(MIN_CONCURRENCY));
        let (mut progress, mut done, mut all) = (Progress::start("tasks"), 0, Vec::new());
        progress.waits_for(asked.map(|_| "the model"));
        // After a failure, the answers that are on their way still have to be saved.
        while let Some(result) = results.next().await {
            all.push(result);
            done += 1;
            progress.update(done, self.tasks.len() as u64, String::new());
        }
        let scored: Vec<Scored> = all.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect();
        let old_answers = self.model.map(|(_, source)| source.old_answers());
        let summary = Summary::of(&self.title, identity, &scored, old_answers);
        verdict_file::write(folder.path(), &scored)?;
        folder.write("summary.json", &format!("{:#}\n", json!(summary)))?;
        folder.write("report.html", &summary.page()?)?;
        Ok(summary)
    }

    async fn score(
        &self,
        task: &'a Sample,
        split: &'static str,
        store: &AnswerStore,
    ) -> Result<Vec<Scored<'a>>, Failure> {
        let game = match task.is_episode() {
            true => Game::prepare(self.referee, task).await?.map(Some),
            false => Task::of(task, "").check().map(|_| None),
        };
        let judge = Judge { referee: self.referee, original: None, fresh: Default::default() };
        let mut scored = Vec::new();
        if let Some((name, source)) = self.model {
            let mut attempts = match &game {
                Ok(Some(game)) => source.play(game, self.attempts, store).await?,
                Ok(None) => source.attempt(&judge, task, self.attempts, None, store).await?,
                Err(problem) => {
                    tracing::warn!(id = task.id, "a task cannot be scored: {problem}");
                    (0..self.attempts).map(|_| Err(Outcome::NotScoreable)).collect()
                }
            };
            attempts.resize_with(self.attempts as usize, || Err(Outcome::Unanswered));
            scored.extend(attempts.into_iter().enumerate().map(|(index, it)| row(task, split, name, index, it)));
        }
        for (name, text) in (self.baselines)(task) {
            let answer = Answer { text, ..Answer::default() };
            let attempt = match &game {
                Ok(Some(game)) => Ok(game.score(answer).await?),
                Ok(None) => judged(&judge, task, vec![Ok(answer)]).await?.remove(0),
                Err(_) => continue,
            };
            scored.push(row(task, split, name, 0, attempt));
        }
        Ok(scored)
    }
}
