//! The keys by which the items of different parts are compared, and their form in a letter.
//!
//! In a letter, some kinds of keys are followed by a value. Its first byte says whether the function is in the
//! validation split. The rest is the function's sketch.

use records::{Function, reason::Reason};

use super::mail::Outbox;
use crate::{
    CollectSettings, Files, Item,
    numbering::{
        index::Kind,
        near_duplicates::{self, SKETCH_BYTES},
    },
    parsing::parsed::{Hashes, ParsedFunction, Similarity, short},
    reading::unique_ids,
};

/// A key consists of the kind, the hash, the part and the item. The numbers are big-endian, so that sorting the bytes
/// sorts the numbers.
pub const KEY_BYTES: usize = 1 + 8 + 4 + ITEM_BYTES;
/// The size of the kind and the hash. Keys are compared with each other if they are equal in these first bytes.
pub const GROUP_BYTES: usize = 1 + 8;
/// The size of the number of an item.
pub const ITEM_BYTES: usize = 5;
/// Numbers from this one on stand for functions that a run of `--exclude` has finished. Such a function is no item, and
/// gets no verdict.
pub const FIRST_FINISHED: u64 = 1 << (8 * ITEM_BYTES - 1);

/// One hash of an item, with the kind of that hash and the numbers of the part and the item.
#[derive(Clone, Copy)]
pub struct ItemHashKey {
    pub kind: Kind,
    pub hash: u64,
    pub part: u32,
    pub item: u64,
}

impl ItemHashKey {
    /// Reads the key at the start of `bytes`.
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let (kind_byte, rest) = bytes.split_first()?;
        let (hash, rest) = rest.split_first_chunk()?;
        let (part, rest) = rest.split_first_chunk()?;
        let item = rest.first_chunk()?;

        let kinds = [Kind::Id, Kind::Fingerprint, Kind::Shape, Kind::Band];
        let kind = kinds.into_iter().find(|kind| *kind as u8 == *kind_byte)?;
        Some(Self { kind, hash: u64::from_be_bytes(*hash), part: u32::from_be_bytes(*part), item: read_item(item) })
    }

    /// The size of the value that follows the key.
    pub fn value_bytes(self) -> usize {
        match self.kind {
            Kind::Id | Kind::Fingerprint => 0,
            Kind::Shape => 1,
            Kind::Band => 1 + SKETCH_BYTES,
        }
    }

    fn to_bytes(self) -> Vec<u8> {
        [&[self.kind as u8][..], &self.hash.to_be_bytes(), &self.part.to_be_bytes(), &item_bytes(self.item)].concat()
    }

    /// Sends the key to its owner, with as much of `value` as its kind needs.
    fn send(self, outbox: &mut Outbox, value: &[u8]) {
        let owner = outbox.owner_of(self.hash);
        outbox.add(owner, &self.to_bytes());
        outbox.add(owner, &value[..self.value_bytes()]);
    }
}

/// The lowest bytes of an item's number, in big-endian order.
pub fn item_bytes(item: u64) -> [u8; ITEM_BYTES] {
    let all_bytes = item.to_be_bytes();
    std::array::from_fn(|at| all_bytes[8 - ITEM_BYTES + at])
}

/// The inverse of [`item_bytes`].
pub fn read_item(bytes: &[u8; ITEM_BYTES]) -> u64 {
    bytes.iter().fold(0, |item, byte| (item << 8) | u64::from(*byte))
}

/// Sends the keys of an item to their owners. Only an accepted function has `hashes`.
pub fn send(outbox: &mut Outbox, part: u32, item: &Item, hashes: Option<&Hashes>, settings: &CollectSettings) {
    // `--files legacy` does not make ids unique, so they need no keys.
    if settings.files != Files::Legacy {
        let id = match &item.outcome {
            Ok(function) => &function.id,
            Err(rejection) => &rejection.id,
        };
        ItemHashKey { kind: Kind::Id, hash: unique_ids::hash(id), part, item: item.index }.send(outbox, &[]);
    }

    if let Ok(function) = &item.outcome
        && let Some(hashes) = hashes
    {
        send_hashes_of_code(outbox, part, item.index, function, hashes, settings);
    }
}

/// Sends the keys of a function that a run of `--exclude` has finished, so that later parts find its copies. `number`
/// must be unique among the finished functions of the part.
pub fn send_finished(outbox: &mut Outbox, part: u32, number: u64, parsed: &ParsedFunction, settings: &CollectSettings) {
    send_hashes_of_code(outbox, part, FIRST_FINISHED + number, &parsed.function, &parsed.hashes, settings);
}

fn send_hashes_of_code(
    outbox: &mut Outbox,
    part: u32,
    item: u64,
    function: &Function,
    hashes: &Hashes,
    settings: &CollectSettings,
) {
    let mut send_key = |kind, hash, value: &[u8]| ItemHashKey { kind, hash, part, item }.send(outbox, value);

    if settings.is_enabled(Reason::Duplicate) {
        send_key(Kind::Fingerprint, short(hashes.fingerprint), &[]);
    }

    let Some(Similarity { signature, shape }) = &hashes.similarity else { return };
    let value = [&[u8::from(function.validation)][..], &near_duplicates::sketch(signature)].concat();

    if settings.validation.is_some() {
        send_key(Kind::Shape, short(*shape), &value);
    }
    for hash in near_duplicates::band_hashes(signature) {
        send_key(Kind::Band, hash, &value);
    }
}
