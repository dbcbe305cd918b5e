//! Runs the rounds of the search for inputs ([`inputs::search`]) in sandboxes.
//!
//! One process compiles a program that contains all mutants, and gets one round after another in a *dialog*. If it ends
//! early, each further round gets a process of its own, with the same results.
//!
//! The search comes before the calls. If it only measures a model's inputs, it follows the calls in their process.
//! Calls never follow it there, because a mutant may change the modules.

use std::{collections::BTreeMap, time::Duration};

use inputs::{
    behaviour::Probe,
    search::{Extent, Goal, MAX_PROCESSES, MAX_PROGRAM_BYTES, Observation, Search, Status, trial_limit},
};
use mutants::{Mutants, mutants_of};
use records::{GeneratedInputs, Mutant, Origin, WriteMethod};
use runtime::{attempt::StageError, random::Random};

use crate::{
    function_run::finished_calls,
    job::{Job, JobKind, MutantJob},
    pool::{Dialog, Pool},
    protocol::{ExitCause, MAX_EXAMPLES, MAX_TURN_BYTES},
    report::{Call, MutantReport},
};

/// Protects the worker from programs that forge frames to gain time. Others end far earlier, by their budget of steps.
const MAX_CPU_TIME: Duration = Duration::from_secs(60);

/// A call of pandas takes a thousand times as long as a step of plain Python.
const MAX_MUTANTS_WITH_PANDAS: usize = 30;

/// What the search has found out.
#[derive(Default)]
pub struct Findings {
    /// The mutants. Empty if they could not be measured.
    pub mutants: Vec<Mutant>,
    /// The mutants that each written input kills, by its index. Inputs that took too long are missing. `None` if the search
    /// could not run at all.
    pub written: Option<BTreeMap<usize, Vec<u32>>>,
    /// The origin of each added input, and the mutants that it kills.
    pub added: Vec<(Origin, Vec<u32>)>,
    /// Code that adds these inputs to the list `examples`.
    pub added_examples: String,
    /// See [`inputs::behaviour`]. Empty for [`Extent::Measure`].
    pub behaviour: String,
    /// The calls of the job itself, if they have run in the process of the search.
    pub calls: Option<Vec<Call>>,
}

