//! Adds calls to the record of a function, and drops calls from it.
//!
//! A record has two lists of calls. `executions` has those that may become examples. `review.fresh` has the fresh
//! calls, which only test the programs that a model writes during the review. A call is never deleted from
//! `executions`, but only marked as dropped. So an index keeps its meaning, and a dropped call is recognized if it
//! comes again. The other calls are in use. A call's *mark* says how a sample uses it, for example as a shown example
//! or as a test.
//!
//! Once six calls of a generator have killed a mutant, that mutant is not run again. So a call's list `killed` may lack
//! mutants that are easy to kill.

use std::collections::{BTreeMap, BTreeSet};

use presentation::without_clashing_imports;
use python::{entries, keyword_arguments};
use records::{Call, Example, ExecutedFunction, Execution, Mark, Origin, Outcome, review::Additions};

use crate::batch::NewCall;

/// At most this many of the writer's further calls are used. They are written to reveal rules such as how ties are
/// broken, so they are marked to appear in the prompt.
const MAX_ADDED: usize = 10;

/// A call that takes more bytes of JSON is not added, so that the record fits into a message.
const MAX_ADDED_BYTES: usize = 4_000;

/// All fresh calls together may have this many bytes, so that the record fits into a message.
const MAX_FRESH_BYTES: usize = 200_000;

/// A call is invalid if it raises an exception. The first invalid call on each code path
/// stays. Beyond those, this many more stay for each class of exception: a prompt may need a second invalid call to show a limit,
/// and a test needs a third.
const MAX_FURTHER_INVALID: usize = 2;

/// The lines that a call has run. Two calls with the same path have taken the same way through the program.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct CodePath {
    lines: Option<Vec<u32>>,
    context_lines: Vec<u32>,
}

impl CodePath {
    pub fn of(call: &Execution) -> Self {
        Self { lines: call.lines.clone(), context_lines: call.context_lines.clone() }
    }
}

/// Whether the call returns, or raises an exception on purpose. Any other call has crashed or hit a limit.
pub fn has_intended_outcome(call: &Execution) -> bool {
    match &call.outcome {
        Outcome::Return(_) => true,
        Outcome::Error(error) => error.explicit,
        Outcome::Limit(_) => false,
    }
}

/// Returns the `repr` of the value that the call has returned, if it has.
pub fn returned_value(call: &Execution) -> Option<&str> {
    match &call.outcome {
        Outcome::Return(repr) => Some(repr),
        Outcome::Error(_) | Outcome::Limit(_) => None,
    }
}

/// Returns the calls that are not dropped.
pub fn in_use(executed: &ExecutedFunction) -> impl Iterator<Item = &Execution> {
    executed.executions.iter().filter(|call| call.is_in_use())
}

/// Returns the dropped calls, except for those that repeat a call which is still in use.
pub fn dropped(executed: &ExecutedFunction) -> impl Iterator<Item = &Execution> {
    let inputs_in_use: BTreeSet<&str> = in_use(executed).map(|call| call.input.as_str()).collect();
    executed.executions.iter().filter(move |call| !inputs_in_use.contains(call.input.as_str()))
}

/// Marks calls as dropped. `should_drop` gets each call with its index.
pub fn drop_where(executed: &mut ExecutedFunction, should_drop: impl Fn(usize, &Execution) -> bool) {
    for (index, call) in executed.executions.iter_mut().enumerate() {
        if should_drop(index, call) {
            call.mark = Some(Mark::Dropped);
        }
    }
}

/// Adds calls to the record, unless they are too large. A call that repeats a dropped one is dropped too.
pub fn append(executed: &mut ExecutedFunction, new_calls: impl IntoIterator<Item = Execution>) {
    let dropped_inputs: BTreeSet<String> = dropped(executed).map(|call| call.input.clone()).collect();

    for mut call in new_calls {
        if dropped_inputs.contains(&call.input) {
            call.mark = Some(Mark::Dropped);
        }
        if call.json_bytes() <= MAX_ADDED_BYTES {
            executed.executions.push(call);
        }
    }
}

/// Adds the calls that a search has found, and notes in the record that the search has contributed.
pub fn append_finds(executed: &mut ExecutedFunction, finds: Vec<Execution>) {
    executed.generation.method.mutated |= !finds.is_empty();
    append(executed, finds);
}

/// Reads the further calls in the code of the writer.
pub fn read_additions(executed: &mut ExecutedFunction, examples: &str) -> Additions {
    let added_code = without_clashing_imports(examples, &executed.function.program());
    // The imports for all inputs are read from `completion`, so this code must be there too.
    executed.generation.completion += &format!("\n{added_code}");

    let readable_entries = entries(&added_code).unwrap_or_default().into_iter().flatten();
    Additions { calls: readable_entries.take(MAX_ADDED).collect(), narrow_generator: None }
}

