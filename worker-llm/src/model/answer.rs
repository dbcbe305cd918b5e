//! Extracts the inputs from a model's answer, and adds them to the function's record.
//!
//! Inputs are *salvaged* if only the complete part of a cut-off answer is used.

use llm::Reply;
use markup::without_reasoning;
use records::{GeneratedInputs, Generation, WriteMethod, reason::Reason};
use replies::{follow_up_examples_block, merged};
use serde_json::Value;

use crate::{
    prompt::PromptTemplate,
    structured::{ExtractedInputs, InputsSchema},
};

/// With the plain completion API, the prompt ends with this opening fence of a code block.
pub(super) const BLOCK_START: &str = "\n```python\n";

/// With the plain completion API, the server stops the answer at this closing fence.
pub(super) const BLOCK_END: &str = "\n```";

/// The form in which a prompt asks for inputs: as JSON or as Python code.
#[derive(Clone, Copy)]
pub(super) struct AnswerFormat<'t, 's> {
    pub template: &'t PromptTemplate,
    /// `None` asks for Python code.
    pub schema: Option<&'s InputsSchema>,
    /// Whether the prompt ends with [`BLOCK_START`], so that the answer begins inside a code block.
    pub opens_block: bool,
}

impl<'t> AnswerFormat<'t, '_> {
    /// Reads a reply that holds a single answer.
    pub fn read(self, reply: Reply) -> InputsAnswer<'t> {
        InputsAnswer { inputs: self.extract_inputs(&reply), reply, template: self.template }
    }

    fn extract_inputs(self, reply: &Reply) -> Result<ExtractedInputs, Reason> {
        let mut text = without_reasoning(&reply.text);

        if let Some(schema) = self.schema {
            let converted = schema.convert_answer(&text);
            // Some servers ignore schemas, so an answer that is no JSON is read as Python code.
            if converted != Err(Reason::UnparsableCompletion) {
                return converted;
            }
        }

        let lacks_opening_fence = self.opens_block && !text.trim().is_empty() && !text.contains("```python");
        if lacks_opening_fence {
            text.insert_str(0, BLOCK_START);
        }
        let block = follow_up_examples_block(&text)?;

        let ends_at_token_limit = !block.closed && reply.finish_reason == "length";
        let method = if block.salvaged || ends_at_token_limit { WriteMethod::Salvaged } else { WriteMethod::Plain };
        Ok(ExtractedInputs { source: block.source, method })
    }
}

/// One answer to a question for inputs.
pub(super) struct InputsAnswer<'t> {
    reply: Reply,
    /// The inputs in the answer, or the reason why it has none.
    pub inputs: Result<ExtractedInputs, Reason>,
    /// The template of the question.
    template: &'t PromptTemplate,
}

impl InputsAnswer<'_> {
    /// Whether the answer has inputs, and was not cut short.
    pub fn has_complete_inputs(&self) -> bool {
        self.inputs.as_ref().is_ok_and(|inputs| inputs.method != WriteMethod::Salvaged)
    }
}

/// How close an answer comes to what was asked for. A greater value is better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ReplyQuality {
    /// The variants of [`Reason`] are ordered: a later one means that the answer came closer to being usable.
    Unusable(Reason),
    /// Even inputs that were cut short are better than none.
    HasInputs,
}

impl ReplyQuality {
    /// Returns the quality of the best answer, or `None` if there are no answers.
    pub fn best_of(answers: &[InputsAnswer]) -> Option<Self> {
        let quality_of = |answer: &InputsAnswer| match answer.inputs {
            Ok(_) => Self::HasInputs,
            Err(reason) => Self::Unusable(reason),
        };
        answers.iter().map(quality_of).max()
    }
}

/// An answer that has no inputs.
pub(super) struct UnusableAnswer {
    pub reason: Reason,
    pub reply: Reply,
}

impl UnusableAnswer {
    /// Describes what is wrong with the answer, for a repair prompt or a rejection.
    pub fn problem(&self) -> String {
        match self.reply.finish_reason.as_str() {
            "" | "stop" => self.reason.describe().to_owned(),
            finish_reason => format!("{} (finish reason {finish_reason})", self.reason.describe()),
        }
    }
}

/// Adds the tokens of the `discarded` answers to the first of the `kept` ones.
pub(super) fn with_tokens_of<'t>(
    discarded: &[InputsAnswer<'_>],
    mut kept: Vec<InputsAnswer<'t>>,
) -> Vec<InputsAnswer<'t>> {
    if let Some(first) = kept.first_mut() {
        for answer in discarded {
            first.reply.prompt_tokens += answer.reply.prompt_tokens;
            first.reply.completion_tokens += answer.reply.completion_tokens;
        }
    }
    kept
}

/// Adds all answers to `record`. Of those without inputs, returns the first that came closest to being usable.
pub(super) fn add_answers(record: &mut GeneratedInputs, answers: Vec<InputsAnswer>) -> Option<UnusableAnswer> {
    let mut closest: Option<UnusableAnswer> = None;
    for answer in answers {
        let Some(unusable) = add_answer(record, answer) else { continue };
        if closest.as_ref().is_none_or(|closest| unusable.reason > closest.reason) {
            closest = Some(unusable);
        }
    }
    closest
}

/// Adds an answer's token counts and its new inputs to `record`. If the answer has no inputs, it is handed
/// back.
pub(super) fn add_answer(record: &mut GeneratedInputs, answer: InputsAnswer) -> Option<UnusableAnswer> {
    let InputsAnswer { reply, inputs, template } = answer;
    let generation = &mut record.generation;
    generation.prompt_tokens += reply.prompt_tokens;
    generation.completion_tokens += reply.completion_tokens;

    let inputs = match inputs {
        Ok(inputs) => inputs,
        Err(reason) => return Some(UnusableAnswer { reason, reply }),
    };

    if record.examples.is_empty() {
        // The record describes the request that gave the first inputs.
        record.examples = inputs.source;
        if let Some(sent) = &reply.sent {
            note_sampling(generation, sent);
        }
        generation.prompt.clone_from(&template.name);
        generation.prompt_sha256.clone_from(&template.sha256);
        generation.completion = reply.text;
        generation.method = inputs.method.into();
    } else if let Some(all_examples) = merged(&record.examples, &inputs.source) {
        record.examples = all_examples;
        generation.completion = format!("{}\n{}", generation.completion, reply.text);
        if matches!(inputs.method, WriteMethod::Salvaged | WriteMethod::Repaired) {
            generation.method.write = inputs.method;
        }
    }

    generation.finish_reason = reply.finish_reason;
    None
}

/// Notes the sampling fields as they were `sent`. They differ from the configured values if a server rejects those.
fn note_sampling(generation: &mut Generation, sent: &Value) {
    // Records need numbers here, so a field that was left out gets the API's default.
    generation.temperature = sent["temperature"].as_f64().unwrap_or(1.0);
    generation.top_p = sent["top_p"].as_f64().unwrap_or(1.0);
    if sent["seed"].is_null() {
        generation.seed = None;
    }
}