/// Measures the inputs with at most `max_mutants` mutants, and does what else `extent` says.
///
/// # Errors
/// The sandboxes failed. This says nothing about the function.
pub async fn search(
    pool: &Pool,
    inputs: &GeneratedInputs,
    job: &Job<'_>,
    max_mutants: usize,
    extent: Extent,
) -> Result<Findings, StageError> {
    let function = &inputs.function;
    let uses_pandas = [job.program, job.examples].iter().any(|code| python::imports_package(code, &["pandas"]));
    let max_mutants = if uses_pandas { max_mutants.min(MAX_MUTANTS_WITH_PANDAS) } else { max_mutants };
    let mutants = (max_mutants > 0 && job.program.len() <= MAX_PROGRAM_BYTES)
        .then(|| mutants_of(job.program, &function.name, max_mutants, &mut Random::of(&function.id)));
    let Some(Mutants { program, changes, has_state }) = mutants.flatten() else { return Ok(Findings::default()) };
    let by_rules = inputs.generation.method.write == WriteMethod::Builtin;
    let mut search = Search::new(function, job.examples, by_rules, changes.len(), extent);
    if let Some(kept) = &job.example_indices {
        search.keep_only(kept);
    }
    let mut rounds = Rounds::new(pool, &function.id, job, MutantJob { program, has_state, ..MutantJob::default() });
    // Otherwise the search decides which inputs the job gets.
    let calls = if extent < Extent::Survivors && !by_rules { rounds.begin_with_calls().await? } else { None };
    while rounds.processes_left > 0
        && let Some(round) = search.next_round()
    {
        (rounds.plan.round, rounds.plan.first_candidate) = (round, 0);
        let (observations, steps) = rounds.run().await?;
        search.end_round(&rounds.plan.round, observations, steps.into());
    }
    let skipped_mutants = std::mem::replace(&mut rounds.plan.skipped_mutants, (0..changes.len()).collect());
    let mut behaviour = String::new();
    if extent >= Extent::Fingerprint && rounds.has_begun {
        let (probe, mut observations) = (Probe::new(function, &search.returning_inputs()), Vec::new());
        if !probe.round.candidates.is_empty() {
            (rounds.plan.round, rounds.plan.first_candidate) = (probe.round.clone(), 0);
            rounds.processes_left = MAX_PROCESSES;
            observations = rounds.run().await?.0;
        }
        behaviour = probe.fingerprint(function, &observations);
    }
    rounds.end_dialog().await;
    if !rounds.has_begun {
        return Ok(Findings { calls, ..Findings::default() });
    }
    // If the measurement has not reached the end of a very long list, there may be no room left in it.
    search.finds.truncate((MAX_EXAMPLES / 4).saturating_sub(search.measured.len()));
    // Nobody knows which examples kill a mutant that ended the process, so it does not count.
    let mut measured: Vec<usize> = (0..changes.len()).filter(|it| !skipped_mutants.contains(it)).collect();
    if search.finds.is_empty() && search.measured.values().all(|it| it.status == Status::Failed) {
        measured.clear();
    }
    let index = |mutant: &u32| measured.binary_search(&(*mutant as usize)).ok().map(|index| index as u32);
    let killed = |observation: &Observation| observation.killed.iter().filter_map(index).collect();
    let lines: String = search.finds.iter().map(|find| find.input.line()).collect();
    Ok(Findings {
        mutants: measured.iter().map(|mutant| changes[*mutant].clone()).collect(),
        written: Some(search.measured.iter().map(|(index, it)| (*index, killed(it))).collect()),
        added: search.finds.iter().map(|find| (find.origin, killed(&find.observation))).collect(),
        behaviour,
        calls,
        // A tuple can be added to a list as well as to a tuple.
        added_examples: if lines.is_empty() { lines } else { format!("examples += (\n{lines})\n") },
    })
}

/// The indices of the job's examples, from `first` on, that exceed the budget of [`inputs::affordable`].
///
/// # Errors
/// The sandboxes failed. This says nothing about the function.
pub async fn slow_calls(pool: &Pool, id: &str, job: &Job<'_>, first: usize) -> Result<Vec<usize>, StageError> {
    let round = inputs::affordable::round(job.program, job.examples, first);
    // Only a program with a mutant counts its steps.
    let mutants = (!round.candidates.is_empty() && job.program.len() <= MAX_PROGRAM_BYTES)
        .then(|| mutants_of(job.program, job.function_name, 1, &mut Random::of(id)));
    let Some(Mutants { program, has_state, .. }) = mutants.flatten() else { return Ok(Vec::new()) };
    let mut slow = BTreeMap::from_iter(round.candidates.iter().map(|candidate| candidate.group).enumerate());
    let mut rounds = Rounds::new(pool, id, job, MutantJob { program, has_state, round, ..MutantJob::default() });
    for observation in rounds.run().await?.0 {
        slow.remove(&observation.index);
    }
    rounds.end_dialog().await;
    Ok(if rounds.has_begun { slow.into_values().collect() } else { Vec::new() })
}

/// Runs the rounds of one function.
struct Rounds<'a> {
    pool: &'a Pool,
    id: &'a str,
    job: &'a Job<'a>,
    plan: MutantJob,
    cpu_limit: Duration,
    cpu_time: Duration,
    /// The process that has run the rounds so far.
    dialog: Option<Dialog<'a>>,
    /// Whether the program with the mutants has been sent to `dialog`.
    has_program: bool,
    /// Whether a dialog has failed. Careful runs give the same results, and say which call has ended a process.
    is_careful: bool,
    /// Whether any input has been tried.
    has_begun: bool,
    processes_left: usize,
}

impl<'a> Rounds<'a> {
    fn new(pool: &'a Pool, id: &'a str, job: &'a Job<'a>, plan: MutantJob) -> Self {
        Self {
            pool,
            id,
            job,
            plan,
            cpu_limit: trial_limit(job.program).max(trial_limit(job.examples)).min(job.cpu_limit),
            cpu_time: Duration::ZERO,
            dialog: None,
            has_program: false,
            is_careful: false,
            has_begun: false,
            processes_left: MAX_PROCESSES,
        }
    }

