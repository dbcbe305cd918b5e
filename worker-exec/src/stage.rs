//! The pipeline stage that runs a function on its example inputs and records the outcomes.

use std::sync::Arc;

use dataset::assemble::review::is_hopeless;
use queue::stage::{Stage, StageError, Verdict};
use records::{ExecutedFunction, GeneratedInputs, WriteMethod, reason::StageName};
use sandbox::{Executor, Extent};

use crate::repair::with_repair_request;

/// Executes functions in these sandboxes.
pub struct Execute(pub Arc<Executor>);

impl Stage for Execute {
    type Input = GeneratedInputs;
    type Output = ExecutedFunction;

    const NAME: StageName = StageName::Execute;

    async fn process(&self, input: GeneratedInputs, _seed: u64) -> Result<Verdict<ExecutedFunction>, StageError> {
        Ok(with_repair_request(&input, self.0.execute(&input, extent_for(&input)).await?))
    }
}

/// How far the search for further inputs goes.
fn extent_for(input: &GeneratedInputs) -> Extent {
    if is_hopeless(&input.function) {
        Extent::Fingerprint
    } else if input.wants_review && input.generation.method.write != WriteMethod::Builtin {
        Extent::Survivors
    } else {
        Extent::Full
    }
}

#[cfg(test)]
mod tests {
    use records::{Function, Generation};

    use super::*;

    #[test]
    fn the_search_is_smaller_before_a_review_and_left_out_for_a_wrapper() {
        let (wrapper, other) = ("def f(a):\n    return len(a)\n", "def f(a):\n    return a * 3 if a > 4 else -a\n");
        for (code, method, wants_review, expected) in [
            (other, WriteMethod::Plain, false, Extent::Full),
            (other, WriteMethod::Plain, true, Extent::Survivors),
            (other, WriteMethod::Builtin, true, Extent::Full),
            (wrapper, WriteMethod::Plain, false, Extent::Fingerprint),
        ] {
            let function = Function { name: "f".into(), code: code.into(), ..Function::default() };
            let generation = Generation { method: method.into(), ..Generation::default() };
            let input =
                GeneratedInputs { function, examples: String::new(), generation, repairs_left: 0, wants_review };
            assert_eq!(extent_for(&input), expected, "{input:?}");
        }
    }
}
