//! Answers that need no model.

use assemble::Task;
use python::literals::repr;
use records::Sample;
use variants::samples::without_rules;

/// Returns the name and the answer of each baseline that suits the task.
pub fn answers(task: &Sample) -> Vec<(&'static str, String)> {
    // These answers are functions, which only an induction asks for.
    if task.task != Task::Induction.as_str() {
        return Vec::new();
    }

    let baselines = [("table of the examples", memorised_examples(task)), ("all rules off", without_rules(task))];
    baselines.into_iter().filter_map(|(name, code)| Some((name, format!("```python\n{}\n```", code?)))).collect()
}

/// Returns a function that looks its result up among the shown examples.
fn memorised_examples(task: &Sample) -> Option<String> {
    let mut entries = Vec::new();
    for example in task.shown.iter().filter_map(|index| task.examples.get(*index)) {
        if let Some(output) = &example.output {
            entries.push(format!("(dict({}), {})", example.input, repr::to_source(output)));
        }
    }

    let name = &task.function_name;
    let entries = entries.join(", ");
    Some(format!("def {name}(**call):\n    return next((out for known, out in [{entries}] if known == call), None)"))
}
