//! Decides whether answers to a sample are right.

use dataset::output::answers::AnswerQuality;
use futures_util::future::try_join_all;
use llm::Answer;
use records::{Comparison, Difference, Example, Sample, Unknown};
use runtime::error::Failure;
use tokio::sync::OnceCell;

use crate::{
    comparison::Referee,
    oracle::fresh_calls,
    reward::{Reward, Task},
};

/// So many inputs on which an answer differs are offered to a sample.
const MAX_DIFFERENCES: usize = 16;

/// What is known about an answer.
#[derive(Clone)]
pub struct Finding {
    /// Whether it is right.
    pub verdict: AnswerQuality,
    /// What goes wrong, on a held-out test only if nowhere else. Empty for a right answer.
    pub failure: String,
    /// The held-out examples on which it has another result.
    pub failed_tests: Vec<usize>,
    /// Fresh calls on which it has another result.
    pub differences: Vec<Example>,
}

impl Finding {
    fn of(verdict: AnswerQuality, Difference { failure, failed, mut fresh, .. }: Difference) -> Self {
        fresh.truncate(MAX_DIFFERENCES);
        Self { verdict, failure, failed_tests: failed, differences: fresh }
    }

    /// A right answer has no failure.
    pub(crate) fn of_failure(failure: Option<String>) -> Self {
        let verdict = if failure.is_none() { AnswerQuality::Right } else { AnswerQuality::Wrong };
        Self::of(verdict, Difference { failure: failure.unwrap_or_default(), ..Difference::default() })
    }

    /// Whether the answer earns the reward 1.
    pub fn passes(&self) -> bool {
        matches!(self.verdict, AnswerQuality::Right | AnswerQuality::Unknown | AnswerQuality::Exposed)
    }

    /// Whether the answer fits the prompt, but not the function.
    pub fn shows_ambiguity(&self) -> bool {
        matches!(self.verdict, AnswerQuality::Exposed | AnswerQuality::Ambiguous)
    }
}

/// Judges the answers to one sample and to its improved versions.
pub struct Judge<'a> {
    /// Runs them.
    pub referee: Referee<'a>,
    /// The sample as it came. `None` if answers are not compared with its function.
    pub original: Option<&'a Sample>,
    /// Its fresh calls, once an answer has needed them.
    pub fresh: OnceCell<Option<Vec<Example>>>,
}

/// An answer that fails most tests has only copied the prompt.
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

    async fn find(&self, task: &Task) -> Result<Option<Finding>, Failure> {
        let Some(original) = self.original else { return self.by_tests(task).await };
        let draw = async || Ok(fresh_calls(self.referee.runner, original, 0).await?.map(|fresh| fresh.calls));
        let fresh = async { self.fresh.get_or_try_init(draw).await.map(Option::as_deref) };
        let (reward, comparison) = self.referee.compare(task, is_plausible, fresh).await?;
        let (verdict, mut difference) = match comparison {
            Comparison::Unknown(Unknown::SandboxFailed) => return Ok(None),
            Comparison::Unknown(Unknown::TooFewInputs { .. }) => (AnswerQuality::Unknown, Difference::default()),
            Comparison::Equal { .. } => (AnswerQuality::Right, Difference::default()),
            Comparison::Differs(it) if reward.failure.is_none() => (AnswerQuality::Exposed, it),
            Comparison::Differs(it) if is_plausible(&reward, &it) => (AnswerQuality::Ambiguous, it),
            Comparison::Differs(it) => (AnswerQuality::Wrong, it),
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
        Ok(Some(match judgement.difference(&task.shown).1 {
            Some(difference) => Finding::of(AnswerQuality::Wrong, difference),
            None => Finding::of(AnswerQuality::Right, Difference::default()),
        }))
    }

    /// Judges all answers at once. Those with the same program run only once.
    pub async fn judge_all(&self, sample: &Sample, answers: &[&Answer]) -> Result<Vec<Option<Finding>>, Failure> {
        let essence = |answer: &&Answer| {
            (!answer.is_unfinished()).then(|| Task::of(sample, &answer.text).check().map(|task| task.essence()))
        };
        let essences: Vec<_> = answers.iter().map(essence).collect();
        let first_like = |at: usize| essences.iter().position(|other| *other == essences[at]).unwrap_or(at);
        let judge =
            async |at: usize| if first_like(at) == at { self.judge(sample, answers[at]).await } else { Ok(None) };
        let findings = try_join_all((0..answers.len()).map(judge)).await?;
        Ok((0..answers.len()).map(|at| findings[first_like(at)].clone()).collect())
    }
}
