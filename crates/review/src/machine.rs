//! The order of the steps. Each method is one step, and they stand in that order.

use assemble::{Assembler, review};
use inputs::search::Extent;
use records::{
    Draws, ExecutedFunction, Execution, Function, GeneratedInputs, ItemOutcome, Origin, Rejection, RepairRequest,
    RunMode, Verdict, WriteMethod,
    derive::{Derivation, FailedAnswer, Seed},
    json_size,
    reason::{Reason, StageName},
    review::{Opinion, Question, Review, ReviewAnswer, ReviewRequest, Rewrite},
};

use crate::{
    attempt,
    calls::{self, NewCall},
    derive, generator, repair, rewrite,
    step::{Event, Job, Phase, Record, Request, Step},
};

/// A larger record is not reviewed. With a rewrite and further calls, it might not fit into a message.
const MAX_RECORD_BYTES: usize = json_size::MAX_BYTES / 4;

/// So many calls show the model which types a generator should pass.
const CALLS_FOR_REPAIR: usize = 6;

type Executed = Box<ExecutedFunction>;

/// Decides the steps for the functions of one run.
#[derive(Clone, Debug)]
pub struct Machine {
    assembler: Assembler,
}

impl Machine {
    /// `assembler` makes the samples that the review is about.
    pub fn new(assembler: Assembler) -> Self {
        Self { assembler }
    }

    /// The step that follows an event.
    pub fn next(&self, record: Record, event: Event) -> Step {
        let (mut executed, phase, event) = match (record, event) {
            (Record::Derived(derivation), _) => return self.take_derivation(*derivation),
            (Record::Written(inputs), Event::Executed(verdict)) => return self.take_execution(&inputs, verdict),
            (Record::Written(inputs), _) => return self.execute(inputs),
            (Record::InReview(executed, phase), event) => (executed, phase, event),
        };
        match (phase, event) {
            (Phase::Asked, Event::Answered(answer)) => match answer {
                ReviewAnswer::Review(opinion) => self.take_review(executed, opinion),
                ReviewAnswer::Generator(source) => self.draw(executed, source),
                ReviewAnswer::Attempt(answer) => self.compare_attempt(executed, answer),
                ReviewAnswer::Questions(opinion) => self.take_second_review(executed, opinion),
                ReviewAnswer::Calls(kept) if attempt::is_pending(&executed) => self.settle(executed, kept.as_deref()),
                ReviewAnswer::Calls(kept) => self.take_finds(executed, &kept.unwrap_or_default()),
            },
            (Phase::AddingCalls(opinion, added), Event::Measured(measured)) => {
                self.take_added_calls(executed, *opinion, added, measured)
            }
            (Phase::Drawing(source), Event::Drawn(draws)) => self.try_generator(executed, source, draws),
            (Phase::TryingGenerator(source, tried), Event::Measured(measured)) => {
                self.take_generator(executed, source, &tried, measured)
            }
            (Phase::Searching, Event::Executed(verdict)) => self.ask_about_finds(executed, verdict),
            (Phase::RunningRewrite(function), Event::Measured(measured)) => {
                self.compare_rewrite(executed, *function, measured)
            }
            (Phase::ComparingRewrite(rewrite), Event::Compared(comparison)) => {
                self.take_rewrite(executed, rewrite::verified(rewrite, comparison))
            }
            (Phase::ComparingAttempt(indices, mut added), Event::Compared(comparison)) => {
                added.extend(attempt::note(&mut executed, &indices, comparison));
                self.add_evidence(executed, added, Some(&[]))
            }
            (Phase::AddingEvidence(added), Event::Measured(measured)) => self.take_evidence(executed, added, measured),
            (Phase::ExtendingRewrite(first), Event::Measured(measured)) => {
                rewrite::extend(&mut executed, first, measured);
                self.ask_about_evidence(executed, first)
            }
            (_, _) => {
                let rejection = Rejection::of(&*executed, Reason::Poison, "a step of its review got a wrong event");
                Step::Done(ItemOutcome::Rejected(Box::new(rejection)))
            }
        }
    }

    /// Runs the job. Without one, all results are known already, and the next step follows at once.
    fn measure(&self, executed: Executed, phase: Phase, job: Option<Job>) -> Step {
        match job {
            Some(job) => run(executed, phase, job),
            None => self.next(Record::InReview(executed, phase), Event::Measured(None)),
        }
    }

    // 0. With `--derive`, the function itself. The model has two tries.

