//! Asks a model for answers to a test set. Uses the client of the LLM worker.

use std::{
    collections::{HashMap, hash_map::Entry},
    path::Path,
};

use futures_util::{StreamExt, stream};
use python::without_reasoning;
use queue::{consume::MAX_ATTEMPTS, stage::StageError};
use runtime::{
    error::Failure,
    progress::Progress,
    saved_state::Journal,
    shutdown::{CancellationToken, unless_stopped},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use worker_llm::{
    budget::{Budget, Usage},
    client::{CallError, Client, Reply, Request},
    metrics::Metrics,
    settings::{WriterKind, WriterSettings},
    writer::request_seed,
};

use super::{
    completion::{Completion, TRUNCATED_MARK},
    format,
    item::Item,
    json_lines,
    prompt::QuestionTemplate,
};

/// An answer in the journal `.state/completions.jsonl`.
#[derive(Serialize, Deserialize)]
struct SavedAnswer {
    gen_answer_id: String,
    index: u32,
    /// `None` if the model gave no answer. It is scored as missing, and the model is not asked again.
    completions: Option<String>,
}

/// Asks a model for `n` answers to each item and writes them to `out/completions.jsonl`. Saves each answer as soon as it
/// arrives, so that the same command later asks only for the missing ones. Of the settings, those that are about example
/// inputs have no effect.
pub async fn generate(
    items: &[Item],
    data_hash: &str,
    n: u32,
    settings: &WriterSettings,
    seed: u64,
    out: &Path,
    stop: &CancellationToken,
) -> Result<Vec<Completion>, Failure> {
    let template = QuestionTemplate::load(&settings.prompt, settings.prompts_dir.as_deref())?;
    // A settings file may choose the builtin writer for `run`. It has no limits and no sampling settings.
    let settings = &WriterSettings { writer: WriterKind::Openai, ..settings.clone() };
    if settings.llm_url.is_empty() {
        let message =
            "there are no answers to score: give --completions FILE, or the server of a model with --llm-url URL";
        return Err(Failure::Usage(message.into()));
    }
    let budget = settings.budget(Usage::default())?;
    let metrics = Metrics::unregistered().map_err(anyhow::Error::from)?;
    // Scores are comparable only under the same token limit.
    let client = Client::connect(settings, &metrics, &budget).await?.with_fixed_limit();
    let identity = json!({
        "data": data_hash,
        "model": client.model,
        "n": n,
        "seed": seed,
        "prompt_blake3": template.hash,
        "prompt": settings.prompt,
        "temperature": settings.temperature,
        "top_p": settings.top_p,
        "max_tokens": settings.max_tokens,
        "api": settings.api,
        "stop": settings.stop,
        "extra_body": settings.extra_body,
    });
    format::save(out, format::GENERATION_FILE, format::read_generation(out)?, &identity)?;
    let (mut journal, saved) = Journal::open_records::<SavedAnswer>(&out.join(".state/completions.jsonl"))?;
    let mut answers: HashMap<(String, u32), Option<String>> =
        saved.into_iter().map(|answer| ((answer.gen_answer_id, answer.index), answer.completions)).collect();

    let wanted = items.iter().flat_map(|item| (0..n).map(move |index| (item, index)));
    for (item, index) in wanted.clone().take(format::items_asked_in_format_1(out)?.saturating_mul(n as usize)) {
        if let Entry::Vacant(entry) = answers.entry((item.id.clone(), index)) {
            journal.append_record(&SavedAnswer { gen_answer_id: item.id.clone(), index, completions: None })?;
            entry.insert(None);
        }
    }
    let missing: Vec<(&Item, u32)> =
        wanted.clone().filter(|(item, index)| !answers.contains_key(&(item.id.clone(), *index))).collect();
    let requests = missing.into_iter().map(async |(item, index)| {
        let prompt = template.render(&item.prompt, &item.func_name)?;
        let seed = request_seed(seed, &format!("{}/{index}", item.id));
        let completions = ask(&client, &client.request(&prompt, seed), &budget).await?.as_ref().map(completion_text);
        Ok::<_, Failure>(SavedAnswer { gen_answer_id: item.id.clone(), index, completions })
    });
    // After a failure no further request is sent. The answers to those already sent are paid for, so they are saved.
    let (has_failed, mut result) = (CancellationToken::new(), Ok(()));
    let requests = stream::iter(requests).take_until(has_failed.cancelled()).buffer_unordered(settings.concurrency());
    let mut requests = std::pin::pin!(requests);
    let mut progress = Progress::start("answers");
    while let Some(answer) = unless_stopped(stop, async { Ok(requests.next().await) }).await? {
        let answer = match answer {
            Ok(answer) => answer,
            Err(failure) => {
                has_failed.cancel();
                result = result.and(Err(failure));
                continue;
            }
        };
        journal.append_record(&answer).map_err(anyhow::Error::from)?;
        answers.insert((answer.gen_answer_id, answer.index), answer.completions);
        progress.update(answers.len() as u64, items.len() as u64 * u64::from(n), String::new());
    }
    result?;

    let completion = |(item, index): (&Item, u32)| {
        let completions = answers.remove(&(item.id.clone(), index))??;
        Some(Completion { gen_answer_id: item.id.clone(), completions })
    };
    let completions: Vec<Completion> = wanted.filter_map(completion).collect();
    json_lines::write(&out.join("completions.jsonl"), &completions)?;
    Ok(completions)
}

/// Asks for one answer. Returns `None` if the server refuses this request or always fails on it.
pub async fn ask(client: &Client, request: &Request, budget: &Budget) -> Result<Option<Reply>, Failure> {
    let mut attempt = 1;
    loop {
        let reason = match client.ask(request, client.deadline()).await {
            Ok(reply) => return Ok(Some(reply)),
            // Once the budget is spent, the client only says that the service is unavailable.
            Err(CallError::Service(StageError::Unavailable(reason))) => {
                return Err(budget.failure().unwrap_or(Failure::Unavailable(reason)));
            }
            Err(CallError::Service(StageError::Failed(_))) if attempt < MAX_ATTEMPTS => {
                attempt += 1;
                continue;
            }
            Err(CallError::Refused(reason) | CallError::Service(StageError::Failed(reason))) => reason,
        };
        tracing::warn!(reason, "got no answer from the model; it counts as missing");
        return Ok(None);
    }
}

/// The answer without thoughts, and with a mark if it was cut off.
fn completion_text(answer: &Reply) -> String {
    let mut text = without_reasoning(&answer.text);
    if answer.has_only_thoughts() {
        static WARNING: std::sync::Once = std::sync::Once::new();
        WARNING.call_once(|| {
            tracing::warn!("thinking used all tokens, so an answer counts as cut off: raise --max-tokens")
        });
    }
    if !answer.is_complete() {
        text.push_str(TRUNCATED_MARK);
    }
    text
}
