//! Solves all samples and writes the results, one part of the input after another. A stopped process goes on with the
//! first part that is not written, and finds the answers to it in `.state/`.

use std::{
    cell::Cell,
    fs,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    rc::Rc,
};

use dataset::output::answers::{Demonstration, Preference, ScoredAnswer, Transcript};
use dataset::{
    input::{SPLIT, split_name},
    output::{Format, Layout, PartWriter, rows::Row},
};
use evaluate::{outcome::Outcome, scoreboard::Scoreboard, source::Source};
use futures_util::{StreamExt as _, stream};
use llm::store::AnswerStore;
use records::{Rejection, Sample, reason::Reason};
use runtime::{error::Failure, failpoint, output_folder::OutputFolder, progress::Progress, saved_state::Journal};
use serde::{Deserialize, Serialize};

use crate::{
    counts::Counts,
    input::Part,
    solver::{Solved, Solver},
};

/// The output folder.
pub struct Output<'a> {
    /// The open folder.
    pub folder: &'a OutputFolder,
    /// What the samples look like.
    pub layout: Layout,
    /// Samples with another pass rate are rejected.
    pub pass_rate: Option<RangeInclusive<f64>>,
}

/// A line of `parts.jsonl`.
#[derive(Default, Serialize, Deserialize)]
struct FinishedPart {
    #[serde(flatten)]
    counts: Counts,
    /// Empty up to 0.6.0.
    #[serde(default)]
    scoreboard: Scoreboard,
}

/// A piece of work, in the order of the input.
enum Step<'a, T> {
    Sample(&'a Part, T),
    End(&'a Part),
}

impl Output<'_> {
    /// Works on up to `concurrency` samples at a time. `total` is their number, for the progress line.
    ///
    /// # Errors
    /// After a failure, the samples that were begun are still finished, so that their answers are saved.
    pub async fn write_all(
        &self,
        solver: &Solver<'_>,
        parts: &[Part],
        total: u64,
        concurrency: usize,
    ) -> Result<Counts, Failure> {
        let (mut journal, done) = Journal::open_records::<FinishedPart>(&self.folder.state_file("parts.jsonl"))?;
        let (mut counts, mut board, finished) = (Counts::default(), Scoreboard::default(), done.len());
        for (part, FinishedPart { counts: own, scoreboard }) in parts.iter().zip(done) {
            self.folder.ensure_has_shard(part.file.number, own.samples, 0)?;
            self.folder.ensure_has_shard(part.position, 0, own.rejected)?;
            counts.add(&own);
            board.add(scoreboard);
        }
        let old_answers = solver.source.model().map_or(0, |_| counts.answers + counts.revisions);
        let has_failed = Cell::new(false);
        let steps = parts.iter().skip(finished).flat_map(|part| self.steps_of(part)).take_while(|_| !has_failed.get());
        let solve = async |step: anyhow::Result<_>| -> Result<_, Failure> {
            Ok(match step? {
                Step::Sample(part, (sample, log)) if Sample::is_episode(&sample) => {
                    Step::Sample(part, solver.play(&sample, Rc::as_ref(&log)).await?)
                }
                Step::Sample(part, (sample, log)) => Step::Sample(part, solver.solve(sample, Rc::as_ref(&log)).await?),
                Step::End(part) => Step::End(part),
            })
        };
        let results = stream::iter(steps).map(solve).buffered(concurrency);
        let mut results = std::pin::pin!(results);
        let (mut progress, mut writers, mut failure) = (Progress::start("samples"), None, None);
        progress.waits_for(matches!(solver.source, Source::Model(_)).then_some("the model"));
        progress.update(counts.items, total, String::new());
        while let Some(result) = results.next().await {
            match result {
                _ if has_failed.get() => {}
                Err(first) => {
                    has_failed.set(true);
                    failure = Some(first);
                }
                Ok(Step::Sample(part, solved)) => {
                    let writers = match &mut writers {
                        Some(writers) => writers,
                        none => none.insert(Writers::new(self, part)?),
                    };
                    let missing = if solved.problem.is_some() { Outcome::NotScoreable } else { Outcome::Unanswered };
                    let outcomes = solved.outcomes.iter().copied().chain(std::iter::repeat(missing));
                    writers.scoreboard.add_task(part.split, &solved.sample.id, outcomes.take(solver.attempts as usize));
                    let rejection = self.rejection(&solved, part);
                    writers.add(solved, rejection)?;
                    let answers = counts.answers + writers.counts.answers;
                    progress.update(counts.items + writers.counts.items, total, format!("{answers} answers"));
                }
                Ok(Step::End(part)) => {
                    let of_part = writers.take().map(Writers::finish).transpose()?.unwrap_or_default();
                    journal.append_record(&of_part)?;
                    counts.add(&of_part.counts);
                    board.add(of_part.scoreboard);
                    failpoint::pass("solve.part_done");
                    fs::remove_file(self.log_path(part))?;
                }
            }
        }
        let totals = board.totals(old_answers + solver.source.old_answers());
        counts.result = (totals.tasks == counts.items).then_some(totals);
        failure.map_or(Ok(counts), Err)
    }

    fn log_path(&self, part: &Part) -> PathBuf {
        self.folder.state_file(&format!("answers-{:05}.jsonl", part.position))
    }

    fn steps_of<'a>(&self, part: &'a Part) -> Steps<'a> {
        let log = match AnswerStore::open(&self.log_path(part)) {
            Ok(log) => Rc::new(log),
            Err(error) => return Box::new([Err(error)].into_iter()),
        };
        let samples = part.samples().map(move |sample| Ok(Step::Sample(part, (sample?, Rc::clone(&log)))));
        Box::new(samples.chain([Ok(Step::End(part))]))
    }

    fn rejection(&self, Solved { sample, problem, counts, .. }: &Solved, part: &Part) -> Option<Rejection> {
        let (reason, detail) = match (problem, &self.pass_rate, sample.difficulty.as_ref().and_then(|it| it.pass_rate))
        {
            (Some(problem), ..) => (Reason::Unscorable, problem.clone()),
            (_, Some(range), Some(rate)) if !range.contains(&rate) => {
                (Reason::PassRate, format!("the pass rate is {rate:.3}"))
            }
            (_, Some(_), None) if counts.prompts_changed > 0 => {
                (Reason::PassRate, "it has no pass rate, because its prompt has changed".into())
            }
            (_, Some(_), None) => (Reason::PassRate, "it has no pass rate, because it has no answer".into()),
            _ => return None,
        };
        let mut rejection = Rejection::new(&sample.id, reason, detail, sample);
        rejection.record[SPLIT] = split_name(part.file.is_for_validation).into();
        Some(rejection)
    }
}

