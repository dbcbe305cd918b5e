//! Scores a model on fixed tasks, which are prompts or episodes. `benchmark` and `eval` use it.
//!
//! A *player* is the model or a baseline, which gives a fixed answer to compare the model with.

mod baselines;
mod summary;

use dataset::input::split_name;
use futures_util::{StreamExt, stream};
use llm::{Answer, store::AnswerStore};
use records::Sample;
use reward::{Task, comparison::Referee};
use runtime::{command::print, error::Failure, output_folder::OutputFolder, print_note, progress::ProgressDisplay};
use serde::Serialize;
use serde_json::{Value, json};

use self::summary::Summary;
use crate::{
    attempt::{Attempt, outcome_of},
    format,
    judge::Judge,
    model::Model,
    outcome::Outcome,
    play::Game,
    results,
    scores::{Scoreboard, ScoredTask},
    source::{AnswerSource, judged},
    verdict_file::{self, VerdictRow},
};

/// At least this many tasks are worked on at once.
const MIN_CONCURRENCY: usize = 16;

/// A hash of the prompts and tests of some tasks. Two scores can be compared only if their tasks have the same hash.
pub fn version_of(tasks: &[Sample]) -> String {
    let content = |task: &Sample| json!([task.id, task.prompt, task.examples, task.traits.generator, task.published]);
    blake3::hash(tasks.iter().map(content).collect::<Value>().to_string().as_bytes()).to_hex()[..8].to_owned()
}

/// The model that is scored.
pub struct ScoredModel {
    /// The name that the report shows.
    pub name: String,
    /// Where its answers come from.
    pub source: AnswerSource,
}

impl From<Model> for ScoredModel {
    fn from(asked: Model) -> Self {
        Self { name: asked.model.name().to_owned(), source: AnswerSource::Model(Box::new(asked)) }
    }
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
    /// If this is `None`, only the baselines answer.
    pub model: Option<&'a ScoredModel>,
    /// The number of the model's answers to each task.
    pub attempts: u32,
}

/// A row of `verdicts.jsonl`.
type ScorecardRow<'a> = VerdictRow<'a, AttemptDetails<'a>>;

/// The rows of all tasks in their order, and the model's scoreboards.
#[derive(Default)]
struct Scored<'a> {
    rows: Vec<ScorecardRow<'a>>,
    of_headline: Scoreboard,
    /// The training samples of a dataset that has a validation split.
    of_training: Scoreboard,
}

/// The columns of a row that belong to samples and episodes.
#[derive(Default, Serialize)]
struct AttemptDetails<'a> {
    index: usize,
    split: &'static str,
    /// The column `task`.
    task: &'a str,
    /// The name of the model or of a baseline.
    player: &'a str,
    /// The number of rules that are switched on, if the task is a variant.
    rules: Option<u32>,
    finish_reason: Option<&'static str>,
    failure: Option<String>,
    answer: String,
    /// The turns of an episode.
    messages: Vec<Value>,
}

fn row<'a>(task: &'a Sample, split: &'static str, player: &'a str, index: usize, attempt: Attempt) -> ScorecardRow<'a> {
    let outcome = outcome_of(&attempt);
    let mut details = AttemptDetails {
        index,
        split,
        task: &task.task,
        player,
        rules: task.traits.rules,
        ..AttemptDetails::default()
    };
    if let Ok(judged) = attempt {
        details.finish_reason = Some(judged.ending.name());
        if !judged.finding.passes() {
            details.failure = Some(judged.finding.failure);
        }
        details.answer = judged.answer.with_reasoning();
        details.messages = judged.messages;
    }
    VerdictRow::new(&task.id, outcome, details)
}

impl<'a> Scorecard<'a> {
    /// Writes `verdicts.jsonl`, `summary.json` and `report.html`, and prints the scores. The model's answers stay in the
    /// folder, so the same command asks only for missing ones.
    ///
    /// # Errors
    /// The folder has another evaluation, no server or sandbox works, or a limit on the cost is reached.
    pub async fn write(&self, folder: &OutputFolder) -> Result<(), Failure> {
        let mut identity = self.identity();
        format::begin_generation(folder.path(), &identity)?;
        // The tolerance is added only after the folder's identity was checked, so that stored answers may be scored
        // again with a different tolerance.
        identity["float_tolerance"] = self.referee.float_tolerance.into();

        let store = AnswerStore::open(&folder.state_file("answers.jsonl"))?;
        let Scored { rows, of_headline, of_training } = self.score_all(&store).await?;

        let old_answers = self.model.map(|model| model.source.old_answers());
        let result = old_answers.map(|count| of_headline.totals(count).beside(of_training.totals(count)));
        let is_headline = self.headline();
        let headline_rows = Vec::from_iter(rows.iter().filter(|row| is_headline(row.details.split)));
        let summary = Summary::of(&self.title, identity, &headline_rows, result);
        verdict_file::write(folder.path(), &rows)?;
        results::save(folder, &summary, &summary.page()?)?;

        print(&summary.to_string())?;
        results::note_old_answers(old_answers.unwrap_or(0), folder);
        print_note!("report: {}", folder.path().join("report.html").display());
        Ok(())
    }

