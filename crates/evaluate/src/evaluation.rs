//! Evaluates all answers to a test set and writes the results.

use std::{
    borrow::Cow,
    collections::{BTreeSet, HashMap},
};

use futures_util::{StreamExt, TryStreamExt, stream};
use reward::runner::ProgramRunner;
use runtime::{
    error::Failure,
    output_folder::OutputFolder,
    progress::ProgressDisplay,
    saved_state::{self, Journal},
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::{Value, json};

use super::{
    compat,
    completion::{self, Completion},
    format, html_report,
    item::Item,
    outcome::Outcome,
    results,
    scores::{Scoreboard, ScoredTask, pass_at_k::Scoring},
    summary::Summary,
    verdict::{JudgedItem, Verdict, judge},
    verdict_file::{self, VerdictRow},
};

/// The name of a test set's split in a summary.
const SPLIT: &str = "test";

/// Stands for the position of an answer that is not among the completions. It sorts after all real positions.
const NO_POSITION: usize = usize::MAX;

/// The positions of each item's answers among the completions.
struct AnswerPositions<'a> {
    by_item: HashMap<&'a str, Vec<usize>>,
    /// The highest number of answers to one item, and at least 1.
    per_item: usize,
}

impl<'a> AnswerPositions<'a> {
    fn new(items: &[Item], completions: &'a [Completion], asked_answers: Option<usize>) -> Self {
        let by_item = completion::indices_by_item(completions);
        let most_answers = items.iter().filter_map(|item| by_item.get(item.id.as_str())).map(Vec::len).max();
        Self { by_item, per_item: asked_answers.or(most_answers).unwrap_or(1) }
    }

    fn of(&self, item: &Item) -> &[usize] {
        self.by_item.get(item.id.as_str()).map_or(&[], Vec::as_slice)
    }
}

/// What to evaluate, and how.
#[derive(Default)]
pub struct Evaluation {
    /// Names the model and the test set, for the report.
    pub title: String,
    /// The name of the model, or of the file with its answers.
    pub model: String,
    /// The test set.
    pub items: Vec<Item>,
    /// The ids of further items, whose prompts the server has refused.
    pub refused: BTreeSet<String>,
    /// How many answers to each item a model was asked for. `None` for a file of answers.
    pub asked_answers: Option<usize>,
    /// Whether an earlier process has asked the same model. The answers that it did not get may have come since.
    pub continues_asking: bool,
    /// How many answers were stored already, so that the model was not asked for them.
    pub old_answers: u64,
    /// The hash of the test set's file.
    pub data_hash: String,
    /// The answers to the items, in any order.
    pub completions: Vec<Completion>,
    /// The hash of the file with the answers, if they come from one.
    pub completions_file_hash: Option<String>,
    /// Largest difference at which two floats are equal.
    pub float_tolerance: f64,
    /// Which scores are computed.
    pub scoring: Scoring,
}

impl Evaluation {
    /// Evaluates all items and writes the results to the folder. Continues an evaluation that was stopped.
    pub async fn run(
        &self,
        runner: &ProgramRunner,
        folder: &OutputFolder,
        stop: &CancellationToken,
    ) -> Result<Summary, Failure> {
        let answers = AnswerPositions::new(&self.items, &self.completions, self.asked_answers);
        self.scoring.check(answers.per_item)?;
        let unknown = self.completions.len() - self.items.iter().map(|item| answers.of(item).len()).sum::<usize>();
        if unknown > 0 {
            tracing::warn!(unknown, "ignoring completions that belong to no item of the test set");
        }
        if self.asked_answers.is_none() {
            self.warn_of_missing_answers(&answers);
        }

        let identity = self.identity(runner)?;
        let before = format::read_identity(folder.path())?.map(|saved| {
            compat::upgrade_identity(saved, &identity, &self.completions, self.completions_file_hash.as_deref())
        });
        let journal_file = folder.state_file("items.jsonl");
        let has_other_answers =
            |before: &Value| ["completions", "items"].iter().any(|key| before[key] != identity[key]);
        if self.continues_asking && before.as_ref().is_some_and(has_other_answers) {
            saved_state::replace(&journal_file, b"")?;
        }
        let (mut journal, stored) = Journal::open_records::<JudgedItem>(&journal_file)?;
        // The settings may change until an item is judged. Only from then on must they equal the saved ones.
        let binding_identity = if stored.is_empty() { None } else { before };
        format::save(folder.path(), format::IDENTITY_FILE, binding_identity, &identity)?;

        let mut judged: HashMap<String, JudgedItem> = stored
            .into_iter()
            .map(|item| (item.excluded.id.clone(), compat::upgrade_item(item, answers.per_item)))
            .collect();
        self.judge_remaining(&mut judged, &answers, &mut journal, runner, stop).await?;

        let judged: Vec<&JudgedItem> = self.items.iter().filter_map(|item| judged.get(&item.id)).collect();
        let result = self.write_verdicts(&judged, &answers, folder)?.totals(self.old_answers);
        let sandbox = runner.environment().sandbox.clone();
        let complete = self.items_for_pass_at_k(&judged, &answers)?;
        let summary = Summary::new(&complete, self.model.clone(), result, identity, sandbox, unknown, &self.scoring);

        let page = html_report::render(&self.title, &summary, &self.items, &self.completions, &judged)?;
        results::save(folder, &summary, &page)?;
        Ok(summary)
    }

