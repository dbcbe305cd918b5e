//! Asks a model for answers to a test set.

use std::path::Path;

use futures_util::{StreamExt, stream};
use llm::{
    Answer, Metrics,
    budget::Usage,
    settings::LlmSettings,
    store::{AnswerStore, Model},
};
use python::without_reasoning;
use runtime::{
    error::Failure,
    progress::Progress,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::json;

use super::{
    answer_file::TRUNCATED_MARK, completion::Completion, format, item::Item, json_lines, prompt::QuestionTemplate,
};

/// Asks a model for `n` answers to each item and writes them to `out/completions.jsonl`. Saves each answer as soon as it
/// arrives, so that the same command later asks only for the missing ones.
pub async fn generate(
    items: &[Item],
    data_hash: &str,
    n: u32,
    (settings, template): (&LlmSettings, &QuestionTemplate),
    seed: u64,
    out: &Path,
    stop: &CancellationToken,
) -> Result<Vec<Completion>, Failure> {
    if settings.llm_url.is_empty() {
        let message =
            "there are no answers to score: give --completions FILE, or the server of a model with --llm-url URL";
        return Err(Failure::Usage(message.into()));
    }
    let budget = settings.budget(Usage::default())?;
    let metrics = Metrics::unregistered().map_err(anyhow::Error::from)?;
    let model = unless_stopped(stop, Model::connect(settings, &metrics, budget, seed)).await?;
    let identity = settings.with_sampling(json!({
        "data": data_hash,
        "model": model.name(),
        "n": n,
        "seed": seed,
        "prompt_blake3": template.hash,
        "prompt": template.name,
    }));
    format::begin_generation(out, &identity)?;
    let store = AnswerStore::open(&out.join(".state/completions.jsonl"))?;
    let wanted = items.iter().flat_map(|item| (0..n).map(move |index| (item, format!("{}/{index}", item.id))));
    for (_, key) in wanted.clone().take(format::items_asked_in_format_1(out)?.saturating_mul(n as usize)) {
        if store.get(&key)?.is_none() {
            store.put(&key, None)?;
        }
    }
    let requests = wanted.clone().map(async |(item, key)| {
        model.ask(&model.request(&template.render(&item.prompt, &item.func_name)?, &key), &key, &store).await
    });
    // After a failure no further request is sent. The answers to those already sent are paid for, so they are saved.
    let (has_failed, mut result, mut done) = (CancellationToken::new(), Ok(()), 0);
    let requests = stream::iter(requests).take_until(has_failed.cancelled()).buffer_unordered(settings.max_in_flight());
    let mut requests = std::pin::pin!(requests);
    let mut progress = Progress::start("answers");
    progress.waits_for(Some("the model"));
    progress.update(0, items.len() as u64 * u64::from(n), String::new());
    while let Some(answer) = unless_stopped(stop, async { Ok(requests.next().await) }).await? {
        if let Err(failure) = answer {
            has_failed.cancel();
            result = result.and(Err(failure));
        }
        done += 1;
        progress.update(done, items.len() as u64 * u64::from(n), String::new());
    }
    result?;
    let mut completions = Vec::new();
    for (item, key) in wanted {
        let text = store.get(&key)?.flatten().filter(|answer| !answer.is_filtered).as_ref().map(completion_text);
        completions.extend(text.map(|completions| Completion { gen_answer_id: item.id.clone(), completions }));
    }
    json_lines::write(&out.join("completions.jsonl"), &completions)?;
    Ok(completions)
}

/// The answer without thoughts, and with a mark if it was cut off.
fn completion_text(answer: &Answer) -> String {
    without_reasoning(&answer.text) + if answer.is_cut_off { TRUNCATED_MARK } else { "" }
}
