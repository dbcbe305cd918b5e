//! Draws calls from a generator. To draw a call is to run the generator with one random seed.
//!
//! The generator runs in a process of its own, so that it cannot change a true result of the function. It returns the
//! arguments as source code, and they later run like any other call.

use std::{ops::Range, time::Duration};

use records::{Draws, Outcome};
use runtime::attempt::StageError;

use crate::{
    job::{Job, JobKind, Run},
    pool::Pool,
    protocol::MAX_EXAMPLES,
    report::Call,
};

/// This many seeds are drawn a second time, to check that a generator is stable.
const REPEATED_DRAWS: usize = 24;
/// The problem of a generator that fails this check.
const UNSTABLE: &str = "the same seed gives other calls in another process: it depends on the order of a set, on the clock, \
                        on earlier calls, or on randomness besides `rng`";

/// A seed can make the generator hang or crash, which ends its process. Once this many processes have ended so, the
/// remaining seeds are skipped.
const MAX_LOST_PROCESSES: usize = 12;
/// The CPU limit of a generator's second and later processes. Only the first process gets the full limit.
const CPU_LIMIT_AFTER_RESTART: Duration = Duration::from_millis(50);

/// The draws of a generator, or the reason why the generator is of no use.
type GeneratorResult = Result<Draws, String>;

impl Pool {
    /// Runs a generator after the program of `job`, once for each seed. If `checks_stability` is set, some seeds run again
    /// under other conditions, and must give the same calls.
    pub(crate) async fn draw(
        &self,
        job: Job<'_>,
        generator: &str,
        seeds: Range<u64>,
        checks_stability: bool,
    ) -> Result<GeneratorResult, StageError> {
        let seeds: Vec<usize> = seeds.take(MAX_EXAMPLES).map(|seed| seed as usize).collect();
        let job = Job { is_timed: true, ..job };

        let draws = match self.draw_each(job.clone(), generator, &seeds).await? {
            Ok(draws) => draws,
            Err(problem) => return Ok(Err(problem)),
        };
        if !checks_stability {
            return Ok(Ok(draws));
        }

        // The reverse order exposes a generator that depends on its earlier calls.
        let successes = seeds.iter().zip(&draws).filter(|(_, draw)| draw.is_ok()).take(REPEATED_DRAWS);
        let (mut repeated_seeds, mut expected_draws): (Vec<usize>, Draws) =
            successes.map(|(seed, draw)| (*seed, draw.clone())).unzip();
        repeated_seeds.reverse();
        expected_draws.reverse();

        let second_job = Job { run: Run::Second, ..job };
        Ok(match self.draw_each(second_job, generator, &repeated_seeds).await? {
            Ok(repeated_draws) if repeated_draws == expected_draws => Ok(draws),
            Ok(_) => Err(UNSTABLE.into()),
            Err(problem) => Err(problem),
        })
    }

    /// Draws one call for each seed. If a seed hangs or ends the process, a new process goes on with the next seed.
    async fn draw_each(
        &self,
        mut job: Job<'_>,
        generator: &str,
        seeds: &[usize],
    ) -> Result<GeneratorResult, StageError> {
        let mut draws = Draws::new();

        for _ in 0..MAX_LOST_PROCESSES {
            if draws.len() >= seeds.len() {
                break;
            }
            let kind = JobKind::Draw { generator, seeds: &seeds[draws.len()..] };
            let report = self.run_once("generator", &Job { kind, ..job.clone() }).await?;
            let problem = report.problem();

            let has_reached_first_seed = report.example_count.is_some();
            if !has_reached_first_seed && let Some(problem) = problem {
                // If this is the first process, the generator does not run at all. Otherwise, the earlier draws are
                // kept.
                return Ok(if draws.is_empty() { Err(problem) } else { Ok(draws) });
            }

            // If no call was under way when the process ended, the next seed is blamed for the problem.
            let has_ended_between_calls = report.is_between_calls();
            draws.extend(report.calls.into_iter().map(arguments_of));
            if has_ended_between_calls && let Some(problem) = problem {
                draws.push(Err(problem));
            }

            job.cpu_limit = job.cpu_limit.min(CPU_LIMIT_AFTER_RESTART);
        }

        draws.truncate(seeds.len());
        Ok(Ok(draws))
    }
}

/// Returns the arguments that one seed has given, or says what went wrong.
fn arguments_of(call: Call) -> Result<records::Call, String> {
    match call.outcome {
        Outcome::Return(_) => Ok(call.arguments.into_iter().map(|argument| (argument.name, argument.repr)).collect()),
        Outcome::Error(error) => Err(format!("it raises {:.300}", error.text())),
        Outcome::Limit(limit) => Err(format!("it hits the {limit:?} limit").to_lowercase()),
    }
}