    fn take_derivation(&self, derivation: Derivation) -> Step {
        let (reason, problem) = match derive::inputs_of(&derivation) {
            Ok(inputs) => return self.execute(Box::new(inputs)),
            Err(problem) => problem,
        };
        let Derivation { seed, generation, .. } = derivation;
        if seed.failed.is_some() {
            let rejection = Rejection::of(&seed.function, reason, format!("the model's answer: {problem}"));
            return Step::Done(ItemOutcome::Rejected(Box::new(Rejection {
                stage: StageName::WriteInputs,
                ..rejection
            })));
        }
        let failed = FailedAnswer { problem, tokens: [generation.prompt_tokens, generation.completion_tokens] };
        Step::Ask(Request::Derive(Box::new(Seed { failed: Some(failed), ..seed })))
    }

    // 1. The inputs.

    /// Runs the inputs. If the model has declined a function that the user wants anyway, it has to write them after all.
    fn execute(&self, inputs: Box<GeneratedInputs>) -> Step {
        if inputs.declined.as_ref().is_some_and(|fault| self.assembler.skips(fault.reason)) {
            let request = RepairRequest { inputs: *inputs, problem: String::new(), keep: true };
            return Step::Ask(Request::Repair(Box::new(request)));
        }
        let job = Job::Execute(inputs.clone(), extent_for(&inputs));
        Step::Run(Record::Written(inputs), job)
    }

    /// Asks for a repair if the inputs are no good. Otherwise asks for a review, unless the rules reject the function in
    /// any case.
    fn take_execution(&self, inputs: &GeneratedInputs, verdict: Verdict<Executed>) -> Step {
        if let Some(request) = repair::request_for(inputs, &verdict) {
            return Step::Ask(Request::Repair(Box::new(request)));
        }
        let executed = match verdict {
            Verdict::Pass(executed) => executed,
            Verdict::Reject(rejection) => return Step::Done(ItemOutcome::Rejected(rejection)),
        };
        if inputs.declined.is_some() {
            return self.take_review(executed, Some(Opinion { fault: inputs.declined.clone(), ..Opinion::default() }));
        }
        if !inputs.wants_review || !review::is_worth_reviewing(&executed, &self.assembler) {
            return done(executed);
        }
        let is_small = serde_json::to_vec(&executed).is_ok_and(|json| json.len() <= MAX_RECORD_BYTES);
        let listing = review::listing(&executed, |_| true, &self.assembler);
        if is_small && !listing.calls.is_empty() && !listing.program.is_empty() {
            return ask(executed, Question::Review(listing));
        }
        self.search(executed)
    }

    // 2. The review, and the calls that it adds.

    fn take_review(&self, mut executed: Executed, opinion: Option<Opinion>) -> Step {
        let Some(mut opinion) = opinion else { return self.search(executed) };
        let (fault, proposed_rewrite) = (opinion.fault.clone(), opinion.rewrite.take());
        executed.review = Some(Box::new(Review { fault, proposed_rewrite, ..Review::default() }));
        if opinion.fault.is_some() {
            return done(executed);
        }
        let added = calls::apply(&mut executed, &opinion);
        self.add_calls(executed, opinion, added)
    }

    fn add_calls(&self, mut executed: Executed, opinion: Opinion, added: Vec<NewCall>) -> Step {
        if added.is_empty() {
            let first_added = executed.executions.len();
            calls::thin_out(&mut executed, &opinion.invalid, first_added);
            return self.draw(executed, opinion.generator);
        }
        let job = calls::job(&executed, &added, RunMode::Measured);
        self.measure(executed, Phase::AddingCalls(Box::new(opinion), added), job)
    }

    fn take_added_calls(
        &self,
        mut executed: Executed,
        opinion: Opinion,
        added: Vec<NewCall>,
        measured: Option<Executed>,
    ) -> Step {
        let first_added = executed.executions.len();
        let Some(measured) = calls::results(&executed, &added, measured) else {
            return self.add_calls(executed, opinion, calls::second_try(added));
        };
        calls::append(&mut executed, measured);
        calls::thin_out(&mut executed, &opinion.invalid, first_added);
        self.draw(executed, opinion.generator)
    }

    // 3. Fresh inputs: from the generator, which may be repaired once, or else from the search.

    fn draw(&self, executed: Executed, source: Option<String>) -> Step {
        let Some(source) = source else { return self.search(executed) };
        if let Err(problem) = generator::check_source(&source, &executed) {
            return self.repair_generator(executed, source, problem);
        }
        let code = review::reference(&executed, &self.assembler).code;
        let job = Job::Draw { code, generator: source.clone(), seeds: generator::SEEDS };
        run(executed, Phase::Drawing(source), job)
    }

