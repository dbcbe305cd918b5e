//! Checks that a model's rewrite agrees with the original on the calls in use and on fresh inputs. On other inputs it is free.

use python::{
    AllowedImports, dict_of, examples_code, imports_of,
    literals::repr::canonical,
    presentation::{new_numbers, split_records, syntax::Nodes, with_imports},
    with_module,
};
use records::{Comparison, ExecutedFunction, Execution, Function, Outcome, review::Rewrite};

use crate::table;

/// A rewrite may be this much longer than twice the original.
const SPARE_BYTES: usize = 1_000;

/// Keeps a rewrite, or why it is refused.
pub fn store(executed: &mut ExecutedFunction, rewrite: Result<Rewrite, String>) {
    let review = executed.review.get_or_insert_default();
    (review.rewrite, review.refused_rewrite) = rewrite.map_or_else(|why| (None, Some(why)), |it| (Some(it), None));
}

/// Takes a stored rewrite back, so that it is checked again.
pub fn propose_again(executed: &mut ExecutedFunction) {
    if let Some(rewritten) = executed.rewritten() {
        let review = executed.review.get_or_insert_default();
        (review.rewrite, review.proposed_rewrite) = (None, Some(rewritten.function.program()));
    }
}

/// Why a comparison does not show that a rewrite equals the original.
pub fn objection(comparison: Comparison) -> Option<String> {
    match comparison {
        Comparison::Equal { .. } => None,
        Comparison::Unknown(_) => Some("it could not be compared on enough fresh inputs".into()),
        Comparison::Differs(difference) => Some(difference.failure),
    }
}

/// A rewrite with its results on the rows of the table, or why it is refused.
pub fn measured(
    original: &ExecutedFunction,
    Function { context, code, .. }: Function,
    measured: Option<Box<ExecutedFunction>>,
) -> Result<Rewrite, String> {
    let rewrite = Rewrite { context, code, executions: Vec::new(), mutants: None };
    let rewrite = with_results(original, rewrite, measured)?;
    disagreement(original, &rewrite).map_or_else(|| with_tested_numbers(rewrite, &original.function), Err)
}

/// A number that the original lacks may be a limit that no fresh input reaches, as in `items[:12]`.
fn with_tested_numbers(rewrite: Rewrite, original: &Function) -> Result<Rewrite, String> {
    let function = Function { context: rewrite.context.clone(), code: rewrite.code.clone(), ..Function::default() };
    let Some(mutants) = &rewrite.mutants else { return Ok(rewrite) };
    let kills = rewrite.executions.iter().flatten().flat_map(|it| &it.killed);
    let killed: Vec<u32> = kills.filter_map(|at| Some(mutants.get(*at as usize)?.offset)).collect();
    let mut numbers = new_numbers(&function.program(), &original.program()).into_iter();
    match numbers.find(|(_, bytes)| !killed.iter().any(|offset| bytes.contains(offset))) {
        Some((number, _)) => Err(format!("no call depends on its new number {number}")),
        None => Ok(rewrite),
    }
}

/// Takes the results of the stored rewrite on the calls from the index `first` on. They count only if the reviewer keeps
/// these calls, so [`check_kept_calls`] compares them later.
pub fn extend(executed: &mut ExecutedFunction, first: usize, measured: Option<Box<ExecutedFunction>>) {
    if let Some(mut old) = executed.review.as_mut().and_then(|review| review.rewrite.take()) {
        old.executions.resize(first, None);
        let new = with_results(executed, old, measured);
        store(executed, new);
    }
}

/// Refuses the stored rewrite if a call in use shows what the comparison has missed.
pub fn check_kept_calls(executed: &mut ExecutedFunction) {
    let rewrite = executed.review.as_ref().and_then(|review| review.rewrite.as_ref());
    if let Some(problem) = rewrite.and_then(|rewrite| disagreement(executed, rewrite)) {
        store(executed, Err(problem));
    }
}

