//! The order of the steps. Each method is one step, and they stand in that order.

use assemble::{Assembler, review};
use inputs::{search::Extent, wide};
use records::{
    Comparison, Draws, ExecutedFunction, Execution, Function, GeneratedInputs, ItemOutcome, Mark, MessageBody, Origin,
    Rejection, RepairRequest, StageDecision, WriteMethod,
    derive::{Derivation, FailedAnswer, Seed},
    json_size,
    reason::{Reason, StageName},
    review::{Additions, Asked, Opinion, PromptPlan, Question, Review, ReviewAnswer, ReviewRequest, Rewrite},
};

use crate::{
    attempt,
    derive::{self, Collect},
    evidence, generator, generator_source, mend, older, proof, repair, rewrite,
    step::{Answer, Event, Filling, Generator, ModelStep, Phase, Record, SandboxStep, Step},
    table::{self, Batch, NewCall},
};

/// A larger record is not reviewed. With a rewrite and further calls, it might not fit into a message.
const MAX_RECORD_BYTES: usize = json_size::MAX_BYTES / 4;

/// So many calls show the model which types a generator should pass.
const CALLS_FOR_REPAIR: usize = 6;

/// A prompt usually stays the same from its second draft on.
const MAX_DRAFTS: usize = 4;

type Executed = Box<ExecutedFunction>;

/// Decides the steps for the functions of one run.
#[derive(Clone, Debug)]
pub struct Machine {
    assembler: Assembler,
    collect: Collect,
}

impl Machine {
    /// `assembler` makes the samples that the review is about, and `collect` checks a function that a model has written.
    pub fn new(assembler: Assembler, collect: Collect) -> Self {
        Self { assembler, collect }
    }

    /// The step that follows an event.
    pub fn next(&self, record: Record, event: Event) -> Step {
        let is_proved = matches!(record, Record::InReview(_, Phase::Proving));
        match self.take_event(record, event) {
            Step::Done(ItemOutcome::Executed(executed)) if !is_proved => self.conclude(executed),
            step => step,
        }
    }

    fn take_event(&self, record: Record, event: Event) -> Step {
        let (mut executed, phase, event) = match (record, event) {
            (Record::Derived(derivation), _) => return self.take_derivation(*derivation),
            (Record::Written(inputs), Event::Executed(verdict)) => return self.take_execution(&inputs, verdict),
            (Record::Written(inputs), _) => return self.execute(inputs),
            (Record::InReview(executed, phase), event) => (executed, phase, event),
        };
        let measured = |verdict: StageDecision<Executed>| verdict.into_result().ok();
        match (phase, event) {
            (Phase::Asked(asked), Event::Answered(answer)) => {
                match asked.or_else(|| older::phase_of(&executed, &answer, &self.assembler)) {
                    Some(asked) => self.take_answer(executed, asked, answer),
                    None => done(executed),
                }
            }
            (Phase::Measuring(batch), Event::Executed(verdict)) => take_mutants(executed, &batch, measured(verdict)),
            (Phase::Drawing(additions, generator), Event::Drawn(draws)) => {
                self.take_draws(executed, additions, generator, draws)
            }
            (Phase::Filling(filling), Event::Executed(verdict)) => {
                self.take_table(executed, *filling, measured(verdict))
            }
            (Phase::Refreshing(answer), Event::Fresh(calls)) => {
                table::set_fresh(&mut executed, calls);
                self.compare(executed, answer)
            }
            (Phase::Comparing(Answer::Rewrite(function)), Event::Compared(comparison)) => {
                self.measure_rewrite(executed, function, comparison)
            }
            (Phase::MeasuringRewrite(function), Event::Executed(verdict)) => {
                let rewrite = rewrite::measured(&executed, *function, measured(verdict));
                self.take_rewrite(executed, rewrite)
            }
            (Phase::Comparing(Answer::Attempt { plan, mut questions, .. }), Event::Compared(comparison)) => {
                questions.extend(attempt::note(&mut executed, &plan.rows, comparison));
                self.add_evidence(executed, questions)
            }
            (Phase::AddingEvidence(batch), Event::Executed(verdict)) => {
                self.take_evidence(executed, &batch, measured(verdict))
            }
            (Phase::ExtendingRewrite(first), Event::Executed(verdict)) => {
                rewrite::extend(&mut executed, first, measured(verdict));
                self.ask_about_evidence(executed, first)
            }
            (Phase::Witnessing(inputs), Event::Executed(verdict)) => run_mended(executed, inputs, measured(verdict)),
            (Phase::Mending(before), Event::Executed(verdict)) => self.take_mended(executed, &before, verdict),
            (Phase::Proving, Event::Scored(Some(mismatch))) if executed.original.is_some() => {
                let why = format!("{}: {mismatch}", Reason::AnswerMismatch);
                Step::Done(ItemOutcome::Executed(Box::new(executed.unmended(why))))
            }
            (Phase::Proving, Event::Scored(mismatch)) => {
                executed.mismatch = mismatch;
                Step::Done(ItemOutcome::Executed(executed))
            }
            (_, _) => out_of_order(&executed),
        }
    }

