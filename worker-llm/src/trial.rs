//! Tries a server with one small function and with the test for reviews, for `case2code doctor`.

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

const MAX_REPEATS: usize = 4;
/// Fewer tokens than this may be an error of the estimate.
const MIN_THOUGHTS: u64 = 50;

/// One result of a trial.
#[derive(Debug)]
pub struct Finding {
    /// What was tried.
    pub subject: &'static str,
    /// Whether it works without restrictions.
    pub is_fine: bool,
    /// What was found.
    pub explanation: String,
}

/// Asks the server at `url`, which is one of `llm`, for the inputs of a function, in JSON if it can.
///
/// # Errors
/// A run with this server would fail or wait.
pub async fn try_server(settings: &WriterSettings, llm: &LlmSettings, url: &str) -> Result<Vec<Finding>, Failure> {
    let servers = ServerSettings { llm_url: vec![url.to_owned()], cache: None, ..llm.servers.clone() };
    let settings = WriterSettings {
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
    };
    settings.check()?;
    let budget = settings.budget(Usage::default())?;
    let writer = ModelWriter::start(&settings, &SharedServers::default(), &Metrics::unregistered()?, &budget).await?;
    let (is_fine, inputs) = match while_answered(&budget, || writer.write(easy_function(), 1, false)).await {
        Ok(StageDecision::Pass(inputs)) => match inputs.generation.method.write {
            WriteMethod::Structured => (true, "written under a JSON schema".to_owned()),
            WriteMethod::Salvaged => (false, "cut short: raise --max-tokens".to_owned()),
            _ => (false, "written as Python code: the server refuses or ignores JSON schemas".to_owned()),
        },
        Ok(StageDecision::Reject(rejection)) => (false, format!("none for a small function: {}", rejection.detail)),
        Err(StageError::Refused(why)) => (false, format!("none for a small function: {why}")),
        Err(error) => return Err(Failure::Unavailable(error.to_string())),
    };
    let grade = while_answered(&budget, || exam::take(&writer))
        .await
        .map_err(|error| Failure::Unavailable(error.to_string()))?;
    let review = format!("--review auto is {}: {}", if grade.has_passed { "on" } else { "off" }, grade.explanation);
    let (changes, usage) = (writer.adaptations().join(", "), budget.total());
    let finding = |subject, is_fine, explanation| Finding { subject, is_fine, explanation };
    let mut findings = vec![
        finding("model", true, writer.model().to_owned()),
        finding("fields", changes.is_empty(), if changes.is_empty() { "all are accepted".into() } else { changes }),
        finding("inputs", is_fine, inputs),
        finding("review", grade.has_passed, review),
        finding("usage", true, format!("this trial took {} requests and {} tokens", usage.calls, usage.tokens())),
    ];
    let thoughts = writer.client().usual_thoughts();
    if thoughts >= MIN_THOUGHTS {
        findings.push(finding("thinking", false, cost_of_thinking(thoughts, llm.billed_price()?)));
    }
    Ok(findings)
}

/// Long thoughts outlast [`MAX_WAIT`]. So this tries again while answers come. None is paid for twice.
async fn while_answered<T, F>(budget: &Budget, attempt: impl Fn() -> F) -> Result<T, StageError>
where
    F: Future<Output = Result<T, StageError>>,
{
    let answers = || budget.total().steps.values().map(|step| step.completion_tokens).sum::<u64>();
    for _ in 0..MAX_REPEATS {
        let before = answers();
        match attempt().await {
            Err(StageError::Unavailable(_)) if answers() > before + MIN_THOUGHTS => {}
            result => return result,
        }
    }
    attempt().await
}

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
