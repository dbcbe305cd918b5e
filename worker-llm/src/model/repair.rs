//! Repairs inputs: shows the model its unusable answer or its failed inputs, says what is wrong, and asks for new ones.

use std::{borrow::Cow, time::Instant};

use llm::CallError;
use python::{entries, literals::Literal};
use queue::stage::{StageDecision, StageError};
use records::{GeneratedInputs, Rejection, RepairRequest, WriteMethod, reason::Reason};
use runtime::attempt::may_go_elsewhere;

use super::{
    ModelWriter, SANDBOX_REPAIR_SEED_OFFSET,
    answer::{InputsAnswer, add_answer},
    ask::InputsQuestion,
};
use crate::{prompt::PromptVariables, settings::Structured};

/// Maximum length of the failed inputs that a repair prompt shows.
const MAX_SHOWN_CHARS: usize = 4_000;

/// What a repair is about.
pub(super) struct FailedInputs<'a> {
    /// The unusable answer, or the inputs that have failed in the sandbox.
    pub text: &'a str,
    /// What is wrong with the text. The model reads this.
    pub problem: &'a str,
    /// The label `cause` in the metric of repairs: `answer` or `sandbox`.
    pub cause_label: &'static str,
}

impl ModelWriter {
    /// Asks for new inputs. They replace the old ones if all of those failed to run. With `keep`, they are added to the
    /// old ones, which ran but exercised too little of the function.
    /// Without a usable answer, the inputs stay as they are. If nothing else can improve them, the function has failed.
    ///
    /// # Errors
    /// See [`Self::write`].
    pub async fn repair(
        &self,
        request: RepairRequest,
        seed: u64,
    ) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let RepairRequest { inputs: mut old, problem, keep } = request;
        let mut repaired = if keep { old.clone() } else { self.without_inputs(&old, seed) };

        let repair_seed = seed + SANDBOX_REPAIR_SEED_OFFSET + u64::from(old.repairs_left);
        let failed = FailedInputs { text: &old.examples, problem: &problem, cause_label: "sandbox" };
        let has_inputs = self.ask_for_repair(&mut repaired, failed, repair_seed, self.client.deadline()).await?;

        old.generation.prompt_tokens = repaired.generation.prompt_tokens;
        old.generation.completion_tokens = repaired.generation.completion_tokens;
        old.repairs_left = old.repairs_left.saturating_sub(1);
        repaired.repairs_left = old.repairs_left;

        // The old inputs would cost the function its sample, unless a review adds to them.
        let can_go_on = has_inputs || old.repairs_left > 0 || (keep && old.wants_review);
        if !can_go_on {
            return fail_without_inputs(&old, &format!("it has not repaired its inputs. {problem}"));
        }
        Ok(StageDecision::Pass(if has_inputs { repaired } else { old }))
    }

    /// Returns a new record for the function of `old`. It has no inputs, but counts the tokens that were spent so far.
    fn without_inputs(&self, old: &GeneratedInputs, seed: u64) -> GeneratedInputs {
        let mut record = self.empty_record(old.function.clone(), seed);
        record.wants_review = old.wants_review;
        record.generation.prompt_tokens = old.generation.prompt_tokens;
        record.generation.completion_tokens = old.generation.completion_tokens;
        record
    }

    /// Asks for one repair. Its tokens, and its inputs if it has any, are added to `record`. Returns whether it has
    /// inputs.
    pub(super) async fn ask_for_repair(
        &self,
        record: &mut GeneratedInputs,
        failed: FailedInputs<'_>,
        seed: u64,
        deadline: Instant,
    ) -> Result<bool, StageError> {
        let shown_text = shortened(failed.text);
        let schema = if self.repairs_in_json(record, &shown_text) { self.schema_for(&record.function) } else { None };
        let question = InputsQuestion {
            function: &record.function,
            python_template: &self.prompts.repair,
            json_template: &self.prompts.repair,
            variables: PromptVariables {
                answer: Some(&shown_text),
                problem: Some(failed.problem),
                packages: &self.settings.output.packages,
                ..PromptVariables::default()
            },
            schema: schema.as_ref(),
            seed,
            max_attempts: 1,
            answer_count: 1,
            deadline,
        };

        let answer = match self.ask(&question).await {
            Ok(mut answers) => answers.pop().map(marked_as_repaired),
            Err(CallError::OnlyThoughts(_)) => None,
            Err(error) => return Err(error.into()),
        };

        let has_inputs = answer.as_ref().is_some_and(|answer| answer.inputs.is_ok());
        let outcome = if has_inputs { "mended" } else { "useless" };
        self.metrics.repairs.with_label_values(&[failed.cause_label, outcome]).inc();

        if let Some(answer) = answer {
            add_answer(record, answer);
        }
        Ok(has_inputs)
    }

    /// Whether the repair should ask for JSON.
    ///
    /// JSON helps a model that cannot write Python, but it cannot express tuples, sets or objects. So unless the user
    /// demands JSON, it is used only if the failed inputs have no such values. It is not used for inputs that have run and
    /// go on to a review, because the later requests of the review need Python too.
    fn repairs_in_json(&self, record: &GeneratedInputs, failed_text: &str) -> bool {
        if self.settings.output.structured == Structured::Json {
            return true;
        }
        !record.wants_review && has_only_json_arguments(failed_text)
    }
}

/// Ends a function for which no answer was usable. That says nothing about the function, so another worker tries it, or it
/// counts as failed.
pub(super) fn fail_without_inputs(
    record: &GeneratedInputs,
    problem: &str,
) -> Result<StageDecision<GeneratedInputs>, StageError> {
    if may_go_elsewhere() {
        return Err(CallError::Unusable.into());
    }

    let detail = format!("the model has given no usable answer: {problem}");
    Ok(Rejection::of(&record.function, Reason::RequestFailed, detail).with_tokens_of(&record.generation).into())
}

/// Cuts a text off after [`MAX_SHOWN_CHARS`] characters.
fn shortened(text: &str) -> Cow<'_, str> {
    match text.char_indices().nth(MAX_SHOWN_CHARS) {
        Some((end, _)) => Cow::Owned(format!("{}\n…", &text[..end])),
        None => Cow::Borrowed(text),
    }
}

/// Notes in an answer that its inputs, if it has any, come from a repair.
fn marked_as_repaired(mut answer: InputsAnswer<'_>) -> InputsAnswer<'_> {
    if let Ok(inputs) = &mut answer.inputs {
        inputs.method = WriteMethod::Repaired;
    }
    answer
}

/// Whether JSON can express all arguments in `examples`. Entries that cannot be parsed are ignored.
fn has_only_json_arguments(examples: &str) -> bool {
    let mut readable_calls = entries(examples).unwrap_or_default().into_iter().flatten();
    readable_calls.all(|call| call.iter().all(|(_, source)| is_json_value(source)))
}

fn is_json_value(source: &str) -> bool {
    Literal::parse(source).is_some_and(|literal| literal.to_json().is_some() && !has_tuple_or_set(&literal))
}

fn has_tuple_or_set(value: &Literal) -> bool {
    let mut is_found = false;
    value.walk(&mut |part| is_found |= matches!(part, Literal::Tuple(_) | Literal::Set(_)));
    is_found
}
