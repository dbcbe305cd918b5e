//! Lets the model write the inputs of one function.
//!
//! The model is asked once in each round (`--rounds`). A later round shows the inputs so far, and asks for new ones. If
//! no round gives inputs, the model is shown its answer and asked to repair it.

use std::time::Instant;

use llm::CallError;
use markup::without_reasoning;
use queue::stage::{StageDecision, StageError};
use records::{Function, GeneratedInputs, Rejection, reason::Reason};

use super::{
    ANSWER_REPAIR_SEED_OFFSET, ModelWriter, SEEDS_PER_ROUND,
    answer::{InputsAnswer, UnusableAnswer, add_answers},
    ask::InputsQuestion,
    repair::{FailedInputs, fail_without_inputs},
};
use crate::{prompt::PromptVariables, settings::Structured, structured::InputsSchema};

/// The maximum number of times that a question is sent if its answers are cut short or unusable.
const MAX_ATTEMPTS: u64 = 3;

/// What all rounds for one function have in common.
struct RoundSettings {
    /// The seed of the first round.
    seed: u64,
    /// `None` asks for Python code.
    schema: Option<InputsSchema>,
    deadline: Instant,
}

impl ModelWriter {
    /// Asks once in each round, and merges the inputs of all answers. If the model gives none, the function has failed.
    ///
    /// # Errors
    /// A server fails, or another worker should try the function.
    pub async fn write(&self, function: Function, seed: u64) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let wants_json = self.settings.output.structured == Structured::Json;
        let schema = if wants_json { self.schema_for(&function) } else { None };
        let rounds = RoundSettings { seed, schema, deadline: self.client.deadline() };
        let mut record = self.empty_record(function, seed);
        let mut first_unusable = None;

        for round in 0..self.settings.output.rounds {
            let answers = match self.ask_in_round(&record, round, &rounds).await {
                Ok(answers) => answers,
                // The inputs of the earlier rounds are enough.
                Err(CallError::OnlyThoughts(_)) if !record.examples.is_empty() => break,
                Err(CallError::OnlyThoughts(detail)) => {
                    return Ok(Rejection::of(&record.function, Reason::RequestRefused, detail).into());
                }
                Err(error) => return Err(error.into()),
            };

            let unusable = add_answers(&mut record, answers);
            first_unusable = first_unusable.or(unusable);
        }

        record.repairs_left = self.max_repairs();
        match first_unusable {
            Some(unusable) => self.repair_until_there_are_inputs(record, &unusable, &rounds).await,
            None => Ok(StageDecision::Pass(record)),
        }
    }

    /// Asks the question of one round. `record` has the inputs of the earlier rounds.
    async fn ask_in_round(
        &self,
        record: &GeneratedInputs,
        round: u32,
        rounds: &RoundSettings,
    ) -> Result<Vec<InputsAnswer<'_>>, CallError> {
        let so_far = if record.examples.is_empty() { None } else { Some(record.examples.as_str()) };
        let question = InputsQuestion {
            function: &record.function,
            python_template: &self.prompts.python,
            json_template: &self.prompts.json,
            variables: PromptVariables {
                so_far,
                packages: &self.settings.output.packages,
                ..PromptVariables::default()
            },
            schema: rounds.schema.as_ref(),
            seed: rounds.seed + u64::from(round) * SEEDS_PER_ROUND,
            max_attempts: MAX_ATTEMPTS,
            answer_count: self.settings.llm.n as usize,
            deadline: rounds.deadline,
        };
        self.ask(&question).await
    }

    /// While `record` has no inputs, asks the model to repair its `unusable` answer. The function has failed when no
    /// repair is left.
    async fn repair_until_there_are_inputs(
        &self,
        mut record: GeneratedInputs,
        unusable: &UnusableAnswer,
        rounds: &RoundSettings,
    ) -> Result<StageDecision<GeneratedInputs>, StageError> {
        while record.examples.is_empty() {
            let problem = unusable.problem();
            if record.repairs_left == 0 {
                return fail_without_inputs(&record, &problem);
            }

            let seed = rounds.seed + ANSWER_REPAIR_SEED_OFFSET + u64::from(record.repairs_left);
            let answer_text = without_reasoning(&unusable.reply.text);
            let failed = FailedInputs { text: &answer_text, problem: &problem, cause_label: "answer" };
            self.ask_for_repair(&mut record, failed, seed, rounds.deadline).await?;
            record.repairs_left -= 1;
        }
        Ok(StageDecision::Pass(record))
    }
}
