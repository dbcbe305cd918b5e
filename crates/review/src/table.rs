//! The table of a function's calls. `executions` has the rows that may become examples, and `review.fresh` those that only
//! test answers. Rows are marked, never deleted, so an index keeps its meaning and a dropped call is known.
//!
//! After the review, the written, added and generated calls run together: in one process with the mutants, and in one
//! for stability. Rewrites, blind attempts and tests all read this table. On a generator's calls, a mutant stops after
//! six kills, so `killed` may lack mutants that are easy to kill.

use std::collections::{BTreeMap, BTreeSet};

use assemble::review::imports_of_model;
use python::{
    dict_of, entries, examples_code, keyword_arguments, literals::is_literal, presentation::without_clashing_imports,
};
use records::{
    Call, Example, ExecutedFunction, Execution, Function, GeneratedInputs, Generation, Mark, Mutant, Origin, Outcome,
    review::{Additions, Opinion},
};

/// The model may add so many calls.
const MAX_ADDED: usize = 40;
/// So many of them join the prompt, because each shows a decision of the code.
const MAX_DECISIVE: usize = 10;
/// A call whose input and result are longer is not added, so that the record fits into a message.
const MAX_ADDED_BYTES: usize = 4_000;
/// The same for all fresh rows together.
const MAX_FRESH_BYTES: usize = 200_000;

/// A prompt may need a second invalid call to show a limit, and a test needs a third.
const MAX_FURTHER_INVALID: usize = 2;

/// A call that has not run yet.
#[derive(Clone, Debug)]
pub struct NewCall {
    pub(crate) arguments: Call,
    pub(crate) origin: Origin,
    pub(crate) mark: Option<Mark>,
}

/// The calls of one job.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    /// The indices of rows that the table has.
    pub(crate) rows: Vec<usize>,
    /// Further calls, which run after them.
    pub(crate) new: Vec<NewCall>,
}

impl Batch {
    /// The calls as the inputs of `function`, which is that of the table or a rewrite.
    pub(crate) fn inputs(&self, executed: &ExecutedFunction, function: &Function) -> Box<GeneratedInputs> {
        let known = self.rows.iter().map(|row| &executed.executions[*row].arguments);
        let calls: Vec<&Call> = known.chain(self.new.iter().map(|it| &it.arguments)).collect();
        let mut examples = examples_code(calls.iter().map(|call| dict_of(call)));
        if !calls.iter().all(|call| has_only_literals(call)) {
            let imports = imports_of_model(&executed.generation, &executed.function.program(), &executed.sandbox);
            examples = format!("{imports}\n{examples}");
        }
        Box::new(GeneratedInputs {
            function: function.clone(),
            examples,
            generation: Generation::default(),
            repairs_left: 0,
            wants_review: false,
            declined: None,
        })
    }

    /// Puts the measurements of the known rows into the table. Returns the results of the new calls, followed by the finds
    /// of a search. `None` unless all calls have run.
    pub(crate) fn take(
        &self,
        executed: &mut ExecutedFunction,
        mut measured: ExecutedFunction,
    ) -> Option<Vec<Execution>> {
        if measured.executions.len() < self.rows.len() + self.new.len() {
            return None;
        }
        renumber_kills(&mut measured, &mut executed.mutants);
        executed.stable = executed.stable.min(measured.stable);
        if executed.behaviour.is_empty() {
            executed.behaviour = measured.behaviour;
        }
        let mut results = measured.executions.into_iter();
        for (row, result) in self.rows.iter().zip(&mut results) {
            let row = &mut executed.executions[*row];
            *row = Execution { origin: row.origin, mark: row.mark, ..result };
        }
        let labels = self.new.iter().map(|it| (it.origin, it.mark)).chain(std::iter::repeat((Origin::Search, None)));
        let labelled = |(result, (origin, mark))| Execution { origin: Some(origin), mark, ..result };
        Some(results.zip(labels).map(labelled).collect())
    }

    /// One input that cannot be built spoils all. So a second try has only those of a model that are literals. `None` if
    /// that changes nothing.
    pub(crate) fn second_try(&self) -> Option<Self> {
        let mut new = self.new.clone();
        new.retain(|call| call.origin == Origin::Generator || has_only_literals(&call.arguments));
        (new.len() < self.new.len()).then(|| Self { rows: self.rows.clone(), new })
    }
}

