//! The first steps of a function: whether rules or the model write its inputs. `worker-llm` carries them out at once, and
//! the [`Machine`](crate::Machine) goes on with the inputs.

use assemble::review::is_hopeless;
use records::{Function, GeneratedInputs, Generation, RepairRequest, StageDecision, WriteMethod};

use crate::builtin;

/// When rules write the inputs of a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rules {
    /// There is no model.
    Always,
    /// They go first for every function.
    First,
    /// They go first where the domain is evident.
    IfEvident,
    /// The model writes all inputs.
    Never,
}

impl Rules {
    /// Whether they write all inputs of a function although there is a model, because it will be rejected anyway.
    pub fn spare_model(self, function: &Function) -> bool {
        matches!(self, Self::First | Self::IfEvident) && is_hopeless(function)
    }

    /// Whether they write the first inputs of a function although there is a model.
    pub fn go_first(self, function: &Function) -> bool {
        self == Self::First || self == Self::IfEvident && inputs::has_evident_domain(function)
    }
}

/// What to do for the inputs of a function.
#[derive(Debug)]
pub enum WriteStep {
    /// Ask the model for inputs, and pass its answer to [`take_answer`].
    Ask {
        /// What they are for.
        function: Box<Function>,
        /// Whether a model that reviews may say that the function is of no use.
        may_decline: bool,
        /// The inputs of the rules, if they are better than none.
        fallback: Option<Box<GeneratedInputs>>,
    },
    /// Show the model what is wrong with its inputs.
    Repair(Box<RepairRequest>),
    /// No model is needed.
    Written(Box<StageDecision<GeneratedInputs>>),
}

/// The step for a function without inputs. `seed` is that of the run.
pub fn begin(function: Function, rules: Rules, seed: u64) -> WriteStep {
    if rules == Rules::Always || rules.spare_model(&function) {
        return WriteStep::Written(Box::new(builtin::write(&function, seed)));
    }
    if rules.go_first(&function)
        && let StageDecision::Pass(inputs) = builtin::write(&function, seed)
    {
        // If they turn out to be too weak, they come back as a repair.
        return WriteStep::Written(Box::new(StageDecision::Pass(GeneratedInputs { repairs_left: 1, ..inputs })));
    }
    WriteStep::Ask { function: Box::new(function), may_decline: true, fallback: None }
}

/// The step for inputs that the machine has sent back.
pub fn repair(request: Box<RepairRequest>, rules: Rules) -> WriteStep {
    if rules != Rules::Always && request.inputs.generation.method.write != WriteMethod::Builtin {
        return WriteStep::Repair(request);
    }
    let RepairRequest { inputs, keep, .. } = *request;
    let may_decline = inputs.declined.is_none();
    let unchanged = GeneratedInputs { repairs_left: 0, declined: None, ..inputs };
    if rules == Rules::Always {
        // They would write the same inputs again.
        return WriteStep::Written(Box::new(StageDecision::Pass(unchanged)));
    }
    let function = Box::new(unchanged.function.clone());
    WriteStep::Ask { function, may_decline, fallback: keep.then(|| Box::new(unchanged)) }
}

/// The inputs that follow from the model's answer to [`WriteStep::Ask`].
pub fn take_answer(
    answer: StageDecision<GeneratedInputs>,
    fallback: Option<Box<GeneratedInputs>>,
    seed: u64,
) -> StageDecision<GeneratedInputs> {
    match (answer, fallback) {
        (StageDecision::Reject(_), Some(fallback)) => StageDecision::Pass(*fallback),
        // With inputs of the rules, `assemble --skip-filters` can still make something of it.
        (StageDecision::Pass(GeneratedInputs { declined: Some(fault), function, generation, .. }), _) => {
            let Generation { prompt_tokens, completion_tokens, .. } = generation;
            builtin::write(&function, seed).map(|inputs| GeneratedInputs {
                generation: Generation { prompt_tokens, completion_tokens, ..inputs.generation },
                declined: Some(fault),
                ..inputs
            })
        }
        (answer, _) => answer,
    }
}
