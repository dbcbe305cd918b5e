//! The hashes by which the items of different parts are compared.

use records::{Function, reason::Reason};

use super::mail::Outbox;
use crate::{
    CollectSettings, Files, Item,
    index::Kind,
    near_duplicates::{self, SKETCH_BYTES},
    parsed::{Hashes, ParsedFunction, Similarity, short},
    unique_ids,
};

/// The kind, the hash, the part and the item. Numbers are big-endian, so that the bytes sort as they do.
pub const KEY_BYTES: usize = 1 + 8 + 4 + ITEM_BYTES;
/// So many bytes at the start are equal in the keys that are compared with each other.
pub const GROUP_BYTES: usize = 1 + 8;
pub const ITEM_BYTES: usize = 5;
/// From this number on, keys are those of finished functions. These are no items, and get no verdict.
pub const FIRST_FINISHED: u64 = 1 << (8 * ITEM_BYTES - 1);

/// An item that has a hash.
#[derive(Clone, Copy)]
pub struct Key {
    pub kind: Kind,
    pub hash: u64,
    pub part: u32,
    pub item: u64,
}

impl Key {
    fn to_bytes(self) -> Vec<u8> {
        [&[self.kind as u8][..], &self.hash.to_be_bytes(), &self.part.to_be_bytes(), &item_bytes(self.item)].concat()
    }

    fn send(self, outbox: &mut Outbox, value: &[u8]) {
        let owner = outbox.owner_of(self.hash);
        outbox.add(owner, &self.to_bytes());
        outbox.add(owner, &value[..self.value_bytes()]);
    }

    /// Reads the key at the start of `bytes`.
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let (kind, rest) = bytes.split_first()?;
        let (hash, rest) = rest.split_first_chunk()?;
        let (part, rest) = rest.split_first_chunk()?;
        let kind = [Kind::Id, Kind::Fingerprint, Kind::Shape, Kind::Band].into_iter().find(|it| *it as u8 == *kind)?;
        let (hash, part) = (u64::from_be_bytes(*hash), u32::from_be_bytes(*part));
        Some(Self { kind, hash, part, item: read_item(rest.first_chunk()?) })
    }

    /// The size of what follows the key: whether the function is for validation, and its sketch.
    pub fn value_bytes(self) -> usize {
        match self.kind {
            Kind::Id | Kind::Fingerprint => 0,
            Kind::Shape => 1,
            Kind::Band => 1 + SKETCH_BYTES,
        }
    }
}

pub fn item_bytes(item: u64) -> [u8; ITEM_BYTES] {
    std::array::from_fn(|at| item.to_be_bytes()[8 - ITEM_BYTES + at])
}

pub fn read_item(bytes: &[u8; ITEM_BYTES]) -> u64 {
    bytes.iter().fold(0, |item, byte| item << 8 | u64::from(*byte))
}

/// Sends the keys of an item to their owners. Only an accepted function has `hashes`.
pub fn send(outbox: &mut Outbox, part: u32, item: &Item, hashes: Option<&Hashes>, settings: &CollectSettings) {
    if settings.files != Files::Legacy {
        let hash = unique_ids::hash(item.outcome.as_ref().map_or_else(|it| &it.id, |it| &it.id));
        Key { kind: Kind::Id, hash, part, item: item.index }.send(outbox, &[]);
    }
    if let (Ok(function), Some(hashes)) = (&item.outcome, hashes) {
        send_hashes(outbox, (part, item.index), function, hashes, settings);
    }
}

/// Sends the keys of a function that a run of `--exclude` has finished, so that later parts find its copies. No other
/// such function of the part may have its `number`.
pub fn send_finished(outbox: &mut Outbox, part: u32, number: u64, parsed: &ParsedFunction, settings: &CollectSettings) {
    send_hashes(outbox, (part, FIRST_FINISHED + number), &parsed.function, &parsed.hashes, settings);
}

fn send_hashes(
    outbox: &mut Outbox,
    (part, item): (u32, u64),
    function: &Function,
    Hashes { fingerprint, similarity, .. }: &Hashes,
    settings: &CollectSettings,
) {
    let mut send = |kind, hash, value: &[u8]| Key { kind, hash, part, item }.send(outbox, value);
    if settings.is_enabled(Reason::Duplicate) {
        send(Kind::Fingerprint, short(*fingerprint), &[]);
    }
    let Some(Similarity { signature, shape }) = similarity else { return };
    let value = [&[u8::from(function.validation)][..], &near_duplicates::sketch(signature)].concat();
    if settings.validation.is_some() {
        send(Kind::Shape, short(*shape), &value);
    }
    near_duplicates::band_hashes(signature).for_each(|hash| send(Kind::Band, hash, &value));
}