/// Returns the calls that the writer has added. They are marked, so that the prompt shows them.
pub fn added_calls(additions: &Additions) -> Vec<NewCall> {
    let to_new_call =
        |arguments: &Call| NewCall { arguments: arguments.clone(), origin: Origin::Model, mark: Some(Mark::Needed) };
    additions.calls.iter().map(to_new_call).collect()
}

/// Adds the results of the further calls to the record, drops the calls that are not needed, and counts the changes.
pub fn add_reviewed(executed: &mut ExecutedFunction, added: Vec<Execution>) {
    let first_added = executed.executions.len();
    append(executed, added);
    drop_surplus_calls(executed);

    let (earlier_calls, added_calls) = executed.executions.split_at(first_added);
    let review = executed.review.get_or_insert_default();
    review.dropped_calls = earlier_calls.iter().filter(|call| !call.is_in_use()).count() as u32;
    review.added_calls += added_calls.iter().filter(|call| call.is_in_use()).count() as u32;
}

/// Drops repeated calls, crashes, and all invalid calls beyond a few.
fn drop_surplus_calls(executed: &mut ExecutedFunction) {
    let needed_calls = executed.executions.iter().filter(|call| call.mark == Some(Mark::Needed));
    let needed_inputs: BTreeSet<String> = needed_calls.map(|call| call.input.clone()).collect();
    let mut kept_inputs = BTreeSet::new();
    let mut quota = InvalidCallQuota::default();

    for call in &mut executed.executions {
        if !call.is_in_use() {
            continue;
        }
        if kept_inputs.contains(&call.input) || !has_intended_outcome(call) {
            call.mark = Some(Mark::Dropped);
            continue;
        }
        if let Outcome::Error(error) = &call.outcome
            && !quota.try_admit(call, &error.class)
        {
            call.mark = Some(Mark::Dropped);
            continue;
        }

        kept_inputs.insert(call.input.clone());
        // A needed call may be dropped as a repeat of this one, which then has to be shown in its place.
        if needed_inputs.contains(&call.input) {
            call.mark = Some(Mark::Needed);
        }
    }
}

/// Keeps invalid calls few: one for each path through the function, and some more for each class of exception.
#[derive(Default)]
struct InvalidCallQuota {
    known_paths: BTreeSet<CodePath>,
    /// For each class, how many calls have raised it on a known path.
    repeats_by_class: BTreeMap<String, usize>,
}

impl InvalidCallQuota {
    /// Counts an invalid call, and returns whether it may stay.
    fn try_admit(&mut self, call: &Execution, class: &str) -> bool {
        let has_new_path = self.known_paths.insert(CodePath::of(call));
        if has_new_path {
            return true;
        }

        let repeats = self.repeats_by_class.entry(class.to_owned()).or_default();
        *repeats += 1;
        *repeats <= MAX_FURTHER_INVALID
    }
}

/// If no generator has given ordinary calls, lets the further calls become tests. If the prompt had to show
/// them all, too few tests might be left. The calls that the blind reader, a model that sees only the prompt, has
/// asked about must still be shown, and so must the contrasts.
pub fn free_added_calls_for_tests(executed: &mut ExecutedFunction) {
    let has_generated_tests =
        in_use(executed).any(|call| call.origin == Some(Origin::Generator) && call.mark != Some(Mark::Wide));
    if has_generated_tests {
        return;
    }

    for call in &mut executed.executions {
        if call.mark == Some(Mark::Needed) && !matches!(call.origin, Some(Origin::Question | Origin::Search)) {
            call.mark = None;
        }
    }
}

/// Stores as many of the first fresh calls as fit into a message.
pub fn store_fresh_calls(executed: &mut ExecutedFunction, calls: Vec<Example>) {
    let mut stored = Vec::new();
    let mut total_bytes = 0;
    for call in calls {
        total_bytes += call.input.len() + call.output.as_ref().map_or(0, String::len);
        if total_bytes > MAX_FRESH_BYTES {
            break;
        }
        stored.push(call);
    }

    executed.review.get_or_insert_default().fresh = Some(stored);
}

/// Returns the fresh calls, without those that repeat a dropped call. Returns `None` if they have not been made yet.
pub fn fresh_calls(executed: &ExecutedFunction) -> Option<Vec<Example>> {
    let fresh = executed.review.as_ref()?.fresh.as_ref()?;
    let dropped_inputs: BTreeSet<String> = dropped(executed).map(|call| keyword_arguments(&call.arguments)).collect();

    Some(fresh.iter().filter(|call| !dropped_inputs.contains(&call.input)).cloned().collect())
}
