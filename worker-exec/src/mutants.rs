//! Measures how well the inputs of a function determine it: runs its mutants, and adds inputs that kill further ones.

use std::{collections::HashSet, time::Duration};

use python::{Input, Mutants, Variations, mutants_of, random::Random};
use queue::stage::StageError;
use records::{Function, GeneratedInputs, Mutant, Outcome, PROCESS_ENDED, WriteMethod};

use crate::{
    function_run::{Calls, quick_result},
    job::{Job, MutantJob},
    pool::Pool,
    protocol::ExitCause,
    report::{Call, MutantReport},
};

/// If mutants survive, this many inputs with small changes are tried.
const NEAR_CANDIDATES: usize = 80;
/// After them come this many with large changes of the first inputs, which are usually the most typical ones.
const DISTANT_CANDIDATES: usize = 30;
/// The search goes on while the examples kill fewer than this share of the mutants.
const GOOD_SCORE_PERCENT: usize = 75;
/// Number of inputs in each later round of the search.
const LATER_CANDIDATES: usize = 250;
const MAX_ROUNDS: usize = 4;
/// The builtin writer only guesses its inputs, so the search is wider. It tries this many inputs in a round.
const WIDE_CANDIDATES: usize = 600;
/// Calls with data frames are far slower than others, so a round has fewer of them.
const WIDE_CANDIDATES_WITH_PANDAS: usize = 200;
const MAX_WIDE_ROUNDS: usize = 12;
/// The wide search ends after this many rounds in a row without a find. With a good score, half as many are enough.
const MAX_IDLE_ROUNDS: usize = 4;
/// CPU time for one mutant or one candidate. Usually all of them together need far less.
const TRIAL_LIMIT: Duration = Duration::from_millis(200);
/// A function is not measured if its mutants take longer than this, for example because the program forges reports.
/// No further round begins if the earlier ones together took longer.
const MAX_TIME: Duration = Duration::from_secs(60);
/// A longer program is not measured. No sample contains one.
const MAX_PROGRAM_BYTES: usize = 200_000;
/// A function is not measured if its mutants or inputs end this many processes.
const MAX_PROCESSES: usize = 5;

/// The mutants of a function, and the further inputs that may be tried on them.
struct Experiment {
    changes: Vec<Mutant>,
    candidates: Vec<Input>,
    job: MutantJob,
}

/// What an experiment has found out.
#[derive(Default)]
pub struct Findings {
    /// The mutants. `None` if they could not be measured.
    pub mutants: Option<Vec<Mutant>>,
    /// For each example, the indices of the mutants that it kills.
    pub killed: Vec<Vec<u32>>,
    /// Code that adds inputs to the list `examples`. Empty if none was added.
    pub added_examples: String,
    /// How long the experiment ran after its quick run.
    time: Duration,
}

