//! Asks the model about a function with switches. `worker-exec` says what to ask, and checks the answers.

use llm::request_seed;
use queue::stage::StageError;
use records::{
    Function, Generation,
    review::Listing,
    variants::{SwitchQuestion, SwitchReply, SwitchRequest},
};

use crate::{
    derive,
    model::{ModelWriter, Prompts},
    opinion,
    prompt::PromptVariables,
    questions::{Conversation, has_code},
};

/// Follows the prompt of a blind attempt.
const OPEN_POINTS: &str = include_str!("../../prompts/open-points.txt");

/// The name under which the tokens of a question are counted.
pub fn step_of(question: &SwitchQuestion) -> &'static str {
    match question {
        SwitchQuestion::Write => "derive",
        SwitchQuestion::Repair { .. } => "repair",
        SwitchQuestion::Review { .. } => "review",
        SwitchQuestion::Attempt { .. } => "attempt",
        SwitchQuestion::Clarify { .. } => "questions",
    }
}

/// The name of the step, and the text of the question.
pub fn question(
    prompts: &Prompts,
    seed: &Function,
    question: &SwitchQuestion,
    run_seed: u64,
) -> Result<(&'static str, String), minijinja::Error> {
    let (plain, of_code) =
        (PromptVariables::default(), |code: &str| Function { code: code.into(), ..Function::default() });
    let text = match question {
        SwitchQuestion::Write => derive::prompt(&prompts.switches, seed, plain, run_seed)?,
        SwitchQuestion::Repair { answer, problem } => {
            let variables = PromptVariables { answer: Some(answer), problem: Some(problem), ..plain };
            derive::prompt(&prompts.switches, seed, variables, run_seed)?
        }
        SwitchQuestion::Review { draft, evidence } => {
            let variables = PromptVariables { numbered_calls: evidence, may_mend: !draft.is_mended, ..plain };
            prompts.review_switches.render(&of_code(&draft.switched_code), variables)?
        }
        SwitchQuestion::Attempt { prompt, .. } => format!("{prompt}\n{}", OPEN_POINTS.trim_end()),
        SwitchQuestion::Clarify { draft, evidence } => {
            let variables = PromptVariables { numbered_calls: evidence, ..plain };
            prompts.clarify_switches.render(&of_code(&draft.switched_code), variables)?
        }
    };
    Ok((step_of(question), text))
}

/// The model's answer, whatever it is.
///
/// # Errors
/// A server fails.
pub async fn answer(
    model: &ModelWriter,
    mut request: SwitchRequest,
    run_seed: u64,
    wants_review: bool,
) -> Result<SwitchReply, StageError> {
    let (step, prompt) = question(model.prompts(), &request.function, &request.question, run_seed)
        .map_err(|error| StageError::Failed(format!("a prompt template for switches: {error:#}")))?;
    let seed = request_seed(run_seed, &format!("{}/{step}", request.function.id));
    let mut conversation = Conversation::new(model, step, seed);
    let Prompts { switches, review_switches, clarify_switches, .. } = model.prompts();
    let starts = [switches, review_switches, clarify_switches]
        .map(|template| derive::fixed_start(template, &request.function, &prompt));
    conversation.fixed_bytes = starts.map(str::len).into_iter().max().unwrap_or_default();
    let (opinion, answer) = match request.question {
        SwitchQuestion::Review { .. } => {
            // This review has no calls to drop.
            let read = |text: &str| opinion::read(&format!("{text}\n\ndrop: none"), &Listing::default());
            conversation.decide(&prompt, &["verdict", "reason"], read).await?.unzip()
        }
        _ => (None, conversation.ask(&prompt, None, &has_code).await?),
    };
    let Generation { prompt_tokens, completion_tokens, .. } = request.generation;
    if matches!(request.question, SwitchQuestion::Write | SwitchQuestion::Repair { .. }) {
        let template = &model.prompts().switches;
        request.generation = Generation {
            prompt: template.name.clone(),
            prompt_sha256: template.sha256.clone(),
            completion: answer.clone().unwrap_or_default(),
            reviewer: request.generation.reviewer,
            reader: request.generation.reader,
            ..model.empty_generation(seed)
        };
    } else if answer.is_none() {
        tracing::warn!(
            step,
            id = request.function.id,
            "a question of a review has got no usable answer, so it is left out"
        );
    } else if matches!(request.question, SwitchQuestion::Attempt { .. }) {
        request.generation.reader = Some(model.model().to_owned());
    } else {
        request.generation.reviewer = Some(model.model().to_owned());
    }
    request.generation.prompt_tokens = prompt_tokens + conversation.tokens[0];
    request.generation.completion_tokens = completion_tokens + conversation.tokens[1];
    Ok(SwitchReply { request, answer, opinion, wants_review })
}
