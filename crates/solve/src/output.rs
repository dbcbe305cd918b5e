//! Solves all samples and writes the results, one shard of the input after another. A stopped process goes on with the
//! first shard that is not written, and finds the answers to it in `.state/`.

use std::{cell::Cell, fs, ops::RangeInclusive, path::PathBuf, rc::Rc};

use dataset::output::Layout;
use evaluate::{
    outcome::Outcome,
    scores::{Scoreboard, ScoredTask},
    source::AnswerSource,
};
use futures_util::{StreamExt as _, stream};
use llm::store::AnswerStore;
use records::{Rejection, Sample, reason::Reason};
use runtime::{
    error::Failure, failpoint, output_folder::OutputFolder, progress::ProgressDisplay, saved_state::Journal,
};

use crate::{
    counts::SolveCounts,
    input::InputShard,
    shard_files::{FinishedShard, ShardFiles},
    solver::{Solved, Solver},
};

/// The output folder.
pub struct Output<'a> {
    /// The open folder.
    pub folder: &'a OutputFolder,
    /// What the samples look like.
    pub layout: Layout,
    /// Samples whose pass rate is outside this range are rejected.
    pub pass_rate: Option<RangeInclusive<f64>>,
}

/// A piece of work, in the order of the input. `T` is a sample before or after it is solved.
enum ShardEvent<'a, T> {
    Sample(&'a InputShard, T),
    /// All samples of the shard have come.
    End(&'a InputShard),
}

/// A sample, and the stored answers of its shard.
struct UnsolvedSample {
    sample: Sample,
    store: Rc<AnswerStore>,
}

type UnsolvedEvents<'a> = Box<dyn Iterator<Item = anyhow::Result<ShardEvent<'a, UnsolvedSample>>> + 'a>;

/// What has been written so far.
struct WrittenShards {
    /// Has a line for each finished shard.
    journal: Journal,
    /// The number of shards that an earlier process has finished.
    finished_before: usize,
    /// The counts of all finished shards.
    counts: SolveCounts,
    /// The outcomes of all finished shards.
    scoreboard: Scoreboard,
    /// The files of the shard that is being written. They are opened for its first sample.
    open_shard: Option<ShardFiles>,
}

impl Output<'_> {
    /// Works on up to `concurrency` samples at a time. `total` is their number, for the progress line.
    ///
    /// # Errors
    /// After a failure, the samples that were begun are still finished, so that their answers are saved.
    pub async fn write_all(
        &self,
        solver: &Solver<'_>,
        shards: &[InputShard],
        total: u64,
        concurrency: usize,
    ) -> Result<SolveCounts, Failure> {
        let mut written = self.resume(shards)?;
        // The number of model answers in the shards that were finished before this process started.
        let old_answers = match solver.source {
            AnswerSource::Model(_) => written.counts.answers + written.counts.revisions,
            AnswerSource::File(_) => 0,
        };

        let has_failed = Cell::new(false);
        let remaining = shards.iter().skip(written.finished_before);
        let events = remaining.flat_map(|shard| self.events_of(shard)).take_while(|_| !has_failed.get());
        let mut results =
            std::pin::pin!(stream::iter(events).map(|event| solve_event(solver, event)).buffered(concurrency));

        let mut progress = ProgressDisplay::start("samples");
        progress.waits_for(matches!(solver.source, AnswerSource::Model(_)).then_some("the model"));
        progress.update(written.counts.items, total, String::new());

        let mut failure = None;
        while let Some(result) = results.next().await {
            match result {
                // After a failure, the samples that were begun still finish, but nothing more is written.
                _ if has_failed.get() => {}
                Err(first) => {
                    has_failed.set(true);
                    failure = Some(first);
                }
                Ok(ShardEvent::Sample(shard, solved)) => {
                    let (items, answers) = self.write_sample(&mut written, shard, solved, solver.attempts)?;
                    progress.update(items, total, format!("{answers} answers"));
                }
                Ok(ShardEvent::End(shard)) => self.finish_shard(&mut written, shard)?,
            }
        }

        let totals = written.scoreboard.totals(old_answers + solver.source.old_answers());
        // The totals are incomplete if a shard was stored without a scoreboard.
        let is_complete = totals.tasks == written.counts.items;
        written.counts.result = is_complete.then_some(totals);
        failure.map_or(Ok(written.counts), Err)
    }

    /// Reads which shards an earlier process has finished, and checks that their files are there.
    fn resume(&self, shards: &[InputShard]) -> Result<WrittenShards, Failure> {
        let (journal, finished) = Journal::open_records::<FinishedShard>(&self.folder.state_file("parts.jsonl"))?;
        let mut written = WrittenShards {
            journal,
            finished_before: finished.len(),
            counts: SolveCounts::default(),
            scoreboard: Scoreboard::default(),
            open_shard: None,
        };

        for (shard, FinishedShard { counts, scoreboard }) in shards.iter().zip(finished) {
            // Files of samples are numbered within their split, and files of rejections across both splits.
            self.folder.ensure_has_shard(shard.file.number, counts.samples, 0)?;
            self.folder.ensure_has_shard(shard.position, 0, counts.rejected)?;
            written.counts.add(&counts);
            written.scoreboard.add(&scoreboard);
        }
        Ok(written)
    }

    /// Writes the rows of a solved sample. Returns the numbers of all samples and of all answers so far.
    fn write_sample(
        &self,
        written: &mut WrittenShards,
        shard: &InputShard,
        solved: Solved,
        attempts: u32,
    ) -> Result<(u64, u64), Failure> {
        let files = match &mut written.open_shard {
            Some(files) => files,
            none => none.insert(ShardFiles::new(self.folder.path(), self.layout, shard)?),
        };

        // Each sample gets exactly `attempts` outcomes, even if it had fewer answers.
        let missing = if solved.problem.is_some() { Outcome::NotScoreable } else { Outcome::Unanswered };
        let outcomes = solved.outcomes.iter().copied().chain(std::iter::repeat(missing));
        let Sample { id, task, .. } = &solved.sample;
        let scored = ScoredTask { id, task, split: shard.split, lazy_wins: solved.lazy_wins };
        files.scoreboard.add_task(scored, outcomes.take(attempts as usize));

        let rejection = self.rejection(&solved);
        files.add(solved, rejection)?;
        Ok((written.counts.items + files.counts.items, written.counts.answers + files.counts.answers))
    }

    /// Closes the files of a shard, records it in the journal, and then deletes its stored answers.
    fn finish_shard(&self, written: &mut WrittenShards, shard: &InputShard) -> Result<(), Failure> {
        let finished = match written.open_shard.take() {
            Some(files) => files.finish()?,
            None => FinishedShard::default(),
        };
        written.journal.append_record(&finished)?;
        written.counts.add(&finished.counts);
        written.scoreboard.add(&finished.scoreboard);

        failpoint::pass("solve.part_done");
        fs::remove_file(self.answer_store_path(shard))?;
        Ok(())
    }

    /// Returns the path of the file in which the answers to a shard are stored until it is finished.
    fn answer_store_path(&self, shard: &InputShard) -> PathBuf {
        self.folder.state_file(&format!("answers-{:05}.jsonl", shard.position))
    }

    /// Lists the samples of a shard, followed by its end.
    fn events_of<'a>(&self, shard: &'a InputShard) -> UnsolvedEvents<'a> {
        let store = match AnswerStore::open(&self.answer_store_path(shard)) {
            Ok(store) => Rc::new(store),
            Err(error) => return Box::new([Err(error)].into_iter()),
        };

        let samples = shard.samples().map(move |sample| {
            Ok(ShardEvent::Sample(shard, UnsolvedSample { sample: sample?, store: Rc::clone(&store) }))
        });
        Box::new(samples.chain([Ok(ShardEvent::End(shard))]))
    }

    /// Rejects a sample that cannot be scored, or whose pass rate is not wanted.
    fn rejection(&self, solved: &Solved) -> Option<Rejection> {
        let (reason, detail) = match &solved.problem {
            Some(problem) => (Reason::Unscorable, problem.clone()),
            None => (Reason::PassRate, self.objection_to_pass_rate(solved)?),
        };

        Some(Rejection::new(&solved.sample.id, reason, detail, &solved.sample))
    }

    /// Says why a sample does not meet `--pass-rate`. Returns `None` if it does, or if all pass rates are wanted.
    fn objection_to_pass_rate(&self, solved: &Solved) -> Option<String> {
        let wanted = self.pass_rate.as_ref()?;
        match solved.sample.difficulty.as_ref().and_then(|difficulty| difficulty.pass_rate) {
            Some(rate) if wanted.contains(&rate) => None,
            Some(rate) => Some(format!("the pass rate is {rate:.3}")),
            None if solved.counts.prompts_changed > 0 => {
                Some("it has no pass rate, because its prompt has changed".into())
            }
            None => Some("it has no pass rate, because it has no answer".into()),
        }
    }
}

/// Solves the sample of an event. The end of a shard passes through.
async fn solve_event<'a>(
    solver: &Solver<'_>,
    event: anyhow::Result<ShardEvent<'a, UnsolvedSample>>,
) -> Result<ShardEvent<'a, Solved>, Failure> {
    match event? {
        ShardEvent::Sample(shard, UnsolvedSample { sample, store }) => {
            let solved = if sample.is_episode() {
                solver.play(&sample, &store).await?
            } else {
                solver.solve(sample, &store).await?
            };
            Ok(ShardEvent::Sample(shard, solved))
        }
        ShardEvent::End(shard) => Ok(ShardEvent::End(shard)),
    }
}
