//! Sends one question for inputs, and repeats it while the answers are cut short or unusable.

use std::time::Instant;

use llm::{CallError, Reply, Request, settings::Api};
use queue::stage::StageError;
use records::Function;

use super::{
    ModelWriter, SEED_MASK, SEEDS_PER_ANSWER, affinity_of,
    answer::{AnswerFormat, BLOCK_END, BLOCK_START, InputsAnswer, ReplyQuality, with_tokens_of},
};
use crate::{
    prompt::{PromptTemplate, PromptVariables},
    structured::InputsSchema,
};

/// A question for the inputs of one function, and how to ask it.
///
/// The answers refer to the templates, so these have the longer lifetime `'t`.
pub(super) struct InputsQuestion<'t, 'a> {
    pub function: &'a Function,
    pub python_template: &'t PromptTemplate,
    pub json_template: &'t PromptTemplate,
    pub variables: PromptVariables<'a>,
    /// `None` asks for Python code.
    pub schema: Option<&'a InputsSchema>,
    pub seed: u64,
    pub max_attempts: u64,
    /// How many answers each attempt asks for.
    pub answer_count: usize,
    pub deadline: Instant,
}

impl ModelWriter {
    /// Asks for JSON if the question has a schema and the server accepts it, and otherwise for Python code.
    pub(super) async fn ask<'t>(&self, question: &InputsQuestion<'t, '_>) -> Result<Vec<InputsAnswer<'t>>, CallError> {
        if question.schema.is_some() {
            let json = AnswerFormat { template: question.json_template, schema: question.schema, opens_block: false };
            match self.ask_until_complete(question, json).await {
                Ok(answers) => return Ok(answers),
                Err(error) => self.allow_request_without_schema(error).await?,
            }
        }

        let opens_block = self.settings.llm.sampling.api == Api::Completion;
        let python = AnswerFormat { template: question.python_template, schema: None, opens_block };
        self.ask_until_complete(question, python).await
    }

    /// Repeats a question until an answer is complete. If none is, returns the answers of the best attempt. They also
    /// carry the tokens of the other attempts.
    async fn ask_until_complete<'t>(
        &self,
        question: &InputsQuestion<'t, '_>,
        format: AnswerFormat<'t, '_>,
    ) -> Result<Vec<InputsAnswer<'t>>, CallError> {
        let mut best_answers = Vec::new();
        for attempt in 0..question.max_attempts {
            let answers = self.ask_once(question, format, attempt).await?;

            if answers.iter().any(InputsAnswer::has_complete_inputs) {
                return Ok(with_tokens_of(&best_answers, answers));
            }

            let quality = ReplyQuality::best_of(&answers);
            if attempt + 1 < question.max_attempts {
                self.count_further_attempt(quality);
            }
            best_answers = if quality > ReplyQuality::best_of(&best_answers) {
                with_tokens_of(&best_answers, answers)
            } else {
                with_tokens_of(&answers, best_answers)
            };
        }
        Ok(best_answers)
    }

    /// Counts in the metrics that a question is sent again, because its best answer had only this quality.
    fn count_further_attempt(&self, quality: Option<ReplyQuality>) {
        let label = match quality {
            Some(ReplyQuality::Unusable(reason)) => reason.as_str(),
            Some(ReplyQuality::HasInputs) | None => "salvaged",
        };
        self.metrics.asked_again.with_label_values(&[label]).inc();
    }

    /// Makes one attempt. It can take several requests, because some servers return only one answer per request.
    async fn ask_once<'t>(
        &self,
        question: &InputsQuestion<'t, '_>,
        format: AnswerFormat<'t, '_>,
        attempt: u64,
    ) -> Result<Vec<InputsAnswer<'t>>, CallError> {
        let has_usable_answer = |reply: &Reply| reply.clone().split().any(|single| format.read(single).inputs.is_ok());

        let mut answers = Vec::new();
        while answers.len() < question.answer_count {
            let missing = question.answer_count - answers.len();
            let seed = question.seed + attempt + SEEDS_PER_ANSWER * answers.len() as u64;
            let mut request = self.build_request(question.function, question.variables, format, seed, missing)?;
            request.prefers_other_server = attempt % 2 == 1;

            let reply = self.client.ask(&request, Some(&has_usable_answer), question.deadline).await?;
            answers.extend(reply.split().take(missing).map(|single| format.read(single)));
        }
        Ok(answers)
    }

    fn build_request(
        &self,
        function: &Function,
        variables: PromptVariables,
        format: AnswerFormat,
        seed: u64,
        answer_count: usize,
    ) -> Result<Request, CallError> {
        let template = format.template;
        let is_for_reference = self.settings.output.is_for_reference;
        let variables = PromptVariables { structured: format.schema.is_some(), is_for_reference, ..variables };
        let mut prompt = template.render(function, variables).map_err(|error| {
            CallError::Service(StageError::Failed(format!("prompt template {}: {error:#}", template.name)))
        })?;
        if format.opens_block {
            prompt.push_str(BLOCK_START);
        }

        let mut request = self.client.request(&prompt, seed & SEED_MASK);
        request.step = Some(if variables.problem.is_some() { "repair" } else { "inputs" });
        request.fixed_bytes = Some(template.fixed_start(&prompt, variables).len());
        request.affinity = Some(affinity_of(&function.id));
        request.set_answer_count(answer_count);
        if let Some(schema) = format.schema {
            request.set_schema(&schema.to_json());
        }
        if format.opens_block {
            request.add_stop(BLOCK_END);
        }
        Ok(request)
    }
}
