//! Chooses what the last step scores. That step proves that the answer of a finished sample passes the sample's own
//! examples.

use std::collections::BTreeSet;

use assemble::{Assembler, Task, assemble};
use records::{ExecutedFunction, Sample};

/// Returns the samples whose own completions must earn the full reward. There are none if the function gives no sample.
///
/// The first one asks for the function, and has the examples of all samples. The first deduction and the first
/// abduction follow, if the run makes any.
pub fn samples_to_score(executed: &ExecutedFunction, assembler: &Assembler) -> Vec<Sample> {
    if !assembler.checks_answers() {
        return Vec::new();
    }
    let samples = assemble(executed.clone(), assembler).unwrap_or_default();
    let Some(any_sample) = samples.first() else { return Vec::new() };
    let first_of = |task: Task| samples.iter().find(|sample| sample.task == task.as_str()).cloned();

    // If the run makes no inductions, the code of another sample is scored as if it were the answer to one.
    let mut induction = first_of(Task::Induction).unwrap_or_else(|| Sample {
        task: Task::Induction.as_str().to_owned(),
        completion: any_sample.code.clone(),
        ..any_sample.clone()
    });
    add_missing_examples(&mut induction, &samples);

    let mut to_score = vec![induction];
    to_score.extend(first_of(Task::Deduction));
    to_score.extend(first_of(Task::Abduction));
    to_score
}

/// Adds the examples of all `samples` whose inputs the induction lacks.
fn add_missing_examples(induction: &mut Sample, samples: &[Sample]) {
    let mut known_inputs: BTreeSet<String> = induction.examples.iter().map(|example| example.input.clone()).collect();

    for example in samples.iter().flat_map(|sample| &sample.examples) {
        let is_new = known_inputs.insert(example.input.clone());
        if is_new {
            induction.examples.push(example.clone());
        }
    }
}
