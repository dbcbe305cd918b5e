//! Step 3: asks the writer for further calls and for a generator, and runs their calls together with the written ones.
//!
//! A generator that fails a check goes back to the model once. Without a usable generator, a search adds calls. The
//! reviewer then judges these finds and the further calls, if it is trusted with that.

use assemble::review::{listing, reference};
use inputs::{search::Extent, wide};
use records::{
    Draws, Execution, Mark, Origin, WriteMethod,
    review::{Additions, Asked, Judgement, Judgements, Listing, Question, RefusedGenerator},
};

use super::{Executed, Machine, ask, judges_calls, run, verdict::end_unmeasured};
use crate::{
    batch::{CallBatch, has_only_literals},
    calls, generated_calls,
    generator_checks::{self, DrawnCalls},
    generator_source,
    step::{AfterWidening, CandidateGenerator, NewCallsJob, Phase, SandboxStep, Step},
    widening::Lacking,
};

/// A request for calls or for a generator shows this many calls, so that the model sees which types to pass.
const CALLS_FOR_WRITER: usize = 6;

impl Machine {
    pub(super) fn ask_for_further_calls(&self, executed: Executed) -> Step {
        let listing = self.listing_for_writer(&executed);
        ask(executed, Asked::FurtherCalls, Question::FurtherCalls(listing))
    }

    /// Keeps the further calls for later, and asks for a generator.
    pub(super) fn take_further_calls(&self, mut executed: Executed, examples: &str) -> Step {
        let additions = calls::read_additions(&mut executed, examples);
        let listing = self.listing_for_writer(&executed);
        ask(executed, Asked::Generator(additions), Question::Generator { listing, refused: None })
    }

    pub(super) fn take_first_generator(
        &self,
        mut executed: Executed,
        additions: Additions,
        source: Option<String>,
    ) -> Step {
        if source.is_none() {
            executed.review.get_or_insert_default().refused_generator = Some("the answer has no generator".into());
        }
        self.run_generator(executed, additions, source.map(CandidateGenerator::first))
    }

    fn listing_for_writer(&self, executed: &Executed) -> Listing {
        let mut listing = listing(executed, |_| true, &self.assembler);
        listing.calls.truncate(CALLS_FOR_WRITER);
        listing
    }

    /// Checks the source of a generator, and runs it. Without a generator, falls back on an earlier one that was only
    /// too narrow, and then on the search.
    pub(super) fn run_generator(
        &self,
        executed: Executed,
        mut additions: Additions,
        mut generator: Option<CandidateGenerator>,
    ) -> Step {
        if generator.is_none() {
            generator = additions.narrow_generator.take().map(CandidateGenerator::after_repair);
        }
        let Some(generator) = generator else { return self.run_calls_with_search(executed, additions) };

        let source = match generator_source::checked(&generator.source, &executed.function) {
            Ok(source) => source,
            Err(problem) => return self.refuse_generator(executed, additions, generator, problem),
        };

        let job = SandboxStep::Draw {
            code: reference(&executed, &self.assembler).code,
            generator: wide::marked(&wide::combined(&source)),
            seeds: generator_checks::SEEDS,
        };
        run(executed, Phase::RunningGenerator(additions, CandidateGenerator { source, ..generator }), job)
    }

    /// Checks the calls that a generator has made. If they vary too little, the model gets one chance to widen the
    /// generator, and heuristics get one chance to stretch it.
    pub(super) fn take_draws(
        &self,
        executed: Executed,
        additions: Additions,
        generator: CandidateGenerator,
        draws: Result<Draws, String>,
    ) -> Step {
        let drawn = match draws.and_then(|draws| generator_checks::calls_to_try(draws, &executed, &additions.calls)) {
            Ok(drawn) => drawn,
            Err(problem) => return self.refuse_generator(executed, additions, generator, problem),
        };

        // This generator works, so it is kept in case the wider one fails.
        let with_fallback = Additions { narrow_generator: Some(generator.source.clone()), ..additions.clone() };
        let program = executed.function.program();
        if generator.may_be_repaired
            && let Some(problem) = generator_checks::describe_narrowness(&generator.source, &drawn.calls, &program)
        {
            return self.refuse_generator(executed, with_fallback, generator, problem);
        }
        if generator.may_be_stretched
            && let Some(source) = generator_checks::stretched(&generator.source, &drawn.calls, &program)
        {
            return self.run_generator(executed, with_fallback, Some(CandidateGenerator::after_stretching(source)));
        }

        run_calls_with_generator(executed, additions, generator, drawn)
    }

    /// Records the problem of a generator, and asks the model for a better one if that can still help.
    fn refuse_generator(
        &self,
        mut executed: Executed,
        mut additions: Additions,
        generator: CandidateGenerator,
        problem: String,
    ) -> Step {
        executed.review.get_or_insert_default().refused_generator = Some(problem.clone());

        if !generator.may_be_repaired || generator_checks::is_unavoidable(&problem, &executed) {
            // The fallback inherits the tries that are left, so that it is not repaired or stretched over and over.
            let fallback = additions.narrow_generator.take().map(|source| CandidateGenerator { source, ..generator });
            return self.run_generator(executed, additions, fallback);
        }

        let listing = self.listing_for_writer(&executed);
        let refused = Some(RefusedGenerator { source: generator.source, problem });
        ask(executed, Asked::BetterGenerator(additions), Question::Generator { listing, refused })
    }

