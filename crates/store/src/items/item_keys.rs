//! The *key* of an item lets a run recognise the item, whatever its number. It has a hash of the item's id, a hash of its
//! source as it was collected, and whether the collector accepted it as a function.
//!
//! An item has the same key before and after the workers have handled it.

use collect::Item;
use records::{Function, Rejection, message::ItemKey, reason::Reason};
use runtime::output_folder::shard_manifest::ListedItem;
use serde::Deserialize;

/// Returns the key of an item that has just been collected.
pub fn of_item(item: &Item) -> ItemKey {
    match &item.outcome {
        Ok(function) => of_function(function),
        Err(rejection) => of_rejection(rejection),
    }
}

/// Returns the item that an outcome belongs to, as a manifest lists it. `record` is the outcome as JSON.
pub fn of_outcome(record: &str) -> anyhow::Result<ListedItem> {
    if let Ok(function) = Function::collected_in(record.as_bytes()) {
        return Ok(ListedItem { key: of_function(&function), is_unlicensed: false });
    }

    let rejection: Rejection = serde_json::from_str(record)?;
    Ok(ListedItem { key: of_rejection(&rejection), is_unlicensed: rejection.reason == Reason::License })
}

fn of_function(function: &Function) -> ItemKey {
    let is_function = true;
    match &function.lineage {
        // With `--derive`, a model replaces the item's code, but the key must not change. So it is made from the
        // lineage, which stays the same, and not from the code.
        Some(lineage) => key(&function.id, &format!("{} {}", lineage.variant, lineage.seed), is_function),
        None => key(&function.id, &function.code, is_function),
    }
}

/// Returns the key of the item that a rejection is about.
pub fn of_rejection(rejection: &Rejection) -> ItemKey {
    let Rejection { id, record, .. } = rejection;
    let is_derived = record.get("lineage").is_some();
    if is_derived && let Ok(function) = Function::deserialize(record) {
        return of_function(&function);
    }

    // The record of a function has `code`, and that of a row or file has `content`.
    let code = record["code"].as_str().or(record["content"].as_str()).unwrap_or_default();
    let was_accepted_by_collector = !rejection.is_of_collector();
    key(id, code, was_accepted_by_collector)
}

/// Returns the key of the item with this id and source.
pub fn key(id: &str, code: &str, is_function: bool) -> ItemKey {
    ItemKey { id: hash(id.as_bytes()), code: hash(code.as_bytes()), is_function }
}

/// Hashes a number together with a key.
pub fn hash_with(number: u64, key: ItemKey) -> u64 {
    let fields = [number, key.id, key.code, key.is_function.into()];
    hash(fields.map(u64::to_le_bytes).as_flattened())
}

/// Returns the first 8 bytes of the BLAKE3 hash.
fn hash(bytes: &[u8]) -> u64 {
    u64::from_le_bytes(*blake3::hash(bytes).as_bytes().first_chunk().expect("a hash has 32 bytes"))
}
