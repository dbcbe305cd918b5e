//! Decides whether answers to a sample are right: by the sample's tests, and optionally by fresh calls.

use dataset::output::answers::AnswerQuality;
use futures_util::future::try_join_all;
use llm::Answer;
use records::{Comparison, Difference, Example, Sample, Unknown};
use reward::{Reward, Task, comparison::Referee, oracle::fresh_calls};
use runtime::error::Failure;
use tokio::sync::OnceCell;

/// A finding keeps at most this many of the fresh calls on which an answer differs.
const MAX_DIFFERENCES: usize = 16;

/// What is known about an answer.
#[derive(Clone)]
pub struct Finding {
    /// Whether the answer is right.
    pub verdict: AnswerQuality,
    /// What goes wrong. It names a held-out test only if nothing else fails. Empty for a right answer.
    pub failure: String,
    /// The indices of the held-out examples on which the answer has another result.
    pub failed_tests: Vec<usize>,
    /// The fresh calls on which the answer has another result.
    pub differences: Vec<Example>,
}

impl Finding {
    fn of(verdict: AnswerQuality, Difference { failure, failed, mut fresh, .. }: Difference) -> Self {
        fresh.truncate(MAX_DIFFERENCES);
        Self { verdict, failure, failed_tests: failed, differences: fresh }
    }

    /// Returns the finding for a wrong answer if `failure` is `Some`, and for a right answer if it is `None`.
    pub(crate) fn of_failure(failure: Option<String>) -> Self {
        let verdict = if failure.is_none() { AnswerQuality::Right } else { AnswerQuality::Wrong };
        Self::of(verdict, Difference { failure: failure.unwrap_or_default(), ..Difference::default() })
    }

    /// Whether the answer passes the tests, and no fresh call has proved it wrong.
    pub fn passes(&self) -> bool {
        matches!(self.verdict, AnswerQuality::Right | AnswerQuality::Unknown)
    }

    /// Whether the answer fits the prompt, but not the function.
    pub fn shows_ambiguity(&self) -> bool {
        matches!(self.verdict, AnswerQuality::Exposed | AnswerQuality::Ambiguous)
    }
}

/// Judges the answers to one sample and to its improved versions.
pub struct Judge<'a> {
    /// Runs the answers.
    pub referee: Referee<'a>,
    /// The sample before any improvement. `None` if answers are not compared with its function.
    pub original: Option<&'a Sample>,
    /// The fresh calls of the original sample. They are made when an answer first needs them.
    pub fresh: OnceCell<Option<Vec<Example>>>,
}

/// Whether a wrong answer is a plausible reading of the prompt: it fits the shown examples and passes at least half of the
/// tests. An answer that fails most tests has only copied the prompt.
fn is_plausible(reward: &Reward, difference: &Difference) -> bool {
    difference.fits_prompt && difference.failed.len() <= reward.passed
}

impl Judge<'_> {
    /// Returns `None` if the verdict is unknown: the sandboxes have failed, or the sample's own code fails too.
    pub async fn judge(&self, sample: &Sample, answer: &Answer) -> Result<Option<Finding>, Failure> {
        if answer.is_unfinished() {
            return Ok(Some(Finding::of_failure(Some("the answer is cut off".into()))));
        }

        let task = Task::of(sample, &answer.text);
        let Some(finding) = self.find(&task).await? else { return Ok(None) };
        if let Some(problem) = self.referee.outdated(&task, &finding.failed_tests).await? {
            tracing::warn!(id = sample.id, "an answer cannot be scored: {problem}");
            return Ok(None);
        }
        Ok(Some(finding))
    }

    /// Judges by the tests, and also by fresh calls if there is an original sample to compare with.
    async fn find(&self, task: &Task) -> Result<Option<Finding>, Failure> {
        let Some(original) = self.original else { return self.by_tests(task).await };
        let draw = async || Ok(fresh_calls(self.referee.runner, original, 0).await?.map(|fresh| fresh.calls));
        let fresh = async { self.fresh.get_or_try_init(draw).await.map(Option::as_deref) };
        let (reward, comparison) = self.referee.compare(task, is_plausible, fresh).await?;

        let (verdict, mut difference) = match comparison {
            Comparison::Unknown(Unknown::SandboxFailed) => return Ok(None),
            Comparison::Unknown(Unknown::TooFewInputs { .. }) => (AnswerQuality::Unknown, Difference::default()),
            Comparison::Equal { .. } => (AnswerQuality::Right, Difference::default()),
            Comparison::Differs(difference) if reward.failure.is_none() => (AnswerQuality::Exposed, difference),
            Comparison::Differs(difference) if is_plausible(&reward, &difference) => {
                (AnswerQuality::Ambiguous, difference)
            }
            Comparison::Differs(difference) => (AnswerQuality::Wrong, difference),
        };

        if let Some(example) = difference.fresh.first() {
            difference.failure = self.referee.failure_on(task, example).await?;
        }
        Ok(Some(Finding::of(verdict, difference)))
    }

    async fn by_tests(&self, task: &Task) -> Result<Option<Finding>, Failure> {
        let judgement = self.referee.judge(task).await?;
        if judgement.is_void {
            return Ok(None);
        }

        let (_reward, difference) = judgement.difference(&task.shown);
        Ok(Some(match difference {
            Some(difference) => Finding::of(AnswerQuality::Wrong, difference),
            None => Finding::of(AnswerQuality::Right, Difference::default()),
        }))
    }

    /// Judges all answers at once. Those with the same program run only once.
    pub async fn judge_all(&self, sample: &Sample, answers: &[&Answer]) -> Result<Vec<Option<Finding>>, Failure> {
        // The essence of an answer is the code that would run. Answers with equal essences get equal findings.
        let essence = |answer: &&Answer| {
            if answer.is_unfinished() {
                return None;
            }
            Some(Task::of(sample, &answer.text).check().map(|task| task.essence()))
        };
        let essences: Vec<_> = answers.iter().map(essence).collect();
        let first_equal = |index: usize| essences.iter().position(|other| *other == essences[index]).unwrap_or(index);

        // Only the first of several equal answers is judged. The others get a copy of its finding.
        let judge_if_first = async |index: usize| {
            if first_equal(index) == index { self.judge(sample, answers[index]).await } else { Ok(None) }
        };
        let findings = try_join_all((0..answers.len()).map(judge_if_first)).await?;
        Ok((0..answers.len()).map(|index| findings[first_equal(index)].clone()).collect())
    }
}
