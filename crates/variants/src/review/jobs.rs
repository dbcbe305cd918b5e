//! Runs the jobs of the machine.

use evaluate::{DEFAULT_TOLERANCE, comparison::Referee, oracle::fresh_calls, reward::Task, runner::NotRun};
use records::variants::Variant;
use runtime::{error::Failure, random::Random};

use super::{
    machine::Machine,
    step::{Event, Next, Step, VariantStep},
};
use crate::{
    check::check,
    form::Size,
    lab::Workshop,
    make::{BATCH, Maker, in_turns},
    survey::Survey,
    switches::Switched,
};

impl Machine<'_> {
    /// Runs jobs until the function goes to the model or to the sink. `seed` is that of the run.
    ///
    /// # Errors
    /// The sandboxes failed.
    pub async fn run(&self, workshop: Workshop<'_>, seed: u64) -> Result<Next, Failure> {
        let mut step = self.first();
        loop {
            let (phase, job) = match step {
                Step::Leave(next) => return Ok(next),
                Step::Run(phase, job) => (*phase, *job),
            };
            let event = match job {
                VariantStep::Check(switched, generator) => {
                    Event::Checked(check(workshop, &switched, &generator).await?.map_err(|fault| fault.to_string()))
                }
                VariantStep::Make(switched, generator, count) => {
                    Event::Made(match Survey::of(workshop, &switched, &generator).await? {
                        Ok(survey) => {
                            let (id, size) = (self.id(), Size::Normal);
                            make(Maker { workshop, id, switched: &switched, survey: &survey, size, seed }, count)
                                .await?
                        }
                        Err(fault) => Err(fault.to_string()),
                    })
                }
                VariantStep::Compare(sample, answer) => {
                    let fresh = fresh_calls(workshop.runner, &sample, 0).await?;
                    let fresh = fresh.ok_or_else(|| anyhow::anyhow!("{}", NotRun::SandboxFailed))?.calls;
                    let referee = Referee { runner: workshop.runner, float_tolerance: DEFAULT_TOLERANCE };
                    let task = Task::of(&sample, &answer);
                    Event::Compared(referee.compare(&task, |_, _| true, async { Ok(Some(&fresh[..])) }).await?.1)
                }
            };
            step = self.next(phase, event);
        }
    }
}

async fn make(maker: Maker<'_>, count: Option<usize>) -> Result<Result<Vec<Variant>, String>, Failure> {
    let switched: &Switched = maker.switched;
    let mut settings = maker.survey.distinct_settings();
    settings.retain(|setting| switched.rules_on(*setting) > 0);
    let mut settings = in_turns(settings, switched, &mut Random::new(maker.seed, maker.id));
    if count.is_none() {
        settings.sort_by_key(|setting| std::cmp::Reverse(switched.rules_on(*setting)));
    }
    settings.truncate(count.unwrap_or(1));
    let (mut variants, mut cause) = (Vec::new(), "each setting with a rule crashes".to_owned());
    for batch in settings.chunks(BATCH) {
        for made in maker.make(batch).await? {
            match made {
                Ok(variant) => variants.push(variant),
                Err(own) => {
                    tracing::warn!(id = maker.id, "a variant cannot be made: {own}");
                    cause = own;
                }
            }
        }
    }
    Ok(if variants.is_empty() { Err(format!("it gives no variant: {cause}")) } else { Ok(variants) })
}
