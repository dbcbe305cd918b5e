//! Measures how well the inputs of a function distinguish it from similar functions, and searches for further inputs.
//!
//! [`inputs::search`] plans the search in rounds. This module runs the rounds in sandboxes, and collects what they have
//! found.

mod round_runner;

use std::collections::BTreeMap;

use inputs::{
    behaviour::Probe,
    search::{CallStatus, Extent, Find, MAX_PROGRAM_BYTES, Observation, Search},
};
use mutants::{Mutants, mutants_of};
use records::{Function, GeneratedInputs, Mutant, Origin, WriteMethod};
use runtime::{attempt::StageError, random::Random};

use self::round_runner::RoundRunner;
use crate::{
    job::{Job, MutantJob},
    pool::Pool,
    protocol::MAX_EXAMPLES,
    report::Call,
};

/// Code that uses pandas gets fewer mutants, because a call of pandas takes a thousand times as long as a step of plain
/// Python.
const MAX_MUTANTS_WITH_PANDAS: usize = 30;

/// The search adds inputs only until the measured and the added ones together reach this number. It stays far below
/// [`MAX_EXAMPLES`], because a very long list of written inputs may have more entries than were measured.
const MAX_INPUTS_AFTER_SEARCH: usize = MAX_EXAMPLES / 4;

/// Positions in [`SearchFindings::mutants`], in ascending order.
pub type KilledMutants = Vec<u32>;

/// What the search has found out about a function.
#[derive(Default)]
pub struct SearchFindings {
    /// The mutants that were measured. Empty if none could be measured.
    pub mutants: Vec<Mutant>,
    /// The mutants that each written input kills, by the index of the input. Inputs that took too long are missing.
    /// `None` if the search could not run at all.
    pub kills_by_written_input: Option<BTreeMap<usize, KilledMutants>>,
    /// The inputs that the search has added.
    pub added_inputs: Vec<AddedInput>,
    /// Python code that appends the added inputs to the list `examples`.
    pub added_examples: String,
    /// The fingerprint of the function (see [`inputs::behaviour`]). Empty for extents below [`Extent::Fingerprint`].
    pub behaviour: String,
    /// The calls of the function on its written inputs, if they have already run in the process of the search.
    pub calls: Option<Vec<Call>>,
}

/// What is known about an input that the search has added.
pub struct AddedInput {
    /// Whether the built-in input writer has guessed the input, or the search has derived it from another one.
    pub origin: Origin,
    /// The mutants that the input kills.
    pub killed: KilledMutants,
}

/// Measures the written inputs with at most `max_mutants` mutants. Depending on `extent`, it also searches for further
/// inputs and takes the fingerprint of the function.
///
/// # Errors
/// The sandboxes failed. This says nothing about the function.
pub async fn search(
    pool: &Pool,
    inputs: &GeneratedInputs,
    job: &Job<'_>,
    max_mutants: usize,
    extent: Extent,
) -> Result<SearchFindings, StageError> {
    let function = &inputs.function;
    let Some(Mutants { program, changes: mutants, has_state }) = make_mutants(function, job, max_mutants) else {
        return Ok(SearchFindings::default());
    };
    let mut runner = RoundRunner::new(pool, &function.id, job, MutantJob { program, has_state, ..Default::default() });

    let are_inputs_from_rules = inputs.generation.method.write == WriteMethod::Builtin;
    let mut search = Search::new(function, job.examples, are_inputs_from_rules, mutants.len(), extent);
    if let Some(indices) = &job.example_indices {
        search.keep_only(indices);
    }

    // The search changes the inputs in two cases: from `Extent::Survivors` on it adds some, and if the heuristics have
    // guessed them, the slow ones are dropped afterwards. In all other cases the inputs are final, so the calls can run
    // now and share their process with the search. They cannot run in that process after the search, because a mutant
    // may change the imported modules.
    let are_inputs_final = extent < Extent::Survivors && !are_inputs_from_rules;
    let calls = if are_inputs_final { runner.begin_with_calls().await? } else { None };

    run_all_rounds(&mut search, &mut runner).await?;

    // A mutant that has ended a process does not count, because it is unknown which inputs kill it.
    let measured_mutants = (0..mutants.len()).filter(|mutant| !runner.has_skipped(*mutant)).collect();

    let mut behaviour = String::new();
    if extent >= Extent::Fingerprint && runner.has_tried_an_input() {
        let probe = Probe::new(function, &search.returning_inputs());
        behaviour = take_fingerprint(function, probe, mutants.len(), &mut runner).await?;
    }
    runner.end_dialog().await;

    if !runner.has_tried_an_input() {
        return Ok(SearchFindings { calls, ..SearchFindings::default() });
    }
    Ok(SearchFindings { behaviour, calls, ..collect_findings(search, &mutants, measured_mutants) })
}

