//! Tries a server with one small function and with the review test, for `case2code doctor`.
//!
//! That check is called a *trial*.

use llm::{
    budget::{Budget, Usage},
    price::{Price, Tokens},
    settings::{LlmSettings, ServerSettings},
};
use queue::stage::{StageDecision, StageError};
use records::WriteMethod;
use runtime::error::Failure;

use crate::{
    estimate::answers_per_function,
    metrics::Metrics,
    model::ModelWriter,
    prompt::easy_function,
    questions::exam,
    servers::SharedServers,
    settings::{Structured, WriterKind, WriterOutput, WriterSettings},
};

/// How long the trial waits for a server that fails or limits the rate.
const MAX_WAIT: std::time::Duration = std::time::Duration::from_secs(60);

/// The maximum number of retries after an attempt that exceeded [`MAX_WAIT`] although the model was producing tokens.
const MAX_REPEATS: usize = 4;

/// A model counts as thinking if it has at least this many reasoning tokens. A lower count might be an estimation
/// error.
const MIN_THOUGHT_TOKENS: u64 = 50;

/// One result of a trial.
#[derive(Debug)]
pub struct TrialFinding {
    /// What was tried.
    pub subject: &'static str,
    /// Whether the subject works without restrictions.
    pub is_fine: bool,
    /// What was found.
    pub explanation: String,
}

impl TrialFinding {
    fn fine(subject: &'static str, explanation: impl Into<String>) -> Self {
        Self { subject, is_fine: true, explanation: explanation.into() }
    }

    fn restricted(subject: &'static str, explanation: impl Into<String>) -> Self {
        Self { subject, is_fine: false, explanation: explanation.into() }
    }
}

/// Tries the server at `url`, which is one of the servers in `llm`. The model is asked for the inputs of a function,
/// in JSON if it can, and takes the test for reviews.
///
/// # Errors
/// A run with this server would fail or wait.
pub async fn try_server(settings: &WriterSettings, llm: &LlmSettings, url: &str) -> Result<Vec<TrialFinding>, Failure> {
    let settings = settings_for_trial(settings, llm, url);
    settings.check()?;
    let budget = settings.budget(Usage::default())?;
    let writer = ModelWriter::start(&settings, &SharedServers::default(), &Metrics::unregistered()?, &budget).await?;

    let inputs_finding = try_inputs(&writer, &budget).await?;
    let review_finding = try_review(&writer, &budget).await?;

    let usage = budget.total();
    let mut findings = vec![
        TrialFinding::fine("model", writer.model()),
        describe_adaptations(&writer),
        inputs_finding,
        review_finding,
        TrialFinding::fine("usage", format!("this trial took {} requests and {} tokens", usage.calls, usage.tokens())),
    ];

    let thought_tokens = writer.client().usual_thoughts();
    if thought_tokens >= MIN_THOUGHT_TOKENS {
        findings.push(TrialFinding::restricted("thinking", cost_of_thinking(thought_tokens, llm.billed_price()?)));
    }
    Ok(findings)
}

/// Returns settings that send one question for JSON to the server at `url`, without a cache and without repairs.
fn settings_for_trial(settings: &WriterSettings, llm: &LlmSettings, url: &str) -> WriterSettings {
    let servers = ServerSettings { llm_url: vec![url.to_owned()], cache: None, ..llm.servers.clone() };
    WriterSettings {
        llm: LlmSettings { servers, max_wait: Some(MAX_WAIT), ..llm.clone() },
        own_models: Vec::new(),
        output: WriterOutput {
            writer: WriterKind::Openai,
            structured: Structured::Json,
            rounds: 1,
            repair: 0,
            ..settings.output.clone()
        },
        ..settings.clone()
    }
}

/// Asks for the inputs of a very simple function.
async fn try_inputs(writer: &ModelWriter, budget: &Budget) -> Result<TrialFinding, Failure> {
    let restricted = |explanation: &str| TrialFinding::restricted("inputs", explanation);

    Ok(match retry_while_answers_come(budget, || writer.write(easy_function(), 1)).await {
        Ok(StageDecision::Pass(inputs)) => match inputs.generation.method.write {
            WriteMethod::Structured => TrialFinding::fine("inputs", "written under a JSON schema"),
            WriteMethod::Salvaged => restricted("cut short: raise --max-tokens"),
            _ => restricted("written as Python code: the server refuses or ignores JSON schemas"),
        },
        Ok(StageDecision::Reject(rejection)) => restricted(&format!("none for a small function: {}", rejection.detail)),
        Err(StageError::Refused(why)) => restricted(&format!("none for a small function: {why}")),
        Err(error) => return Err(Failure::Unavailable(error.to_string())),
    })
}

/// Lets the model take the test of `--review auto`.
async fn try_review(writer: &ModelWriter, budget: &Budget) -> Result<TrialFinding, Failure> {
    let result = retry_while_answers_come(budget, || exam::take(writer)).await;
    let grade = result.map_err(|error| Failure::Unavailable(error.to_string()))?;

    Ok(match grade.failure() {
        None => TrialFinding::fine("review", format!("the model makes all judgements: {}", grade.explanation)),
        Some(failure) => TrialFinding::restricted("review", failure),
    })
}

/// Says which fields of the requests had to be changed for the server.
fn describe_adaptations(writer: &ModelWriter) -> TrialFinding {
    let adaptations = writer.adaptations().join(", ");
    if adaptations.is_empty() {
        return TrialFinding::fine("fields", "all are accepted");
    }
    TrialFinding::restricted("fields", adaptations)
}

/// Repeats an `attempt` that has run out of time although the model has produced tokens. A model with long thoughts
/// needs more than [`MAX_WAIT`]. No answer is paid for twice.
async fn retry_while_answers_come<T, F>(budget: &Budget, attempt: impl Fn() -> F) -> Result<T, StageError>
where
    F: Future<Output = Result<T, StageError>>,
{
    let completion_tokens = || budget.total().steps.values().map(|step| step.completion_tokens).sum::<u64>();

    for _ in 0..MAX_REPEATS {
        let tokens_before = completion_tokens();
        match attempt().await {
            // The attempt has run out of time, but the model has written more than a few tokens meanwhile.
            Err(StageError::Unavailable(_)) if completion_tokens() > tokens_before + MIN_THOUGHT_TOKENS => {}
            result => return result,
        }
    }
    attempt().await
}

/// Tells the user what it costs for 1,000 functions if the model thinks for `per_answer` tokens before each answer.
fn cost_of_thinking(per_answer: u64, price: Option<Price>) -> String {
    let tokens = (1_000.0 * answers_per_function()) as u64 * per_answer;
    let cost = match price {
        Some(price) => format!(", which cost {:.2}", price.of(Tokens::new(0, tokens))),
        None => " (--price gives their cost)".to_owned(),
    };

    format!(
        "the model thinks for about {per_answer} tokens before an answer. For 1,000 functions, that adds {:.1} million \
         tokens to the estimate of --dry-run{cost}. Harder functions take more",
        tokens as f64 / 1e6
    )
}
