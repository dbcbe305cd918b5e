//! The models' side of a review. `worker-exec` says what to ask, and checks the answers.
//!
//! [`Question::Judge`] goes to the reviewer, and [`Question::Attempt`] to the blind reader. The writer gets all other
//! questions, because the sandbox checks their answers.

mod conversation;
pub mod exam;

use llm::{CallError, request_seed};
use queue::stage::StageError;
use records::{
    ExecutedFunction,
    review::{Asked, Fix, Judgement, Judgements, Listing, Opinion, Question, ReviewAnswer, ReviewReply, ReviewRequest},
};
use replies::{generator_in, program_in};
use runtime::attempt::may_go_elsewhere;

use crate::{metrics::Metrics, model::ModelWriter, opinion, prompt::PromptVariables, prompts::Prompts, role::Role};

pub use self::conversation::{Conversation, LIMIT_FACTOR, has_code, prompt};

/// The text after the prompt of a blind attempt. It asks the reader for calls whose results cannot be inferred from the
/// prompt.
pub const QUESTIONS: &str = include_str!("../../../prompts/questions.txt");

/// With this word, the writer says that it has no rewrite or no fix.
const UNCHANGED: &str = "unchanged";

/// The role of the model that answers a question.
pub fn role_of(question: &Question) -> Role {
    match question {
        Question::Judge { .. } => Role::Reviewer,
        Question::Attempt(_) => Role::Reader,
        Question::Fix { .. } | Question::FurtherCalls(_) | Question::Generator { .. } | Question::Rewrite(_) => {
            Role::Writer
        }
    }
}

/// The name under which the tokens of a question are counted.
pub fn step_of(request: &ReviewRequest) -> &'static str {
    match request.phase {
        Asked::Review => "review",
        Asked::Fix => "fix",
        Asked::FurtherCalls => "further_calls",
        Asked::Generator(_) | Asked::BetterGenerator(_) => "generator",
        Asked::Finds | Asked::Evidence => "calls",
        Asked::Rewrite => "rewrite",
        Asked::Attempt(_) => "attempt",
    }
}

/// Asks the model one question of a review. It is not asked for the `untrusted` judgements.
pub async fn answer(
    model: &ModelWriter,
    metrics: &Metrics,
    request: ReviewRequest,
    untrusted: Judgements,
    run_seed: u64,
) -> Result<ReviewReply, StageError> {
    let step = step_of(&request);
    let ReviewRequest { mut executed, question, phase } = request;
    let id = executed.function.id.clone();

    if let Question::Judge { listing, judgements } = &question
        && judgements.without(untrusted).is_empty()
    {
        let opinion = Opinion { untrusted, kept: listing.indices(), ..Opinion::default() };
        return Ok(ReviewReply { executed, answer: ReviewAnswer::Judge(Some(opinion)), phase });
    }

    // A reviewer that can judge nothing is no blind reader either.
    let can_judge_nothing = executed.review.as_ref().is_some_and(|review| review.untrusted == Judgements::ALL);
    if matches!(question, Question::Attempt(_)) && can_judge_nothing && model.role_name() != Some(Role::Reader.name()) {
        return Ok(ReviewReply { executed, answer: ReviewAnswer::Attempt(None), phase });
    }

    let mut conversation = Conversation::new(model, step, &id, request_seed(run_seed, &format!("{id}/review")));
    let answer = ask(&mut conversation, model.prompts(), &executed, &question, untrusted).await?;

    // Without a verdict, the function would fail.
    if matches!((&phase, &answer), (Asked::Review, ReviewAnswer::Judge(None))) && may_go_elsewhere() {
        return Err(CallError::Unusable.into());
    }

    let generation = &mut executed.generation;
    match role_of(&question) {
        Role::Reviewer => generation.reviewer = Some(model.model().to_owned()),
        Role::Reader => generation.reader = Some(model.model().to_owned()),
        Role::Writer => {}
    }
    generation.prompt_tokens += conversation.prompt_tokens;
    generation.completion_tokens += conversation.completion_tokens;

    count_answer(metrics, step, outcome_label(&answer, &conversation), &id);
    Ok(ReviewReply { executed, answer, phase })
}

