//! Draws calls from a generator. It runs in a process of its own, so a model's code cannot change a true result.

use std::ops::Range;

use records::{Draws, Outcome};
use runtime::attempt::StageError;

use crate::{
    job::{Job, JobKind, Run},
    pool::Pool,
    protocol::MAX_EXAMPLES,
    report::Call,
};

/// So many seeds show whether a generator is stable.
const REPEATED_DRAWS: usize = 24;
const UNSTABLE: &str = "the same seed gives other calls in another process: it depends on the order of a set, on the clock, \
                        on earlier calls, or on randomness besides `rng`";

impl Pool {
    /// Runs the generator that `job` has as its examples, once for each seed. If it `is_checked`, some seeds run again
    /// under other conditions. The inner error says why the generator is of no use.
    pub(crate) async fn draw(
        &self,
        job: Job<'_>,
        seeds: Range<u64>,
        is_checked: bool,
    ) -> Result<Result<Draws, String>, StageError> {
        let seeds: Vec<usize> = seeds.take(MAX_EXAMPLES).map(|seed| seed as usize).collect();
        let repeated = seeds.iter().copied().take(REPEATED_DRAWS).rev().collect();
        let job = Job { kind: JobKind::Draw, example_indices: Some(seeds), is_timed: true, ..job };
        let first = self.draw_once(&job).await?;
        let (Ok(draws), true) = (&first, is_checked) else { return Ok(first) };
        let again = self.draw_once(&Job { run: Run::Second, example_indices: Some(repeated), ..job }).await?;
        let is_stable = again.map(|again| again.iter().rev().zip(draws).all(|(again, first)| again == first));
        Ok(is_stable.and_then(|is_stable| if is_stable { first } else { Err(UNSTABLE.into()) }))
    }

    async fn draw_once(&self, job: &Job<'_>) -> Result<Result<Draws, String>, StageError> {
        let report = self.run_once("generator", job).await?;
        Ok(report.problem().map_or_else(|| Ok(report.calls.into_iter().map(arguments_of).collect()), Err))
    }
}

/// The call that one seed has given, or what went wrong.
fn arguments_of(call: Call) -> Result<records::Call, String> {
    match call.outcome {
        Outcome::Return(_) => Ok(call.arguments.into_iter().map(|it| (it.name, it.repr)).collect()),
        Outcome::Error(error) => Err(format!("it raises {:.300}", error.text())),
        Outcome::Limit(limit) => Err(format!("it hits the {limit:?} limit").to_lowercase()),
    }
}
