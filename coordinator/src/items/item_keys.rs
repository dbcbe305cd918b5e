//! The hashes of the id and the source of an item, by which a run recognises it.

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
