//! Chooses what the last step scores: the answers of a function's finished samples, on the examples that these print.

use std::collections::BTreeSet;

use assemble::{Assembler, Task, assemble};
use records::{ExecutedFunction, Sample};

/// The samples whose own completions must earn 1. There are none if the function gives no sample.
///
/// The first is the function with the examples of all its samples. The first sample of each other task follows.
pub fn samples_to_score(executed: &ExecutedFunction, assembler: &Assembler) -> Vec<Sample> {
    if !assembler.checks_answers() {
        return Vec::new();
    }
    let samples = assemble(executed.clone(), assembler).unwrap_or_default();
    let Some(any_sample) = samples.first() else { return Vec::new() };
    let first_of = |task: Task| samples.iter().find(|sample| sample.task == task.as_str()).cloned();

    let mut induction = first_of(Task::Induction).unwrap_or_else(|| Sample {
        task: Task::Induction.as_str().to_owned(),
        completion: any_sample.code.clone(),
        ..any_sample.clone()
    });
    let mut inputs: BTreeSet<String> = induction.examples.iter().map(|example| example.input.clone()).collect();
    let examples = samples.iter().flat_map(|sample| &sample.examples);
    induction.examples.extend(examples.filter(|example| inputs.insert(example.input.clone())).cloned());

    [Some(induction), first_of(Task::Deduction), first_of(Task::Abduction)].into_iter().flatten().collect()
}
