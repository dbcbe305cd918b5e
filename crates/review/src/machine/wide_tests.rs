//! Gives a function the wide tests and the contrasts that it lacks, whether or not a model has reviewed it. See [`Widening`].

use assemble::review::is_worth_reviewing;

use super::{Executed, Machine, end_review, run};
use crate::{
    step::{AfterWidening, Phase, SandboxStep, Step},
    widening::{Lacking, Widening},
};

impl Machine {
    /// Adds the calls for a function without a generator.
    pub(super) fn widen(&self, executed: Executed, after: AfterWidening) -> Step {
        self.add_lacking(executed, Lacking::WideCallsAndContrasts, after)
    }

    /// Adds calls, unless the function gives no induction in any case.
    pub(super) fn add_lacking(&self, executed: Executed, lacking: Lacking, after: AfterWidening) -> Step {
        let fault = executed.review.as_ref().and_then(|review| review.fault.as_ref());
        let may_give_induction = self.assembler.asks_for_functions()
            && fault.is_none_or(|fault| self.assembler.skips(fault.reason))
            && is_worth_reviewing(&executed, &self.assembler);

        let widening = if may_give_induction { Widening::begin(&executed, lacking) } else { None };
        self.go_on_widening(executed, widening, after)
    }

    pub(super) fn take_wide_calls(
        &self,
        mut executed: Executed,
        widening: Widening,
        after: AfterWidening,
        measured: Option<Executed>,
    ) -> Step {
        let next = widening.next(&mut executed, measured.map(|measured| *measured));
        self.go_on_widening(executed, next, after)
    }

    fn go_on_widening(&self, executed: Executed, widening: Option<Widening>, after: AfterWidening) -> Step {
        let Some(widening) = widening else {
            return match after {
                AfterWidening::Rewrite => self.ask_for_rewrite(executed),
                AfterWidening::End => end_review(executed),
            };
        };

        let (inputs, extent) = widening.job(&executed);
        run(executed, Phase::Widening(Box::new(widening), after), SandboxStep::Execute(inputs, extent))
    }
}