type Steps<'a> = Box<dyn Iterator<Item = anyhow::Result<Step<'a, (Sample, Rc<AnswerStore>)>>> + 'a>;

/// The files of one part.
struct Writers {
    samples: PartWriter<Sample>,
    rejections: PartWriter<Rejection>,
    answers: PartWriter<ScoredAnswer>,
    demonstrations: PartWriter<Demonstration>,
    preferences: PartWriter<Preference>,
    transcripts: PartWriter<Transcript>,
    counts: Counts,
    scoreboard: Scoreboard,
}

impl Writers {
    fn new(output: &Output<'_>, part: &Part) -> std::io::Result<Self> {
        /// A table without splits numbers the parts of both splits through.
        fn writer<R: Row>(folder: &Path, part: &Part, layout: Layout) -> std::io::Result<PartWriter<R>> {
            match R::FOLDERS {
                [only] => PartWriter::new(&folder.join(only), part.position, layout),
                splits => PartWriter::new(
                    &folder.join(splits[usize::from(part.file.is_for_validation)]),
                    part.file.number,
                    layout,
                ),
            }
        }
        let (folder, layout) = (output.folder.path(), output.layout);
        let plain = if layout.format == Format::Parquet { Format::Parquet } else { Format::Jsonl }.into();
        Ok(Self {
            samples: writer(folder, part, layout)?,
            rejections: writer(folder, part, plain)?,
            answers: writer(folder, part, plain)?,
            demonstrations: writer(folder, part, plain)?,
            preferences: writer(folder, part, plain)?,
            transcripts: writer(folder, part, plain)?,
            counts: Counts::default(),
            scoreboard: Scoreboard::default(),
        })
    }

    fn add(&mut self, solved: Solved, rejection: Option<Rejection>) -> anyhow::Result<()> {
        let Solved { sample, answers, demonstrations, preferences, transcripts, mut counts, .. } = solved;
        counts.transcripts = transcripts.len() as u64;
        let (sft_rows, dpo_rows) = (demonstrations.len() as u64, preferences.len() as u64);
        let rejected = u64::from(rejection.is_some());
        self.counts.add(&Counts { items: 1, samples: 1 - rejected, rejected, sft_rows, dpo_rows, ..counts });
        answers.into_iter().try_for_each(|row| self.answers.add(row))?;
        demonstrations.into_iter().try_for_each(|row| self.demonstrations.add(row))?;
        preferences.into_iter().try_for_each(|row| self.preferences.add(row))?;
        transcripts.into_iter().try_for_each(|row| self.transcripts.add(row))?;
        match rejection {
            Some(rejection) => self.rejections.add(rejection),
            None => self.samples.add(sample),
        }
    }

    fn finish(self) -> anyhow::Result<FinishedPart> {
        self.samples.finish()?;
        self.rejections.finish()?;
        self.answers.finish()?;
        self.demonstrations.finish()?;
        self.preferences.finish()?;
        self.transcripts.finish()?;
        Ok(FinishedPart { counts: self.counts, scoreboard: self.scoreboard })
    }
}
