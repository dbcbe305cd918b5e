//! Recognises the items in the shards that release 0.8.0 has written.
//!
//! The key of an item has a hash of its id and a hash of its collected source. Release 0.8.0 hashed the mended code
//! instead, and masked less in rejections. So the hashes of the source cannot be compared in its shards.

use records::message::ItemKey;

/// Whether release 0.8.0 is among the `versions` that have worked on a run.
pub fn may_have_other_code_hashes(versions: &[String]) -> bool {
    versions.iter().any(|version| version == "0.8.0")
}

/// Whether two keys are equal, apart from the hashes of their source.
pub fn match_without_code(stored: ItemKey, collected: ItemKey) -> bool {
    stored.is_function == collected.is_function && stored.id == collected.id
}
