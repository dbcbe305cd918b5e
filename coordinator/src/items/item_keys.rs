//! Recognises finished items by their id and source, so that a changed collector neither loses nor repeats one.

use std::collections::{HashMap, HashSet};

use collect::Item;
use records::{Function, Rejection, message::ItemKey, reason::Reason};
use runtime::output_folder::shard_manifest::ListedItem;
use serde::Deserialize;

pub fn of_item(item: &Item) -> ItemKey {
    match &item.outcome {
        Ok(function) => of_function(function),
        Err(rejection) => of_rejection(rejection),
    }
}

/// The item that has this outcome, which is JSON.
pub fn of_outcome(record: &str) -> anyhow::Result<ListedItem> {
    if let Ok(function) = Function::collected_in(record.as_bytes()) {
        return Ok(ListedItem { key: of_function(&function), is_unlicensed: false });
    }
    let rejection: Rejection = serde_json::from_str(record)?;
    Ok(ListedItem { key: of_rejection(&rejection), is_unlicensed: rejection.reason == Reason::License })
}

/// A derived function has the key of its item, which has the code of the seed.
fn of_function(Function { id, code, lineage, .. }: &Function) -> ItemKey {
    match lineage {
        Some(lineage) => key(id, &format!("{} {}", lineage.variant, lineage.seed), true),
        None => key(id, code, true),
    }
}

pub fn of_rejection(rejection: &Rejection) -> ItemKey {
    let Rejection { id, record, .. } = rejection;
    if let Some(function) = record.get("lineage").and_then(|_| Function::deserialize(record).ok()) {
        return of_function(&function);
    }
    let code = record["code"].as_str().or(record["content"].as_str()).unwrap_or_default();
    key(id, code, !rejection.is_of_collector())
}

pub fn key(id: &str, code: &str, is_function: bool) -> ItemKey {
    ItemKey { id: hash(id.as_bytes()), code: hash(code.as_bytes()), is_function }
}

/// The digest of a sequence of items after one more item. The empty sequence has the digest 0.
pub fn extend_digest(digest: u64, item: &Item) -> u64 {
    hash_with(digest, of_item(item))
}

/// A hash of a number and a key.
pub fn hash_with(number: u64, ItemKey { id, code, is_function }: ItemKey) -> u64 {
    hash([number, id, code, is_function.into()].map(u64::to_le_bytes).as_flattened())
}

fn hash(bytes: &[u8]) -> u64 {
    u64::from_le_bytes(*blake3::hash(bytes).as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// What is left to do for a collected item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    Unfinished,
    Finished,
    /// The run has finished this function under another id.
    Duplicate,
}

/// Says for each collected item whether it is among the finished ones. A finished item stands for at most one.
pub fn compare(finished: &[ItemKey], collected: &[ItemKey]) -> Vec<Progress> {
    // The closest matches come first, because ids need not be unique. The id alone is enough in the end, because another
    // collector may accept what was rejected, or cut the source differently.
    let projections: [fn(ItemKey) -> ItemKey; 3] =
        [|key| key, |key| ItemKey { is_function: false, ..key }, |key| ItemKey { is_function: false, code: 0, ..key }];
    let mut progress = vec![Progress::Unfinished; collected.len()];
    let mut unmatched = finished.to_vec();
    let mut no_longer_accepted = HashSet::new();
    for project in projections {
        unmatched.sort_by_key(|key| (key.id, key.code, key.is_function));
        // Equal projections are neighbours now. This counts how many of each group are matched.
        let mut matched: HashMap<usize, usize> = HashMap::new();
        let mut is_matched = vec![false; unmatched.len()];
        let order = |key: ItemKey| (project(key).id, project(key).code, project(key).is_function);
        for (key, progress) in collected.iter().zip(&mut progress).filter(|(_, it)| **it == Progress::Unfinished) {
            let first = unmatched.partition_point(|other| order(*other) < order(*key));
            let next = first + matched.get(&first).unwrap_or(&0);
            if let Some(partner) = unmatched.get(next).filter(|other| order(**other) == order(*key)) {
                (*progress, is_matched[next]) = (Progress::Finished, true);
                *matched.entry(first).or_default() += 1;
                no_longer_accepted.extend((partner.is_function && !key.is_function).then_some(partner.code));
            }
        }
        let mut is_matched = is_matched.into_iter();
        unmatched.retain(|_| is_matched.next() == Some(false));
    }
    no_longer_accepted.extend(unmatched.iter().filter(|key| key.is_function).map(|key| key.code));
    for (key, progress) in collected.iter().zip(&mut progress) {
        if *progress == Progress::Unfinished && key.is_function && no_longer_accepted.contains(&key.code) {
            *progress = Progress::Duplicate;
        }
    }
    progress
}

#[cfg(test)]
mod tests {
    use super::{
        Progress::{Duplicate, Finished, Unfinished},
        compare, key,
    };

    #[test]
    fn rows_with_one_id_are_told_apart() {
        let collected = [key("a", "1", true), key("a", "2", true), key("a", "1", false), key("a", "1", false)];
        assert_eq!(compare(&collected[1..3], &collected), [Unfinished, Finished, Finished, Unfinished]);
    }

    #[test]
    fn an_item_stays_finished_if_the_collector_decides_otherwise() {
        let finished = [key("a", "the whole row", false), key("b", "2", true), key("gone", "3", true)];
        let collected = [key("new", "0", true), key("a", "1", true), key("b", "2", false)];
        assert_eq!(compare(&finished, &collected), [Unfinished, Finished, Finished]);
    }

    #[test]
    fn a_finished_function_is_not_repeated_under_another_id() {
        let finished = [key("a", "1", true), key("b", "2", true)];
        let collected = [key("a#3", "1", true), key("earlier", "2", true), key("b", "2", false)];
        assert_eq!(compare(&finished, &collected), [Duplicate, Duplicate, Finished]);
    }
}
