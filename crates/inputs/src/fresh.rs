//! Fresh calls: those on which an answer is compared with the true function. No prompt shows them.

use basics::random::Random;
use python::{dict_of, keyword_arguments};
use records::{Call, Example, Function, Origin, Outcome, PROCESS_ENDED};

use crate::{Input, Variations};

/// A call is left out if its result is longer.
const MAX_RESULT_CHARS: usize = 4_000;

/// The fresh inputs of a function without a generator, the smallest first: changed copies of the list `examples`, and
/// larger ones.
pub fn changed_copies(function: &Function, examples: &str, seed: u32) -> Vec<Call> {
    let Some(mut variations) = Variations::new(function, examples, Random::new(seed.into(), examples)) else {
        return Vec::new();
    };
    let count = variations.inputs_per_round();

    // The second pass also changes the results of the first one, and so gets further away from the examples.
    let mut inputs = Vec::new();
    for _ in 0..2 {
        let changed = [variations.take(count), variations.take_shifted(count / 2)].concat();
        variations.parents.extend(changed.iter().cloned());
        inputs.extend(changed);
    }
    inputs.extend(variations.take_widened(count / 2));

    inputs.sort_by_cached_key(Input::size);
    inputs.iter().map(Input::to_call).collect()
}

/// Returns a call with its result as an example. Returns `None` if the call cannot test an answer, as when the function crashes.
pub fn example(call: &Call, outcome: &Outcome, origin: Origin) -> Option<Example> {
    let (output, error) = match outcome {
        Outcome::Return(repr) if repr.len() <= MAX_RESULT_CHARS && is_comparable(repr) => (Some(repr.clone()), None),
        Outcome::Error(error) if error.explicit && error.class != PROCESS_ENDED => (None, Some(error.text())),
        _ => return None,
    };

    let input = keyword_arguments(call);
    if input.contains("__import__") {
        return None;
    }
    Some(Example { input, output, error, origin: Some(origin) })
}

/// Whether a result can be compared by its `repr`. It cannot if that has a memory address, or is marked as inexact.
fn is_comparable(repr: &str) -> bool {
    !python::literals::repr::with_plain_dicts(repr).contains(" at 0x") && !repr.contains("<inexact ")
}

/// Returns the source of a generator that draws again whenever it has made one of these calls.
pub fn without_calls(generator: &str, calls: &[Call]) -> String {
    let calls: Vec<String> = calls.iter().map(|call| dict_of(call)).collect();
    format!(
        "{}


def generate(rng, draw=generate):
    def equals(call, other):
        try:
            return call == other
        except (TypeError, ValueError):  # arrays and data frames have no truth value
            return repr(sorted(call.items())) == repr(sorted(other.items()))

    dropped = [{}]
    for _ in range(100):
        call = draw(rng)
        if not any(equals(call, other) for other in dropped):
            return call
    raise ValueError('the reviewer has dropped these calls')
",
        generator.trim_end(),
        calls.join(", ")
    )
}