/// Renders the question, sends it, and reads the answer.
async fn ask(
    conversation: &mut Conversation<'_>,
    prompts: &Prompts,
    executed: &ExecutedFunction,
    question: &Question,
    untrusted: Judgements,
) -> Result<ReviewAnswer, StageError> {
    let name = &executed.function.name;
    let generator = executed.review.as_ref().and_then(|review| review.generator.as_deref());
    let inputs_sentence = generator.and_then(inputs::wide::inputs_sentence);
    let variables = variables_of(executed, inputs_sentence.as_deref());
    let has_code_or_declines = |text: &str| has_code(text) || text.to_lowercase().contains(UNCHANGED);

    Ok(match question {
        Question::Judge { listing, judgements } => {
            let asked = judgements.without(untrusted);
            let answers =
                conversation.ask_for_judgements(name, listing, PromptVariables { asked, ..variables }).await?;
            ReviewAnswer::Judge(answers.opinion(asked, listing).map(|opinion| Opinion { untrusted, ..opinion }))
        }
        Question::Fix { listing, bug } => {
            let variables = PromptVariables { problem: Some(bug), ..variables };
            let prompt = conversation.word_question(&prompts.fix, name, listing, variables)?;
            let text = conversation.ask(&prompt, None, &has_code_or_declines).await?.unwrap_or_default();
            ReviewAnswer::Fix(
                program_in(&text, name).map(|program| Fix { program, examples: opinion::examples_in(&text) }),
            )
        }
        Question::FurtherCalls(listing) => {
            let prompt = conversation.word_question(&prompts.further_calls, name, listing, variables)?;
            let text = conversation.ask(&prompt, None, &|text| text.contains("examples")).await?;
            ReviewAnswer::FurtherCalls(text.as_deref().and_then(opinion::examples_in))
        }
        Question::Generator { listing, refused } => {
            let answer = refused.as_ref().map(|refused| refused.source.trim_end());
            let problem = refused.as_ref().map(|refused| refused.problem.as_str());
            let variables = PromptVariables { answer, problem, ..variables };
            let prompt = conversation.word_question(&prompts.generator, name, listing, variables)?;
            let text = conversation.ask(&prompt, None, &has_code).await?;
            ReviewAnswer::Generator(text.and_then(|text| generator_in(&text, name)))
        }
        Question::Rewrite(program) => {
            let listing = Listing { program: program.clone(), ..Listing::default() };
            let prompt = conversation.word_question(&prompts.rewrite, name, &listing, variables)?;
            let text = conversation.ask(&prompt, None, &has_code_or_declines).await?;
            ReviewAnswer::Rewrite(text.and_then(|text| program_in(&text, name)))
        }
        Question::Attempt(sample_prompt) => {
            // The reader's questions join the prompt only if the reviewer has found them realistic.
            let are_judged = executed.review.as_ref().is_some_and(|review| review.has_judged(Judgement::Realistic));
            let with_questions = || with_request_for_questions(sample_prompt, name, inputs_sentence.as_deref());
            let prompt = if are_judged { with_questions() } else { sample_prompt.clone() };
            // An answer without a function does not show that the task is hard.
            let text = conversation.ask(&prompt, None, &has_code).await?;
            ReviewAnswer::Attempt(text.filter(|_| conversation.is_usable))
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

/// Returns the prompt that also asks the blind reader for its questions. If possible, it tells the reader which inputs are
/// valid, because the reviewer would drop calls with other inputs.
fn with_request_for_questions(sample_prompt: &str, name: &str, inputs_sentence: Option<&str>) -> String {
    let unrestricted = format!("{sample_prompt}\n{}", QUESTIONS.trim_end());
    let Some(sentence) = inputs_sentence else { return unrestricted };

    let gives_masked_name_away = sentence.contains(name) && !sample_prompt.contains(name);
    if gives_masked_name_away {
        return unrestricted;
    }

    format!("{unrestricted}\n\nAsk only about these inputs: {sentence}")
}

/// Returns the label of an answer in the metrics: the fault that it names, or else whether it is usable.
fn outcome_label(answer: &ReviewAnswer, conversation: &Conversation) -> &'static str {
    match answer {
        _ if conversation.is_cut_off => "cut_off",
        ReviewAnswer::Judge(Some(Opinion { fault: Some(fault), .. })) => fault.reason.as_str(),
        ReviewAnswer::Judge(Some(_)) => "usable",
        _ if conversation.is_usable => "usable",
        _ => "unusable",
    }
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
