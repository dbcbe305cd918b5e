//! Passes each event to the step that waits for it.
//!
//! The steps are methods of [`Machine`]. They are in these modules, in the order in which a function goes through them:
//!
//! 1. `written_inputs` runs the first inputs, and asks the model to repair them if necessary.
//! 2. `verdict` asks the reviewer, and the writer for the fix of a bug.
//! 3. `new_calls` asks the writer for further calls and a generator, and runs them. Without a generator, a search adds
//!    calls. `wide_tests` adds the tests that are still lacking.
//! 4. `comparison` asks the writer for a rewrite, and checks it. It also compares the attempts of the next step.
//! 5. `blind_reader` lets a model attempt the prompt, and improves the prompt with what that shows.
//! 6. `ending` checks the calls for questions, tries the fix of a bug, and scores the samples' own answers.
//!
//! A function without a review takes step 1, `wide_tests` and step 6.
//!
//! A method whose name starts with `take_` receives the result of a job or the answer to a question.
//!
//! Here, a job is work for a sandbox, and a question is a request to a model.

mod blind_reader;
mod comparison;
mod ending;
mod new_calls;
mod verdict;
mod wide_tests;
mod written_inputs;

use assemble::Assembler;
use records::{
    ExecutedFunction, ItemOutcome, Rejection, StageDecision,
    reason::Reason,
    review::{Asked, Judgement, Question, ReviewAnswer, ReviewRequest},
};

pub use self::written_inputs::extent_for;
use crate::{
    calls,
    derive::Collect,
    generated_calls,
    step::{CandidateGenerator, Event, ModelProgram, ModelStep, Phase, Record, SandboxStep, Step},
};

/// The record of a function that has run. It is large, so the steps pass it on in a box.
type Executed = Box<ExecutedFunction>;

/// Decides the steps for the functions of one run.
#[derive(Clone, Debug)]
pub struct Machine {
    assembler: Assembler,
    collect: Collect,
}

impl Machine {
    /// `assembler` makes the samples that the review is about, and `collect` checks a function that a model has
    /// written.
    pub fn new(assembler: Assembler, collect: Collect) -> Self {
        Self { assembler, collect }
    }

    /// The assembler that makes the samples which the review is about.
    pub fn assembler(&self) -> &Assembler {
        &self.assembler
    }

    /// Returns the step that follows an event.
    pub fn next(&self, record: Record, event: Event) -> Step {
        let has_concluded =
            matches!(record, Record::InReview(_, Phase::CheckingQuestions(_) | Phase::ScoringOwnAnswers));

        match self.take_event(record, event) {
            // Any step can end the review. Unless the function is rejected, it must then still go through `ending`.
            Step::Done(ItemOutcome::Executed(executed)) if !has_concluded => self.conclude(executed),
            step => step,
        }
    }

    fn take_event(&self, record: Record, event: Event) -> Step {
        match record {
            Record::Derived(derivation) => self.take_derivation(*derivation),
            Record::Written(inputs) => match event {
                Event::Executed(decision) => self.take_first_execution(&inputs, decision),
                // This is `Event::Written`: the inputs have just arrived, and have not run yet.
                _ => self.run_written_inputs(inputs),
            },
            Record::InReview(executed, phase) => self.take_event_in_review(executed, phase, event),
        }
    }

    fn take_event_in_review(&self, mut executed: Executed, phase: Phase, event: Event) -> Step {
        match (phase, event) {
            (phase, Event::Executed(decision)) => self.take_execution(executed, phase, decision),
            (Phase::Asked(asked), Event::Answered(answer)) => self.take_answer(executed, asked, answer),
            (Phase::RunningGenerator(additions, generator), Event::Drawn(draws)) => {
                self.take_draws(executed, additions, generator, draws)
            }
            (Phase::MakingFreshCalls(program), Event::Fresh(fresh_calls)) => {
                calls::store_fresh_calls(&mut executed, fresh_calls);
                self.compare(executed, program)
            }
            (Phase::ComparingProgram(ModelProgram::Rewrite(rewrite)), Event::Compared(comparison)) => {
                self.take_rewrite_comparison(executed, rewrite, comparison)
            }
            (Phase::ComparingProgram(ModelProgram::Attempt { plan, questions, .. }), Event::Compared(comparison)) => {
                self.take_attempt_comparison(executed, &plan, questions, comparison)
            }
            (Phase::CheckingQuestions(calls), Event::Checked(results)) => self.take_checks(executed, &calls, &results),
            (Phase::ScoringOwnAnswers, Event::Scored(mismatch)) => self.take_score(executed, mismatch),
            _ => reject_as_out_of_order(&executed),
        }
    }

