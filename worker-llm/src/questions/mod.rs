//! The model's side of a review. `worker-exec` says what to ask, and checks the answers.

mod conversation;
pub mod exam;

use llm::request_seed;
use python::answer::generator_in;
use queue::stage::StageError;
use records::{
    Function,
    review::{Opinion, Question, ReviewAnswer, ReviewReply, ReviewRequest},
};

pub use self::conversation::{Conversation, LIMIT_FACTOR, has_code, prompt};
use crate::{metrics::Metrics, model::ModelWriter, opinion, prompt::PromptVariables};

/// Follows the prompt of a blind attempt.
pub const QUESTIONS: &str = include_str!("../../../prompts/questions.txt");

/// The reply of a worker whose model does not review.
pub fn unanswered(ReviewRequest { executed, question, phase }: ReviewRequest) -> ReviewReply {
    let answer = match question {
        Question::Review(_) => ReviewAnswer::Review(None),
        Question::Generator { .. } => ReviewAnswer::Generator(None),
        Question::Attempt(_) => ReviewAnswer::Attempt(None),
        Question::Questions(_) => ReviewAnswer::Questions(None),
        Question::Calls(_) => ReviewAnswer::Calls(None),
    };
    ReviewReply { executed, answer, phase }
}

/// The name under which the tokens of a question are counted.
pub fn step_of(question: &Question) -> &'static str {
    match question {
        Question::Review(_) => "review",
        Question::Generator { .. } => "generator",
        Question::Attempt(_) => "attempt",
        Question::Questions(_) => "questions",
        Question::Calls(_) => "calls",
    }
}

/// Asks the model one question of a review.
pub async fn answer(
    model: &ModelWriter,
    metrics: &Metrics,
    ReviewRequest { mut executed, question, phase }: ReviewRequest,
    seed: u64,
) -> Result<ReviewReply, StageError> {
    let Function { id, name, lineage, .. } = &executed.function;
    let step = step_of(&question);
    let mut conversation = Conversation::new(model, step, request_seed(seed, &format!("{id}/review")));
    let python = executed.sandbox.python.rsplit_once('.').map(|(minor, _)| minor);
    let usable = |is_usable: bool| if is_usable { "usable" } else { "unusable" };
    let verdict = |opinion: &Option<Opinion>| {
        let fault = opinion.as_ref().and_then(|it| Some(it.fault.as_ref()?.reason.as_str()));
        fault.unwrap_or(usable(opinion.is_some()))
    };
    let (level, intent) = lineage.as_ref().map_or((0, ""), |it| (it.level, &it.intent));
    let may_mend = executed.function.may_be_mended();
    let generator = executed.review.as_ref().and_then(|review| review.generator.as_deref());
    let sentence = generator.and_then(inputs::wide::inputs_sentence);
    let variables =
        PromptVariables { python, level, intent, may_mend, inputs: sentence.as_deref(), ..PromptVariables::default() };
    let (outcome, answer) = match &question {
        Question::Review(listing) => {
            let opinion = conversation.opinion(name, listing, variables).await?;
            (verdict(&opinion), ReviewAnswer::Review(opinion))
        }
        Question::Generator { listing, source, problem } => {
            let variables = PromptVariables { answer: Some(source.trim_end()), problem: Some(problem), ..variables };
            let prompt = conversation.question(&model.prompts().repair_generator, name, listing, variables).await?;
            let text = conversation.ask(&prompt, None, &has_code).await?;
            let source = text.and_then(|text| generator_in(&text, name));
            (usable(source.is_some()), ReviewAnswer::Generator(source))
        }
        Question::Questions(listing) => {
            let prompt = conversation.question(&model.prompts().review_questions, name, listing, variables).await?;
            let keys = ["verdict", "reason", "drop"];
            let decided = conversation.decide(&prompt, &keys, |text| opinion::read(text, listing)).await?;
            let opinion = decided.map(|(opinion, text)| opinion::with_code(opinion, &text, name));
            (verdict(&opinion), ReviewAnswer::Questions(opinion))
        }
        Question::Attempt(prompt) => {
            let plain = format!("{prompt}\n{}", QUESTIONS.trim_end());
            // The reviewer would drop other calls. The sentence must not give a masked name away.
            let domain = sentence.as_ref().filter(|sentence| prompt.contains(name) || !sentence.contains(name));
            let limited =
                domain.map_or(plain.clone(), |domain| format!("{plain}\n\nAsk only about these inputs: {domain}"));
            let request = if conversation.saves_a_request(&plain, &limited).await { plain } else { limited };
            let text = conversation.ask(&request, None, &has_code).await?;
            (usable(text.is_some()), ReviewAnswer::Attempt(text))
        }
        Question::Calls(listing) => {
            let prompt = conversation.question(&model.prompts().review_calls, name, listing, variables).await?;
            let kept = conversation.decide(&prompt, &["drop"], |text| opinion::kept_calls(text, listing)).await?;
            let kept = kept.map(|(kept, _)| kept);
            (usable(kept.is_some()), ReviewAnswer::Calls(kept))
        }
    };
    let [prompt_tokens, completion_tokens] = conversation.tokens;
    match question {
        Question::Attempt(_) => executed.generation.reader = Some(model.model().to_owned()),
        _ => executed.generation.reviewer = Some(model.model().to_owned()),
    }
    executed.generation.prompt_tokens += prompt_tokens;
    executed.generation.completion_tokens += completion_tokens;
    let outcome = if conversation.is_cut_off { "cut_off" } else { outcome };
    match (outcome, metrics.review_answers.with_label_values(&[step, outcome]).get()) {
        ("cut_off", 0) => {
            tracing::warn!(
                step,
                "an answer in a review was cut off, so it is not used; a higher --max-tokens avoids that"
            );
        }
        ("unusable", 0) => tracing::warn!(step, id, "an answer in a review was unclear, so it is not used"),
        _ => {}
    }
    metrics.review_answers.with_label_values(&[step, outcome]).inc();
    Ok(ReviewReply { executed, answer, phase })
}