    async fn end_dialog(&mut self) {
        if let Some(dialog) = self.dialog.take() {
            dialog.end().await;
        }
    }

    /// Runs the job's own calls, and keeps their process for the rounds. Returns `None` if they do not finish there.
    async fn begin_with_calls(&mut self) -> Result<Option<Vec<Call>>, StageError> {
        let job = Job { is_dialog: true, cpu_limit: self.cpu_limit, ..self.job.clone() };
        let report = self.dialog.insert(self.pool.dialog(job.meter).await?).say(&job.message()).await;
        let calls = report.filter(|report| !report.is_forged).and_then(|report| finished_calls(&job, report));
        if calls.is_none() {
            self.end_dialog().await;
        }
        Ok(calls)
    }

    fn search_job(&self) -> Job<'_> {
        Job { kind: JobKind::Search, mutants: Some(&self.plan), cpu_limit: self.cpu_limit, ..self.job.clone() }
    }

    /// Runs the planned round in the process of the earlier ones. Returns `None` if it does not finish there.
    async fn run_in_dialog(&mut self) -> Result<Option<MutantReport>, StageError> {
        let is_first = !std::mem::replace(&mut self.has_program, true);
        let further = self.dialog.as_ref().map(|_| self.plan.message(is_first));
        let message = match further.filter(|it| it.len() <= MAX_TURN_BYTES) {
            Some(message) => message,
            None => {
                self.end_dialog().await;
                self.dialog = Some(self.pool.dialog(self.job.meter).await?);
                Job { is_dialog: true, ..self.search_job() }.message()
            }
        };
        let Some(dialog) = &mut self.dialog else { return Ok(None) };
        let report = dialog.say(&message).await.filter(|report| !report.is_forged);
        Ok(report.map(|report| report.mutants).filter(|report| report.steps.is_some()))
    }

    /// Runs the planned round. Returns what it reports, and the steps that it has used.
    async fn run(&mut self) -> Result<(Vec<Observation>, u32), StageError> {
        if !self.is_careful {
            if let Some(MutantReport { candidate, observations, steps: Some(steps), .. }) = self.run_in_dialog().await?
            {
                self.has_begun |= candidate.is_some();
                return Ok((observations, steps));
            }
            self.end_dialog().await;
            self.is_careful = true;
        }
        let mut all = Vec::new();
        while self.processes_left > 0 {
            let report = match self.pool.run_undisturbed(self.id, &self.search_job()).await {
                // The written inputs are measured, so the function can do without the rest of the search.
                Err(StageError::Failed(reason)) if self.has_begun => {
                    tracing::warn!(id = self.id, reason, "ending a search early");
                    break;
                }
                result => result?,
            };
            let MutantReport { candidate, mutant, observations, steps } = report.mutants;
            all.extend(observations);
            self.has_begun |= candidate.is_some();
            self.cpu_time += report.exit.cpu_time;
            match (report.exit.cause, candidate, mutant) {
                _ if self.cpu_time > MAX_CPU_TIME || report.is_forged => break,
                (ExitCause::Finished, ..) if let Some(steps) = steps => return Ok((all, steps)),
                // The program may need more time for its imports.
                (ExitCause::CpuLimit, None, _) if self.cpu_limit < self.job.cpu_limit => {
                    self.cpu_limit = self.job.cpu_limit
                }
                (ExitCause::Finished, ..) | (_, None, _) => break,
                (_, Some(candidate), Some(mutant)) => {
                    self.plan.skipped_mutants.push(mutant);
                    self.plan.first_candidate = candidate;
                }
                (_, Some(candidate), None) if matches!(self.plan.round.goal, Goal::Measure | Goal::Weigh) => {
                    self.plan.first_candidate = candidate + 1
                }
                // The function itself misbehaves for a further input. Others like it would follow.
                (_, Some(_), None) => break,
            }
            self.processes_left -= 1;
        }
        self.processes_left = 0;
        Ok((all, 0))
    }
}