    /// Returns everything that the model's answers depend on.
    fn identity(&self) -> Value {
        let mut identity = match self.model {
            Some(ScoredModel { source: AnswerSource::Model(model), .. }) => model.identity.clone(),
            Some(ScoredModel { name, source: AnswerSource::File(file) }) => {
                json!({ "model": name, "completions": file.hash })
            }
            None => json!({}),
        };
        identity["data"] = version_of(self.tasks).into();
        identity["n"] = self.attempts.into();
        identity
    }

    /// Tells whether the headline score covers a split. A model may have been trained on the other splits of a dataset
    /// that has a validation split.
    fn headline(&self) -> impl Fn(&str) -> bool + use<> {
        let validation = split_name(true);
        let has_validation = self.splits.contains(&validation);
        move |split| split == validation || !has_validation
    }

    async fn score_all(&self, store: &AnswerStore) -> Result<Scored<'a>, Failure> {
        let asked = self.model.and_then(|model| model.source.model());
        // Each task makes `attempts` requests. The number of concurrent tasks is chosen so that together they make
        // twice as many requests as may be in flight.
        let concurrency = 2 * asked.map_or(0, |model| model.max_in_flight) / self.attempts as usize;
        let work = self.tasks.iter().zip(&self.splits).map(|(task, split)| self.score(task, split, store));
        let mut results = stream::iter(work).buffered(concurrency.max(MIN_CONCURRENCY));

        let mut progress = ProgressDisplay::start("tasks");
        progress.waits_for(asked.map(|_| "the model"));
        let mut finished = Vec::new();
        // The loop goes on after a failure, so that the answers on their way are still saved.
        while let Some(result) = results.next().await {
            finished.push(result);
            progress.update(finished.len() as u64, self.tasks.len() as u64, String::new());
        }

        let is_headline = self.headline();
        let mut scored = Scored::default();
        for (result, split) in finished.into_iter().zip(&self.splits) {
            let (rows, board_of_task) = result?;
            scored.rows.extend(rows);
            let board = if is_headline(split) { &mut scored.of_headline } else { &mut scored.of_training };
            board.add(&board_of_task);
        }
        Ok(scored)
    }

    /// Returns the rows of one task: first the model's attempts, and then one row for each baseline. The scoreboard has
    /// only the model's attempts.
    async fn score(
        &self,
        task: &'a Sample,
        split: &'static str,
        store: &AnswerStore,
    ) -> Result<(Vec<ScorecardRow<'a>>, Scoreboard), Failure> {
        let prepared = self.prepare(task).await?;
        let judge = Judge { referee: self.referee, original: None, fresh: Default::default() };
        let mut scored = Vec::new();
        let mut board = Scoreboard::default();

        if let Some(ScoredModel { name, source }) = self.model {
            let mut attempts = match &prepared {
                PreparedTask::Episode(game) => source.play(game, self.attempts, store).await?,
                PreparedTask::Prompt => source.attempt(&judge, task, self.attempts, None, store).await?,
                PreparedTask::Invalid(problem) => {
                    tracing::warn!(id = task.id, "a task cannot be scored: {problem}");
                    (0..self.attempts).map(|_| Err(Outcome::NotScoreable)).collect()
                }
            };
            // A file may have fewer answers than there are attempts.
            attempts.resize_with(self.attempts as usize, || Err(Outcome::Unanswered));

            let lazy_wins = match prepared {
                PreparedTask::Prompt => self.referee.lazy_answer_wins(task).await?,
                _ => None,
            };
            let scored_task = ScoredTask { id: &task.id, task: &task.task, split, lazy_wins };
            board.add_task(scored_task, attempts.iter().map(outcome_of));
            scored.extend(
                attempts.into_iter().enumerate().map(|(index, attempt)| row(task, split, name, index, attempt)),
            );
        }

        for (name, text) in baselines::answers(task) {
            let answer = Answer { text, ..Answer::default() };
            let attempt = match &prepared {
                PreparedTask::Episode(game) => Ok(game.score(answer).await?),
                PreparedTask::Prompt => judged(&judge, task, vec![Ok(answer)]).await?.remove(0),
                PreparedTask::Invalid(_) => continue,
            };
            scored.push(row(task, split, name, 0, attempt));
        }
        Ok((scored, board))
    }

    async fn prepare(&self, task: &'a Sample) -> Result<PreparedTask<'a>, Failure> {
        let prepared = if task.is_episode() {
            Game::prepare(self.referee, task).await?.map(PreparedTask::Episode)
        } else {
            Task::of(task, "").check().map(|_| PreparedTask::Prompt)
        };
        Ok(prepared.unwrap_or_else(PreparedTask::Invalid))
    }
}

/// How the answers to a task are scored.
enum PreparedTask<'a> {
    Prompt,
    Episode(Game<'a>),
    /// No answer can be scored, for this reason.
    Invalid(String),
}
