//! Chooses what the last step scores. That step proves that the answer of a finished sample passes the sample's own
//! examples.

use std::collections::BTreeSet;

use assemble::{Assembler, Task, assemble};
use records::{ExecutedFunction, Sample};

/// Returns the samples whose own completions must earn the full reward: one induction with the examples of all
/// inductions, and each deduction and abduction.
pub fn samples_to_score(executed: &ExecutedFunction, assembler: &Assembler) -> Vec<Sample> {
    if !assembler.checks_answers() {
        return Vec::new();
    }
    let samples = assemble(executed.clone(), assembler).unwrap_or_default();
    let (inductions, questions): (Vec<_>, Vec<_>) =
        samples.into_iter().partition(|sample| sample.task == Task::Induction.as_str());

    inductions.into_iter().reduce(with_missing_examples).into_iter().chain(questions).collect()
}

/// Adds the examples of `other` whose inputs the induction lacks.
fn with_missing_examples(mut induction: Sample, other: Sample) -> Sample {
    let mut known_inputs: BTreeSet<String> = induction.examples.iter().map(|example| example.input.clone()).collect();
    induction.examples.extend(other.examples.into_iter().filter(|example| known_inputs.insert(example.input.clone())));
    induction
}