/// Runs the function and at most `max_mutants` mutants of it. While many survive, it tries larger changes of the useful
/// inputs. The returned calls include those with added inputs.
///
/// # Errors
/// The sandboxes failed. This says nothing about the function.
pub async fn run_with_mutants(
    pool: &Pool,
    inputs: &GeneratedInputs,
    job: &Job<'_>,
    max_mutants: usize,
) -> Result<(Calls, Findings), StageError> {
    let function = &inputs.function;
    let first = Experiment::new(function, job, max_mutants, 0, |mut variations| {
        [variations.take(NEAR_CANDIDATES), variations.take_distant(DISTANT_CANDIDATES, &[0, 1, 2, 3, 4])].concat()
    });
    let Some(first) = first else {
        return Ok((pool.run_function(&function.id, job).await?, Findings::default()));
    };
    let (mut calls, mut findings) = first.run(pool, &function.id, job).await?;
    let (is_wide, mut idle_rounds) = (inputs.generation.method.write == WriteMethod::Builtin, 0);
    let wide_count = if function.context.contains("pandas") { WIDE_CANDIDATES_WITH_PANDAS } else { WIDE_CANDIDATES };
    let mut time = findings.time;
    for round in 1..if is_wide { MAX_WIDE_ROUNDS } else { MAX_ROUNDS } {
        let Some(Progress { useful, is_weak, is_complete }) = findings.progress(&calls, max_mutants) else { break };
        let max_idle_rounds = match (is_wide, is_weak) {
            (true, true) => MAX_IDLE_ROUNDS,
            (true, false) if !is_complete => MAX_IDLE_ROUNDS / 2,
            _ => usize::from(is_weak),
        };
        if idle_rounds >= max_idle_rounds || time > MAX_TIME {
            break;
        }
        let examples = format!("{}\n{}", job.examples, findings.added_examples);
        let job = Job { examples: &examples, ..job.clone() };
        let next = Experiment::new(function, &job, max_mutants, round, |variations| match is_wide {
            true => variations.take_wide(wide_count, &useful, useful.is_empty() || is_weak && idle_rounds > 0),
            false => variations.take_distant(LATER_CANDIDATES, &useful),
        });
        let Some(next) = next.filter(|next| !next.candidates.is_empty()) else { break };
        let (next_calls, mut found) = next.run(pool, &function.id, &job).await?;
        time += found.time;
        if found.mutants.is_none() {
            break;
        } else if found.added_examples.is_empty() {
            idle_rounds += 1;
        } else {
            found.added_examples.insert_str(0, &findings.added_examples);
            (calls, findings, idle_rounds) = (next_calls, found, 0);
        }
    }
    Ok((calls, findings))
}

/// How far the search has come.
struct Progress {
    /// The indices of the inputs that are the first to kill some mutant. Empty if no input returns a value.
    useful: Vec<usize>,
    /// Whether many mutants survive, or the examples are too few or too alike for a sample.
    is_weak: bool,
    /// Whether all mutants are killed, and the function has no others.
    is_complete: bool,
}

impl Findings {
    /// `None` if the function was not measured, or if another round would have to repeat slow calls.
    fn progress(&self, calls: &Calls, max_mutants: usize) -> Option<Progress> {
        let calls = calls.as_ref().ok().filter(|calls| !calls.iter().any(misbehaves))?;
        let (mut killed, mut useful, mut results) = (HashSet::<u32>::new(), Vec::new(), Vec::new());
        for (call, mutants) in calls.iter().zip(&self.killed) {
            let before = killed.len();
            killed.extend(mutants);
            useful.extend((killed.len() > before).then_some(call.index));
            if let Outcome::Return(result) = &call.outcome {
                results.push(result);
            }
        }
        let count = self.mutants.as_ref()?.len();
        let is_varied = results.len() > 2 && results.iter().any(|result| *result != results[0]);
        Some(Progress {
            useful: if results.is_empty() { Vec::new() } else { useful },
            is_weak: !is_varied || killed.len() * 100 < count * GOOD_SCORE_PERCENT,
            is_complete: killed.len() == count && count < max_mutants,
        })
    }
}

fn misbehaves(call: &Call) -> bool {
    match &call.outcome {
        Outcome::Limit(_) => true,
        Outcome::Error(error) => error.class == PROCESS_ENDED,
        Outcome::Return(_) => false,
    }
}

impl Experiment {
    /// Makes at most `max_mutants`. The same function and inputs always give the same experiment. Returns `None` if there
    /// is nothing to change in the function, or if the program is too long.
    /// If the function has more than `max_mutants`, each round makes its own random choice of them.
    fn new(
        function: &Function,
        job: &Job,
        max_mutants: usize,
        round: usize,
        candidates: impl FnOnce(Variations) -> Vec<Input>,
    ) -> Option<Self> {
        if max_mutants == 0 || job.program.len() > MAX_PROGRAM_BYTES {
            return None;
        }
        let seeded = |text: &str| Random::of([text.as_bytes(), &vec![0; round]].concat());
        let mut random = seeded(&format!("mutants {}", function.id));
        let Mutants { program, changes } = mutants_of(job.program, &function.name, max_mutants, &mut random)?;
        let candidates =
            Variations::new(function, job.examples, seeded(job.examples)).map_or_else(Vec::new, candidates);
        let job = MutantJob {
            program,
            mutant_count: changes.len(),
            candidates: candidates.iter().map(Input::marshalled).collect(),
            skipped_examples: Vec::new(),
            skipped_mutants: Vec::new(),
        };
        Some(Self { changes, candidates, job })
    }

