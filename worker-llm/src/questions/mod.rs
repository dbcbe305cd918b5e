//! The model's side of a review. `worker-exec` says what to ask, and checks the answers.
//!
//! Most questions go to the reviewer, which sees the function and its calls. [`Question::Attempt`] goes to the blind
//! reader.

mod conversation;
pub mod exam;

use llm::request_seed;
use queue::stage::StageError;
use records::{
    ExecutedFunction,
    review::{Listing, Opinion, Question, ReviewAnswer, ReviewReply, ReviewRequest},
};
use replies::generator_in;

use crate::{metrics::Metrics, model::ModelWriter, opinion, prompt::PromptVariables, prompts::Prompts};

pub use self::conversation::{Conversation, LIMIT_FACTOR, has_code, prompt};

/// The text after the prompt of a blind attempt. It asks the reader for calls whose results cannot be inferred from the
/// prompt.
pub const QUESTIONS: &str = include_str!("../../../prompts/questions.txt");

/// Returns the reply of a worker whose model does not review.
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
    request: ReviewRequest,
    run_seed: u64,
) -> Result<ReviewReply, StageError> {
    let ReviewRequest { mut executed, question, phase } = request;
    let step = step_of(&question);
    let seed = request_seed(run_seed, &format!("{}/review", executed.function.id));

    let mut conversation = Conversation::new(model, step, seed);
    let answer = ask(&mut conversation, model.prompts(), &executed, &question).await?;

    let generation = &mut executed.generation;
    match question {
        Question::Attempt(_) => generation.reader = Some(model.model().to_owned()),
        _ => generation.reviewer = Some(model.model().to_owned()),
    }
    generation.prompt_tokens += conversation.prompt_tokens;
    generation.completion_tokens += conversation.completion_tokens;

    let outcome = if conversation.is_cut_off { "cut_off" } else { outcome_label(&answer) };
    count_answer(metrics, step, outcome, &executed.function.id);
    Ok(ReviewReply { executed, answer, phase })
}

/// Renders the question, sends it, and reads the answer.
async fn ask(
    conversation: &mut Conversation<'_>,
    prompts: &Prompts,
    executed: &ExecutedFunction,
    question: &Question,
) -> Result<ReviewAnswer, StageError> {
    let name = &executed.function.name;
    let generator = executed.review.as_ref().and_then(|review| review.generator.as_deref());
    let inputs_sentence = generator.and_then(inputs::wide::inputs_sentence);
    let variables = variables_of(executed, inputs_sentence.as_deref());

    Ok(match question {
        Question::Review(listing) => ReviewAnswer::Review(conversation.ask_for_review(name, listing, variables).await?),
        Question::Generator { listing, source, problem } => {
            let variables = PromptVariables { answer: Some(source.trim_end()), problem: Some(problem), ..variables };
            let prompt = conversation.word_question(&prompts.repair_generator, name, listing, variables)?;
            let text = conversation.ask(&prompt, None, &has_code).await?;
            ReviewAnswer::Generator(text.and_then(|text| generator_in(&text, name)))
        }
        Question::Attempt(sample_prompt) => {
            let prompt = attempt_prompt(sample_prompt, name, inputs_sentence.as_deref());
            ReviewAnswer::Attempt(conversation.ask(&prompt, None, &has_code).await?)
        }
        Question::Questions(listing) => {
            let prompt = conversation.word_question(&prompts.review_questions, name, listing, variables)?;
            ReviewAnswer::Questions(judge_calls_of_reader(conversation, &prompt, name, listing).await?)
        }
        Question::Calls(listing) => {
            let prompt = conversation.word_question(&prompts.review_calls, name, listing, variables)?;
            let decided = conversation.decide(&prompt, &["drop"], |text| opinion::kept_calls(text, listing)).await?;
            ReviewAnswer::Calls(decided.map(|(kept, _)| kept))
        }
    })
}

/// Returns the variables that all questions about a function have. `inputs_sentence` comes from the function's
/// generator (the Python code that produces its inputs), and says which inputs are valid.
fn variables_of<'a>(executed: &'a ExecutedFunction, inputs_sentence: Option<&'a str>) -> PromptVariables<'a> {
    let lineage = executed.function.lineage.as_ref();
    PromptVariables {
        python: executed.sandbox.python.rsplit_once('.').map(|(major_and_minor, _)| major_and_minor),
        level: lineage.map_or(0, |lineage| lineage.level),
        intent: lineage.map_or("", |lineage| &lineage.intent),
        may_mend: executed.function.may_be_mended(),
        inputs: inputs_sentence,
        ..PromptVariables::default()
    }
}

/// Returns the prompt for the blind reader. If possible, it tells the reader which inputs are valid, because the
/// reviewer would drop calls with other inputs.
fn attempt_prompt(sample_prompt: &str, name: &str, inputs_sentence: Option<&str>) -> String {
    let unrestricted = format!("{sample_prompt}\n{}", QUESTIONS.trim_end());
    let Some(sentence) = inputs_sentence else { return unrestricted };

    let gives_masked_name_away = sentence.contains(name) && !sample_prompt.contains(name);
    if gives_masked_name_away {
        return unrestricted;
    }

    format!("{unrestricted}\n\nAsk only about these inputs: {sentence}")
}

/// Asks the reviewer which calls of the blind reader to keep, and whether they show a fault of the function.
async fn judge_calls_of_reader(
    conversation: &mut Conversation<'_>,
    prompt: &str,
    name: &str,
    listing: &Listing,
) -> Result<Option<Opinion>, StageError> {
    let keys = ["verdict", "reason", "drop"];
    let decided = conversation.decide(prompt, &keys, |text| opinion::read(text, listing)).await?;
    Ok(decided.map(|(opinion, text)| opinion::with_code(opinion, &text, name)))
}

/// Returns the label of an answer in the metrics: the fault that it names, or else whether it is usable.
fn outcome_label(answer: &ReviewAnswer) -> &'static str {
    let is_usable = match answer {
        ReviewAnswer::Review(opinion) | ReviewAnswer::Questions(opinion) => {
            if let Some(Opinion { fault: Some(fault), .. }) = opinion {
                return fault.reason.as_str();
            }
            opinion.is_some()
        }
        ReviewAnswer::Generator(text) | ReviewAnswer::Attempt(text) => text.is_some(),
        ReviewAnswer::Calls(kept) => kept.is_some(),
    };
    if is_usable { "usable" } else { "unusable" }
}

/// Counts an answer about the function `id`. For each step, the first answer that is cut off or unusable is logged.
fn count_answer(metrics: &Metrics, step: &str, outcome: &str, id: &str) {
    let counter = metrics.review_answers.with_label_values(&[step, outcome]);
    let is_first = counter.get() == 0;

    if is_first && outcome == "cut_off" {
        tracing::warn!(step, "an answer in a review was cut off, so it is not used; a higher --max-tokens avoids that");
    }
    if is_first && outcome == "unusable" {
        tracing::warn!(step, id, "an answer in a review was unclear, so it is not used");
    }
    counter.inc();
}