    /// Makes the samples that the review is about.
    pub fn assembler(&self) -> &Assembler {
        &self.assembler
    }

    fn take_answer(&self, executed: Executed, asked: Asked, answer: ReviewAnswer) -> Step {
        match (asked, answer) {
            (Asked::Review, ReviewAnswer::Review(opinion)) => self.take_review(executed, opinion),
            (Asked::Generator(additions), ReviewAnswer::Generator(source)) => self.draw(
                executed,
                additions,
                source.map(|source| Generator { source, is_repaired: true, is_last: false }),
            ),
            (Asked::Finds, ReviewAnswer::Calls(kept)) => self.take_finds(executed, &kept.unwrap_or_default()),
            (Asked::Attempt(plan), ReviewAnswer::Attempt(text)) => self.take_attempt(executed, plan, text),
            (Asked::Evidence, ReviewAnswer::Questions(opinion)) => self.take_second_review(executed, opinion),
            (Asked::Evidence, ReviewAnswer::Calls(kept)) => self.settle(executed, kept.as_deref()),
            (_, _) => out_of_order(&executed),
        }
    }

    // 0. With `--derive`, the function itself. The model has two tries.

    fn take_derivation(&self, derivation: Derivation) -> Step {
        let (reason, problem) = match derive::inputs_of(&derivation, self.collect) {
            Ok(inputs) if inputs.examples.is_empty() => {
                return Step::Ask(ModelStep::Repair(repair::missing_calls(inputs)));
            }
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
        Step::Ask(ModelStep::Derive(Box::new(Seed { failed: Some(failed), ..seed })))
    }

    // 1. The inputs. `writing` has decided who writes them.

    /// Runs the inputs. If the model has declined a function that the user wants anyway, it has to write them after all.
    fn execute(&self, inputs: Box<GeneratedInputs>) -> Step {
        if inputs.declined.as_ref().is_some_and(|fault| self.assembler.skips(fault.reason)) {
            let request = RepairRequest { inputs: *inputs, problem: String::new(), keep: true };
            return Step::Ask(ModelStep::Repair(Box::new(request)));
        }
        Step::Run(Record::Written(inputs.clone()), first_job(inputs))
    }

    /// Asks for a repair if the inputs are no good. Otherwise asks for a review, unless the rules reject the function in
    /// any case.
    fn take_execution(&self, inputs: &GeneratedInputs, verdict: StageDecision<Executed>) -> Step {
        if let Some(request) = repair::request_for(inputs, &verdict, &self.assembler) {
            return Step::Ask(ModelStep::Repair(Box::new(request)));
        }
        let executed = match verdict {
            StageDecision::Pass(executed) => executed,
            StageDecision::Reject(rejection) => return Step::Done(ItemOutcome::Rejected(rejection)),
        };
        if inputs.declined.is_some() {
            return self.take_review(executed, Some(Opinion { fault: inputs.declined.clone(), ..Opinion::default() }));
        }
        if !inputs.wants_review {
            return done(executed);
        }
        self.ask_for_review(executed)
    }

    fn ask_for_review(&self, mut executed: Executed) -> Step {
        executed.function.is_mendable &= self.assembler.mends();
        if !review::is_worth_reviewing(&executed, &self.assembler) {
            return self.measure(executed, Extent::Fingerprint);
        }
        let is_small = executed.to_json().is_ok_and(|json| json.len() <= MAX_RECORD_BYTES);
        let listing = review::listing(&executed, |_| true, &self.assembler);
        if is_small && !listing.calls.is_empty() && !listing.program.is_empty() {
            return ask(executed, Asked::Review, Question::Review(listing));
        }
        self.measure(executed, Extent::Survivors)
    }

    /// Ends a function that gets no table. It still needs its mutants, because `--skip-filters` may make a sample of it.
    fn measure(&self, executed: Executed, extent: Extent) -> Step {
        let batch = Batch { rows: review::useful_rows(&executed, &self.assembler), new: Vec::new() };
        if executed.mutants.is_some() || batch.rows.is_empty() {
            return done(executed);
        }
        let job = SandboxStep::Execute(batch.inputs(&executed, &executed.function), extent);
        run(executed, Phase::Measuring(batch), job)
    }

    // 2. The review.

    fn take_review(&self, mut executed: Executed, opinion: Option<Opinion>) -> Step {
        let Some(opinion) = opinion else {
            executed.lacks_verdict = true;
            return self.measure(executed, Extent::Survivors);
        };
        executed.review = Some(Box::new(Review {
            fault: opinion.fault.clone(),
            masks_name: opinion.masks_name,
            ..Review::default()
        }));
        mend::note_proposal(&mut executed, &opinion);
        if opinion.fault.is_some() {
            return self.measure(executed, Extent::Fingerprint);
        }
        let additions = table::apply(&mut executed, &opinion);
        executed.review.get_or_insert_default().proposed_rewrite = opinion.rewrite;
        self.draw(
            executed,
            additions,
            opinion.generator.map(|source| Generator { source, is_repaired: false, is_last: false }),
        )
    }

    // 3. The table: the written and the added calls, with those of the generator or else of the search.

    fn draw(&self, executed: Executed, mut additions: Additions, generator: Option<Generator>) -> Step {
        let narrow =
            || additions.narrow_generator.take().map(|source| Generator { source, is_repaired: true, is_last: false });
        let Some(generator) = generator.or_else(narrow) else {
            return self.fill_without_generator(executed, additions);
        };
        let rewrite = executed.review.as_ref().and_then(|review| review.proposed_rewrite.as_deref());
        let source = match generator_source::checked(&generator.source, &executed.function, rewrite.unwrap_or_default())
        {
            Ok(source) => source,
            Err(problem) => return self.repair_generator(executed, additions, generator, problem),
        };
        let code = review::reference(&executed, &self.assembler).code;
        let job =
            SandboxStep::Draw { code, generator: wide::marked(&wide::combined(&source)), seeds: generator::SEEDS };
        run(executed, Phase::Drawing(additions, Generator { source, ..generator }), job)
    }

    fn take_draws(
        &self,
        executed: Executed,
        additions: Additions,
        generator: Generator,
        draws: Result<Draws, String>,
    ) -> Step {
        let (drawn, screened) = match draws.and_then(|it| generator::calls_to_try(it, &executed, &additions.calls)) {
            Ok(calls) => calls,
            Err(problem) => return self.repair_generator(executed, additions, generator, problem),
        };
        let program = executed.function.program();
        let with_fallback = Additions { narrow_generator: Some(generator.source.clone()), ..additions.clone() };
        if !generator.is_repaired
            && let Some(problem) = generator::narrowness(&generator.source, &drawn, &program)
        {
            return self.repair_generator(executed, with_fallback, generator, problem);
        }
        if !generator.is_last
            && let Some(source) = generator::stretched(&generator.source, &drawn, &program)
        {
            return self.draw(executed, with_fallback, Some(Generator { source, is_repaired: true, is_last: true }));
        }
        let mut batch = Batch { rows: executed.used_indices(), new: [table::added_calls(&additions), drawn].concat() };
        let mut longer = generator::longer_names(&generator.source, &batch.new, &executed);
        // A constructor that refuses such a name would spoil the last try.
        longer.retain(|call| !generator.is_repaired || table::has_only_literals(&call.arguments));
        batch.new.extend(longer);
        fill(executed, Filling { additions, generator: Some(generator), batch, screened })
    }

    fn repair_generator(
        &self,
        mut executed: Executed,
        mut additions: Additions,
        Generator { source, is_repaired, is_last }: Generator,
        problem: String,
    ) -> Step {
        executed.review.get_or_insert_default().refused_generator = Some(problem.clone());
        if is_repaired || generator::is_impossible(&executed, &problem) {
            let narrow = additions.narrow_generator.take().map(|source| Generator { source, is_repaired, is_last });
            return self.draw(executed, additions, narrow);
        }
        let mut listing = review::listing(&executed, |_| true, &self.assembler);
        listing.calls.truncate(CALLS_FOR_REPAIR);
        ask(executed, Asked::Generator(additions), Question::Generator { listing, source, problem })
    }

    fn fill_without_generator(&self, executed: Executed, additions: Additions) -> Step {
        let batch = Batch { rows: executed.used_indices(), new: table::added_calls(&additions) };
        fill(executed, Filling { additions, generator: None, batch, screened: 0 })
    }

    fn take_table(&self, executed: Executed, filling: Filling, measured: Option<Executed>) -> Step {
        // A refused generator must leave nothing behind.
        let mut filled = executed.clone();
        let results = measured.and_then(|measured| filling.batch.take(&mut filled, *measured));
        if let (None, Some(batch)) = (&results, filling.batch.second_try()) {
            return fill(executed, Filling { batch, ..filling });
        }
        let Filling { additions, generator, screened, .. } = filling;
        let by_origin = |results: Vec<Execution>| results.into_iter().partition(|it| it.origin == Some(Origin::Model));
        match (generator, results.map(by_origin)) {
            (None, None) => take_mutants(executed, &Batch::default(), None),
            (None, Some((added, finds))) => {
                table::add_reviewed(&mut filled, added, &additions.invalid);
                self.ask_about_finds(filled, finds)
            }
            (Some(generator), None) => {
                let problem = "its calls cannot be built from their source".to_owned();
                self.repair_generator(executed, additions, generator, problem)
            }
            (Some(generator), Some((added, generated))) => {
                // A wide call that crashes is no test, so after the repair it only goes unused.
                let counts = |it: &&Execution| !generator.is_repaired || it.mark != Some(Mark::Wide);
                if let Err(problem) = generator::check_results(&Vec::from_iter(generated.iter().filter(counts))) {
                    return self.repair_generator(executed, additions, generator, problem);
                }
                table::add_reviewed(&mut filled, added, &additions.invalid);
                generator::add(&mut filled, wide::combined(&generator.source), generated, screened);
                self.check_rewrite(filled)
            }
        }
    }

    fn ask_about_finds(&self, mut executed: Executed, finds: Vec<Execution>) -> Step {
        let first = executed.executions.len();
        executed.generation.method.mutated |= !finds.is_empty();
        table::append(&mut executed, finds);
        let listing = review::listing(&executed, |at| at >= first, &self.assembler);
        executed.review.get_or_insert_default().listed = (first..executed.executions.len()).collect();
        if listing.calls.is_empty() {
            return self.take_finds(executed, &[]);
        }
        ask(executed, Asked::Finds, Question::Calls(listing))
    }

    fn take_finds(&self, mut executed: Executed, kept: &[usize]) -> Step {
        let finds = std::mem::take(&mut executed.review.get_or_insert_default().listed);
        table::drop_where(&mut executed, |index, _| finds.contains(&index) && !kept.contains(&index));
        self.check_rewrite(executed)
    }

    /// Compares a rewrite or a blind attempt with the table.
    fn compare(&self, executed: Executed, answer: Answer) -> Step {
        let reference = || Box::new(review::reference(&executed, &self.assembler));
        let Some(fresh) = table::fresh(&executed) else {
            let job = SandboxStep::Fresh(reference());
            return run(executed, Phase::Refreshing(answer), job);
        };
        let (sample, text) = match &answer {
            Answer::Rewrite(function) => (reference(), format!("```python\n{}```\n", function.program())),
            Answer::Attempt { plan, text, .. } => (Box::new(review::planned(&executed, plan)), text.clone()),
        };
        run(executed, Phase::Comparing(answer), SandboxStep::Compare { sample, answer: text, fresh })
    }

    // 4. The rewrite.

    fn check_rewrite(&self, mut executed: Executed) -> Step {
        table::release_for_tests(&mut executed);
        let proposed = executed.review.get_or_insert_default().proposed_rewrite.take();
        match proposed.map(|program| rewrite::function_of(&program, &executed)) {
            None => self.ask_for_attempt(executed),
            Some(Err(problem)) => self.take_rewrite(executed, Err(problem)),
            Some(Ok(function)) => self.compare(executed, Answer::Rewrite(Box::new(function))),
        }
    }

    fn measure_rewrite(&self, executed: Executed, function: Box<Function>, comparison: Comparison) -> Step {
        if let Some(problem) = rewrite::objection(comparison) {
            return self.take_rewrite(executed, Err(problem));
        }
        let job = job_for_rewrite(&executed, &function, 0);
        run(executed, Phase::MeasuringRewrite(function), job)
    }

    fn take_rewrite(&self, mut executed: Executed, rewrite: Result<Rewrite, String>) -> Step {
        rewrite::store(&mut executed, rewrite);
        self.ask_for_attempt(executed)
    }

    // 5. The blind reader. Its questions and the calls on which its attempt differs are the evidence.

    fn ask_for_attempt(&self, executed: Executed) -> Step {
        match review::draft(&executed, &self.assembler) {
            Some(draft) => self.show(executed, draft),
            None => done(executed),
        }
    }

    /// Marking the shown examples can change which ones a prompt shows. The reader must get the prompt that stays.
    fn show(&self, mut executed: Executed, mut draft: (String, PromptPlan)) -> Step {
        for _ in 0..MAX_DRAFTS {
            attempt::mark_shown(&mut executed, &draft.1, self.assembler.settings().shown.into());
            match review::draft(&executed, &self.assembler) {
                Some(marked) if marked != draft => draft = marked,
                _ => break,
            }
        }

        let (prompt, plan) = draft;
        ask(executed, Asked::Attempt(Box::new(plan)), Question::Attempt(prompt))
    }

    fn take_attempt(&self, executed: Executed, plan: Box<PromptPlan>, text: Option<String>) -> Step {
        let Some(text) = text else { return done(executed) };
        let (questions, text) = attempt::questions(&text, &plan.function_name, &executed.function.parameters);
        self.compare(executed, Answer::Attempt { plan, text, questions })
    }

    fn add_evidence(&self, executed: Executed, new: Vec<NewCall>) -> Step {
        if new.is_empty() {
            return self.settle(executed, Some(&[]));
        }
        self.run_evidence(executed, Batch { rows: Vec::new(), new })
    }

    fn run_evidence(&self, executed: Executed, batch: Batch) -> Step {
        let job = SandboxStep::Execute(batch.inputs(&executed, &executed.function), Extent::Affordable);
        run(executed, Phase::AddingEvidence(batch), job)
    }

    fn take_evidence(&self, mut executed: Executed, batch: &Batch, measured: Option<Executed>) -> Step {
        let first = executed.executions.len();
        let stable = measured.filter(|it| it.stable != Some(false));
        let Some(results) = stable.and_then(|measured| batch.take(&mut executed, *measured)) else {
            return match batch.second_try().filter(|it| !it.new.is_empty()) {
                Some(batch) => self.run_evidence(executed, batch),
                None => self.settle(executed, None),
            };
        };
        table::append(&mut executed, results);
        attempt::merge_repeats(&mut executed, first);
        // A rewrite need not crash as the original does.
        table::drop_where(&mut executed, |_, execution| !table::is_intended(execution));
        match executed.rewritten().filter(|_| executed.executions[first..].iter().any(Execution::is_in_use)) {
            None => self.ask_about_evidence(executed, first),
            Some(rewritten) => {
                let job = job_for_rewrite(&executed, &rewritten.function, first);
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
        ask(executed, Asked::Evidence, question)
    }

    fn take_second_review(&self, mut executed: Executed, opinion: Option<Opinion>) -> Step {
        if let Some(opinion) = &opinion {
            mend::note_proposal(&mut executed, opinion);
        }
        let fault = opinion.as_ref().and_then(|it| it.fault.clone());
        // A user may keep the function in spite of its fault, and then gets it without these calls.
        let kept = opinion.filter(|_| fault.is_none()).map(|it| it.kept);
        executed.review.get_or_insert_default().fault = fault;
        self.settle(executed, kept.as_deref())
    }

    /// Changes the sample as the evidence says. `kept` is `None` if the reviewer has not judged it.
    fn settle(&self, mut executed: Executed, kept: Option<&[usize]>) -> Step {
        let listed = std::mem::take(&mut executed.review.get_or_insert_default().listed);
        let before: Vec<_> = executed.executions.iter().map(|it| it.mark).collect();
        attempt::take_judgement(&mut executed, &listed, kept);
        rewrite::check_kept_calls(&mut executed);
        let asks_again = attempt::settle(&mut executed, kept.is_some());
        if kept.is_some_and(|kept| attempt::refuses_generator(&executed, &listed, kept)) {
            generator::remove(&mut executed, "the reviewer has dropped most of its calls");
            rewrite::propose_again(&mut executed);
            return self.fill_without_generator(executed, Additions::default());
        }
        if listed.is_empty() && executed.executions.iter().map(|it| it.mark).eq(before) {
            return done(executed);
        }
        match review::draft(&executed, &self.assembler) {
            Some(draft) if asks_again => self.show(executed, draft),
            Some(_) => done(executed),
            None => {
                let mut fallbacks = attempt::fallbacks(&executed).into_iter();
                done(fallbacks.find(|it| review::draft(it, &self.assembler).is_some()).map_or(executed, Box::new))
            }
        }
    }

    // 6. A function with an accident may be mended once, and then starts again.

    fn conclude(&self, mut executed: Executed) -> Step {
        executed.function.is_mendable = false;
        if executed.original.is_some() {
            *executed = mend::outcome(*executed, &self.assembler);
        } else if let Some(proposal) = executed.review.as_mut().and_then(|review| review.proposed_mending.take()) {
            match mend::inputs_of(&executed, &proposal, self.collect) {
                Ok(inputs) => {
                    let own = GeneratedInputs { function: executed.function.clone(), ..*inputs.clone() };
                    return run(
                        executed,
                        Phase::Witnessing(inputs),
                        SandboxStep::Execute(Box::new(own), Extent::Calls),
                    );
                }
                Err(why) => executed.review.get_or_insert_default().refused_mending = Some(why),
            }
        }
        self.prove(executed)
    }

    fn take_mended(&self, mut original: Executed, before: &[Execution], verdict: StageDecision<Executed>) -> Step {
        let review = original.review.get_or_insert_default();
        let reason = review.fault.as_ref().map_or("", |fault| &fault.sentence);
        let mended = verdict.into_result().map_err(|rejection| rejection.detail);
        match mended.and_then(|mended| Ok((evidence::changed_calls(before, &mended, reason)?, mended))) {
            Ok((changed, mut mended)) => {
                review.witnesses = changed;
                mended.original = Some(original);
                self.ask_for_review(mended)
            }
            Err(why) => {
                review.refused_mending = Some(why);
                Step::Done(ItemOutcome::Executed(original))
            }
        }
    }

    // 7. The finished samples must pass their own examples.

    fn prove(&self, executed: Executed) -> Step {
        let samples = proof::samples_to_score(&executed, &self.assembler);
        if samples.is_empty() {
            return Step::Done(ItemOutcome::Executed(executed));
        }
        run(executed, Phase::Proving, SandboxStep::Score(samples))
    }
}

/// Runs a mended function, once its original has run on the same inputs.
fn run_mended(mut original: Executed, inputs: Box<GeneratedInputs>, measured: Option<Executed>) -> Step {
    if let Some(measured) = measured {
        return run(original, Phase::Mending(measured.executions), first_job(inputs));
    }
    // A named call that cannot be built spoils all, so the fix gets a second try without them.
    let review = original.review.get_or_insert_default();
    match std::mem::take(&mut review.witnesses).is_empty() {
        true => review.refused_mending = Some("its calls cannot be built from their source".into()),
        false => review.proposed_mending = Some(inputs.function.program()),
    }
    Step::Done(ItemOutcome::Executed(original))
}

/// Runs written inputs.
fn first_job(inputs: Box<GeneratedInputs>) -> SandboxStep {
    let extent = if mutants_wait(&inputs) { Extent::Calls } else { extent_for(&inputs) };
    SandboxStep::Execute(inputs, extent)
}

/// How far the search goes when the written inputs run.
pub fn extent_for(inputs: &GeneratedInputs) -> Extent {
    if mutants_wait(inputs) || inputs.declined.is_some() || review::is_hopeless(&inputs.function) {
        Extent::Fingerprint
    } else {
        Extent::Full
    }
}

/// Whether a review follows a model's inputs. Their mutants then run with the rest of the table.
fn mutants_wait(inputs: &GeneratedInputs) -> bool {
    inputs.wants_review && inputs.generation.method.write != WriteMethod::Builtin
}

/// Runs all calls of the table, with one process for the mutants and one for the stability check.
fn fill(executed: Executed, filling: Filling) -> Step {
    let Filling { batch, generator, screened, .. } = &filling;
    let measured = batch.rows.len() + batch.new.iter().filter(|it| it.origin == Origin::Model).count();
    let extent = match generator {
        Some(_) => Extent::Table { measured, screened: *screened },
        // The inputs of the builtin writer have had their search.
        None if executed.generation.method.write == WriteMethod::Builtin => Extent::Measure,
        None => Extent::Survivors,
    };
    let job = SandboxStep::Execute(batch.inputs(&executed, &executed.function), extent);
    run(executed, Phase::Filling(Box::new(filling)), job)
}

/// Ends a function with these measurements. If there are none, its record says that no mutant could run.
fn take_mutants(mut executed: Executed, batch: &Batch, measured: Option<Executed>) -> Step {
    match measured.and_then(|measured| batch.take(&mut executed, *measured)) {
        Some(finds) => {
            executed.generation.method.mutated |= !finds.is_empty();
            table::append(&mut executed, finds);
        }
        None => _ = executed.mutants.get_or_insert_default(),
    }
    done(executed)
}

/// Runs a rewrite on the rows in use, from the index `first` on.
fn job_for_rewrite(executed: &ExecutedFunction, rewrite: &Function, first: usize) -> SandboxStep {
    let rows = executed.used_indices().into_iter().filter(|row| *row >= first).collect();
    SandboxStep::Execute(Batch { rows, new: Vec::new() }.inputs(executed, rewrite), Extent::Measure)
}

fn ask(executed: Executed, phase: Asked, question: Question) -> Step {
    Step::Ask(ModelStep::Review(Box::new(ReviewRequest { executed: *executed, question, phase: Some(phase) })))
}

fn run(executed: Executed, phase: Phase, job: SandboxStep) -> Step {
    Step::Run(Record::InReview(executed, phase), job)
}

fn done(mut executed: Executed) -> Step {
    generator::avoid_dropped_calls(&mut executed);
    executed.review.iter_mut().for_each(|review| review.fresh = None);
    Step::Done(ItemOutcome::Executed(executed))
}

fn out_of_order(executed: &ExecutedFunction) -> Step {
    let rejection = Rejection::of(executed, Reason::Poison, "a step of its review got a wrong event");
    Step::Done(ItemOutcome::Rejected(Box::new(rejection)))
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
