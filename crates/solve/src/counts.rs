//! Counts what `solve` has done, for the field `counts` of `run.json` and for the summary that is printed.

use std::{collections::BTreeMap, fmt};

use dataset::output::answers::AnswerQuality;
use evaluate::{
    judge::Finding,
    scores::{Totals, add_counts, list_counts},
};
use llm::Answer;
use records::Sample;
use serde::{Deserialize, Serialize};

/// The names of the bins of [`SolveCounts::pass_rates`].
pub const BINS: [&str; 7] = ["0", "up to 0.25", "up to 0.5", "up to 0.75", "below 1", "1", "none"];
const NEVER_SOLVED_BIN: usize = 0;
const ALWAYS_SOLVED_BIN: usize = 5;
const NO_PASS_RATE_BIN: usize = 6;

/// The user is warned if more than one in this many answers is cut off, because that distorts the pass rates.
const WARN_AT_ONE_CUT_OFF_IN: u64 = 10;

/// What has become of some samples.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SolveCounts {
    /// Samples that were read.
    pub items: u64,
    /// Samples that are kept.
    pub samples: u64,
    /// Samples that are rejected.
    pub rejected: u64,
    /// Scored answers of all rounds, without revisions.
    pub answers: u64,
    /// Answers that passed the tests which their sample had in that round, and were not proved wrong.
    pub passed: u64,
    /// Answers that passed the tests, but differ from the true function.
    pub exposed: u64,
    /// Answers that fit the shown examples, but fail a few tests.
    pub ambiguous: u64,
    /// Answers that were cut off at the token limit.
    pub cut_off: u64,
    /// Attempts without a score, because a server or a sandbox failed.
    pub unanswered: u64,
    /// Answers of `--completions` that have no sample.
    pub unknown_ids: u64,
    /// Samples whose prompt has gained an example.
    pub prompts_changed: u64,
    /// The examples that prompts have gained.
    pub examples_shown: u64,
    /// The examples that samples have gained, shown or held out.
    pub examples_added: u64,
    /// Answers that a model gave after it was told why its first one is wrong.
    pub revisions: u64,
    /// Revisions that are right.
    pub revisions_right: u64,
    /// Rows of `sft/`.
    pub sft_rows: u64,
    /// Rows of `dpo/`.
    pub dpo_rows: u64,
    /// Rows of `transcripts/`.
    pub transcripts: u64,
    /// The episodes, by their `finish_reason`.
    pub episodes: BTreeMap<String, u64>,
    /// For each task, the number of samples in each of the [`BINS`].
    pub pass_rates: BTreeMap<String, [u64; BINS.len()]>,
    /// The scores of the first round. Missing if some shards were stored without a scoreboard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub result: Option<Totals>,
}

impl SolveCounts {
    pub(crate) fn add(&mut self, other: &Self) {
        self.items += other.items;
        self.samples += other.samples;
        self.rejected += other.rejected;
        self.answers += other.answers;
        self.passed += other.passed;
        self.exposed += other.exposed;
        self.ambiguous += other.ambiguous;
        self.cut_off += other.cut_off;
        self.unanswered += other.unanswered;
        self.unknown_ids += other.unknown_ids;
        self.prompts_changed += other.prompts_changed;
        self.examples_shown += other.examples_shown;
        self.examples_added += other.examples_added;
        self.revisions += other.revisions;
        self.revisions_right += other.revisions_right;
        self.sft_rows += other.sft_rows;
        self.dpo_rows += other.dpo_rows;
        self.transcripts += other.transcripts;

        add_counts(&mut self.episodes, &other.episodes);
        for (task, bins) in &other.pass_rates {
            let totals = self.pass_rates.entry(task.clone()).or_default();
            for (total, count) in totals.iter_mut().zip(bins) {
                *total += count;
            }
        }
    }

    /// Counts an answer. Turn 0 is a first answer, and later turns are revisions.
    pub(crate) fn add_answer(&mut self, turn: u32, answer: &Answer, finding: &Finding) {
        let has = |verdict| u64::from(finding.verdict == verdict);
        if turn > 0 {
            self.revisions += 1;
            self.revisions_right += has(AnswerQuality::Right);
        } else {
            self.answers += 1;
            self.passed += u64::from(finding.passes());
            self.exposed += has(AnswerQuality::Exposed);
            self.ambiguous += has(AnswerQuality::Ambiguous);
            self.cut_off += u64::from(answer.is_unfinished());
        }
    }

