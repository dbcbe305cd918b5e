//! Asks a model for answers to a test set.

use std::{cell::RefCell, collections::BTreeSet, path::Path};

use futures_util::{StreamExt, stream};
use llm::store::AnswerStore;
use markup::without_reasoning;
use runtime::{
    error::Failure,
    progress::ProgressDisplay,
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
/// Removes the items whose prompts the server refuses or truncates, because their answers say nothing about the model.
/// The ids of the removed items are returned too.
pub async fn generate(
    items: &mut Vec<Item>,
    data_hash: &str,
    n: u32,
    model: &Model,
    out: &Path,
    stop: &CancellationToken,
) -> Result<(Vec<Completion>, BTreeSet<String>), Failure> {
    let mut identity = model.identity.clone();
    identity["data"] = data_hash.into();
    identity["n"] = n.into();
    identity["prompt"] = model.template.name.as_str().into();
    format::begin_generation(out, &identity)?;

    let store = AnswerStore::open(&out.join(".state/completions.jsonl"))?;

    let refused = ask_all(items, n, model, &store, stop).await?;
    let mut completions = Vec::new();
    for (item, key) in attempts(items, n).filter(|(item, _)| !refused.contains(&item.id)) {
        if let Ok(answer) = answered(store.get(&key)?) {
            completions.push(Completion::new(&item.id, &answer, without_reasoning(&answer.text)));
        }
    }

    remove_refused(items, &refused)?;
    json_lines::write(&out.join("completions.jsonl"), &completions)?;
    Ok((completions, refused))
}

/// Lists the `n` attempts at each item, each with the key under which its answer is stored.
fn attempts(items: &[Item], n: u32) -> impl Iterator<Item = (&Item, String)> {
    items.iter().flat_map(move |item| (0..n).map(move |index| (item, attempt_key(&item.id, index))))
}

/// Asks for all answers that `store` lacks. Returns the ids of the items whose prompts the server has refused.
async fn ask_all(
    items: &[Item],
    n: u32,
    Model { model, template, max_in_flight, .. }: &Model,
    store: &AnswerStore,
    stop: &CancellationToken,
) -> Result<BTreeSet<String>, Failure> {
    let refused = RefCell::new(BTreeSet::new());
    let requests = attempts(items, n).map(async |(item, key)| {
        let request = model.request(&template.render(&item.prompt, &item.func_name)?, &key);
        if model.ask(&request, &key, store).await?.is_some_and(|answer| answer.is_refused) {
            refused.borrow_mut().insert(item.id.clone());
        }
        Ok::<_, Failure>(())
    });

    // After a failure no further request is sent. The answers to those already sent are paid for, so they are saved.
    let has_failed = CancellationToken::new();
    let requests = stream::iter(requests).take_until(has_failed.cancelled()).buffer_unordered(*max_in_flight);
    let mut requests = Box::pin(requests);

    let total = items.len() as u64 * u64::from(n);
    let mut progress = ProgressDisplay::start("answers");
    progress.waits_for(Some("the model"));
    progress.update(0, total, String::new());

    let mut first_failure = None;
    let mut done = 0;
    while let Some(answer) = unless_stopped(stop, async { Ok(requests.next().await) }).await? {
        if let Err(failure) = answer {
            has_failed.cancel();
            first_failure.get_or_insert(failure);
        }
        done += 1;
        progress.update(done, total, String::new());
    }

    match first_failure {
        Some(failure) => Err(failure),
        None => Ok(refused.take()),
    }
}

/// Removes the items whose prompts the server has refused. Fails if it has refused all.
fn remove_refused(items: &mut Vec<Item>, refused: &BTreeSet<String>) -> Result<(), Failure> {
    if refused.is_empty() {
        return Ok(());
    }

    let problem = format!("the server has refused or cut the prompts of {} of {} items", refused.len(), items.len());
    if refused.len() == items.len() {
        return Err(Failure::Unavailable(format!("{problem}; see the warning above")));
    }

    tracing::warn!("{problem}; the scores leave these items out");
    items.retain(|item| !refused.contains(&item.id));
    Ok(())
}
