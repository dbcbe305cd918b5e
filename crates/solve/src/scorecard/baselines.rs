//! Answers that need no model.

use python::{literals::repr, presentation::signature, switches::Switched};
use records::Sample;

/// The name of each baseline that suits the task, and its answer.
pub(super) fn answers(task: &Sample) -> Vec<(&'static str, String)> {
    let all = [("table of the examples", table(task)), ("all rules off", without_rules(task))];
    all.into_iter().filter_map(|(name, code)| Some((name, format!("```python\n{}\n```", code?)))).collect()
}

/// Knows the shown examples by heart.
fn table(task: &Sample) -> Option<String> {
    let shown = task.shown.iter().filter_map(|at| task.examples.get(*at));
    let entries =
        shown.filter_map(|it| Some(format!("(dict({}), {})", it.input, repr::to_source(it.output.as_ref()?))));
    let (name, entries) = (&task.function_name, entries.collect::<Vec<_>>().join(", "));
    Some(format!("def {name}(**call):\n    return next((out for known, out in [{entries}] if known == call), None)"))
}

/// The variant that has no rule, and the right choices.
fn without_rules(task: &Sample) -> Option<String> {
    let (switched, values) =
        (Switched::read(task.traits.switched_code.as_ref()?).ok()?, task.traits.switches.as_ref()?);
    let is_on = |name: &str| values.get(name).is_some_and(|it| *it == true);
    let settings = switched.switches.iter().map(|it| (it.name.clone(), it.off.is_some() && is_on(&it.name)));
    let line = |(name, is_on): (String, bool)| format!("{name} = {}\n", if is_on { "True" } else { "False" });
    let code = settings.chain(switched.fixed.clone()).map(line).collect::<String>() + &switched.program;
    if task.function_name == switched.name {
        return Some(code);
    }
    // An episode has masked the names.
    let (header, parameters) = (signature(&task.code, &task.function_name)?.text, task.measures.parameters.join(", "));
    Some(format!("{code}\n\n{header}\n    return {}({parameters})", switched.name))
}
