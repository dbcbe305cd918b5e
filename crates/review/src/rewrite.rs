//! Checks the writer's rewrite of a function.
//!
//! A rewrite must agree with the original on the calls in use and on fresh calls. On other inputs it may differ. Each
//! error says why a rewrite is refused.

use presentation::{annotations, new_numbers, split_records, with_imports};
use python::{
    AllowedImports, Module, dict_of, examples_code, imports_of, literals::repr::canonical, syntax::Nodes, with_module,
};
use records::{Comparison, ExecutedFunction, Execution, Function, Outcome, review::Rewrite};

use crate::batch::renumber_kills;

/// A rewrite may be twice as long as the original, plus this many bytes.
const SPARE_BYTES: usize = 1_000;

/// Finds the new version of the record's function in a model's program, together with the helpers and imports that
/// the function needs.
pub fn function_of(program: &str, executed: &ExecutedFunction) -> Result<Function, String> {
    let original = &executed.function;
    if program.len() > 2 * original.program().len() + SPARE_BYTES {
        return Err("it is far longer than the original".into());
    }
    let allowed = allowed_imports(original);
    if let Some(module) = forbidden_imports(program, &allowed).first() {
        return Err(format!("it imports {module}"));
    }

    // The inputs may need the imports of the original, so the new version gets them too.
    let original_imports = with_module(&original.program(), |module| module.imports()).unwrap_or_default();
    let program = with_imports(&annotations::without_added(program, &original.program()), &original_imports);
    let parsed = with_module(&program, |module| extract_function(module, original, &allowed));
    let mut function = parsed.map_err(|error| format!("it is not valid Python: {error}"))??;
    function.context = with_imports(&function.context, &original_imports);

    // The inputs may also build objects of record classes that only the original defines.
    let calls = examples_code(executed.executions.iter().map(|call| dict_of(&call.arguments)));
    if let Some((record_classes, _)) = split_records(&original.context, &calls, &function.program()) {
        function.add_to_context(&record_classes);
    }
    Ok(function)
}

/// Takes the function with the original's name and parameters out of a module. The function must pass the same checks
/// as one that is collected from a source file.
fn extract_function(module: &Module, original: &Function, allowed: &AllowedImports) -> Result<Function, String> {
    let definition =
        match extraction::definitions(module).into_iter().rfind(|definition| definition.name == original.name) {
            Some(definition) if definition.parameters == original.parameters => definition,
            _ => return Err("it has another signature".into()),
        };

    let bindings = extraction::Bindings::of(module, allowed);
    let needs = bindings.needs(&definition, usize::MAX);
    if let Some(name) = needs.missing.first() {
        return Err(format!("it does not define `{name}`"));
    }
    if let Some((_, problem)) = bindings.failed_screens(&definition, &needs).pop() {
        return Err(problem);
    }

    Ok(Function { context: bindings.context(&needs), code: definition.code, ..original.clone() })
}

/// Returns the modules that a model's code for this function may import: the usual ones, and those that the function
/// imports.
pub fn allowed_imports(function: &Function) -> AllowedImports {
    // The usual modules include those that `--collect broad` allows.
    let is_broad = true;
    let usual = AllowedImports::new(&[], is_broad);
    let unusual_imports = forbidden_imports(&function.program(), &usual);
    AllowedImports::new(&unusual_imports, is_broad)
}

/// Returns the top-level packages that a program imports although they are not `allowed`.
pub fn forbidden_imports(program: &str, allowed: &AllowedImports) -> Vec<String> {
    let packages = with_module(program, |module| {
        let statements = Nodes::of_module(module).statements;
        let imports = statements.into_iter().flat_map(|statement| imports_of(statement, allowed));
        let forbidden = imports.filter(|(_, import)| !import.is_allowed);
        forbidden.filter_map(|(_, import)| import.full_name().split('.').next().map(str::to_owned)).collect()
    });
    packages.unwrap_or_default()
}

/// Fails unless the comparison shows that a rewrite equals the original.
pub fn check_comparison(comparison: Comparison) -> Result<(), String> {
    match comparison {
        Comparison::Equal { .. } => Ok(()),
        Comparison::Unknown(_) => Err("it could not be compared on enough fresh inputs".into()),
        Comparison::Differs(difference) => Err(difference.failure),
    }
}

/// Checks what was `measured` when a rewrite ran on the calls in use, and returns the rewrite with these results.
pub fn with_checked_results(
    original: &ExecutedFunction,
    function: Function,
    measured: Option<Box<ExecutedFunction>>,
) -> Result<Rewrite, String> {
    let without_results =
        Rewrite { context: function.context, code: function.code, executions: Vec::new(), mutants: None };
    let rewrite = with_missing_results(original, without_results, measured)?;

    check_agreement(original, &rewrite)?;
    check_new_numbers(&rewrite, &original.function)?;
    Ok(rewrite)
}

