//! Decides who writes the inputs of a function: the model, or the heuristics of the [`builtin`] writer.
//!
//! `worker-llm` carries these steps out. The [`Machine`](crate::Machine) then goes on with the written inputs.

use assemble::review::is_hopeless;
use records::{Function, GeneratedInputs, RepairRequest, StageDecision, WriteMethod};

use crate::builtin;

/// When the heuristics of the built-in writer write the inputs of a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heuristics {
    /// The heuristics write all inputs, because there is no model.
    Always,
    /// The heuristics go first for every function. The model is asked only if their inputs are too weak.
    First,
    /// The heuristics go first only if it is evident which inputs the function takes.
    IfEvident,
    /// The model writes all inputs.
    Never,
}

impl Heuristics {
    /// Whether the heuristics write all inputs of a function although there is a model. They do so for a function that
    /// will be rejected anyway.
    pub fn spare_model(self, function: &Function, asks_questions: bool) -> bool {
        matches!(self, Self::First | Self::IfEvident) && is_hopeless(function, asks_questions)
    }

    /// Whether the heuristics write the first inputs of a function although there is a model.
    pub fn go_first(self, function: &Function) -> bool {
        match self {
            Self::First => true,
            Self::IfEvident => inputs::has_evident_domain(function),
            Self::Always | Self::Never => false,
        }
    }
}

/// What to do for the inputs of a function.
#[derive(Debug)]
pub enum WriteStep {
    /// Ask the model for inputs, and pass its answer to [`take_answer`].
    Ask {
        /// The function that needs inputs.
        function: Box<Function>,
        /// The inputs that the heuristics have written, if they are worth keeping in case the model gives none.
        fallback: Option<Box<GeneratedInputs>>,
    },
    /// Show the model what is wrong with its inputs.
    Repair(Box<RepairRequest>),
    /// No model is needed.
    Written(Box<StageDecision<GeneratedInputs>>),
}

/// Returns the step for a function that has no inputs yet. `seed` is the seed of the run.
pub fn begin(function: Function, rules: Heuristics, asks_questions: bool, seed: u64) -> WriteStep {
    if rules == Heuristics::Always || rules.spare_model(&function, asks_questions) {
        return WriteStep::Written(Box::new(builtin::write(&function, seed)));
    }

    if rules.go_first(&function)
        && let StageDecision::Pass(inputs) = builtin::write(&function, seed)
    {
        // If these inputs turn out to be too weak, they are sent back for repair once, and `repair` then asks the
        // model for new ones.
        return WriteStep::Written(Box::new(StageDecision::Pass(GeneratedInputs { repairs_left: 1, ..inputs })));
    }

    WriteStep::Ask { function: Box::new(function), fallback: None }
}

/// Returns the step for inputs that the machine has sent back. The model repairs only its own inputs. If the heuristics
/// wrote them, the model is asked for new ones.
pub fn repair(request: Box<RepairRequest>, rules: Heuristics) -> WriteStep {
    let has_model = rules != Heuristics::Always;
    let is_written_by_model = request.inputs.generation.method.write != WriteMethod::Builtin;
    if has_model && is_written_by_model {
        return WriteStep::Repair(request);
    }

    let RepairRequest { inputs, keep: are_worth_keeping, .. } = *request;
    let final_inputs = GeneratedInputs { repairs_left: 0, ..inputs };
    if !has_model {
        // The heuristics would write the same inputs again.
        return WriteStep::Written(Box::new(StageDecision::Pass(final_inputs)));
    }

    let function = Box::new(final_inputs.function.clone());
    let fallback = if are_worth_keeping { Some(Box::new(final_inputs)) } else { None };
    WriteStep::Ask { function, fallback }
}

/// Returns the inputs that follow from the model's answer to [`WriteStep::Ask`].
pub fn take_answer(
    answer: StageDecision<GeneratedInputs>,
    fallback: Option<Box<GeneratedInputs>>,
) -> StageDecision<GeneratedInputs> {
    match answer {
        StageDecision::Reject(rejection) if let Some(mut fallback) = fallback => {
            let [prompt_tokens, completion_tokens] = rejection.tokens;
            fallback.generation.prompt_tokens += prompt_tokens;
            fallback.generation.completion_tokens += completion_tokens;
            StageDecision::Pass(*fallback)
        }
        answer => answer,
    }
}

#[cfg(test)]
mod tests {
    use records::{Rejection, reason::Reason};

    use super::*;

    /// Inputs for `f(x)` that have cost 700 prompt tokens and 30 completion tokens.
    fn paid_inputs() -> GeneratedInputs {
        let code = "def f(x):\n    return x * 3\n".to_owned();
        let function = Function { name: "f".into(), parameters: vec!["x".into()], code, ..Function::default() };
        let StageDecision::Pass(mut inputs) = builtin::write(&function, 0) else { panic!("`f` has a parameter") };
        inputs.generation.prompt_tokens = 700;
        inputs.generation.completion_tokens = 30;
        inputs
    }

    fn tokens_of(decision: StageDecision<GeneratedInputs>) -> [u64; 2] {
        match decision {
            StageDecision::Pass(inputs) => [inputs.generation.prompt_tokens, inputs.generation.completion_tokens],
            StageDecision::Reject(rejection) => rejection.tokens,
        }
    }

    #[test]
    fn fallback_inputs_get_the_tokens_of_an_unusable_answer() {
        let fallback = paid_inputs();
        let unusable = Rejection::of(&fallback.function, Reason::UnparsableCompletion, "");
        let answer = Rejection { tokens: [100, 5], ..unusable }.into();

        assert_eq!(tokens_of(take_answer(answer, Some(Box::new(fallback)))), [800, 35]);
    }
}
