//! Asks a model for answers to a test set.

use std::{cell::RefCell, collections::BTreeSet, path::Path};

use futures_util::{StreamExt, stream};
use llm::store::AnswerStore;
use python::without_reasoning;
use runtime::{
    error::Failure,
    progress::Progress,
    shutdown::{CancellationToken, unless_stopped},
};

use super::{
    completion::Completion,
    format,
    item::Item,
    json_lines,
    model::{Model, attempt_key},
    outcome::answered,
};

/// Asks a model for `n` answers to each item and writes them to `out/completions.jsonl`. Saves each answer as soon as it
/// arrives, so that the same command later asks only for the missing ones.
///
/// Removes the items whose prompts the server refuses or cuts, because their answers say nothing about the model. Returns
/// their ids too.
pub async fn generate(
    items: &mut Vec<Item>,
    data_hash: &str,
    n: u32,
    Model { model, template, identity, max_in_flight, .. }: &Model,
    out: &Path,
    stop: &CancellationToken,
) -> Result<(Vec<Completion>, BTreeSet<String>), Failure> {
    let mut identity = identity.clone();
    (identity["data"], identity["n"], identity["prompt"]) = (data_hash.into(), n.into(), template.name.as_str().into());
    format::begin_generation(out, &identity)?;
    let store = AnswerStore::open(&out.join(".state/completions.jsonl"))?;
    let wanted = items.iter().flat_map(|item| (0..n).map(move |index| (item, attempt_key(&item.id, index))));
    for (_, key) in wanted.clone().take(format::items_asked_in_format_1(out)?.saturating_mul(n as usize)) {
        if store.get(&key)?.is_none() {
            store.put(&key, None)?;
        }
    }
    let refused = RefCell::new(BTreeSet::new());
    let requests = wanted.clone().map(async |(item, key)| {
        let request = model.request(&template.render(&item.prompt, &item.func_name)?, &key);
        if model.ask(&request, &key, &store).await?.is_some_and(|answer| answer.is_refused) {
            refused.borrow_mut().insert(item.id.clone());
        }
        Ok::<_, Failure>(())
    });
    // After a failure no further request is sent. The answers to those already sent are paid for, so they are saved.
    let (has_failed, mut result, mut done) = (CancellationToken::new(), Ok(()), 0);
    let requests = stream::iter(requests).take_until(has_failed.cancelled()).buffer_unordered(*max_in_flight);
    let mut requests = Box::pin(requests);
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
    drop(requests);
    let (refused, mut completions) = (refused.into_inner(), Vec::new());
    for (item, key) in wanted.filter(|(item, _)| !refused.contains(&item.id)) {
        if let Ok(answer) = answered(store.get(&key)?.flatten()) {
            completions.push(Completion::new(&item.id, &answer, without_reasoning(&answer.text)));
        }
    }
    if !refused.is_empty() {
        let problem =
            format!("the server has refused or cut the prompts of {} of {} items", refused.len(), items.len());
        if refused.len() == items.len() {
            return Err(Failure::Unavailable(format!("{problem}; see the warning above")));
        }
        tracing::warn!("{problem}; the scores leave these items out");
        items.retain(|item| !refused.contains(&item.id));
    }
    json_lines::write(&out.join("completions.jsonl"), &completions)?;
    Ok((completions, refused))
}