/// Stores a rewrite in the record, or the reason for refusing it.
pub fn store(executed: &mut ExecutedFunction, checked: Result<Rewrite, String>) {
    let review = executed.review.get_or_insert_default();
    review.refused_rewrite = checked.as_ref().err().cloned();
    review.rewrite = checked.ok();
}

/// Adds the results of the stored rewrite on the calls from the index `first_new` on. They count only if the reviewer
/// keeps these calls, so [`check_kept_calls`] compares them later.
pub fn add_later_results(executed: &mut ExecutedFunction, first_new: usize, measured: Option<Box<ExecutedFunction>>) {
    let Some(mut rewrite) = executed.review.as_mut().and_then(|review| review.rewrite.take()) else { return };

    // The entries of the rewrite must line up with the calls of the original, so that the new ones begin at
    // `first_new`.
    rewrite.executions.resize(first_new, None);
    let extended = with_missing_results(executed, rewrite, measured);
    store(executed, extended);
}

/// Refuses the stored rewrite if a call in use shows a difference that the first comparison has missed.
pub fn check_kept_calls(executed: &mut ExecutedFunction) {
    let Some(rewrite) = executed.review.as_ref().and_then(|review| review.rewrite.as_ref()) else { return };

    if let Err(problem) = check_agreement(executed, rewrite) {
        store(executed, Err(problem));
    }
}

/// Turns the stored rewrite back into a proposal, so that it is checked again.
pub fn propose_again(executed: &mut ExecutedFunction) {
    let Some(rewritten) = executed.rewritten() else { return };

    let review = executed.review.get_or_insert_default();
    review.rewrite = None;
    review.proposed_rewrite = Some(rewritten.function.program());
}

/// Gives a rewrite an entry for each call of the original for which it has none yet. `measured` must have one result
/// for each of these calls that is in use. A dropped call gets `None`.
fn with_missing_results(
    original: &ExecutedFunction,
    mut rewrite: Rewrite,
    measured: Option<Box<ExecutedFunction>>,
) -> Result<Rewrite, String> {
    let missing_calls = &original.executions[rewrite.executions.len()..];
    let count_in_use = missing_calls.iter().filter(|call| call.is_in_use()).count();
    let mut measured = match measured {
        Some(measured) if measured.executions.len() == count_in_use => measured,
        _ => return Err("it cannot be called".into()),
    };
    if measured.stable == Some(false) {
        return Err("it is unstable".into());
    }

    renumber_kills(&mut measured, &mut rewrite.mutants);
    let mut results = measured.executions.into_iter();
    for call in missing_calls {
        let result = if call.is_in_use() { results.next() } else { None };
        rewrite.executions.push(result.map(|result| Execution { origin: call.origin, ..result }));
    }
    Ok(rewrite)
}

/// On the calls in use, a rewrite must have exactly the outcomes of the original, and no further effects.
fn check_agreement(original: &ExecutedFunction, rewrite: &Rewrite) -> Result<(), String> {
    let mut has_further_effects = false;

    for (old, new) in original.executions.iter().zip(&rewrite.executions) {
        let Some(new) = new else { continue };
        if !old.is_in_use() {
            continue;
        }

        if !has_same_outcome(old, new) {
            return Err(format!("it has another result for {:.200}", old.input));
        }
        has_further_effects |= adds_effects(old, new);
    }

    if has_further_effects { Err("it prints or changes an argument, unlike the original".into()) } else { Ok(()) }
}

fn has_same_outcome(old: &Execution, new: &Execution) -> bool {
    match (&old.outcome, &new.outcome) {
        (Outcome::Return(old_value), Outcome::Return(new_value)) => canonical(old_value) == canonical(new_value),
        (old_outcome, new_outcome) => old_outcome == new_outcome,
    }
}

fn adds_effects(old: &Execution, new: &Execution) -> bool {
    let starts_printing = new.effects.prints && !old.effects.prints;
    let changes_further_argument = new.effects.changes.iter().any(|parameter| !old.effects.changes.contains(parameter));
    starts_printing || changes_further_argument
}

/// A number that the original lacks may be a limit that no fresh call reaches, as in `items[:12]`. So for each new
/// number, some call must kill a mutant of the rewrite in which that number is changed.
fn check_new_numbers(rewrite: &Rewrite, original: &Function) -> Result<(), String> {
    let Some(mutants) = &rewrite.mutants else { return Ok(()) };
    let killed_indices = rewrite.executions.iter().flatten().flat_map(|call| &call.killed);
    let killed_mutants = killed_indices.filter_map(|&index| mutants.get(index as usize));
    let killed_offsets: Vec<u32> = killed_mutants.map(|mutant| mutant.offset).collect();

    let function = Function { context: rewrite.context.clone(), code: rewrite.code.clone(), ..Function::default() };
    for (number, bytes) in new_numbers(&function.program(), &original.program()) {
        if !killed_offsets.iter().any(|offset| bytes.contains(offset)) {
            return Err(format!("no call depends on its new number {number}"));
        }
    }
    Ok(())
}
