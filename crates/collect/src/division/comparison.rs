//! Sorts the keys that a part owns, and finds the items that conflict with one of an earlier part.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use runtime::error::Failure;

use super::{
    keys::{FIRST_FINISHED, GROUP_BYTES, KEY_BYTES, Key},
    share::Conflict,
};
use crate::{
    index::{
        Kind,
        disk::{self, Disk},
    },
    near_duplicates::{MAX_BAND_ENTRIES, sketch_similarity},
    splits::MIN_SIMILARITY,
};

/// Letters are sorted in memory and moved to disk when they have this size together.
const BATCH_BYTES: usize = 32 << 20;

pub struct Comparison {
    folder: PathBuf,
    disk: Disk,
    batch: Vec<u8>,
}

impl Comparison {
    /// Sorts in this folder. What an earlier process has left there is deleted.
    pub fn new(folder: &Path) -> anyhow::Result<Self> {
        let open = || {
            if folder.exists() {
                fs::remove_dir_all(folder)?;
            }
            anyhow::Ok(Self { folder: folder.to_owned(), disk: Disk::open(folder)?, batch: Vec::new() })
        };
        open().with_context(|| format!("opening {}", folder.display()))
    }

    pub fn add(&mut self, letter: &[u8]) -> anyhow::Result<()> {
        self.batch.extend_from_slice(letter);
        if self.batch.len() >= BATCH_BYTES { self.store_batch() } else { Ok(()) }
    }

    fn store_batch(&mut self) -> anyhow::Result<()> {
        let (mut entries, mut rest) = (Vec::new(), &self.batch[..]);
        while !rest.is_empty() {
            let entry = Key::read(rest).and_then(|key| rest.split_off(..KEY_BYTES + key.value_bytes()));
            entries.push(entry.context("a part has sent keys of an unknown format")?.split_at(KEY_BYTES));
        }
        let stored = disk::add(&self.disk.lists, entries.into_iter());
        self.batch.clear();
        stored.with_context(|| format!("writing to {}", self.folder.display()))
    }

    /// Passes each conflict to `take`, and then deletes the folder. An item may have several conflicts.
    pub fn for_each_conflict(
        mut self,
        near_duplicates: Option<f64>,
        mut take: impl FnMut(Key, Conflict) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.store_batch()?;
        let (reading, mut group) = (|| format!("reading {}", self.folder.display()), Group::default());
        for entry in self.disk.lists.iter() {
            let (bytes, value) = entry.into_inner().with_context(reading)?;
            let key = Key::read(&bytes).with_context(reading)?;
            if group.start != bytes[..GROUP_BYTES] {
                group.begin(&bytes[..GROUP_BYTES]);
            }
            if let Some(verdict) = group.add(key, &value, near_duplicates).filter(|_| key.item < FIRST_FINISHED) {
                take(key, verdict)?;
            }
        }
        drop(self.disk);
        Ok(fs::remove_dir_all(&self.folder).with_context(|| format!("deleting {}", self.folder.display()))?)
    }
}

/// The first keys of one kind and hash. They come in the order of their parts.
#[derive(Default)]
struct Group {
    start: Vec<u8>,
    /// The part and the sketch of each key: those of the training split, and those of the validation split.
    splits: [Vec<(u32, Vec<u8>)>; 2],
}

impl Group {
    fn begin(&mut self, start: &[u8]) {
        start.clone_into(&mut self.start);
        self.splits.iter_mut().for_each(Vec::clear);
    }

    /// Adds a key, and returns its conflict with the keys of earlier parts.
    fn add(&mut self, key: Key, value: &[u8], near_duplicates: Option<f64>) -> Option<Conflict> {
        let (own, sketch) = value.split_first().map_or((0, value), |(split, rest)| (usize::from(*split == 1), rest));
        let earlier = |split: usize| self.splits[split].iter().take_while(|(part, _)| *part < key.part);
        let has_any = |split| earlier(split).next().is_some();
        let has_similar = |split, limit| earlier(split).any(|(_, other)| sketch_similarity(sketch, other) >= limit);
        let verdict = match key.kind {
            Kind::Id => has_any(own).then_some(Conflict::RepeatedId),
            Kind::Fingerprint => has_any(own).then_some(Conflict::Duplicate),
            Kind::Shape => has_any(1 - own).then_some(Conflict::OtherSplit),
            Kind::Band if near_duplicates.is_some_and(|limit| has_similar(0, limit) || has_similar(1, limit)) => {
                Some(Conflict::NearDuplicate)
            }
            Kind::Band => has_similar(1 - own, MIN_SIMILARITY).then_some(Conflict::OtherSplit),
        };
        if self.splits[own].len() < MAX_BAND_ENTRIES {
            self.splits[own].push((key.part, sketch.to_vec()));
        }
        verdict
    }
}
