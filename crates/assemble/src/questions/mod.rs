//! Makes the questions about a function: its deductions and abductions.
//!
//! 1. `choice` ranks the calls that can be asked about. It leaves out those that [`lazy`] answers or `copying`
//!    win, those that `by_hand` finds too hard, and those that `depth` finds too easy.
//! 2. During a run, the sandbox tries the best calls, which [`to_check`] lists. Their executions store the result.
//! 3. Each rendering asks about the next call that has passed. `masking` hides the names in it.
//!
//! A question always shows the function's own code, never its rewrite, because an abduction's answer runs on `code`.

mod by_hand;
mod choice;
mod copying;
mod depth;
pub mod lazy;
mod masking;
mod rearranged;
mod reshaped;

use basics::random::Random;
use records::{Example, ExecutedFunction, QuestionChecks, Sample, reason::Reason};

pub(crate) use self::choice::Choice;
use self::masking::Masked;
use crate::{
    assembler::Assembler,
    candidate::SampleCandidate,
    filters::{FailedCheck, applies_to_questions},
    finish::{SampleDesign, finish},
    program_samples::{sample_id, unfinished_sample, with_candidate},
    readable::make_readable,
    render,
    settings::Task,
};

/// The sandbox tries at least this many calls for each task, so that `assemble` can later make more renderings.
const MIN_CHECKED_CALLS: usize = 16;

/// The key in `provenance` that marks an abduction on which no lazy call was tried, because the user has
/// switched the filters off.
const UNCHECKED: &str = "unchecked";

/// The calls that a function's questions may ask about, for the sandbox to try.
#[derive(Clone, Debug)]
pub struct QuestionsToCheck {
    /// The name of the function in both programs.
    pub function_name: String,
    /// The program on which answers run.
    pub code: String,
    /// The program as a prompt shows it.
    pub shown_code: String,
    /// The calls, each with the task that would ask about it.
    pub calls: Vec<(Task, Example)>,
}

/// Makes the questions of a record whose dropped calls have been removed.
pub(crate) fn samples(mut executed: ExecutedFunction, assembler: &Assembler) -> Result<Vec<Sample>, FailedCheck> {
    let imports = if assembler.is_strict() { make_readable(&mut executed) } else { String::new() };

    with_candidate(&executed, &imports, assembler, applies_to_questions, |candidate, skipped| {
        let choice = Choice::new(candidate, assembler, skipped);
        let masked = Masked::of(candidate, &assembler.settings);
        let examples = masked.examples(candidate);
        let shown = SampleCandidate::new(candidate.executed, &masked.program, &examples);

        let mut samples = Vec::new();
        let mut failure = None;
        for task in assembler.question_tasks() {
            let written = choice.askable(task).and_then(|calls| write_all(task, &calls, &shown, assembler));
            match written {
                Ok(of_task) => samples.extend(of_task),
                Err(failed) => failure = failure.or(Some(failed)),
            }
        }

        for sample in &mut samples {
            masked.note_in(sample, candidate.program);
        }
        failure.filter(|_| samples.is_empty()).map_or(Ok(samples), Err)
    })
}

/// Writes one sample for each rendering, as far as there are `calls`.
fn write_all(
    task: Task,
    calls: &[usize],
    candidate: &SampleCandidate,
    assembler: &Assembler,
) -> Result<Vec<Sample>, FailedCheck> {
    let SampleCandidate { executed, program, examples, .. } = candidate;
    let Assembler { settings, wording, seed, .. } = assembler;

    let mut samples = Vec::new();
    for (rendering, &asked) in (0..settings.renderings).zip(calls) {
        let id = sample_id(&executed.function.id, task, rendering, settings);
        let rendered = render::question(task, program, &examples[asked], wording, &mut Random::new(*seed, &id));
        let unfinished = unfinished_sample(id, task, rendered, candidate, *seed);

        let mut sample = finish(unfinished, candidate, SampleDesign::showing(vec![asked], candidate), settings)?;
        note_call(&mut sample, task, candidate, asked);
        samples.push(sample);
    }
    Ok(samples)
}

/// Adds to a question what is known about its call.
pub(crate) fn note_call(sample: &mut Sample, task: Task, candidate: &SampleCandidate, asked: usize) {
    let call = &candidate.executed.executions[candidate.examples[asked].index];
    sample.measures.steps = call.steps;
    if task == Task::Abduction && call.questions.beats_lazy_calls.is_none() {
        sample.provenance.insert(UNCHECKED.to_owned(), "lazy calls".into());
    }
}

/// Whether the sample is an abduction on which no sandbox has tried the lazy calls.
pub fn is_unchecked(sample: &Sample) -> bool {
    sample.provenance.contains_key(UNCHECKED)
}

/// Returns the calls that the sandbox has to try, and the index of each one's execution. Returns `None` if there are none.
pub fn to_check(executed: &ExecutedFunction, assembler: &Assembler) -> Option<(QuestionsToCheck, Vec<usize>)> {
    let fault = executed.review.as_ref().and_then(|review| review.fault.as_ref());
    let is_rejected = fault.is_some_and(|fault| assembler.rejects_questions_for(fault.reason));
    if !assembler.asks_questions() || is_rejected || executed.variants.is_some() {
        return None;
    }

    let indices_in_record = executed.used_indices();
    let mut in_use = executed.clone().in_use();
    let imports = make_readable(&mut in_use);
    let count = MIN_CHECKED_CALLS.max(3 * assembler.settings.renderings as usize);

    let listed = with_candidate(&in_use, &imports, assembler, applies_to_questions, |candidate, skipped| {
        let SampleCandidate { program, examples, .. } = candidate;
        let choice = Choice::new(candidate, assembler, skipped);

        let mut calls = Vec::new();
        let mut indices = Vec::new();
        for task in assembler.question_tasks() {
            for example in choice.to_check(task, count).into_iter().map(|index| &examples[index]) {
                calls.push((task, example.to_record()));
                indices.push(indices_in_record[example.index]);
            }
        }

        let function_name = program.function_name.clone();
        let shown_code = program.answer.clone();
        Ok((QuestionsToCheck { function_name, code: program.source.clone(), shown_code, calls }, indices))
    });
    listed.ok().filter(|(questions, _)| !questions.calls.is_empty())
}

/// Stores whether a call has passed the sandbox's check for a task.
pub fn store_check(checks: &mut QuestionChecks, task: Task, has_passed: bool) {
    match task {
        Task::Deduction => checks.is_rebuilt = Some(has_passed),
        Task::Abduction => checks.beats_lazy_calls = Some(has_passed),
        Task::Induction => {}
    }
}

fn no_question(detail: String) -> FailedCheck {
    FailedCheck { reason: Reason::NoQuestion, detail }
}