    /// Takes the result of [`SandboxStep::Execute`]. Most steps need to know only whether the job has given results, so
    /// they get `None` in place of a rejection.
    fn take_execution(&self, executed: Executed, phase: Phase, decision: StageDecision<Executed>) -> Step {
        let result = decision.into_result();

        match phase {
            Phase::RunningFinalMutants(batch) => self.take_final_mutants(executed, &batch, result.ok()),
            Phase::RunningNewCalls(job) => self.take_new_calls(executed, *job, result.ok()),
            Phase::Widening(widening, after) => self.take_wide_calls(executed, *widening, after, result.ok()),
            Phase::RunningRewrite(rewrite) => self.take_rewrite_results(executed, *rewrite, result.ok()),
            Phase::RunningReaderCalls(batch) => self.take_reader_calls(executed, &batch, result.ok()),
            Phase::RunningRewriteOnReaderCalls(first_new) => {
                self.take_rewrite_on_reader_calls(executed, first_new, result.ok())
            }
            Phase::RunningOriginalOnFixCalls(fix_inputs) => {
                ending::take_original_on_fix_calls(executed, fix_inputs, result.ok())
            }
            Phase::RunningFix(original_results) => {
                self.take_fix(executed, &original_results, result.map_err(|rejection| rejection.detail))
            }
            _ => reject_as_out_of_order(&executed),
        }
    }

    fn take_answer(&self, executed: Executed, asked: Asked, answer: ReviewAnswer) -> Step {
        match (asked, answer) {
            (Asked::Review, ReviewAnswer::Judge(opinion)) => self.take_review(executed, opinion),
            (Asked::Fix, ReviewAnswer::Fix(fix)) => self.take_fix_proposal(executed, fix),
            (Asked::FurtherCalls, ReviewAnswer::FurtherCalls(examples)) => {
                self.take_further_calls(executed, &examples.unwrap_or_default())
            }
            (Asked::Generator(additions), ReviewAnswer::Generator(source)) => {
                self.take_first_generator(executed, additions, source)
            }
            (Asked::BetterGenerator(additions), ReviewAnswer::Generator(source)) => {
                self.run_generator(executed, additions, source.map(CandidateGenerator::after_repair))
            }
            (Asked::Finds, ReviewAnswer::Judge(opinion)) => {
                self.take_kept_finds(executed, &opinion.unwrap_or_default().kept)
            }
            (Asked::Rewrite, ReviewAnswer::Rewrite(program)) => self.check_rewrite(executed, program),
            (Asked::Attempt(plan), ReviewAnswer::Attempt(text)) => self.take_attempt(executed, plan, text),
            (Asked::Evidence, ReviewAnswer::Judge(opinion)) => self.take_second_review(executed, opinion),
            _ => reject_as_out_of_order(&executed),
        }
    }
}

/// Returns the step that asks the model a question. `asked` comes back with the answer.
fn ask(executed: Executed, asked: Asked, question: Question) -> Step {
    let request = ReviewRequest { executed: *executed, question, phase: asked };
    Step::Ask(ModelStep::Review(Box::new(request)))
}

/// Whether the reviewer is trusted to tell realistic calls from others.
fn judges_calls(executed: &ExecutedFunction) -> bool {
    executed.review.as_ref().is_some_and(|review| review.has_judged(Judgement::Realistic))
}

/// Returns the step that runs a job. `phase` comes back with the result.
fn run(executed: Executed, phase: Phase, job: SandboxStep) -> Step {
    Step::Run(Record::InReview(executed, phase), job)
}

/// Ends the review of a function, and removes what only the review needs. [`Machine::next`] then goes on with `ending`.
fn end_review(mut executed: Executed) -> Step {
    generated_calls::make_generator_avoid_dropped_calls(&mut executed);
    if let Some(review) = &mut executed.review {
        review.fresh = None;
    }

    Step::Done(ItemOutcome::Executed(executed))
}

fn reject_as_out_of_order(executed: &ExecutedFunction) -> Step {
    let rejection = Rejection::of(executed, Reason::Poison, "a step of its review got a wrong event");
    Step::Done(ItemOutcome::Rejected(Box::new(rejection)))
}

#[cfg(test)]
mod tests {
    use inputs::search::Extent;
    use records::{Function, GeneratedInputs, Generation, WriteMethod};

    use super::*;

    #[test]
    fn the_search_is_left_out_before_a_review_and_for_a_wrapper() {
        let (wrapper, other) = ("def f(a):\n    return len(a)\n", "def f(a):\n    return a * 3 if a > 4 else -a\n");
        for (code, method, wants_review, expected) in [
            (other, WriteMethod::Plain, false, Extent::Full),
            (other, WriteMethod::Plain, true, Extent::Fingerprint),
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
