//! Decides which calls stay, and adds further ones to a record. Calls are marked, never deleted, so an index keeps its
//! meaning.

use std::collections::{BTreeMap, BTreeSet};

use inputs::search::Extent;
use python::{
    dict_of, entries, examples_code,
    literals::{Literal, is_literal},
    presentation::allowed_imports_in,
};
use records::{
    Call, ExecutedFunction, Execution, Function, GeneratedInputs, Mark, Mutant, Origin, Outcome, RunMode,
    review::Opinion,
};

use crate::step::Job;

/// The model may add so many calls.
const MAX_ADDED: usize = 40;
/// So many of them join the prompt, because each shows a decision of the code.
const MAX_DECISIVE: usize = 10;
/// A call whose input and result are longer is not added, so that the record fits into a message.
const MAX_ADDED_BYTES: usize = 4_000;

/// A prompt may need a second invalid call to show a limit, and a test needs a third.
const MAX_FURTHER_INVALID: usize = 2;

/// A call that has not run yet.
#[derive(Clone, Debug)]
pub struct NewCall {
    pub(crate) arguments: Call,
    pub(crate) origin: Origin,
    pub(crate) mark: Option<Mark>,
}

/// Drops the calls that the reviewer has not kept. Returns those that it adds.
pub fn apply(executed: &mut ExecutedFunction, opinion: &Opinion) -> Vec<NewCall> {
    drop_where(executed, |index, execution| !opinion.kept.contains(&index) || !is_intended(execution));
    let examples = opinion.examples.as_deref().unwrap_or_default();
    // The model's imports are those of the inputs.
    executed.generation.completion += &format!("\n{examples}");
    let added = entries(examples).into_iter().flatten().flatten().take(MAX_ADDED);
    let mark = |at: usize| (at < MAX_DECISIVE).then_some(Mark::Needed);
    added.enumerate().map(|(at, arguments)| NewCall { arguments, origin: Origin::Model, mark: mark(at) }).collect()
}

/// Lets the reviewer's added calls become tests if no generator has given calls. Otherwise too few tests might be left.
pub fn release_for_tests(executed: &mut ExecutedFunction) {
    if !executed.executions.iter().any(|it| it.is_in_use() && it.origin == Some(Origin::Generator)) {
        executed.executions.iter_mut().for_each(|it| _ = it.mark.take_if(|mark| *mark == Mark::Needed));
    }
}

/// One input that cannot be built spoils all, so the second try has only those of a model that are literals. There
/// is no third.
pub fn second_try(mut added: Vec<NewCall>) -> Vec<NewCall> {
    let before = added.len();
    added.retain(|call| call.origin == Origin::Generator || has_only_literals(&call.arguments));
    if added.len() == before { Vec::new() } else { added }
}

fn has_only_literals(call: &Call) -> bool {
    call.iter().all(|(_, source)| is_literal(source))
}

/// The job that runs the function on those `added` calls that have not run yet. `None` if there are none.
pub fn job(executed: &ExecutedFunction, added: &[NewCall], mode: RunMode) -> Option<Job> {
    let first = executed.executions.len();
    let (places, mut seen) = (places(executed, added), BTreeSet::new());
    let new = added.iter().zip(places).filter(|(_, place)| *place >= first && seen.insert(*place));
    let new: Vec<&Call> = new.map(|(it, _)| &it.arguments).collect();
    (!new.is_empty()).then(|| Job::Measure(Box::new(executed.function.clone()), code(executed, new.into_iter()), mode))
}

/// Where the result of each `added` call is, in a list of the record's executions and then those of [`job`].
fn places(executed: &ExecutedFunction, added: &[NewCall]) -> Vec<usize> {
    let mut known: BTreeMap<Call, usize> = executed.executions.iter().map(|it| it.arguments.clone()).zip(0..).collect();
    let mut next = executed.executions.len();
    let place = |NewCall { arguments, origin, .. }: &NewCall| {
        let mut call = arguments.clone();
        // The record and generators write a literal as `repr` does.
        for (_, source) in call.iter_mut().filter(|_| *origin != Origin::Generator) {
            Literal::parse(source).into_iter().for_each(|literal| *source = literal.source());
        }
        let place = *known.entry(call).or_insert(next);
        next += usize::from(place == next);
        place
    };
    added.iter().map(place).collect()
}

/// The job that runs a rewrite on the calls in use, from the index `first` on.
pub fn job_for_rewrite(executed: &ExecutedFunction, rewrite: &Function, first: usize) -> Job {
    Job::Measure(Box::new(rewrite.clone()), code(executed, in_use(&executed.executions[first..])), RunMode::Measured)
}

/// The job that runs the function on the calls in use, and searches for inputs that kill the surviving mutants.
pub fn search(executed: &ExecutedFunction) -> Job {
    let (function, generation, examples) =
        (executed.function.clone(), executed.generation.clone(), code(executed, in_use(&executed.executions)));
    let inputs =
        GeneratedInputs { function, examples, generation, repairs_left: 0, wants_review: false, declined: None };
    Job::Execute(Box::new(inputs), Extent::Survivors)
}

/// Takes the finds from the result of [`search`].
pub fn add_finds(executed: &mut ExecutedFunction, mut searched: Box<ExecutedFunction>) {
    searched.executions.drain(..executed.used_indices().len().min(searched.executions.len()));
    searched.executions.iter_mut().for_each(|it| it.origin = Some(Origin::Search));
    executed.generation.method.mutated |= !searched.executions.is_empty();
    append(executed, *searched);
}

