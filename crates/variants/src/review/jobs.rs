//! Runs the jobs of the machine.

use records::{Comparison, Sample, variants::Variant};
use reward::{DEFAULT_TOLERANCE, Task, comparison::Referee, oracle::fresh_calls, runner::NotRun};
use runtime::{error::Failure, random::Random};

use super::{
    machine::SwitchReview,
    step::{Next, SwitchStep, VariantJob, VariantJobResult},
};
use crate::{
    check::check,
    form::Size,
    lab::Workshop,
    make::{BATCH, Maker, in_turns},
    survey::Survey,
    switches::Switched,
};

impl SwitchReview<'_> {
    /// Runs jobs until the function goes to the model or to the sink. `seed` is that of the run.
    ///
    /// # Errors
    /// The sandboxes failed.
    pub async fn run(&self, workshop: Workshop<'_>, seed: u64) -> Result<Next, Failure> {
        let mut step = self.first();
        loop {
            let (phase, job) = match step {
                SwitchStep::Leave(next) => return Ok(next),
                SwitchStep::Run(phase, job) => (*phase, *job),
            };
            let result = self.run_job(job, workshop, seed).await?;
            step = self.next(phase, result);
        }
    }

    async fn run_job(&self, job: VariantJob, workshop: Workshop<'_>, seed: u64) -> Result<VariantJobResult, Failure> {
        match job {
            VariantJob::Check(switched, generator) => {
                let checked = check(workshop, &switched, &generator).await?;
                Ok(VariantJobResult::Checked(checked.map_err(|fault| fault.to_string())))
            }
            VariantJob::Make(switched, generator, count) => {
                let survey = match Survey::of(workshop, &switched, &generator).await? {
                    Ok(survey) => survey,
                    Err(fault) => return Ok(VariantJobResult::Made(Err(fault.to_string()))),
                };
                let maker =
                    Maker { workshop, id: self.id(), switched: &switched, survey: &survey, size: Size::Normal, seed };
                Ok(VariantJobResult::Made(make(maker, count).await?))
            }
            VariantJob::Compare(sample, answer) => {
                Ok(VariantJobResult::Compared(compare(workshop, &sample, &answer).await?))
            }
        }
    }
}

/// Compares an answer with the function of a sample, also on newly drawn calls.
async fn compare(workshop: Workshop<'_>, sample: &Sample, answer: &str) -> Result<Comparison, Failure> {
    let fresh = fresh_calls(workshop.runner, sample, 0).await?;
    let fresh = fresh.ok_or_else(|| anyhow::anyhow!("{}", NotRun::SandboxFailed))?.calls;

    let referee = Referee { runner: workshop.runner, float_tolerance: DEFAULT_TOLERANCE };
    let task = Task::of(sample, answer);
    // The fresh calls exist already, so they are wanted whatever the examples have shown.
    let (_, comparison) = referee.compare(&task, |_, _| true, async { Ok(Some(&fresh[..])) }).await?;
    Ok(comparison)
}

/// Makes up to `count` variants, or with `None` the one with most rules. The inner error says why there is none.
async fn make(maker: Maker<'_>, count: Option<usize>) -> Result<Result<Vec<Variant>, String>, Failure> {
    let switched: &Switched = maker.switched;
    let mut settings = maker.survey.distinct_settings();
    settings.retain(|setting| switched.rules_on(*setting) > 0);
    let mut settings = in_turns(settings, switched, &mut Random::new(maker.seed, maker.id));
    if count.is_none() {
        settings.sort_by_key(|setting| std::cmp::Reverse(switched.rules_on(*setting)));
    }
    settings.truncate(count.unwrap_or(1));

    let mut variants = Vec::new();
    let mut last_cause = "each setting with a rule crashes".to_owned();
    for batch in settings.chunks(BATCH) {
        for made in maker.make(batch).await? {
            match made {
                Ok(variant) => variants.push(variant),
                Err(cause) => {
                    tracing::warn!(id = maker.id, "a variant cannot be made: {cause}");
                    last_cause = cause;
                }
            }
        }
    }

    Ok(if variants.is_empty() { Err(format!("it gives no variant: {last_cause}")) } else { Ok(variants) })
}
