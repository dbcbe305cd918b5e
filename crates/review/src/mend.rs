//! Takes a derived function in which the reviewer has mended an accident. Nobody needs the original, so it is replaced.

use python::AllowedImports;
use records::{ExecutedFunction, GeneratedInputs, Origin, reason::Reason, review::Opinion};

use crate::{derive::Collect, rewrite, table::Batch};

/// The mended function with the calls that models have chosen for it. `None` if there is none, if it cannot be used, or if
/// the function has been mended before.
pub fn inputs_of(executed: &ExecutedFunction, opinion: &Opinion, collect: Collect) -> Option<Box<GeneratedInputs>> {
    opinion.fault.as_ref().filter(|fault| fault.reason == Reason::Buggy)?;
    executed.function.lineage.as_ref().filter(|lineage| !lineage.is_mended)?;
    let mut function = rewrite::function_of(opinion.rewrite.as_ref()?, executed).ok()?;
    let program = function.program();
    if program == executed.function.program() {
        return None;
    }
    collect(&program, &function.name, &rewrite::modules_of(&program, &AllowedImports::new(&[], true))).ok()?;
    function.lineage.as_mut()?.is_mended = true;
    let is_chosen = |row: &usize| executed.executions[*row].origin < Some(Origin::Generator);
    let rows = executed.used_indices().into_iter().filter(is_chosen).collect();
    let inputs = Batch { rows, new: Vec::new() }.inputs(executed, &function);
    Some(Box::new(GeneratedInputs { generation: executed.generation.clone(), wants_review: true, ..*inputs }))
}