    /// Runs the calls of a function that has no generator.
    pub(super) fn run_calls_with_search(&self, executed: Executed, additions: Additions) -> Step {
        let batch = CallBatch { known: executed.used_indices(), new: calls::added_calls(&additions) };
        run_calls(executed, NewCallsJob { additions, generator: None, batch, screened_count: 0 })
    }

    pub(super) fn take_new_calls(&self, executed: Executed, job: NewCallsJob, measured: Option<Executed>) -> Step {
        // The results go into a copy of the record, because a refused generator must leave nothing behind.
        let mut updated = executed.clone();
        let results = measured.and_then(|measured| job.batch.take_results(&mut updated, *measured));
        let Some(results) = results else { return self.handle_failed_calls(executed, job) };

        let (added, generated_or_found): (Vec<Execution>, Vec<Execution>) =
            results.into_iter().partition(|call| call.origin == Some(Origin::Model));
        let NewCallsJob { additions, generator, screened_count, .. } = job;
        let Some(generator) = generator else {
            let first_new = updated.executions.len();
            calls::add_reviewed(&mut updated, added);
            calls::append_finds(&mut updated, generated_or_found);
            return self.ask_about_new_calls(updated, first_new);
        };

        if let Err(problem) = check_generated_results(&generator, &generated_or_found) {
            return self.refuse_generator(executed, additions, generator, problem);
        }
        calls::add_reviewed(&mut updated, added);
        generated_calls::add(&mut updated, wide::combined(&generator.source), generated_or_found, screened_count);

        let is_narrow = generator_checks::fails_to_widen(&generator.source, &updated);
        let lacking = if is_narrow { Lacking::WideCallsAndContrasts } else { Lacking::Contrasts };
        self.add_lacking(updated, lacking, AfterWidening::Rewrite)
    }

    /// Goes on after a job in which not all calls have run.
    fn handle_failed_calls(&self, executed: Executed, job: NewCallsJob) -> Step {
        if let Some(batch) = job.batch.second_try() {
            return run_calls(executed, NewCallsJob { batch, ..job });
        }

        match job.generator {
            Some(generator) => {
                let problem = "its calls cannot be built from their source".to_owned();
                self.refuse_generator(executed, job.additions, generator, problem)
            }
            None => end_unmeasured(executed),
        }
    }

    /// Asks the reviewer which of the further calls and the finds to keep. They begin at the index `first_new`.
    fn ask_about_new_calls(&self, mut executed: Executed, first_new: usize) -> Step {
        if !judges_calls(&executed) {
            return self.widen(executed, AfterWidening::Rewrite);
        }

        let listing = listing(&executed, |index| index >= first_new, &self.assembler);
        executed.review.get_or_insert_default().listed = (first_new..executed.executions.len()).collect();
        if listing.calls.is_empty() {
            return self.take_kept_finds(executed, &[]);
        }
        ask(executed, Asked::Finds, Question::Judge { listing, judgements: Judgements::only(Judgement::Realistic) })
    }

    pub(super) fn take_kept_finds(&self, mut executed: Executed, kept: &[usize]) -> Step {
        let finds = std::mem::take(&mut executed.review.get_or_insert_default().listed);
        calls::drop_where(&mut executed, |index, _| finds.contains(&index) && !kept.contains(&index));
        self.widen(executed, AfterWidening::Rewrite)
    }
}

/// Runs the written calls, the added ones and those of the generator, and further calls whose arguments contain
/// longer names.
fn run_calls_with_generator(
    executed: Executed,
    additions: Additions,
    generator: CandidateGenerator,
    drawn: DrawnCalls,
) -> Step {
    let mut new = calls::added_calls(&additions);
    new.extend(drawn.calls);

    let mut with_longer_names = generated_calls::with_longer_names(&generator.source, &new, &executed);
    // A constructor in an argument may raise an exception for a longer name, and one input that cannot be built fails
    // the whole job. So if no repair of the generator is left, these calls are kept only if all their arguments are
    // literals.
    if !generator.may_be_repaired {
        with_longer_names.retain(|call| has_only_literals(&call.arguments));
    }
    new.extend(with_longer_names);

    let batch = CallBatch { known: executed.used_indices(), new };
    let job = NewCallsJob { additions, generator: Some(generator), batch, screened_count: drawn.screened_count };
    run_calls(executed, job)
}

/// Runs all calls in one job, which takes one process for the mutants and one for the stability check.
fn run_calls(executed: Executed, job: NewCallsJob) -> Step {
    let extent = if job.generator.is_some() {
        let added_count = job.batch.new.iter().filter(|call| call.origin == Origin::Model).count();
        Extent::Screened { measured: job.batch.known.len() + added_count, screened: job.screened_count }
    } else if executed.generation.method.write == WriteMethod::Builtin {
        // The inputs of the built-in writer have had their search already.
        Extent::Measure
    } else {
        Extent::Survivors
    };

    let step = SandboxStep::Execute(job.batch.inputs(&executed, &executed.function), extent);
    run(executed, Phase::RunningNewCalls(Box::new(job)), step)
}

/// Checks what the function does on the calls of a generator.
///
/// Once no repair is left, the wide calls are not checked. A wide call that crashes does no harm: it just is no test.
fn check_generated_results(generator: &CandidateGenerator, generated: &[Execution]) -> Result<(), String> {
    let mut checked: Vec<&Execution> = generated.iter().collect();
    if !generator.may_be_repaired {
        checked.retain(|call| call.mark != Some(Mark::Wide));
    }
    generator_checks::check_results(&checked)
}