    /// Runs the function on its inputs, and then its mutants. The calls include those with added inputs.
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the function.
    async fn run(mut self, pool: &Pool, id: &str, job: &Job<'_>) -> Result<(Calls, Findings), StageError> {
        let mut calls = None;
        if let Some(mut report) = pool.run_quickly(&Job { mutants: Some(&self.job), ..job.clone() }).await? {
            let found = std::mem::take(&mut report.mutants);
            if found.trial.is_some() && report.exit.cause != ExitCause::Finished {
                // A mutant has ended the process. The calls were complete before.
                report.exit.cause = ExitCause::Finished;
                report.example_count = report.example_count.map(|count| count - found.added.len());
                report.calls.truncate(report.example_count.unwrap_or(0));
                calls = quick_result(job, report);
            } else if let Some(calls) = quick_result(job, report) {
                return Ok((calls, self.findings(found)));
            }
        }
        let mut calls = match calls {
            Some(Ok(calls)) => calls,
            _ => match pool.run_carefully(id, job.clone()).await? {
                Ok(calls) => calls,
                never_called => return Ok((never_called, Findings::default())),
            },
        };
        self.job.skipped_examples = calls.iter().filter(|call| misbehaves(call)).map(|call| call.index).collect();
        let mut time = Duration::ZERO;
        for _ in 0..MAX_PROCESSES {
            let only_mutants = Job {
                example_indices: Some(Vec::new()),
                mutants: Some(&self.job),
                cpu_limit: TRIAL_LIMIT.min(job.cpu_limit),
                ..job.clone()
            };
            let report = pool.run_undisturbed(id, &only_mutants).await?;
            time += report.exit.wall_time;
            if time > MAX_TIME {
                break;
            }
            let is_finished = report.exit.cause == ExitCause::Finished;
            let (mutant_count, candidates) = (self.job.mutant_count, &mut self.job.candidates);
            match report.mutants.trial {
                // If the two counts differ, the program has forged the report.
                Some(_) if is_finished && report.calls.len() == report.mutants.added.len() => {
                    calls.extend(report.calls);
                    return Ok((Ok(calls), Findings { time, ..self.findings(report.mutants) }));
                }
                // The function itself misbehaves for this input. Others like it may follow.
                Some(trial) if (1..=candidates.len()).contains(&trial.saturating_sub(mutant_count)) => {
                    candidates.truncate(trial - mutant_count - 1)
                }
                Some(trial) if (1..=mutant_count).contains(&trial) => self.job.skipped_mutants.push(trial),
                _ => break,
            }
        }
        Ok((Ok(calls), Findings::default()))
    }

    fn findings(self, report: MutantReport) -> Findings {
        let Self { changes, candidates, job } = self;
        if report.killed.is_empty() {
            return Findings::default();
        }
        // Nobody knows which examples kill a mutant that ended the process, so it does not count.
        let measured: Vec<u32> =
            (0..changes.len() as u32).filter(|mutant| !job.skipped_mutants.contains(&(*mutant as usize + 1))).collect();
        // The program may have forged the numbers, so some may not exist.
        let index = |mutant: &u32| measured.binary_search(mutant).ok().map(|index| index as u32);
        let killed = report.killed.iter().map(|mutants| mutants.iter().filter_map(index).collect()).collect();
        let mutants = measured.iter().map(|mutant| changes[*mutant as usize].clone()).collect();
        let added = report.added.iter().filter_map(|index| candidates.get(*index)).map(Input::line);
        let added: String = added.collect();
        let added_examples = if added.is_empty() { added } else { format!("examples += [\n{added}]\n") };
        Findings { mutants: Some(mutants), killed, added_examples, time: Duration::ZERO }
    }
}
