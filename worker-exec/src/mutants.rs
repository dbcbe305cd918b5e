//! Measures how well the inputs of a function determine it: runs its mutants, and adds inputs that kill further ones.

use std::time::Duration;

use inputs::{
    Input,
    search::{MAX_PROCESSES, MAX_PROGRAM_BYTES, MAX_TIME, Progress, Search, TRIAL_LIMIT},
};
use mutants::{Mutants, mutants_of};
use queue::stage::StageError;
use records::{Function, GeneratedInputs, Mutant, Outcome, PROCESS_ENDED, WriteMethod};

use crate::{
    function_run::{Calls, quick_result},
    job::{Job, MutantJob},
    pool::Pool,
    protocol::ExitCause,
    report::{Call, MutantReport, Trial},
};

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
    let mut search = Search::new(function, inputs.generation.method.write == WriteMethod::Builtin);
    let first = Experiment::new(function, job, max_mutants, &search, || search.first_round(job.examples));
    let Some(first) = first else {
        return Ok((pool.run_function(&function.id, job).await?, Findings::default()));
    };
    let (mut calls, mut findings) = first.run(pool, &function.id, job).await?;
    let mut time = findings.time;
    while let Some(progress) = findings.progress(&calls, max_mutants).filter(|_| time <= MAX_TIME) {
        let examples = format!("{}\n{}", job.examples, findings.added_examples);
        let job = Job { examples: &examples, ..job.clone() };
        let Some(candidates) = search.next_round(&examples, &progress) else { break };
        let Some(next) = Experiment::new(function, &job, max_mutants, &search, || candidates) else { break };
        let (next_calls, mut found) = next.run(pool, &function.id, &job).await?;
        time += found.time;
        if found.mutants.is_none() {
            break;
        }
        search.end_round(!found.added_examples.is_empty());
        if !found.added_examples.is_empty() {
            found.added_examples.insert_str(0, &findings.added_examples);
            (calls, findings) = (next_calls, found);
        }
    }
    Ok((calls, findings))
}

impl Findings {
    /// `None` if the function was not measured, or if another round would have to repeat slow calls.
    fn progress(&self, calls: &Calls, max_mutants: usize) -> Option<Progress> {
        let calls = calls.as_ref().ok().filter(|calls| !calls.iter().any(misbehaves))?;
        let calls = calls.iter().map(|call| &call.outcome).zip(&self.killed);
        Some(Progress::of(calls, self.mutants.as_ref()?.len(), max_mutants))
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
        search: &Search,
        candidates: impl FnOnce() -> Vec<Input>,
    ) -> Option<Self> {
        if max_mutants == 0 || job.program.len() > MAX_PROGRAM_BYTES {
            return None;
        }
        let mut random = search.random(&format!("mutants {}", function.id));
        let Mutants { program, changes } = mutants_of(job.program, &function.name, max_mutants, &mut random)?;
        let candidates = candidates();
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
                Some(Trial::Candidate(index)) if index < candidates.len() => candidates.truncate(index),
                Some(Trial::Mutant(index)) if index < mutant_count => self.job.skipped_mutants.push(index),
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
            (0..changes.len() as u32).filter(|mutant| !job.skipped_mutants.contains(&(*mutant as usize))).collect();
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