pub fn has_only_literals(call: &Call) -> bool {
    call.iter().all(|(_, source)| is_literal(source))
}

/// Drops the calls that the reviewer has not kept. Returns what it adds.
pub fn apply(executed: &mut ExecutedFunction, opinion: &Opinion) -> Additions {
    drop_where(executed, |index, execution| !opinion.kept.contains(&index) || !is_intended(execution));
    let examples =
        without_clashing_imports(opinion.examples.as_deref().unwrap_or_default(), &executed.function.program());
    // The model's imports are those of the inputs.
    executed.generation.completion += &format!("\n{examples}");
    let calls = entries(&examples).into_iter().flatten().flatten().take(MAX_ADDED).collect();
    Additions { calls, invalid: opinion.invalid.clone(), narrow_generator: None }
}

/// The calls that the reviewer has added. The prompt must show the first ones.
pub fn added_calls(additions: &Additions) -> Vec<NewCall> {
    let new_call = |(at, arguments): (usize, &Call)| NewCall {
        arguments: arguments.clone(),
        origin: Origin::Model,
        mark: (at < MAX_DECISIVE).then_some(Mark::Needed),
    };
    additions.calls.iter().enumerate().map(new_call).collect()
}

/// Lets the reviewer's added calls become tests if no generator has given calls. Otherwise too few tests might be left.
pub fn release_for_tests(executed: &mut ExecutedFunction) {
    if !executed
        .executions
        .iter()
        .any(|it| it.is_in_use() && it.origin == Some(Origin::Generator) && it.mark != Some(Mark::Wide))
    {
        let added = executed.executions.iter_mut().filter(|it| it.origin != Some(Origin::Question));
        added.for_each(|it| _ = it.mark.take_if(|mark| *mark == Mark::Needed));
    }
}

/// Drops the calls that are `doomed`.
pub fn drop_where(executed: &mut ExecutedFunction, doomed: impl Fn(usize, &Execution) -> bool) {
    for (index, execution) in executed.executions.iter_mut().enumerate() {
        if doomed(index, execution) {
            execution.mark = Some(Mark::Dropped);
        }
    }
}

/// The rows that are dropped, and not merely as the repeat of one in use.
pub fn dropped(executed: &ExecutedFunction) -> impl Iterator<Item = &Execution> {
    let in_use: BTreeSet<&str> = executed.executions.iter().filter(|it| it.is_in_use()).map(|it| &*it.input).collect();
    executed.executions.iter().filter(move |it| !in_use.contains(&*it.input))
}

/// Adds rows. One that repeats a dropped call is dropped too.
pub fn append(executed: &mut ExecutedFunction, rows: impl IntoIterator<Item = Execution>) {
    let dropped: BTreeSet<String> = dropped(executed).map(|it| it.input.clone()).collect();
    for mut row in rows {
        if dropped.contains(&row.input) {
            row.mark = Some(Mark::Dropped);
        }
        if row.json_bytes() <= MAX_ADDED_BYTES {
            executed.executions.push(row);
        }
    }
}

/// Keeps the calls that only test answers, as far as they fit into a message.
pub fn set_fresh(executed: &mut ExecutedFunction, mut calls: Vec<Example>) {
    let mut bytes = 0;
    calls.retain(|call| {
        bytes += call.input.len() + call.output.as_ref().map_or(0, String::len);
        bytes <= MAX_FRESH_BYTES
    });
    executed.review.get_or_insert_default().fresh = Some(calls);
}

/// The calls that test an answer beside the examples. `None` if they have not run yet.
pub fn fresh(executed: &ExecutedFunction) -> Option<Vec<Example>> {
    let dropped: BTreeSet<String> = dropped(executed).map(|it| keyword_arguments(&it.arguments)).collect();
    let all = executed.review.as_ref()?.fresh.as_ref()?;
    Some(all.iter().filter(|call| !dropped.contains(&call.input)).cloned().collect())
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
}

/// Adds the reviewer's calls. Then drops repeated calls, crashes, and invalid calls beyond a few, and counts what the
/// review has changed. `invalid` has the calls that the reviewer has called so.
pub fn add_reviewed(executed: &mut ExecutedFunction, added: Vec<Execution>, invalid: &[usize]) {
    let first_added = executed.executions.len();
    append(executed, added);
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
    review.added_calls += added.iter().filter(|it| it.is_in_use()).count() as u32;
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
