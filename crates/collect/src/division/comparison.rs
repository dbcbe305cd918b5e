//! The second step of the division: sorts the keys that a part owns, and finds the items that conflict with an item of
//! an earlier part.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use runtime::error::Failure;

use super::{
    keys::{FIRST_FINISHED, GROUP_BYTES, ItemHashKey, KEY_BYTES},
    share::Conflict,
};
use crate::numbering::{
    index::{
        Kind,
        disk::{self, DiskMaps},
    },
    near_duplicates::{MAX_BAND_ENTRIES, sketch_similarity},
    splits::MIN_SIMILARITY,
};

/// Letters are sorted in memory and moved to disk when they have this size together.
const BATCH_BYTES: usize = 32 << 20;

/// Sorts keys on disk, so that those with the same kind and hash stand together.
pub struct Comparison {
    folder: PathBuf,
    disk: DiskMaps,
    /// The letters that are not on disk yet.
    batch: Vec<u8>,
}

impl Comparison {
    /// Prepares to sort in this folder. What an earlier process has left there is deleted.
    pub fn new(folder: &Path) -> anyhow::Result<Self> {
        let open_empty = || {
            if folder.exists() {
                fs::remove_dir_all(folder)?;
            }
            anyhow::Ok(DiskMaps::open(folder)?)
        };
        let disk = open_empty().with_context(|| format!("opening {}", folder.display()))?;

        Ok(Self { folder: folder.to_owned(), disk, batch: Vec::new() })
    }

    /// Adds the keys in a letter.
    pub fn add(&mut self, letter: &[u8]) -> anyhow::Result<()> {
        self.batch.extend_from_slice(letter);
        if self.batch.len() >= BATCH_BYTES { self.store_batch() } else { Ok(()) }
    }

    fn store_batch(&mut self) -> anyhow::Result<()> {
        let mut keys_and_values = Vec::new();
        let mut unread = &self.batch[..];
        while !unread.is_empty() {
            let entry = ItemHashKey::read(unread).and_then(|key| unread.split_off(..KEY_BYTES + key.value_bytes()));
            let entry = entry.context("a part has sent keys of an unknown format")?;
            keys_and_values.push(entry.split_at(KEY_BYTES));
        }

        let stored = disk::add(&self.disk.lists, keys_and_values.into_iter());
        self.batch.clear();
        stored.with_context(|| format!("writing to {}", self.folder.display()))
    }

    /// Passes each conflict to `take`, and then deletes the folder. An item may have several conflicts.
    /// `near_duplicates` is the similarity from which a function is a near-duplicate, if those are rejected.
    pub fn for_each_conflict(
        mut self,
        near_duplicates: Option<f64>,
        mut take: impl FnMut(ItemHashKey, Conflict) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.store_batch()?;

        let reading = || format!("reading {}", self.folder.display());
        let mut group = KeyGroup::default();
        for entry in self.disk.lists.iter() {
            let (key_bytes, value) = entry.into_inner().with_context(reading)?;
            let key = ItemHashKey::read(&key_bytes).with_context(reading)?;
            let value = KeyValue::read(&value);

            if group.kind_and_hash != key_bytes[..GROUP_BYTES] {
                group.begin(&key_bytes[..GROUP_BYTES]);
            }
            let conflict = group.conflict_of(key, value, near_duplicates);
            group.add(key, value);

            // Numbers from `FIRST_FINISHED` on belong to functions that an earlier run has finished. An item can
            // conflict with such a function, but only the item is reported.
            let is_item = key.item < FIRST_FINISHED;
            if is_item && let Some(conflict) = conflict {
                take(key, conflict)?;
            }
        }

        drop(self.disk);
        Ok(fs::remove_dir_all(&self.folder).with_context(|| format!("deleting {}", self.folder.display()))?)
    }
}

/// The value that follows a key in a letter. A key without a value counts for the training split.
#[derive(Clone, Copy)]
struct KeyValue<'a> {
    is_validation: bool,
    sketch: &'a [u8],
}

impl<'a> KeyValue<'a> {
    fn read(bytes: &'a [u8]) -> Self {
        match bytes.split_first() {
            Some((split, sketch)) => Self { is_validation: *split == 1, sketch },
            None => Self { is_validation: false, sketch: &[] },
        }
    }
}

/// The keys that have one kind and hash, up to [`MAX_BAND_ENTRIES`] for each split. They come in the order of their
/// parts.
#[derive(Default)]
struct KeyGroup {
    kind_and_hash: Vec<u8>,
    training: Vec<GroupMember>,
    validation: Vec<GroupMember>,
}

struct GroupMember {
    part: u32,
    sketch: Vec<u8>,
}

impl KeyGroup {
    /// Empties the group for the keys with another kind and hash.
    fn begin(&mut self, kind_and_hash: &[u8]) {
        kind_and_hash.clone_into(&mut self.kind_and_hash);
        self.training.clear();
        self.validation.clear();
    }

    fn add(&mut self, key: ItemHashKey, value: KeyValue) {
        let members = if value.is_validation { &mut self.validation } else { &mut self.training };
        if members.len() < MAX_BAND_ENTRIES {
            members.push(GroupMember { part: key.part, sketch: value.sketch.to_vec() });
        }
    }

    /// How a key conflicts with those members of the group that come from earlier parts.
    fn conflict_of(&self, key: ItemHashKey, value: KeyValue, near_duplicates: Option<f64>) -> Option<Conflict> {
        let same_split = if value.is_validation { &self.validation } else { &self.training };
        let other_split = if value.is_validation { &self.training } else { &self.validation };

        let is_earlier = |member: &GroupMember| member.part < key.part;
        let has_earlier = |members: &[GroupMember]| members.first().is_some_and(is_earlier);
        let has_similar = |members: &[GroupMember], min_similarity: f64| {
            let mut earlier = members.iter().take_while(|member| is_earlier(member));
            earlier.any(|member| sketch_similarity(value.sketch, &member.sketch) >= min_similarity)
        };
        let is_near_duplicate = |limit| has_similar(&self.training, limit) || has_similar(&self.validation, limit);

        // Keys of ids and fingerprints have no value, so they all count for the training split. For them, `same_split`
        // is the whole group.
        match key.kind {
            Kind::Id if has_earlier(same_split) => Some(Conflict::RepeatedId),
            Kind::Fingerprint if has_earlier(same_split) => Some(Conflict::Duplicate),
            Kind::Shape if has_earlier(other_split) => Some(Conflict::OtherSplit),
            Kind::Band if near_duplicates.is_some_and(is_near_duplicate) => Some(Conflict::NearDuplicate),
            Kind::Band if has_similar(other_split, MIN_SIMILARITY) => Some(Conflict::OtherSplit),
            _ => None,
        }
    }
}
