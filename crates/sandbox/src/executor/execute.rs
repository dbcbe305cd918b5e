//! The steps that execute one function:
//!
//! 1. Leave out the inputs that need too much work.
//! 2. Measure the inputs with mutants, and search for further inputs.
//! 3. Call the function on all inputs.
//! 4. Repeat the calls under other conditions, to find out whether their outcomes are stable.
//!
//! Inputs are measured by checking which mutants they kill. The written inputs come from a model, or from the
//! heuristics of the built-in writer. An `Extent` says how much measuring and searching is done.

use inputs::search::{Extent, origins};
use python::{dict_of, entries, examples_code};
use records::{
    ExecutedFunction, GeneratedInputs, Limit, Origin, Outcome, Rejection, Sample, StageDecision, WriteMethod,
    reason::Reason,
};
use runtime::attempt::StageError;

use super::{Executor, record::FunctionResults};
use crate::{
    cpu_meter::CpuMeter,
    job::{Job, Run},
    report::Call,
    search::{SearchFindings, search, slow_calls},
    stability::second_job,
};

/// Largest total size of context, function and examples. Functions from the earlier stages are far smaller.
/// `sandbox-init` accepts jobs of up to 128 MiB.
const MAX_PROGRAM_BYTES: usize = 16 << 20;

impl Executor {
    /// Runs a function on its inputs, and on those that a search of this extent finds.
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the function.
    pub async fn execute(
        &self,
        input: &GeneratedInputs,
        extent: Extent,
    ) -> Result<StageDecision<ExecutedFunction>, StageError> {
        let program = input.function.program();
        if program.len() + input.examples.len() > MAX_PROGRAM_BYTES {
            let detail = format!("the program and its examples are longer than {MAX_PROGRAM_BYTES} bytes");
            return Ok(Rejection::of(input, Reason::DefinitionFailed, detail).with_tokens_of(&input.generation).into());
        }

        let meter = CpuMeter::default();
        let mut job = Job {
            meter: Some(&meter),
            run: if self.checks.stability { Run::First } else { Run::Only },
            has_only_keywords: self.has_only_keywords,
            ..Job::new(&input.function.name, &program, &input.examples, self.cpu_limit)
        };

        let inputs = self.choose_inputs(input, &mut job, extent, &meter).await?;
        let examples = format!("{}\n{}", input.examples, inputs.findings.added_examples);
        let job = Job { examples: &examples, ..job };

        self.call_and_record(input, &job, inputs, &meter).await
    }

    /// Returns those of the calls that are within the budget of [`inputs::affordable`].
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the function.
    pub async fn affordable(&self, sample: &Sample, calls: &[records::Call]) -> Result<Vec<records::Call>, StageError> {
        let meter = CpuMeter::default();
        let examples = examples_code(calls.iter().map(|call| dict_of(call)));
        let job =
            Job { meter: Some(&meter), ..Job::new(&sample.function_name, &sample.code, &examples, self.cpu_limit) };

        let first_checked = 0;
        let slow_indices = slow_calls(&self.pool, &sample.id, &job, first_checked).await?;
        meter.log(&sample.id, "budget");

        Ok(indices_without(calls.len(), &slow_indices).into_iter().map(|index| calls[index].clone()).collect())
    }

    /// Does steps 1 and 2. If some inputs are too slow, it restricts `job` to the others.
    async fn choose_inputs(
        &self,
        input: &GeneratedInputs,
        job: &mut Job<'_>,
        extent: Extent,
        meter: &CpuMeter,
    ) -> Result<ChosenInputs<impl Fn(usize) -> Origin + use<>>, StageError> {
        let id = &input.function.id;

        let mut slow_indices = self.inputs_over_budget(id, job, extent).await?;
        meter.log(id, "budget");
        if !slow_indices.is_empty() {
            let written_count = entries(&input.examples).unwrap_or_default().len();
            job.example_indices = Some(indices_without(written_count, &slow_indices));
        }

        let max_mutants = if extent == Extent::Calls { 0 } else { self.checks.mutants };
        let findings = search(&self.pool, input, job, max_mutants, extent).await?;
        meter.log(id, "search");

        let are_inputs_from_rules = input.generation.method.write == WriteMethod::Builtin;
        let writer = if are_inputs_from_rules { Origin::Rules } else { Origin::Model };
        let origin_of = origins(&input.function, &input.examples, writer);

        // The heuristics only guess inputs. A guess that has taken too long in the search is missing from `measured`,
        // and is not worth a call with the full time limit.
        if are_inputs_from_rules
            && let Some(measured) = &findings.kills_by_written_input
            && let Some(written) = entries(&input.examples)
        {
            let is_slow_guess = |index: &usize| !measured.contains_key(index) && origin_of(*index) == Origin::Rules;
            slow_indices.extend((0..written.len()).filter(is_slow_guess));
            job.example_indices = Some(indices_without(written.len() + findings.added_inputs.len(), &slow_indices));
        }

        Ok(ChosenInputs { slow_indices, findings, were_mutants_requested: max_mutants > 0, origin_of })
    }

