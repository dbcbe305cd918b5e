//! Takes a function in which the reviewer has mended an accident.
//!
//! The original returns if the mended function gives no sample. Otherwise that of a collected function stays in the
//! record. Nobody needs that of a derived one.

use assemble::{Assembler, assemble};
use python::AllowedImports;
use records::{Call, ExecutedFunction, Execution, GeneratedInputs, Origin, reason::Reason, review::Opinion};

use crate::{
    derive::Collect,
    rewrite,
    table::{Batch, NewCall},
};

/// The reviewer may name so many calls that show a bug.
const MAX_NAMED: usize = 6;

/// Stores the reviewer's fix, if the function may be mended. The fix runs after the original's last step.
pub fn note_proposal(executed: &mut ExecutedFunction, opinion: &Opinion) {
    let is_buggy = opinion.fault.as_ref().is_some_and(|fault| fault.reason == Reason::Buggy);
    if is_buggy && opinion.rewrite.is_some() && executed.function.may_be_mended() {
        let witnesses = witnesses(executed, opinion);
        let review = executed.review.get_or_insert_default();
        review.proposed_mending.clone_from(&opinion.rewrite);
        review.witnesses = witnesses;
    }
}

/// The calls that may show a bug, besides the written ones: those that the reviewer names, or was just asked about.
fn witnesses(executed: &ExecutedFunction, opinion: &Opinion) -> Vec<Call> {
    let named = opinion.examples.as_deref().and_then(python::entries).into_iter().flatten().flatten().take(MAX_NAMED);
    let listed = executed.review.iter().flat_map(|review| &review.listed);
    named.chain(listed.map(|row| executed.executions[*row].arguments.clone())).collect()
}

/// The mended function with the calls that people and models have chosen for it, or why it cannot be used.
pub fn inputs_of(
    executed: &ExecutedFunction,
    proposal: &str,
    collect: Collect,
) -> Result<Box<GeneratedInputs>, String> {
    if inputs::calls::may_lack_tests(&executed.function) {
        return Err(
            "the project has more tests of the function than its record holds, and the fix may break one".into()
        );
    }

    let with_helpers = |_| rewrite::function_of(&format!("{}\n{proposal}", executed.function.context), executed);
    let mut function = rewrite::function_of(proposal, executed).or_else(with_helpers)?;
    let program = function.program();
    let fingerprint =
        |program: &str| python::CanonicalFunction::of_program(program).map(|function| function.fingerprint());
    if fingerprint(&program) == fingerprint(&executed.function.program()) {
        return Err("it is the same function".into());
    }
    let imports = rewrite::modules_of(&program, &AllowedImports::new(&[], true));
    collect(&program, &function.name, &imports).map_err(|(reason, problem)| format!("{reason}: {problem}"))?;
    function.lineage.iter_mut().for_each(|lineage| lineage.is_mended = true);
    let (mut rows, generated): (Vec<usize>, Vec<usize>) =
        executed.used_indices().into_iter().partition(|row| executed.executions[*row].origin < Some(Origin::Generator));
    // Rules may have written all inputs.
    if rows.is_empty() {
        rows = generated;
    }
    // The project's tests count even if the reviewer has dropped their calls.
    let is_dropped_test = |call: &Execution| !call.is_in_use() && call.origin.is_some_and(Origin::is_test);
    rows.extend((0..executed.executions.len()).filter(|row| is_dropped_test(&executed.executions[*row])));
    // A call that was too slow to run has no arguments.
    rows.retain(|row| !executed.executions[*row].input.is_empty());
    let witnesses = executed.review.iter().flat_map(|review| &review.witnesses);
    let new = witnesses.map(|call| NewCall { arguments: call.clone(), origin: Origin::Model, mark: None }).collect();
    let inputs = Batch { rows, new }.inputs(executed, &function);
    Ok(Box::new(GeneratedInputs { generation: executed.generation.clone(), wants_review: true, ..*inputs }))
}

/// The outcome of a mended function: itself if it has passed its review and gives samples, and otherwise its original.
pub fn outcome(executed: ExecutedFunction, assembler: &Assembler) -> ExecutedFunction {
    let samples = assemble(ExecutedFunction { original: None, lacks_verdict: false, ..executed.clone() }, assembler);
    match (samples, &executed.review) {
        (Err(rejection), _) => executed.unmended(format!("{}: {}", rejection.reason, rejection.detail)),
        (Ok(_), None) => executed.unmended("it has no usable review".into()),
        (Ok(_), Some(_)) if !has_valid_witness(&executed) => {
            executed.unmended("it changes only calls that its review has dropped".into())
        }
        (Ok(_), Some(_)) if executed.function.lineage.is_some() => ExecutedFunction { original: None, ..executed },
        (Ok(_), Some(_)) => executed,
    }
}

/// A fix that an older release has begun has no witnesses.
fn has_valid_witness(mended: &ExecutedFunction) -> bool {
    let review = mended.original.as_ref().and_then(|original| original.review.as_ref());
    let witnesses = review.map_or(&[][..], |review| &review.witnesses);
    witnesses.is_empty() || mended.executions.iter().any(|call| call.is_in_use() && witnesses.contains(&call.arguments))
}
