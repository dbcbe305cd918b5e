//! Writes inputs without a model.
//!
//! The first inputs are those that the function's docstring shows.
//! The crate `inputs` infers the types of a function's parameters, and writes random values of these types.
//! Some inputs will not suit the function. The sandbox finds out which ones, and they are left out of the sample.

use inputs::{Input, doctest_inputs, parameter_types, random_arguments};
use queue::stage::Verdict;
use records::{Function, GeneratedInputs, Generation, Rejection, WriteMethod, reason::Reason};
use runtime::random::Random;

const INPUTS_PER_FUNCTION: usize = 20;

/// Maximum number of attempts to write distinct inputs. A single bool allows only two.
const MAX_ATTEMPTS: usize = 80;

/// Writes inputs for a function, or rejects it if it has no parameter that can be passed by name. The same function and
/// seed always give the same inputs.
pub fn write(function: &Function, seed: u64) -> Verdict<GeneratedInputs> {
    let reject = |detail: String| Verdict::from(Rejection::of(function, Reason::NoInputsInferred, detail));
    let parameters = match parameter_types(&function.program(), &function.name) {
        Ok(parameters) if parameters.is_empty() => {
            return reject("the function has no parameter that can be passed by name".into());
        }
        Ok(parameters) => parameters,
        Err(error) => return reject(format!("the source cannot be analysed: {error}")),
    };
    let seed = function_seed(seed, &function.id);
    let mut random = Random::new(seed, "");
    let mut inputs: Vec<String> = Vec::new();
    let documented = doctest_inputs(&function.code, &function.name, &function.parameters);
    let written = (0..MAX_ATTEMPTS).map(|_| random_arguments(&parameters, &mut random));
    for input in documented.into_iter().take(INPUTS_PER_FUNCTION / 2).chain(written).map(keyword_arguments) {
        if !inputs.contains(&input) && inputs.len() < INPUTS_PER_FUNCTION {
            inputs.push(input);
        }
    }
    let lines: String = inputs.iter().map(|input| format!("    dict({input}),\n")).collect();
    let examples = format!("examples = [\n{lines}]\n");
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
    };
    Verdict::Pass(GeneratedInputs { function: function.clone(), examples, generation, repairs_left: 0 })
}

fn keyword_arguments(Input(arguments): Input) -> String {
    arguments.iter().map(|(name, value)| format!("{name}={}", value.source())).collect::<Vec<_>>().join(", ")
}

fn function_seed(run_seed: u64, id: &str) -> u64 {
    let hash = blake3::Hasher::new().update(&run_seed.to_le_bytes()).update(id.as_bytes()).finalize();
    let mut first = [0; 8];
    first.copy_from_slice(&hash.as_bytes()[..8]);
    u64::from_le_bytes(first)
}