    fn try_generator(&self, executed: Executed, source: String, draws: Result<Draws, String>) -> Step {
        match draws.and_then(|draws| generator::calls_to_try(draws, &executed)) {
            Err(problem) => self.repair_generator(executed, source, problem),
            Ok(tried) => {
                let job = calls::job(&executed, &tried, RunMode::Screened);
                self.measure(executed, Phase::TryingGenerator(source, tried), job)
            }
        }
    }

    fn take_generator(
        &self,
        mut executed: Executed,
        source: String,
        tried: &[NewCall],
        measured: Option<Executed>,
    ) -> Step {
        if let Err(problem) = generator::add_calls(&mut executed, tried, measured) {
            return self.repair_generator(executed, source, problem);
        }
        // If rules went first, there was a search.
        calls::drop_where(&mut executed, |_, execution| execution.origin == Some(Origin::Search));
        executed.review.get_or_insert_default().generator = Some(source);
        self.run_rewrite(executed)
    }

    fn repair_generator(&self, mut executed: Executed, source: String, problem: String) -> Step {
        if executed.review.get_or_insert_default().refused_generator.replace(problem.clone()).is_some() {
            return self.search(executed);
        }
        let mut listing = review::listing(&executed, |_| true, &self.assembler);
        listing.calls.truncate(CALLS_FOR_REPAIR);
        ask(executed, Question::Generator { listing, source, problem })
    }

    fn search(&self, executed: Executed) -> Step {
        // The inputs of the builtin writer have had their search.
        if executed.generation.method.write == WriteMethod::Builtin || executed.used_indices().is_empty() {
            return self.run_rewrite(executed);
        }
        let job = calls::search(&executed);
        run(executed, Phase::Searching, job)
    }

    fn ask_about_finds(&self, mut executed: Executed, verdict: Verdict<Executed>) -> Step {
        let first = executed.executions.len();
        verdict.map(|searched| calls::add_finds(&mut executed, searched));
        if executed.review.is_none() {
            return done(executed);
        }
        let (listing, finds) =
            (review::listing(&executed, |at| at >= first, &self.assembler), first..executed.executions.len());
        executed.review.get_or_insert_default().listed = finds.collect();
        if listing.calls.is_empty() { self.take_finds(executed, &[]) } else { ask(executed, Question::Calls(listing)) }
    }

    fn take_finds(&self, mut executed: Executed, kept: &[usize]) -> Step {
        let finds = std::mem::take(&mut executed.review.get_or_insert_default().listed);
        calls::drop_where(&mut executed, |index, _| finds.contains(&index) && !kept.contains(&index));
        self.run_rewrite(executed)
    }

    // 4. The rewrite.

    fn run_rewrite(&self, mut executed: Executed) -> Step {
        calls::release_for_tests(&mut executed);
        let Some(review) = &mut executed.review else { return done(executed) };
        match review.proposed_rewrite.take().map(|program| rewrite::function_of(&program, &executed)) {
            None => self.ask_for_attempt(executed),
            Some(Err(problem)) => self.take_rewrite(executed, Err(problem)),
            Some(Ok(function)) => {
                let job = calls::job_for_rewrite(&executed, &function, 0);
                run(executed, Phase::RunningRewrite(Box::new(function)), job)
            }
        }
    }

    fn compare_rewrite(&self, executed: Executed, function: Function, measured: Option<Executed>) -> Step {
        let Function { context, code, .. } = function;
        let rewrite = Rewrite { context, code, executions: Vec::new(), mutants: None };
        let rewrite = rewrite::with_results(&executed, rewrite, measured);
        match rewrite.and_then(|rewrite| rewrite::with_tested_numbers(rewrite, &executed.function)) {
            Err(problem) => self.take_rewrite(executed, Err(problem)),
            Ok(rewrite) => {
                let reference = Box::new(review::reference(&executed, &self.assembler));
                let job = Job::CompareFresh(reference, rewrite::as_answer(&rewrite));
                run(executed, Phase::ComparingRewrite(rewrite), job)
            }
        }
    }

    fn take_rewrite(&self, mut executed: Executed, rewrite: Result<Rewrite, String>) -> Step {
        rewrite::store(&mut executed, rewrite);
        self.ask_for_attempt(executed)
    }

    // 5. The blind reader. Its questions and the calls on which its attempt differs are the evidence.

    fn ask_for_attempt(&self, mut executed: Executed) -> Step {
        let Some(draft) = review::draft(&executed, &self.assembler) else { return done(executed) };
        attempt::mark_shown(&mut executed, &draft, self.assembler.settings().shown.into());
        match review::draft(&executed, &self.assembler) {
            Some((sample, _)) => ask(executed, Question::Attempt(sample.prompt)),
            None => done(executed),
        }
    }