/// Drops the calls in use that are `doomed`.
pub fn drop_where(executed: &mut ExecutedFunction, doomed: impl Fn(usize, &Execution) -> bool) {
    for (index, execution) in executed.executions.iter_mut().enumerate() {
        if doomed(index, execution) {
            execution.mark = Some(Mark::Dropped);
        }
    }
}

fn in_use(executions: &[Execution]) -> impl Iterator<Item = &Call> + Clone {
    executions.iter().filter(|it| it.is_in_use()).map(|it| &it.arguments)
}

fn code<'a>(executed: &ExecutedFunction, calls: impl Iterator<Item = &'a Call> + Clone) -> String {
    let are_literals = calls.clone().all(has_only_literals);
    let imports = if are_literals { String::new() } else { allowed_imports_in(&executed.generation.completion) };
    format!("{imports}\n{}", examples_code(calls.map(|call| dict_of(call))))
}

/// An execution for each `added` call, with its origin and mark. `measured` is the result of [`job`]. `None` unless all
/// calls have run.
pub fn results(
    executed: &ExecutedFunction,
    added: &[NewCall],
    measured: Option<Box<ExecutedFunction>>,
) -> Option<ExecutedFunction> {
    let mut measured =
        measured.map_or_else(|| ExecutedFunction { executions: Vec::new(), ..executed.clone() }, |it| *it);
    renumber_kills(&mut measured, &mut executed.mutants.clone());
    let all: Vec<&Execution> = executed.executions.iter().chain(&measured.executions).collect();
    let execution = |(place, new): (usize, &NewCall)| {
        Some(Execution { origin: Some(new.origin), mark: new.mark, ..(*all.get(place)?).clone() })
    };
    let executions = places(executed, added).into_iter().zip(added).map(execution).collect::<Option<_>>()?;
    Some(ExecutedFunction { executions, ..measured })
}

/// Adds the calls of a later measurement to the record.
pub fn append(executed: &mut ExecutedFunction, mut measured: ExecutedFunction) {
    renumber_kills(&mut measured, &mut executed.mutants);
    executed.stable = executed.stable.min(measured.stable);
    executed.executions.extend(measured.executions.into_iter().filter(fits));
}

/// Changes the indices of killed mutants to those of the list `known`. The lists differ if a mutant has ended a process.
pub fn renumber_kills(measured: &mut ExecutedFunction, known: &mut Option<Vec<Mutant>>) {
    if known.as_ref().is_none_or(Vec::is_empty) {
        known.clone_from(&measured.mutants);
    }
    if let (Some(own), Some(known)) = (&measured.mutants, &*known)
        && own != known
    {
        let index = |at: &u32| known.iter().position(|it| Some(it) == own.get(*at as usize)).map(|it| it as u32);
        measured.executions.iter_mut().for_each(|it| it.killed = it.killed.iter().filter_map(index).collect());
    }
    measured.mutants.clone_from(known);
}

fn fits(execution: &Execution) -> bool {
    serde_json::to_vec(execution).is_ok_and(|json| json.len() <= MAX_ADDED_BYTES)
}

/// Drops repeated calls, crashes, and invalid calls beyond a few. Then counts what the review has changed. `invalid` has
/// the calls that the reviewer has called so.
pub fn thin_out(executed: &mut ExecutedFunction, invalid: &[usize], first_added: usize) {
    let (mut invalid_calls, mut inputs) = (InvalidCalls::default(), BTreeSet::new());
    let needed = executed.executions.iter().filter(|it| it.mark == Some(Mark::Needed));
    let needed: BTreeSet<String> = needed.map(|it| it.input.clone()).collect();
    for (index, execution) in executed.executions.iter_mut().enumerate().filter(|(_, it)| it.is_in_use()) {
        let is_invalid = matches!(execution.outcome, Outcome::Error(_)) || invalid.contains(&index);
        if !inputs.contains(&execution.input)
            && is_intended(execution)
            && (!is_invalid || invalid_calls.admits(execution))
        {
            inputs.insert(execution.input.clone());
            execution.mark = needed.contains(&execution.input).then_some(Mark::Needed).or(execution.mark);
        } else {
            execution.mark = Some(Mark::Dropped);
        }
    }
    let (written, added) = executed.executions.split_at(first_added);
    let review = executed.review.get_or_insert_default();
    review.dropped_calls = written.iter().filter(|it| !it.is_in_use()).count() as u32;
    review.added_calls = added.iter().filter(|it| it.is_in_use()).count() as u32;
}

/// Whether the call returns, or raises an exception on purpose.
pub fn is_intended(execution: &Execution) -> bool {
    match &execution.outcome {
        Outcome::Return(_) => true,
        Outcome::Error(error) => error.explicit,
        Outcome::Limit(_) => false,
    }
}

/// Keeps invalid calls few: one to show each way through the function, and some more for each kind of result.
#[derive(Default)]
struct InvalidCalls {
    paths: BTreeSet<(Option<Vec<u32>>, Vec<u32>)>,
    further: BTreeMap<String, usize>,
}

impl InvalidCalls {
    fn admits(&mut self, execution: &Execution) -> bool {
        let result = match &execution.outcome {
            Outcome::Error(error) => error.class.clone(),
            other => format!("{other:?}"),
        };
        self.paths.insert((execution.lines.clone(), execution.context_lines.clone()))
            || *self.further.entry(result).and_modify(|count| *count += 1).or_insert(1) <= MAX_FURTHER_INVALID
    }
}