    /// Counts how a sample has changed, and its pass rate.
    pub(crate) fn add_changes(&mut self, original: &Sample, solved: &Sample) {
        self.prompts_changed += u64::from(solved.prompt != original.prompt);
        self.examples_shown += (solved.shown.len() - original.shown.len()) as u64;
        self.examples_added += (solved.examples.len() - original.examples.len()) as u64;

        let bin = match solved.difficulty.as_ref().and_then(|difficulty| difficulty.pass_rate) {
            None => NO_PASS_RATE_BIN,
            Some(1.0) => ALWAYS_SOLVED_BIN,
            // A rate of 0 gives the bin 0. Each of the bins 1 to 4 covers a quarter.
            Some(rate) => (rate * 4.0).ceil() as usize,
        };
        self.pass_rates.entry(solved.task.clone()).or_default()[bin] += 1;
    }

    /// Describes what stands in the way of training on the output, and what to do about it.
    pub fn warnings(&self) -> Vec<String> {
        let Self { answers, cut_off, .. } = self;
        let mut warnings = Vec::new();

        if WARN_AT_ONE_CUT_OFF_IN * cut_off > *answers {
            warnings.push(format!("{cut_off} of {answers} answers are cut off and count as failed: raise --max-tokens, or the limit of the program that wrote them"));
        }
        if self.samples == 0 {
            let step = self.advice_without_samples();
            warnings.push(format!("no sample is kept, so there is nothing for reinforcement learning: {step}"));
        }
        if self.sft_rows == 0 && self.episodes.is_empty() {
            warnings.push("no answer is right, so there is no `sft` or `dpo` to train on: read the failures in report.html, take a stronger model, or fine-tune on the run's own samples".to_owned());
        }
        warnings
    }

    fn advice_without_samples(&self) -> &'static str {
        let holds_most_samples =
            |bin: usize| 2 * self.pass_rates.values().map(|bins| bins[bin]).sum::<u64>() > self.items;

        if holds_most_samples(NO_PASS_RATE_BIN) {
            "most samples have no pass rate; add --no-improve, or give more answers"
        } else if holds_most_samples(NEVER_SOLVED_BIN) {
            "the model solves too few; take a stronger one, or raise --attempts"
        } else {
            "widen --pass-rate, or raise --attempts"
        }
    }
}

impl fmt::Display for SolveCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { items, samples, rejected, answers, passed, exposed, prompts_changed, sft_rows, dpo_rows, .. } = self;
        if let Some(result) = &self.result {
            writeln!(f, "{result}")?;
        }

        writeln!(f, "samples: {items} = {samples} kept + {rejected} rejected")?;
        writeln!(f, "answers that passed: {passed} of {answers}")?;
        if exposed + prompts_changed > 0 {
            writeln!(f, "answers that fit the tests, but not the true function: {exposed}")?;
            writeln!(f, "changed prompts: {prompts_changed}; examples added to them: {}", self.examples_shown)?;
        }

        writeln!(f, "{:<12}{}", "pass rate", BINS.map(|bin| format!("{bin:>11}")).concat())?;
        for (task, bins) in &self.pass_rates {
            writeln!(f, "{task:<12}{}", bins.map(|count| format!("{count:>11}")).concat())?;
        }

        if self.revisions > 0 {
            writeln!(f, "revised answers that are right: {} of {}", self.revisions_right, self.revisions)?;
        }
        if self.cut_off > 0 {
            writeln!(f, "answers cut off at the token limit (--max-tokens): {}", self.cut_off)?;
        }
        // `result`, printed above, already tells the unanswered attempts of the first round. Further rounds exist only
        // if a prompt has changed, so otherwise this line would repeat it.
        if self.unanswered > 0 && (self.result.is_none() || self.prompts_changed > 0) {
            writeln!(
                f,
                "attempts of all rounds that do not count, because they have no answer or could not be run: {}",
                self.unanswered
            )?;
        }

        if !self.episodes.is_empty() {
            writeln!(f, "episodes by how they ended: {}", list_counts(&self.episodes))?;
            return write!(f, "transcripts for SFT: {}", self.transcripts);
        }
        write!(f, "rows for SFT: {sft_rows}; pairs for DPO: {dpo_rows}")
    }
}
