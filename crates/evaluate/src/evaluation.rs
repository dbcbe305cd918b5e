//! Evaluates all answers to a test set and writes the results.

use std::{
    borrow::Cow,
    collections::{BTreeSet, HashMap},
};

use futures_util::{StreamExt, TryStreamExt, stream};
use runtime::{
    error::Failure,
    output_folder::OutputFolder,
    progress::Progress,
    saved_state::Journal,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::json;

use super::{
    completion::{self, Completion},
    format, html_report,
    item::Item,
    outcome::Outcome,
    runner::ProgramRunner,
    score::Scoring,
    scoreboard::Scoreboard,
    summary::Summary,
    verdict::{JudgedItem, Verdict, judge},
    verdict_file::{self, Row, outcome_of},
};

/// The name of a test set's split in a summary.
const SPLIT: &str = "test";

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
    /// How many answers were stored ones.
    pub old_answers: u64,
    /// The hash of its file.
    pub data_hash: String,
    /// The answers to it, in any order.
    pub completions: Vec<Completion>,
    /// The hash of their file, if they come from one.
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
        let out = folder.path();
        let answers = completion::indices_by_item(&self.completions);
        let answers_to = |item: &Item| answers.get(item.id.as_str()).map_or(&[][..], Vec::as_slice);
        let per_item = self.items.iter().map(|item| answers_to(item).len()).max().unwrap_or(0).max(1);
        self.scoring.check(per_item)?;
        let unknown = self.completions.len() - self.items.iter().map(|item| answers_to(item).len()).sum::<usize>();
        if unknown > 0 {
            tracing::warn!(unknown, "ignoring completions that belong to no item of the test set");
        }
        if self.items.iter().any(|item| (1..per_item).contains(&answers_to(item).len()))
            && let Some(fullest) = self.items.iter().find(|item| answers_to(item).len() == per_item)
        {
            tracing::warn!("{} has {per_item} answers; those that other items lack are wrong in pass@k", fullest.id);
        }
        let environment = runner.environment();
        let completions = serde_json::to_vec(&self.completions).map_err(anyhow::Error::from)?;
        let identity = json!({
            "data": self.data_hash,
            "items": self.items.len(),
            "completions": blake3::hash(&completions).to_hex().as_str(),
            "float_tolerance": self.float_tolerance,
            "sandbox": environment.sandbox,
            "timeout_s": environment.timeout_s,
            "memory_limit_mib": environment.memory_limit_mib,
        });
        let before = format::read_identity(out, &identity, &self.completions, self.completions_file_hash.as_deref())?;
        let (mut journal, judged) = Journal::open_records::<JudgedItem>(&folder.state_file("items.jsonl"))?;
        // The settings may change until an item is judged.
        format::save(out, format::IDENTITY_FILE, before.filter(|_| !judged.is_empty()), &identity)?;
        let mut judged: HashMap<String, JudgedItem> =
            judged.into_iter().map(|item| (item.excluded.id.clone(), format::upgrade_item(item, per_item))).collect();

        let mut progress = Progress::start("items");
        let remaining: Vec<&Item> = self.items.iter().filter(|item| !judged.contains_key(&item.id)).collect();
        let work = remaining.into_iter().map(async |item| {
            let text = |at: &usize| Some(self.completions[*at].completions.as_str());
            let mut texts: Vec<Option<&str>> = answers_to(item).iter().map(text).collect();
            texts.resize(per_item, None);
            judge(item, &texts, runner, self.float_tolerance).await
        });
        let mut work = std::pin::pin!(stream::iter(work).buffer_unordered(runner.concurrency(per_item)));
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
        drop(progress);

        let judged: Vec<&JudgedItem> = self.items.iter().filter_map(|item| judged.get(&item.id)).collect();
        let result = self.write_verdicts(&judged, per_item, folder)?.totals(self.old_answers);
        let (model, sandbox) = (self.model.clone(), environment.sandbox.clone());
        let summary = Summary::new(&judged, model, result, identity, sandbox, unknown, &self.scoring);
        let json = serde_json::to_string_pretty(&summary).map_err(anyhow::Error::from)? + "\n";
        folder.write("summary.json", &json)?;
        let page = html_report::render(&self.title, &summary, &self.items, &self.completions, &judged)?;
        folder.write("report.html", &page)?;
        Ok(summary)
    }

    /// Writes a row for each attempt, in the order of the completions. Those without an answer come last.
    fn write_verdicts(
        &self,
        judged: &[&JudgedItem],
        per_item: usize,
        folder: &OutputFolder,
    ) -> anyhow::Result<Scoreboard> {
        let answers = completion::indices_by_item(&self.completions);
        let (mut board, mut rows) = (Scoreboard::default(), Vec::new());
        for (item, judged) in self.items.iter().zip(judged) {
            let positions = answers.get(item.id.as_str()).into_iter().flatten().copied();
            let first = rows.len();
            for (position, verdict) in positions.chain(std::iter::repeat(usize::MAX)).zip(&judged.verdicts) {
                let outcome = match outcome_of(verdict) {
                    _ if judged.is_void => Outcome::NotScoreable,
                    Outcome::NotScoreable => Outcome::NotScoreable,
                    by_tests => self.completions.get(position).and_then(|it| it.outcome).unwrap_or(by_tests),
                };
                rows.push((position, Row::new(&item.id, outcome, Cow::Borrowed(verdict))));
            }
            board.add_task(SPLIT, &item.id, rows[first..].iter().map(|(_, row)| row.outcome));
        }
        for id in &self.refused {
            for index in 0..per_item {
                rows.push((usize::MAX, Row::new(id, Outcome::Refused, Cow::Owned(Verdict::unasked(id, index)))));
            }
            board.add_task(SPLIT, id, vec![Outcome::Refused; per_item]);
        }
        rows.sort_by_key(|(position, _)| *position);
        verdict_file::write(folder.path(), rows.iter().map(|(_, row)| row))?;
        Ok(board)
    }
}
