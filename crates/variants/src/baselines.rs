//! Answers that need no model.

use python::literals::repr;
use records::Sample;

use crate::samples::without_rules;

/// The name of each baseline that suits the task, and its answer.
pub fn answers(task: &Sample) -> Vec<(&'static str, String)> {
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
