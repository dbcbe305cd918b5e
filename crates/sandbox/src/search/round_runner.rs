//! Runs the rounds of one function's search in sandboxes. The inputs of a round are its candidates. They are tried on
//! the function and its mutants.
//!
//! Usually the search is a dialog: one process compiles a program that contains all mutants, and then gets one round
//! after another. If that process ends early, each further round gets a process of its own. That is slower and gives
//! the same results, but it shows which input or mutant has ended a process, so that the round can go on without it.

use std::time::Duration;

use inputs::search::{Goal, MAX_PROCESSES, Observation, Round, TRIAL_LIMIT};
use runtime::attempt::StageError;

use crate::{
    function_run::finished_calls,
    job::{Job, JobKind, MutantJob},
    pool::{Dialog, Pool},
    protocol::{ExitCause, MAX_TURN_BYTES},
    report::{Call, MutantReport, ProcessReport},
};

/// The search is given up when its separate processes have used this much CPU time together. This protects the worker
/// from programs that forge progress reports to gain time. Honest programs use up their budget of steps far earlier.
const MAX_CPU_TIME: Duration = Duration::from_secs(60);

/// What a round has reported.
pub(super) struct RoundResult {
    pub observations: Vec<Observation>,
    /// The work that the round has done, counted in steps of the running program. It is 0 if the round was given up.
    pub steps: u32,
}

/// Runs the rounds of one function.
pub(super) struct RoundRunner<'a> {
    pool: &'a Pool,
    /// Identifies the function in the log.
    id: &'a str,
    /// The job that calls the function on its examples. The jobs of the rounds are made from it.
    job: &'a Job<'a>,
    /// The program with the mutants, and the current round.
    mutant_job: MutantJob,
    /// CPU time for one call. It starts below the limit of `job`.
    cpu_limit: Duration,
    /// CPU time that the separate processes have used so far.
    cpu_time: Duration,
    /// The process that has run the rounds so far.
    dialog: Option<Dialog<'a>>,
    /// Whether the program with the mutants has been sent to `dialog`.
    has_sent_program: bool,
    /// Whether a dialog has ended early. All further rounds then run in separate processes.
    has_dialog_failed: bool,
    has_tried_an_input: bool,
    /// How many more processes may end early before the search is given up.
    processes_left: usize,
}

impl<'a> RoundRunner<'a> {
    pub fn new(pool: &'a Pool, id: &'a str, job: &'a Job<'a>, mutant_job: MutantJob) -> Self {
        Self {
            pool,
            id,
            job,
            mutant_job,
            cpu_limit: TRIAL_LIMIT.min(job.cpu_limit),
            cpu_time: Duration::ZERO,
            dialog: None,
            has_sent_program: false,
            has_dialog_failed: false,
            has_tried_an_input: false,
            processes_left: MAX_PROCESSES,
        }
    }

    /// Whether any round has got as far as its first input.
    pub fn has_tried_an_input(&self) -> bool {
        self.has_tried_an_input
    }

    /// Whether a round could not be finished, so that the search must end.
    pub fn has_given_up(&self) -> bool {
        self.processes_left == 0
    }

    /// Whether the mutant with this index is left out of the rounds.
    pub fn has_skipped(&self, mutant: usize) -> bool {
        self.mutant_job.skipped_mutants.contains(&mutant)
    }

    /// The round that was last passed to [`Self::run`].
    pub fn last_round(&self) -> &Round {
        &self.mutant_job.round
    }

    /// Makes further rounds call only the unchanged function. They run even if the search has been given up.
    pub fn continue_without_mutants(&mut self, mutant_count: usize) {
        self.mutant_job.skipped_mutants = (0..mutant_count).collect();
        self.processes_left = MAX_PROCESSES;
    }

    /// Calls the function on its examples, and keeps the process as the dialog for the rounds. Returns `None` if the
    /// calls do not all finish in that process.
    pub async fn begin_with_calls(&mut self) -> Result<Option<Vec<Call>>, StageError> {
        let job = Job { is_dialog: true, cpu_limit: self.cpu_limit, ..self.job.clone() };
        self.dialog = Some(self.pool.dialog(job.meter).await?);

        let report = self.send_to_dialog(&job.message()).await;
        let calls = report.and_then(|report| finished_calls(&job, report));
        if calls.is_none() {
            self.end_dialog().await;
        }
        Ok(calls)
    }

    /// Runs a round: in the dialog if possible, and otherwise in separate processes.
    pub async fn run(&mut self, round: Round) -> Result<RoundResult, StageError> {
        self.mutant_job.round = round;
        self.mutant_job.first_candidate = 0;

        if !self.has_dialog_failed {
            if let Some(result) = self.run_in_dialog().await? {
                return Ok(result);
            }
            self.end_dialog().await;
            self.has_dialog_failed = true;
        }

        self.run_in_separate_processes().await
    }

    /// Ends the process of the dialog, if there is one, and frees its sandbox.
    pub async fn end_dialog(&mut self) {
        if let Some(dialog) = self.dialog.take() {
            dialog.end().await;
        }
    }

