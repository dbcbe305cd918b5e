//! Takes a function in which the reviewer has mended an accident.
//!
//! Nobody needs the original of a derived function, so it is replaced. That of a collected one stays in the record, and
//! returns if the mended function gives no sample.

use assemble::{Assembler, assemble};
use python::AllowedImports;
use records::{Call, ExecutedFunction, GeneratedInputs, Origin, reason::Reason, review::Opinion};

use crate::{
    derive::Collect,
    rewrite,
    table::{Batch, NewCall},
};

/// The reviewer may name so many calls that show a bug.
const MAX_NAMED: usize = 6;

/// The reviewer's mended program, if the function may be mended.
pub fn proposal(executed: &ExecutedFunction, opinion: &Opinion) -> Option<String> {
    opinion.fault.as_ref().filter(|fault| fault.reason == Reason::Buggy && executed.function.may_be_mended())?;
    opinion.rewrite.clone()
}

/// The calls that may show a bug, besides the written ones: those that the reviewer names, or was just asked about.
pub fn witnesses(executed: &ExecutedFunction, opinion: &Opinion) -> Vec<Call> {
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
    // A call that was too slow to run has no arguments.
    rows.retain(|row| !executed.executions[*row].input.is_empty());
    let witnesses = executed.review.iter().flat_map(|review| &review.witnesses);
    let new = witnesses.map(|call| NewCall { arguments: call.clone(), origin: Origin::Model, mark: None }).collect();
    let inputs = Batch { rows, new }.inputs(executed, &function);
    Ok(Box::new(GeneratedInputs { generation: executed.generation.clone(), wants_review: true, ..*inputs }))
}

/// The outcome of a mended function: itself if it has passed its review and gives samples, and otherwise its original.
pub fn outcome(executed: ExecutedFunction, assembler: &Assembler) -> ExecutedFunction {
    let samples = assemble(ExecutedFunction { original: None, ..executed.clone() }, assembler);
    match (samples, &executed.review) {
        (Err(rejection), _) => executed.unmended(format!("{}: {}", rejection.reason, rejection.detail)),
        (Ok(_), None) => executed.unmended("it has no usable review".into()),
        (Ok(_), Some(_)) if !has_valid_witness(&executed) => {
            executed.unmended("it changes only calls that its review has dropped".into())
        }
        (Ok(_), Some(_)) => executed,
    }
}

/// A fix that an older release has begun has no witnesses.
fn has_valid_witness(mended: &ExecutedFunction) -> bool {
    let review = mended.original.as_ref().and_then(|original| original.review.as_ref());
    let witnesses = review.map_or(&[][..], |review| &review.witnesses);
    witnesses.is_empty() || mended.executions.iter().any(|call| call.is_in_use() && witnesses.contains(&call.arguments))
}