    /// Leaves out the items on which a request to the model has failed. Fails if none is left.
    fn items_for_pass_at_k<'j>(
        &self,
        judged: &[&'j JudgedItem],
        answers: &AnswerPositions,
    ) -> Result<Vec<&'j JudgedItem>, Failure> {
        let is_complete = |item: &Item| self.asked_answers.is_none_or(|asked| answers.of(item).len() == asked);
        let complete = Vec::from_iter(
            self.items.iter().zip(judged).filter(|(item, _)| is_complete(item)).map(|(_, judged)| *judged),
        );

        if complete.is_empty() && !judged.is_empty() {
            return Err(Failure::Unavailable(
                "no item has all its answers; the same command asks for them again".into(),
            ));
        }
        Ok(complete)
    }

    /// Warns if an item has some answers, but fewer than another item.
    fn warn_of_missing_answers(&self, answers: &AnswerPositions) {
        let per_item = answers.per_item;
        let some_item_has_fewer = self.items.iter().any(|item| (1..per_item).contains(&answers.of(item).len()));
        if some_item_has_fewer && let Some(fullest) = self.items.iter().find(|item| answers.of(item).len() == per_item)
        {
            tracing::warn!("{} has {per_item} answers; those that other items lack are wrong in pass@k", fullest.id);
        }
    }

    /// Returns everything that the verdicts depend on.
    fn identity(&self, runner: &ProgramRunner) -> Result<Value, Failure> {
        let environment = runner.environment();
        let completions = serde_json::to_vec(&self.completions).map_err(anyhow::Error::from)?;
        Ok(json!({
            "data": self.data_hash,
            "items": self.items.len(),
            "completions": blake3::hash(&completions).to_hex().as_str(),
            "float_tolerance": self.float_tolerance,
            "sandbox": environment.sandbox,
            "timeout_s": environment.timeout_s,
            "memory_limit_mib": environment.memory_limit_mib,
        }))
    }

    /// Judges the items that are not in `judged` yet. Adds the results to `judged` and to the journal, from which a
    /// stopped evaluation continues.
    async fn judge_remaining(
        &self,
        judged: &mut HashMap<String, JudgedItem>,
        answers: &AnswerPositions<'_>,
        journal: &mut Journal,
        runner: &ProgramRunner,
        stop: &CancellationToken,
    ) -> Result<(), Failure> {
        let mut progress = ProgressDisplay::start("items");
        let remaining: Vec<&Item> = self.items.iter().filter(|item| !judged.contains_key(&item.id)).collect();
        let work = remaining.into_iter().map(async |item| {
            let text = |position: &usize| Some(self.completions[*position].completions.as_str());
            let mut texts: Vec<Option<&str>> = answers.of(item).iter().map(text).collect();
            texts.resize(answers.per_item, None);
            judge(item, &texts, runner, self.float_tolerance).await
        });

        let mut work = std::pin::pin!(stream::iter(work).buffer_unordered(runner.concurrency(answers.per_item)));
        while let Some(item) = unless_stopped(stop, work.try_next()).await? {
            if item.is_void {
                tracing::warn!(
                    item = item.excluded.id,
                    "could not run all programs; run the same command to try again"
                );
            } else {
                journal.append_record(&item).map_err(anyhow::Error::from)?;
            }
            judged.insert(item.excluded.id.clone(), item);
            progress.update(judged.len() as u64, self.items.len() as u64, String::new());
        }
        Ok(())
    }

    /// Writes a row for each attempt, in the order of the completions. Attempts without an answer come last.
    fn write_verdicts(
        &self,
        judged: &[&JudgedItem],
        answers: &AnswerPositions,
        folder: &OutputFolder,
    ) -> anyhow::Result<Scoreboard> {
        let mut board = Scoreboard::default();
        let mut rows = Vec::new();

        for (item, judged) in self.items.iter().zip(judged) {
            let positions = answers.of(item).iter().copied().chain(std::iter::repeat(NO_POSITION));
            let first = rows.len();
            for (position, verdict) in positions.zip(&judged.verdicts) {
                let outcome = self.outcome(judged, verdict, position);
                rows.push((position, VerdictRow::new(&item.id, outcome, Cow::Borrowed(verdict))));
            }
            board.add_task(as_task(&item.id), rows[first..].iter().map(|(_, row)| row.outcome));
        }

        for id in &self.refused {
            for index in 0..answers.per_item {
                rows.push((
                    NO_POSITION,
                    VerdictRow::new(id, Outcome::Refused, Cow::Owned(Verdict::unasked(id, index))),
                ));
            }
            board.add_task(as_task(id), vec![Outcome::Refused; answers.per_item]);
        }

        rows.sort_by_key(|(position, _)| *position);
        verdict_file::write(folder.path(), rows.iter().map(|(_, row)| row))?;
        Ok(board)
    }

    /// Returns the outcome of the answer at a position among the completions.
    fn outcome(&self, item: &JudgedItem, verdict: &Verdict, position: usize) -> Outcome {
        let by_tests = verdict.outcome();
        if item.is_void || by_tests == Outcome::NotScoreable {
            return Outcome::NotScoreable;
        }

        // An answer that is null or unfinished already has an outcome, which takes precedence over the result of the
        // tests.
        self.completions.get(position).and_then(|completion| completion.outcome).unwrap_or(by_tests)
    }
}

/// All items of a test set are inductions, and no lazy answer is tried on them.
fn as_task(id: &str) -> ScoredTask<'_> {
    ScoredTask { id, task: assemble::Task::Induction.as_str(), split: SPLIT, lazy_wins: None }
}
