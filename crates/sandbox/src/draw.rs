//! Draws calls from a generator. It runs in a process of its own, so a model's code cannot change a true result.
//! It returns the arguments as source, and they run like any other call.

use std::{ops::Range, time::Duration};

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

/// After so many seeds that have ended their process, the remaining ones are not tried.
const MAX_LOST_PROCESSES: usize = 12;
/// A generator gets its full time until a seed has used it up. Later seeds get this.
const SHORT_LIMIT: Duration = Duration::from_millis(50);

impl Pool {
    /// Runs a generator after the program of `job`, once for each seed. If it `is_checked`, some seeds run again under
    /// other conditions. The inner error says why the generator is of no use.
    pub(crate) async fn draw(
        &self,
        job: Job<'_>,
        generator: &str,
        seeds: Range<u64>,
        is_checked: bool,
    ) -> Result<Result<Draws, String>, StageError> {
        let seeds: Vec<usize> = seeds.take(MAX_EXAMPLES).map(|seed| seed as usize).collect();
        let job = Job { is_timed: true, ..job };
        let first = self.draw_each(job.clone(), generator, &seeds).await?;
        let (Ok(draws), true) = (&first, is_checked) else { return Ok(first) };
        let sound = seeds.iter().zip(draws).filter(|(_, draw)| draw.is_ok()).take(REPEATED_DRAWS);
        let (mut repeated, mut expected): (Vec<usize>, Draws) = sound.map(|(seed, draw)| (*seed, draw.clone())).unzip();
        repeated.reverse();
        expected.reverse();
        let again = self.draw_each(Job { run: Run::Second, ..job }, generator, &repeated).await?;
        Ok(again.and_then(|again| if again == expected { first } else { Err(UNSTABLE.into()) }))
    }

    /// A seed that hangs, or ends its process, loses only its own call.
    async fn draw_each(
        &self,
        mut job: Job<'_>,
        generator: &str,
        seeds: &[usize],
    ) -> Result<Result<Draws, String>, StageError> {
        let mut draws = Draws::new();
        for _ in 0..MAX_LOST_PROCESSES {
            let Some(seeds) = seeds.get(draws.len()..).filter(|seeds| !seeds.is_empty()) else { break };
            let report =
                self.run_once("generator", &Job { kind: JobKind::Draw { generator, seeds }, ..job.clone() }).await?;
            let problem = report.problem();
            if let Some(problem) = problem.as_ref().filter(|_| report.example_count.is_none()) {
                return Ok(if draws.is_empty() { Err(problem.clone()) } else { Ok(draws) });
            }
            let is_between_calls = report.calls.last().is_none_or(|call| call.is_finished);
            draws.extend(report.calls.into_iter().map(arguments_of));
            draws.extend(problem.filter(|_| is_between_calls).map(Err));
            job.cpu_limit = job.cpu_limit.min(SHORT_LIMIT);
        }
        draws.truncate(seeds.len());
        Ok(Ok(draws))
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