    fn compare_attempt(&self, executed: Executed, answer: Option<String>) -> Step {
        let Some((answer, (sample, indices))) = answer.zip(review::draft(&executed, &self.assembler)) else {
            return done(executed);
        };
        let (questions, answer) = attempt::questions(&answer, &sample);
        run(executed, Phase::ComparingAttempt(indices, questions), Job::Compare(Box::new(sample), answer))
    }

    /// `kept` is what [`Self::settle`] gets if there is nothing to add.
    fn add_evidence(&self, executed: Executed, added: Vec<NewCall>, kept: Option<&[usize]>) -> Step {
        if added.is_empty() {
            return self.settle(executed, kept);
        }
        let job = calls::job(&executed, &added, RunMode::Measured);
        self.measure(executed, Phase::AddingEvidence(added), job)
    }

    fn take_evidence(&self, mut executed: Executed, added: Vec<NewCall>, measured: Option<Executed>) -> Step {
        let first = executed.executions.len();
        let Some(measured) = calls::results(&executed, &added, measured).filter(|it| it.stable != Some(false)) else {
            return self.add_evidence(executed, calls::second_try(added), None);
        };
        calls::append(&mut executed, measured);
        attempt::merge_repeats(&mut executed, first);
        // A rewrite need not crash as the original does.
        calls::drop_where(&mut executed, |_, execution| !calls::is_intended(execution));
        match executed.rewritten().filter(|_| executed.executions[first..].iter().any(Execution::is_in_use)) {
            None => self.ask_about_evidence(executed, first),
            Some(rewritten) => {
                let job = calls::job_for_rewrite(&executed, &rewritten.function, first);
                run(executed, Phase::ExtendingRewrite(first), job)
            }
        }
    }

    fn ask_about_evidence(&self, mut executed: Executed, first: usize) -> Step {
        let listing = review::listing(&executed, |index| attempt::is_listed(&executed, index, first), &self.assembler);
        let listed: Vec<usize> = listing.calls.iter().map(|(index, _)| *index).collect();
        let any = |test: fn(&Execution) -> bool| listed.iter().any(|index| test(&executed.executions[*index]));
        let question = match (any(|it| it.origin == Some(Origin::Question)), any(attempt::is_unjudged)) {
            (true, _) => Question::Questions(listing),
            (false, true) => Question::Calls(listing),
            (false, false) => return self.settle(executed, None),
        };
        executed.review.get_or_insert_default().listed = listed;
        ask(executed, question)
    }

    fn take_second_review(&self, mut executed: Executed, opinion: Option<Opinion>) -> Step {
        let fault = opinion.as_ref().and_then(|it| it.fault.clone());
        // A user may keep the function in spite of its fault, and then gets it without these calls.
        let kept = opinion.filter(|_| fault.is_none()).map(|it| it.kept);
        executed.review.get_or_insert_default().fault = fault;
        self.settle(executed, kept.as_deref())
    }

    /// Changes the sample as the evidence says. `kept` is `None` if the reviewer has not judged it.
    fn settle(&self, mut executed: Executed, kept: Option<&[usize]>) -> Step {
        let listed = std::mem::take(&mut executed.review.get_or_insert_default().listed);
        attempt::take_judgement(&mut executed, &listed, kept);
        let asks_again = attempt::settle(&mut executed, kept.is_some());
        if review::draft(&executed, &self.assembler).is_some() {
            return if asks_again { self.ask_for_attempt(executed) } else { done(executed) };
        }
        let mut fallbacks = attempt::fallbacks(&executed).into_iter();
        done(fallbacks.find(|it| review::draft(it, &self.assembler).is_some()).map_or(executed, Box::new))
    }
}

/// How far the search goes when the written inputs run. With a review, it waits until it is known that there is no generator.
pub fn extent_for(inputs: &GeneratedInputs) -> Extent {
    let waits = inputs.wants_review && inputs.generation.method.write != WriteMethod::Builtin;
    if waits || inputs.declined.is_some() || review::is_hopeless(&inputs.function) {
        Extent::Fingerprint
    } else {
        Extent::Full
    }
}

fn ask(executed: Executed, question: Question) -> Step {
    Step::Ask(Request::Review(Box::new(ReviewRequest { executed: *executed, question })))
}

fn run(executed: Executed, phase: Phase, job: Job) -> Step {
    Step::Run(Record::InReview(executed, phase), job)
}

fn done(executed: Executed) -> Step {
    Step::Done(ItemOutcome::Executed(executed))
}

#[cfg(test)]
mod tests {
    use records::Generation;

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
            let input = GeneratedInputs {
                function,
                examples: String::new(),
                generation,
                repairs_left: 0,
                wants_review,
                declined: None,
            };
            assert_eq!(extent_for(&input), expected, "{input:?}");
        }
    }
}