    /// Returns the indices of the job's examples that need too much work to be called. Only some extents check this.
    async fn inputs_over_budget(&self, id: &str, job: &Job<'_>, extent: Extent) -> Result<Vec<usize>, StageError> {
        match extent {
            // The check skips the first `measured` inputs.
            Extent::Screened { measured, .. } => slow_calls(&self.pool, id, job, measured).await,
            Extent::Calls | Extent::Affordable if self.checks.mutants > 0 => {
                let first_checked = 0;
                let slow_indices = slow_calls(&self.pool, id, job, first_checked).await?;

                // If all inputs are slow, the function itself is slow. Leaving them all out would only lead to a
                // request for other inputs, which would not help. So `Extent::Calls` calls them after all.
                let are_all_slow = !slow_indices.is_empty()
                    && entries(job.examples).is_some_and(|examples| examples.len() == slow_indices.len());
                if are_all_slow && extent == Extent::Calls {
                    return Ok(Vec::new());
                }
                Ok(slow_indices)
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Does steps 3 and 4, and makes the record of the function. The examples of `job` include the added inputs.
    async fn call_and_record(
        &self,
        input: &GeneratedInputs,
        job: &Job<'_>,
        inputs: ChosenInputs<impl Fn(usize) -> Origin>,
        meter: &CpuMeter,
    ) -> Result<StageDecision<ExecutedFunction>, StageError> {
        let ChosenInputs { slow_indices, mut findings, were_mutants_requested, origin_of } = inputs;
        let id = &input.function.id;

        let first_run = match findings.calls.take() {
            Some(calls) => Ok(calls),
            None => self.pool.run_function(id, job).await?,
        };
        meter.log(id, "calls");
        let mut calls = match first_run {
            Ok(calls) => calls,
            Err((reason, detail)) => return Ok(self.reject_uncalled(input, job.program, reason, detail).into()),
        };
        calls.extend(slow_indices.into_iter().map(|index| Call::unfinished(index, Outcome::Limit(Limit::Time))));
        calls.sort_by_key(|call| call.index);

        let repeated_calls = self.repeat_calls(id, job, &calls).await?;
        meter.log(id, "stability");

        let results = FunctionResults { calls, repeated_calls, findings };
        let mut executed = results.into_record(input, job, &origin_of, self.info());
        if !were_mutants_requested {
            executed.mutants = None;
        }
        self.metrics().count_outcomes(&executed);
        Ok(StageDecision::Pass(executed))
    }

    /// Repeats the calls under other conditions. Returns `None` if the stability check is switched off. Returns an
    /// empty list if the second run never got as far as calling the function.
    async fn repeat_calls(&self, id: &str, job: &Job<'_>, calls: &[Call]) -> Result<Option<Vec<Call>>, StageError> {
        if !self.checks.stability {
            return Ok(None);
        }

        let program = python::with_reversed_sets(job.program);
        let second_run = self.pool.run_function(id, &Job { program: &program, ..second_job(job, calls) }).await?;
        Ok(Some(second_run.unwrap_or_default()))
    }

    /// Rejects a function whose definition or examples have failed. If the program needs a newer Python than that of the
    /// sandbox, the rejection says so in place of `detail`.
    fn reject_uncalled(&self, input: &GeneratedInputs, program: &str, reason: Reason, detail: String) -> Rejection {
        if reason == Reason::DefinitionFailed
            && let Some(syntax) = python::too_new_for(program, &self.info.python)
        {
            let detail = format!(
                "the sandbox's Python is too old; choose a newer one with --python or --sandbox-image. {syntax}"
            );
            return Rejection::of(input, reason, detail).with_tokens_of(&input.generation);
        }

        Rejection::of(input, reason, detail).with_tokens_of(&input.generation)
    }
}

/// What is known about the inputs of a function before it is called on them.
struct ChosenInputs<F> {
    /// The inputs that are not called, and get the outcome `time`.
    slow_indices: Vec<usize>,
    findings: SearchFindings,
    were_mutants_requested: bool,
    /// Returns the origin of the written input with a given index.
    origin_of: F,
}

/// Returns the indices below `count` that are not in `excluded`.
fn indices_without(count: usize, excluded: &[usize]) -> Vec<usize> {
    (0..count).filter(|index| !excluded.contains(index)).collect()
}
