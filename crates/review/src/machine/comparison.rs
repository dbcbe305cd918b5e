//! Step 4: compares a model's program with the function.
//!
//! The writer's rewrite is checked here. It must agree with the function on all calls, and then runs once more with
//! its own mutants. The attempts of the blind reader are compared in the same way.

use assemble::review::{planned, reference};
use inputs::search::Extent;
use presentation::for_rewriting;
use records::{
    Comparison, ExecutedFunction, Function,
    review::{Asked, Question, Rewrite},
};

use super::{Executed, Machine, ask, run};
use crate::{
    batch::CallBatch,
    calls, rewrite,
    step::{ModelProgram, Phase, SandboxStep, Step},
};

impl Machine {
    /// Asks for a rewrite, unless the function is derived, or has had its turn before its generator was removed.
    pub(super) fn ask_for_rewrite(&self, mut executed: Executed) -> Step {
        calls::free_added_calls_for_tests(&mut executed);

        let review = executed.review.get_or_insert_default();
        let earlier_rewrite = review.proposed_rewrite.take();
        let has_had_prompt = !review.shown.is_empty();
        if has_had_prompt || executed.function.lineage.is_some() {
            return self.check_rewrite(executed, earlier_rewrite);
        }

        let program = for_rewriting(&executed.function.program());
        ask(executed, Asked::Rewrite, Question::Rewrite(program))
    }

    /// Begins the check of the proposed rewrite. Without one, goes on with the blind reader.
    pub(super) fn check_rewrite(&self, executed: Executed, proposed: Option<String>) -> Step {
        let Some(program) = proposed else { return self.ask_for_attempt(executed) };

        match rewrite::function_of(&program, &executed) {
            Ok(function) => self.compare(executed, ModelProgram::Rewrite(Box::new(function))),
            Err(problem) => self.finish_rewrite(executed, Err(problem)),
        }
    }

    /// Compares a program with the function, on the examples and on fresh calls. If the record has no fresh calls yet,
    /// they are made first, and this method is called again.
    pub(super) fn compare(&self, executed: Executed, program: ModelProgram) -> Step {
        let Some(fresh) = calls::fresh_calls(&executed) else {
            let job = SandboxStep::Fresh(Box::new(reference(&executed, &self.assembler)));
            return run(executed, Phase::MakingFreshCalls(program), job);
        };

        let job = match &program {
            ModelProgram::Rewrite(function) => SandboxStep::Compare {
                sample: Box::new(reference(&executed, &self.assembler)),
                answer: format!("```python\n{}```\n", function.program()),
                fresh,
            },
            ModelProgram::Attempt { plan, text, .. } => {
                SandboxStep::Compare { sample: Box::new(planned(&executed, plan)), answer: text.clone(), fresh }
            }
        };
        run(executed, Phase::ComparingProgram(program), job)
    }

    pub(super) fn take_rewrite_comparison(
        &self,
        executed: Executed,
        function: Box<Function>,
        comparison: Comparison,
    ) -> Step {
        if let Err(problem) = rewrite::check_comparison(comparison) {
            return self.finish_rewrite(executed, Err(problem));
        }

        // From index 0 on, the job has all calls in use.
        let job = job_for_rewrite(&executed, &function, 0);
        run(executed, Phase::RunningRewrite(function), job)
    }

    pub(super) fn take_rewrite_results(
        &self,
        executed: Executed,
        function: Function,
        measured: Option<Executed>,
    ) -> Step {
        let checked = rewrite::with_checked_results(&executed, function, measured);
        self.finish_rewrite(executed, checked)
    }

    /// Stores the rewrite or the reason for refusing it, and goes on with the blind reader.
    fn finish_rewrite(&self, mut executed: Executed, checked: Result<Rewrite, String>) -> Step {
        rewrite::store(&mut executed, checked);
        self.ask_for_attempt(executed)
    }
}

/// Returns the job that runs a rewrite on the calls in use, from `first_index` on.
pub(super) fn job_for_rewrite(executed: &ExecutedFunction, rewrite: &Function, first_index: usize) -> SandboxStep {
    let indices = executed.used_indices().into_iter().filter(|&index| index >= first_index).collect();
    SandboxStep::Execute(CallBatch::of_known(indices).inputs(executed, rewrite), Extent::Measure)
}
