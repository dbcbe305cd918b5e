//! Prepares the writer's fix of a bug for its trial, and decides in the end between the mended function and its
//! original.
//!
//! A *witness* is a call that shows the bug. Before the fix runs, the witnesses are the calls that the writer has
//! named. Afterwards, they are the calls whose results the fix has changed.

use assemble::{Assembler, Task, assemble};
use extraction::CanonicalFunction;
use python::AllowedImports;
use records::{ExecutedFunction, Function, GeneratedInputs, Origin, review::Fix};

use crate::{
    batch::{CallBatch, NewCall},
    calls,
    derive::Collect,
    rewrite,
};

/// The writer may name this many calls that show a bug.
const MAX_NAMED: usize = 6;

/// Stores a fix, which runs after the original's last step. Its witnesses are the calls that the writer has named, and
/// those that the reviewer was just asked to judge.
pub fn store_proposed_fix(executed: &mut ExecutedFunction, fix: Fix) {
    let review = executed.review.get_or_insert_default();
    let named = fix.examples.as_deref().and_then(python::entries).unwrap_or_default();
    let listed = review.listed.iter().map(|&index| executed.executions[index].arguments.clone());

    review.witnesses = named.into_iter().flatten().take(MAX_NAMED).chain(listed).collect();
    review.proposed_mending = Some(fix.program);
}

/// Returns the mended function with the calls on which it is tried, or why the fix cannot be used.
pub fn inputs_for_fix(
    executed: &ExecutedFunction,
    proposed_fix: &str,
    collect: Collect,
) -> Result<Box<GeneratedInputs>, String> {
    if inputs::calls::may_lack_tests(&executed.function) {
        return Err(
            "the project has more tests of the function than its record holds, and the fix may break one".into()
        );
    }
    let mended = mended_function(executed, proposed_fix, collect)?;

    let witnesses = executed.review.iter().flat_map(|review| &review.witnesses);
    let new = witnesses.map(|call| NewCall { arguments: call.clone(), origin: Origin::Model, mark: None }).collect();
    let inputs = CallBatch { known: calls_to_repeat(executed), new }.inputs(executed, &mended);

    Ok(Box::new(GeneratedInputs { generation: executed.generation.clone(), wants_review: true, ..*inputs }))
}

/// Reads the function in a fix. It must differ from the original, and pass the checks of the collector.
fn mended_function(executed: &ExecutedFunction, proposed_fix: &str, collect: Collect) -> Result<Function, String> {
    let original = &executed.function;
    let mut mended = match rewrite::function_of(proposed_fix, executed) {
        Ok(function) => function,
        // The writer may have left out the helpers that it has not changed.
        Err(_) => rewrite::function_of(&format!("{}\n{proposed_fix}", original.context), executed)?,
    };

    let program = mended.program();
    let fingerprint = |program: &str| CanonicalFunction::of_program(program).map(|function| function.fingerprint());
    if fingerprint(&program) == fingerprint(&original.program()) {
        return Err("it is the same function".into());
    }

    // `function_of` has checked the imports, so the collector is told to allow all that the program has.
    let is_broad = true;
    let unusual_imports = rewrite::forbidden_imports(&program, &AllowedImports::new(&[], is_broad));
    collect(&program, &mended.name, &unusual_imports).map_err(|(reason, problem)| format!("{reason}: {problem}"))?;

    if let Some(lineage) = &mut mended.lineage {
        lineage.is_mended = true;
    }
    Ok(mended)
}

/// Returns the indices of the original's calls on which a fix is tried. These are the calls that people and models
/// wrote.
fn calls_to_repeat(executed: &ExecutedFunction) -> Vec<usize> {
    let is_automatic = |&index: &usize| {
        matches!(executed.executions[index].origin, Some(Origin::Generator | Origin::Rules | Origin::Search))
    };
    let (automatic, written): (Vec<usize>, Vec<usize>) = executed.used_indices().into_iter().partition(is_automatic);
    // The built-in writer may have written all inputs.
    let mut indices = if written.is_empty() { automatic } else { written };

    // The project's tests count even if the reviewer has dropped their calls.
    for (index, call) in executed.executions.iter().enumerate() {
        if !call.is_in_use() && call.origin.is_some_and(Origin::is_test) {
            indices.push(index);
        }
    }

    // A call that was too slow to run has no recorded arguments, so it cannot be repeated.
    indices.retain(|&index| !executed.executions[index].input.is_empty());
    indices
}

/// Returns the mended function if it has passed its review and gives samples, and otherwise its original.
pub fn mended_or_original(mut mended: ExecutedFunction, assembler: &Assembler) -> ExecutedFunction {
    if let Err(problem) = check_mended(&mended, assembler) {
        return mended.unmended(problem);
    }

    // The original of a collected function stays in the record. If a model wrote the function, the version with the
    // bug is not needed, and is removed.
    let is_derived = mended.function.lineage.is_some();
    if is_derived {
        mended.original = None;
    }
    mended
}

fn check_mended(mended: &ExecutedFunction, assembler: &Assembler) -> Result<(), String> {
    // `assemble` falls back on the original if a mended function gives no sample, so the original is removed here.
    // `lacks_verdict` is cleared because a missing review gets its own message below.
    let on_its_own = ExecutedFunction { original: None, lacks_verdict: false, ..mended.clone() };
    // Deductions and abductions need no fix, so only an induction makes up for changing real code.
    let tasks = vec![Task::Induction];
    if let Err(rejection) = assemble(on_its_own, &assembler.for_tasks(tasks)) {
        return Err(format!("{}: {}", rejection.reason, rejection.detail));
    }

    if mended.review.is_none() {
        return Err("it has no usable review".into());
    }
    if !keeps_a_witness(mended) {
        return Err("it changes only calls that its review has dropped".into());
    }
    Ok(())
}

/// Whether a call whose result the fix has changed is still in use after the review of the mended function.
fn keeps_a_witness(mended: &ExecutedFunction) -> bool {
    let review_of_original = mended.original.as_ref().and_then(|original| original.review.as_ref());
    let witnesses = review_of_original.map(|review| review.witnesses.as_slice()).unwrap_or_default();

    calls::in_use(mended).any(|call| witnesses.contains(&call.arguments))
}
