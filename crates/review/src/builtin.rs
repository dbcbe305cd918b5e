//! Writes inputs without a model.
//!
//! The crate `inputs` starts with the calls that people wrote, and adds inputs by heuristics. Some inputs will not suit
//! the function. The sandbox finds out which ones, and they are left out of the sample.

use basics::random::Random;
use inputs::first_inputs;
use python::{examples_code, keyword_arguments};
use records::{Function, GeneratedInputs, Generation, Rejection, StageDecision, WriteMethod, reason::Reason};

/// Writes inputs for a function, or rejects it if it has no parameter that can be passed by name. The same function and
/// seed always give the same inputs.
pub fn write(function: &Function, run_seed: u64) -> StageDecision<GeneratedInputs> {
    let seed = function_seed(run_seed, &function.id);
    let inputs = match first_inputs(function, &mut Random::new(seed, "")) {
        Ok(inputs) => inputs,
        Err(detail) => return Rejection::of(function, Reason::NoInputsInferred, detail).into(),
    };

    let examples = examples_code(inputs.iter().map(|input| format!("dict({})", keyword_arguments(&input.to_call()))));
    let generation = Generation {
        model: "builtin".into(),
        prompt: "builtin".into(),
        prompt_sha256: String::new(),
        temperature: 0.0,
        top_p: 1.0,
        seed: Some(seed),
        prompt_tokens: 0,
        completion_tokens: 0,
        finish_reason: "stop".into(),
        completion: examples.clone(),
        method: WriteMethod::Builtin.into(),
        ..Generation::default()
    };

    StageDecision::Pass(GeneratedInputs {
        function: function.clone(),
        examples,
        generation,
        repairs_left: 0,
        wants_review: false,
    })
}

/// Derives the seed for one function from the seed of the run and the function's id.
fn function_seed(run_seed: u64, id: &str) -> u64 {
    let hash = blake3::Hasher::new().update(&run_seed.to_le_bytes()).update(id.as_bytes()).finalize();

    let mut first_bytes = [0; 8];
    first_bytes.copy_from_slice(&hash.as_bytes()[..8]);
    u64::from_le_bytes(first_bytes)
}
