//! Asks the model about a function with switches (`--variants`). `worker-exec` says what to ask, and checks the
//! answers.
//!
//! The model derives such a function from a seed. Each switch has a sentence that describes it.
//!
//! `run_seed` and `random_seed` are seeds of random numbers, unrelated to the seed code.

use llm::request_seed;
use queue::stage::StageError;
use records::{
    Function, Generation,
    review::{Judgement, Judgements, Listing, Opinion},
    variants::{SwitchQuestion, SwitchReply, SwitchRequest},
};

use crate::{
    derive,
    model::{ModelWriter, Prompts},
    opinion,
    prompt::PromptVariables,
    questions::{Conversation, has_code},
};

/// The text after the prompt of a blind attempt. It asks the reader what the prompt leaves open.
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

/// Asks the model the question of `request`, and returns its answer unchecked.
///
/// # Errors
/// A server fails.
pub async fn answer(
    model: &ModelWriter,
    mut request: SwitchRequest,
    run_seed: u64,
    wants_review: bool,
) -> Result<SwitchReply, StageError> {
    let step = step_of(&request.question);
    let prompt = render_question(model.prompts(), &request.function, &request.question, run_seed)
        .map_err(|error| StageError::Failed(format!("a prompt template for switches: {error:#}")))?;

    let random_seed = request_seed(run_seed, &format!("{}/{step}", request.function.id));
    let mut conversation = Conversation::new(model, step, &request.function.id, random_seed);
    conversation.fixed_bytes = fixed_bytes(model.prompts(), &request.function, &prompt);

    let (opinion, answer) = match request.question {
        SwitchQuestion::Review { .. } => {
            conversation.decide(&prompt, &["verdict", "reason"], read_verdict).await?.unzip()
        }
        _ => (None, conversation.ask(&prompt, None, &has_code).await?),
    };

    note_who_answered(&mut request, model, answer.as_deref(), random_seed);
    request.generation.prompt_tokens += conversation.prompt_tokens;
    request.generation.completion_tokens += conversation.completion_tokens;
    Ok(SwitchReply { request, answer, opinion, wants_review })
}

fn render_question(
    prompts: &Prompts,
    seed: &Function,
    question: &SwitchQuestion,
    run_seed: u64,
) -> Result<String, minijinja::Error> {
    let defaults = PromptVariables::default();
    let function_with = |code: &str| Function { code: code.into(), ..Function::default() };

    match question {
        SwitchQuestion::Write => derive::prompt(&prompts.switches, seed, defaults, run_seed),
        SwitchQuestion::Repair { answer, problem } => {
            let variables = PromptVariables { answer: Some(answer), problem: Some(problem), ..defaults };
            derive::prompt(&prompts.switches, seed, variables, run_seed)
        }
        SwitchQuestion::Review { draft, evidence } => {
            let variables = PromptVariables { numbered_calls: evidence, may_mend: !draft.is_mended, ..defaults };
            prompts.review_switches.render(&function_with(&draft.switched_code), variables)
        }
        SwitchQuestion::Attempt { prompt, .. } => Ok(format!("{prompt}\n{}", OPEN_POINTS.trim_end())),
        SwitchQuestion::Clarify { draft, evidence } => {
            let variables = PromptVariables { numbered_calls: evidence, ..defaults };
            prompts.clarify_switches.render(&function_with(&draft.switched_code), variables)
        }
    }
}

/// Returns the length of the prompt prefix that is the same for all functions. Each template is tried. The one that
/// rendered the prompt gives the longest start.
fn fixed_bytes(prompts: &Prompts, seed: &Function, prompt: &str) -> usize {
    let templates = [&prompts.switches, &prompts.review_switches, &prompts.clarify_switches];
    let lengths = templates.map(|template| derive::fixed_start(template, seed, prompt).len());
    lengths.into_iter().max().unwrap_or_default()
}

/// Reads the verdict of a review, which has no calls to drop.
fn read_verdict(text: &str) -> Option<Opinion> {
    let no_calls = Listing::default();
    let faults = Judgements::OF_REVIEW.without(Judgements::only(Judgement::Realistic));
    opinion::read(text, &no_calls).opinion(faults, &no_calls)
}

/// Notes in the request's [`Generation`] that `model` has written, reviewed or attempted the function.
fn note_who_answered(request: &mut SwitchRequest, model: &ModelWriter, answer: Option<&str>, random_seed: u64) {
    let generation = &mut request.generation;
    match request.question {
        SwitchQuestion::Write | SwitchQuestion::Repair { .. } => {
            let template = &model.prompts().switches;
            *generation = Generation {
                prompt: template.name.clone(),
                prompt_sha256: template.sha256.clone(),
                completion: answer.unwrap_or_default().to_owned(),
                prompt_tokens: generation.prompt_tokens,
                completion_tokens: generation.completion_tokens,
                reviewer: generation.reviewer.take(),
                reader: generation.reader.take(),
                ..model.empty_generation(random_seed)
            };
        }
        _ if answer.is_none() => tracing::warn!(
            step = step_of(&request.question),
            id = request.function.id,
            "a question of a review has got no usable answer, so it is left out"
        ),
        SwitchQuestion::Attempt { .. } => generation.reader = Some(model.model().to_owned()),
        SwitchQuestion::Review { .. } | SwitchQuestion::Clarify { .. } => {
            generation.reviewer = Some(model.model().to_owned());
        }
    }
}