/// Adds a rewrite's results on the calls that it lacks.
fn with_results(
    original: &ExecutedFunction,
    mut rewrite: Rewrite,
    measured: Option<Box<ExecutedFunction>>,
) -> Result<Rewrite, String> {
    let originals = &original.executions[rewrite.executions.len()..];
    let count_in_use = originals.iter().filter(|call| call.is_in_use()).count();
    let mut measured = measured.filter(|it| it.executions.len() == count_in_use).ok_or("it cannot be called")?;
    if measured.stable == Some(false) {
        return Err("it is unstable".into());
    }

    table::renumber_kills(&mut measured, &mut rewrite.mutants);
    let mut own = measured.executions.into_iter();
    let result_for =
        |call: &Execution| Some(Execution { origin: call.origin, ..call.is_in_use().then(|| own.next())?? });
    rewrite.executions.extend(originals.iter().map(result_for));
    Ok(rewrite)
}

/// On the calls in use, a rewrite must have exactly the outcomes of the original, and no further effects.
fn disagreement(original: &ExecutedFunction, rewrite: &Rewrite) -> Option<String> {
    let pairs = original.executions.iter().zip(&rewrite.executions);
    let mut pairs = pairs.filter(|(old, _)| old.is_in_use()).filter_map(|(old, new)| Some((old, new.as_ref()?)));

    let differs = |(old, new): &(&Execution, &Execution)| match (&old.outcome, &new.outcome) {
        (Outcome::Return(old), Outcome::Return(new)) => canonical(old) != canonical(new),
        (old, new) => old != new,
    };
    if let Some((old, _)) = pairs.clone().find(differs) {
        return Some(format!("it has another result for {:.200}", old.input));
    }

    let has_further_effects = |(old, new): (&Execution, &Execution)| {
        new.effects.prints && !old.effects.prints
            || new.effects.changes.iter().any(|parameter| !old.effects.changes.contains(parameter))
    };
    pairs.any(has_further_effects).then(|| "it prints or changes an argument, unlike the original".into())
}

/// The function in a program, with what it needs of that program. It must meet the rules of `collect`.
pub fn function_of(program: &str, executed: &ExecutedFunction) -> Result<Function, String> {
    let original = &executed.function;
    if program.len() > 2 * original.program().len() + SPARE_BYTES {
        return Err("it is far longer than the original".into());
    }
    // The inputs may need the imports and the records of the original.
    let imports = with_module(&original.program(), |module| module.imports()).unwrap_or_default();
    let allowed = allowed_imports(original);
    if let Some(module) = modules_of(program, &allowed).first() {
        return Err(format!("it imports {module}"));
    }
    let found = with_module(&with_imports(program, &imports), |module| {
        let definition = module.definitions().into_iter().rfind(|it| it.name == original.name);
        let definition =
            definition.filter(|it| it.parameters == original.parameters).ok_or("it has another signature")?;
        let bindings = module.bindings(&allowed);
        let needs = bindings.needs(&definition, usize::MAX);
        if let Some(name) = needs.missing.first() {
            return Err(format!("it does not define `{name}`"));
        }
        if let Some((_, problem)) = bindings.failed_screens(&definition, &needs).pop() {
            return Err(problem);
        }
        let context = with_imports(&bindings.context(&needs), &imports);
        let mut function = Function { context, code: definition.code, ..original.clone() };
        let calls = examples_code(executed.executions.iter().map(|it| dict_of(&it.arguments)));
        if let Some((records, _)) = split_records(&original.context, &calls, &function.program()) {
            function.add_to_context(&records);
        }
        Ok(function)
    });
    found.map_err(|error| format!("it is not valid Python: {error}"))?
}

/// The usual modules, and those that the function imports.
pub fn allowed_imports(function: &Function) -> AllowedImports {
    AllowedImports::new(&modules_of(&function.program(), &AllowedImports::new(&[], true)), true)
}

/// The packages that a program imports although they are not allowed.
pub fn modules_of(program: &str, allowed: &AllowedImports) -> Vec<String> {
    let found = with_module(program, |module| {
        let imports = Nodes::of_module(module).statements.into_iter().flat_map(|it| imports_of(it, allowed));
        let refused = imports.filter(|(_, it)| !it.is_allowed);
        refused.filter_map(|(_, it)| Some(it.full_name().split('.').next()?.to_owned())).collect()
    });
    found.unwrap_or_default()
}