/// Returns `None` if the function is not to be measured, or if no mutants can be made of it.
fn make_mutants(function: &Function, job: &Job<'_>, max_mutants: usize) -> Option<Mutants> {
    let uses_pandas = [job.program, job.examples].iter().any(|code| python::imports_package(code, &["pandas"]));
    let max_mutants = if uses_pandas { max_mutants.min(MAX_MUTANTS_WITH_PANDAS) } else { max_mutants };
    if max_mutants == 0 || job.program.len() > MAX_PROGRAM_BYTES {
        return None;
    }

    mutants_of(job.program, &function.name, max_mutants, &mut Random::of(&function.id))
}

/// Runs rounds until the search has no further one, or the runner has given up.
async fn run_all_rounds(search: &mut Search<'_>, runner: &mut RoundRunner<'_>) -> Result<(), StageError> {
    while !runner.has_given_up() {
        let Some(round) = search.next_round() else { break };
        let result = runner.run(round).await?;
        search.end_round(runner.last_round(), result.observations, result.steps.into());
    }
    Ok(())
}

/// Calls the unchanged function on the fixed inputs of `probe`, and returns the hash of the results.
async fn take_fingerprint(
    function: &Function,
    probe: Probe,
    mutant_count: usize,
    runner: &mut RoundRunner<'_>,
) -> Result<String, StageError> {
    if probe.round.candidates.is_empty() {
        return Ok(probe.fingerprint(function, &[]));
    }

    runner.continue_without_mutants(mutant_count);
    let result = runner.run(probe.round.clone()).await?;
    Ok(probe.fingerprint(function, &result.observations))
}

/// Turns a finished search into findings. `measured_mutants` holds the positions in `mutants` of those that count, in
/// ascending order.
fn collect_findings(mut search: Search<'_>, mutants: &[Mutant], mut measured_mutants: Vec<usize>) -> SearchFindings {
    let room_for_finds = MAX_INPUTS_AFTER_SEARCH.saturating_sub(search.measured.len());
    search.finds.truncate(room_for_finds);

    // Mutants do not run on an input for which the function itself fails. If that is so for all inputs, no mutant has
    // been measured.
    let have_all_written_failed = search.measured.values().all(|observation| observation.status == CallStatus::Failed);
    if search.finds.is_empty() && have_all_written_failed {
        measured_mutants.clear();
    }

    let kills_of = |observation: &Observation| renumber_kills(observation, &measured_mutants);
    let written_kills = search.measured.iter().map(|(index, observation)| (*index, kills_of(observation)));
    let added_input = |find: &Find| AddedInput { origin: find.origin, killed: kills_of(&find.observation) };

    SearchFindings {
        mutants: measured_mutants.iter().map(|position| mutants[*position].clone()).collect(),
        kills_by_written_input: Some(written_kills.collect()),
        added_inputs: search.finds.iter().map(added_input).collect(),
        added_examples: code_that_appends(&search.finds),
        ..SearchFindings::default()
    }
}

/// An observation identifies each killed mutant by its index in the list of all mutants. This converts these indices
/// to positions in `measured_mutants`.
fn renumber_kills(observation: &Observation, measured_mutants: &[usize]) -> KilledMutants {
    let position_among_measured = |mutant: &u32| measured_mutants.binary_search(&(*mutant as usize)).ok();
    observation.killed.iter().filter_map(position_among_measured).map(|position| position as u32).collect()
}

/// Returns Python code that appends the found inputs to `examples`. The code is empty if there are none.
fn code_that_appends(finds: &[Find]) -> String {
    let lines: String = finds.iter().map(|find| find.input.line()).collect();
    if lines.is_empty() {
        return String::new();
    }

    // `examples` may be a list or a tuple, and Python can add a tuple to both.
    format!("examples += (\n{lines})\n")
}

/// Returns the indices of the job's examples that take more steps than [`inputs::affordable`] allows. Examples before
/// `first_index` are not checked. The result is empty if the steps cannot be counted.
///
/// # Errors
/// The sandboxes failed. This says nothing about the function.
pub async fn slow_calls(pool: &Pool, id: &str, job: &Job<'_>, first_index: usize) -> Result<Vec<usize>, StageError> {
    let round = inputs::affordable::round(job.program, job.examples, first_index);
    if round.candidates.is_empty() || job.program.len() > MAX_PROGRAM_BYTES {
        return Ok(Vec::new());
    }

    // The code that counts a call's steps, its measure of work, is only added to a program together with mutants. So
    // one mutant is made, although this round does not run it.
    let Some(Mutants { program, has_state, .. }) = mutants_of(job.program, job.function_name, 1, &mut Random::of(id))
    else {
        return Ok(Vec::new());
    };

    // This maps the position of each input in the round to its index in `examples`, which the round stores as `group`.
    let mut unreported: BTreeMap<usize, usize> =
        round.candidates.iter().map(|candidate| candidate.group).enumerate().collect();

    // The round reports only the inputs that stay within the budget, so the remaining ones are slow.
    let mut runner = RoundRunner::new(pool, id, job, MutantJob { program, has_state, ..Default::default() });
    let result = runner.run(round).await?;
    for observation in result.observations {
        unreported.remove(&observation.index);
    }
    runner.end_dialog().await;

    if !runner.has_tried_an_input() {
        return Ok(Vec::new());
    }
    Ok(unreported.into_values().collect())
}
