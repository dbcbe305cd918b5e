//! Compares an answer with the true function: on a task's examples, and on fresh calls. Reviews, `solve` and episodes
//! all use this comparison.
//!
//! The answer runs in processes of its own, and never sees what the function returns.

use records::{Comparison, Difference, Example, MIN_COMPARED, Sample, Unknown};
use runtime::error::Failure;

use crate::{
    judgement::{Judgement, Reward},
    runner::ProgramRunner,
    task::Task,
};

/// Runs answers and compares their results.
#[derive(Clone, Copy)]
pub struct Referee<'a> {
    /// Where programs run.
    pub runner: &'a ProgramRunner,
    /// How much floats may differ.
    pub float_tolerance: f64,
}

impl Referee<'_> {
    /// Runs the answer of `task` on its examples.
    ///
    /// # Errors
    /// Fails if the task is invalid, or if no sandbox or worker can run the code. So do all other methods.
    pub async fn judge(self, task: &Task) -> Result<Judgement, Failure> {
        let task = task.check().map_err(|problem| anyhow::anyhow!(problem))?;
        task.judge(self.runner, self.float_tolerance).await
    }

    /// Scores the answer of `task` on its examples, and then compares it on the `fresh` calls. The calls are `None` if
    /// the sandboxes have failed to make them.
    ///
    /// An answer that fails an example is compared on fresh calls only if it fits the prompt and `wants_fresh` agrees.
    pub async fn compare<'f>(
        self,
        task: &Task,
        wants_fresh: fn(&Reward, &Difference) -> bool,
        fresh: impl Future<Output = Result<Option<&'f [Example]>, Failure>>,
    ) -> Result<(Reward, Comparison), Failure> {
        let judgement = self.judge(task).await?;
        if judgement.is_void {
            return Ok((judgement.reward, Comparison::Unknown(Unknown::SandboxFailed)));
        }

        let (reward, on_examples) = judgement.difference(&task.shown);
        let on_fresh_calls = async || match fresh.await? {
            Some(calls) => self.on_fresh_calls(task, calls).await,
            None => Ok(Comparison::Unknown(Unknown::SandboxFailed)),
        };

        let comparison = match on_examples {
            None => on_fresh_calls().await?,
            Some(known) if !known.fits_prompt || !wants_fresh(&reward, &known) => Comparison::Differs(known),
            // A difference on fresh calls replaces the one on the examples, but keeps its list of failed examples.
            Some(known) => match on_fresh_calls().await? {
                Comparison::Differs(on_fresh) => Comparison::Differs(Difference { failed: known.failed, ..on_fresh }),
                _ => Comparison::Differs(known),
            },
        };
        Ok((reward, comparison))
    }

    /// Compares the answer of `task` on these calls alone. A call that the answer does not finish counts as a difference.
    /// Otherwise an answer could win by hanging wherever it does not know the result.
    ///
    /// The text of a failure may reveal other calls, because the answer can read them all. [`Self::failure_on`] does not.
    pub async fn on_fresh_calls(self, task: &Task, calls: &[Example]) -> Result<Comparison, Failure> {
        let compared = calls.len();
        if calls.is_empty() {
            return Ok(Comparison::Unknown(Unknown::TooFewInputs { compared }));
        }

        let judgement = self.judge(&task.with_examples(calls)).await?;
        if judgement.is_void {
            return Ok(Comparison::Unknown(Unknown::SandboxFailed));
        }

        let mut differing: Vec<usize> = judgement.failed().collect();
        differing.sort_unstable();
        Ok(match judgement.reward.failure {
            Some(failure) => Comparison::Differs(Difference {
                fits_prompt: true,
                failure,
                failed: Vec::new(),
                // After the first unfinished call, the answer was not called any more. So of the unfinished calls, only
                // that first one was compared.
                compared: compared - judgement.unfinished.len().saturating_sub(1),
                fresh: differing.into_iter().map(|at| calls[at].clone()).collect(),
            }),
            None if compared < MIN_COMPARED => Comparison::Unknown(Unknown::TooFewInputs { compared }),
            None => Comparison::Equal { compared },
        })
    }

    /// Scores a sample's own completion on its examples. Returns `None` if the sandboxes fail on this sample, `Some(None)` if
    /// the completion passes, and otherwise what goes wrong. Hitting a limit is no failure, because that depends on the
    /// machine.
    pub async fn mismatch(self, sample: &Sample) -> Result<Option<Option<String>>, Failure> {
        let task = Task::of(sample, &sample.completion);
        let judgement = match task.check() {
            Ok(task) => task.judge(self.runner, self.float_tolerance).await?,
            Err(problem) => return Ok(Some(Some(problem))),
        };
        if judgement.is_void {
            return Ok(None);
        }

        let only_hit_limit = judgement.wrong.is_empty() && judgement.hit_limit;
        Ok(Some(if only_hit_limit { None } else { judgement.reward.failure }))
    }

    /// Says what the answer of `task` does on one input, in words for the model that wrote it.
    pub async fn failure_on(self, task: &Task, example: &Example) -> Result<String, Failure> {
        let failure = self.judge(&task.with_examples([example])).await?.reward.failure;
        // Callers pass an input on which the answer failed when it ran together with other inputs. If the answer passes
        // on this input alone, the other calls must have caused the failure.
        Ok(failure.unwrap_or_else(|| "the result depends on earlier calls".into()))
    }
}