    /// Runs the current round in the dialog. Returns `None` if the round does not finish there.
    async fn run_in_dialog(&mut self) -> Result<Option<RoundResult>, StageError> {
        let message = match self.message_for_open_dialog() {
            Some(message) => message,
            None => {
                // The first message of a new dialog is a whole job, which may be longer than further messages.
                self.end_dialog().await;
                self.dialog = Some(self.pool.dialog(self.job.meter).await?);
                Job { is_dialog: true, ..self.job_of_round() }.message()
            }
        };
        self.has_sent_program = true;

        let Some(report) = self.send_to_dialog(&message).await else { return Ok(None) };
        let MutantReport { candidate, observations, steps, .. } = report.mutants;
        // A process reports its steps only at the end of a round.
        let Some(steps) = steps else { return Ok(None) };

        self.has_tried_an_input |= candidate.is_some();
        Ok(Some(RoundResult { observations, steps }))
    }

    /// Returns the current round as a further message of the dialog. Returns `None` if there is no dialog, or if the
    /// message would be too long.
    fn message_for_open_dialog(&self) -> Option<Vec<u8>> {
        self.dialog.as_ref()?;

        let needs_program = !self.has_sent_program;
        let message = self.mutant_job.message(needs_program);
        if message.len() <= MAX_TURN_BYTES { Some(message) } else { None }
    }

    /// Returns the answer of the dialog's process. Returns `None` if the process has ended or has forged its answer.
    async fn send_to_dialog(&mut self, message: &[u8]) -> Option<ProcessReport> {
        let report = self.dialog.as_mut()?.say(message).await?;
        if report.is_forged { None } else { Some(report) }
    }

    /// Runs the current round in a new process, and goes on in another one whenever a process ends early. If the round
    /// cannot be finished, the search is given up, and the result has the observations so far.
    async fn run_in_separate_processes(&mut self) -> Result<RoundResult, StageError> {
        let mut observations = Vec::new();

        while self.processes_left > 0 {
            let Some(mut report) = self.run_one_process().await? else { break };
            observations.append(&mut report.mutants.observations);
            self.has_tried_an_input |= report.mutants.candidate.is_some();
            self.cpu_time += report.exit.cpu_time;

            if self.cpu_time > MAX_CPU_TIME || report.is_forged {
                break;
            }
            if report.exit.cause == ExitCause::Finished {
                let Some(steps) = report.mutants.steps else { break };
                return Ok(RoundResult { observations, steps });
            }

            let MutantReport { candidate, mutant, .. } = report.mutants;
            tracing::debug!(id = self.id, cause = ?report.exit.cause, candidate, mutant, "a process of a search has ended early");
            let Some(remedy) = self.remedy_for_early_end(&report) else { break };
            self.apply(remedy);
            self.processes_left -= 1;
        }

        self.processes_left = 0;
        Ok(RoundResult { observations, steps: 0 })
    }

    /// Returns `None` if the sandbox broke after the search had begun. A search begins with the inputs that the
    /// function already had, so the function is still usable if the rest of the search is skipped.
    async fn run_one_process(&mut self) -> Result<Option<ProcessReport>, StageError> {
        match self.pool.run_undisturbed(self.id, &self.job_of_round()).await {
            Ok(report) => Ok(Some(report)),
            Err(StageError::Failed(reason)) if self.has_tried_an_input => {
                tracing::warn!(id = self.id, reason, "ending a search early");
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Decides how the round goes on after its process has ended early. Returns `None` if another process would not help.
    fn remedy_for_early_end(&self, report: &ProcessReport) -> Option<Remedy> {
        let Some(candidate) = report.mutants.candidate else {
            // The process ended before its first input. The program may need more time for its imports.
            let can_get_more_time = report.exit.cause == ExitCause::CpuLimit && self.cpu_limit < self.job.cpu_limit;
            return can_get_more_time.then_some(Remedy::UseFullCpuLimit);
        };

        if let Some(mutant) = report.mutants.mutant {
            return Some(Remedy::SkipMutant { mutant, candidate });
        }

        // No mutant was running, so the unchanged function has ended the process.
        match self.mutant_job.round.goal {
            Goal::Measure | Goal::Weigh => Some(Remedy::SkipCandidate { candidate }),
            // The search itself has made this input. Skipping it would not help, because similar inputs would follow.
            Goal::Explore | Goal::Shrink => None,
        }
    }

    fn apply(&mut self, remedy: Remedy) {
        match remedy {
            Remedy::UseFullCpuLimit => self.cpu_limit = self.job.cpu_limit,
            Remedy::SkipMutant { mutant, candidate } => {
                self.mutant_job.skipped_mutants.push(mutant);
                self.mutant_job.first_candidate = candidate;
            }
            Remedy::SkipCandidate { candidate } => self.mutant_job.first_candidate = candidate + 1,
        }
    }

    fn job_of_round(&self) -> Job<'_> {
        Job { kind: JobKind::Search, mutants: Some(&self.mutant_job), cpu_limit: self.cpu_limit, ..self.job.clone() }
    }
}

/// What the next process of a round does differently, after one has ended early.
enum Remedy {
    /// It gets the CPU limit of ordinary calls.
    UseFullCpuLimit,
    /// It tries the same input again, and leaves this mutant out from now on.
    SkipMutant { mutant: usize, candidate: usize },
    /// It goes on after this input.
    SkipCandidate { candidate: usize },
}
