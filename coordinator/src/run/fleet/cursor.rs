//! Remembers how far the functions are published, so that a restarted coordinator does not publish again what the queues
//! still hold.
//!
//! Messages name their items by number. So queued messages are of use only if the collector still finds the same
//! functions under those numbers. To check this, the cursor keeps a digest for each unwritten shard: the sum of the
//! hashes of its published functions. The version of the program may change between the two processes.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use queue::unique_id;
use records::message::ItemKey;
use runtime::{error::Failure, failpoint, output_folder::state_file, print_note, saved_state};
use serde::{Deserialize, Serialize};
use store::{
    destination::backup::CURSOR_FILE,
    items::{item_keys, resume::Remaining},
    part::Part,
    sharding::Sharding,
    sink::shards::Shards,
};

/// The digest of each shard, by the shard's number.
type ShardDigests = BTreeMap<u64, u64>;

/// The cursor is stored with the journals, and the output has a backup of both. After the loss of a work folder, the
/// restored cursor may cover functions whose outcomes were lost. Those functions are then published again.
#[derive(Serialize, Deserialize)]
pub struct Cursor {
    /// The name of the run on the broker.
    name: String,
    /// The workers drop messages that have another plan id.
    pub plan_id: String,
    /// The number after the last published item.
    pub next: u64,
    /// The first shard that is not sealed. Sealing gives all remaining items new numbers, so it makes a cursor useless.
    #[serde(default)]
    first_shard: u64,
    /// `None` until a function is published. A cursor that has got further without them cannot be checked, and is not used.
    #[serde(default)]
    digests: Option<ShardDigests>,
    /// The first shard that needs a digest. The functions of earlier shards all have outcomes.
    #[serde(default)]
    first_digest: u64,
    /// The functions whose number is `next` or higher and that already have outcomes. They will not be published, but
    /// their hashes are included in the digests.
    #[serde(skip)]
    finished: BTreeMap<u64, ItemKey>,
    #[serde(skip, default = "placeholder_sharding")]
    sharding: Sharding,
    #[serde(skip)]
    file: PathBuf,
}

/// A cursor that is read from its file is only compared with the current one, so its sharding is never used.
fn placeholder_sharding() -> Sharding {
    Sharding::new(1, None, Part::WHOLE)
}

impl Cursor {
    pub fn file(shards: &Shards) -> PathBuf {
        shards.folder().state_file(CURSOR_FILE)
    }

    /// The name under which the run in `folder` has left functions in the queues.
    pub fn saved_name(folder: &Path) -> Option<String> {
        let saved: Option<Self> = saved_state::read_json(&state_file(folder, CURSOR_FILE)).ok()?;
        saved.map(|cursor| cursor.name)
    }

    /// Continues the saved cursor if the queues hold the same functions as `remaining`, and begins a new cursor if not. This may
    /// read a part of the input.
    pub fn open(shards: &Shards, remaining: &mut Remaining, name: &str) -> Result<Self, Failure> {
        let mut cursor = Self::at_start(shards, name)?;

        if let Some(saved) = saved_state::read_json::<Self>(&cursor.file)?
            && saved.name == cursor.name
            && saved.first_shard == cursor.first_shard
        {
            let digests = cursor.digests_below(saved.next, remaining)?;
            if saved.agrees_with(&digests, shards) {
                // The finished functions below `saved.next` are in `digests` now, so only the later ones are kept.
                cursor.finished = cursor.finished.split_off(&saved.next);
                cursor.plan_id = saved.plan_id;
                cursor.next = saved.next;
                cursor.digests = Some(digests);
            } else {
                print_note!("the collector finds other functions than the queues have; they are published again");
            }
        }

        cursor.save()?;
        failpoint::pass("cursor.opened");
        Ok(cursor)
    }

    /// A cursor before the first item. Its plan id is new, so the workers drop all messages that the queues still hold.
    fn at_start(shards: &Shards, name: &str) -> Result<Self, Failure> {
        let state = shards.state();
        let sharding = state.sharding();

        let mut finished = BTreeMap::new();
        let unwritten_shards = state.first_unwritten..sharding.count(shards.end_index());
        for shard in unwritten_shards.filter(|shard| state.takes(*shard)) {
            finished.extend(shards.keys(shard)?.into_iter().filter(|(_, key)| key.is_function));
        }

        Ok(Self {
            name: name.into(),
            plan_id: unique_id(),
            next: 0,
            first_shard: state.first_shard,
            digests: None,
            first_digest: 0,
            finished,
            sharding,
            file: Self::file(shards),
        })
    }

    /// The digests of the finished and the remaining functions whose numbers are below `end`.
    fn digests_below(&self, end: u64, remaining: &mut Remaining) -> Result<ShardDigests, Failure> {
        let mut digests = ShardDigests::new();
        for (&index, &key) in self.finished.range(..end) {
            self.add_to_digests(&mut digests, index, key);
        }
        for (index, key) in peek_keys_below(end, remaining)? {
            self.add_to_digests(&mut digests, index, key);
        }
        Ok(digests)
    }

    /// Whether this cursor has the `current` digests for all shards that still take outcomes.
    fn agrees_with(&self, current: &ShardDigests, shards: &Shards) -> bool {
        let Some(saved) = &self.digests else { return self.next == 0 };

        let matters = |shard: u64| shard >= self.first_digest && shards.state().takes(shard);
        let saved_entries = saved.iter().filter(|(shard, _)| matters(**shard));
        let current_entries = current.iter().filter(|(shard, _)| matters(**shard));
        saved_entries.eq(current_entries)
    }

    /// Notes that the items in `published` are in the queues. All functions before `first_unfinished` have outcomes.
    pub fn advance(&mut self, published: &[(u64, ItemKey)], first_unfinished: u64) {
        // The items below `next` were published by an earlier process, and are in the digests already.
        let known_count = published.partition_point(|(index, _)| *index < self.next);
        let newly_published = &published[known_count..];
        let Some((last_index, _)) = newly_published.last() else { return };
        self.next = last_index + 1;

        let mut digests = self.digests.take().unwrap_or_default();
        let skipped: Vec<_> = self.finished.extract_if(..self.next, |_, _| true).collect();
        for &(index, key) in skipped.iter().chain(newly_published) {
            self.add_to_digests(&mut digests, index, key);
        }
        self.first_digest = self.sharding.shard_of(first_unfinished.min(self.next));
        self.digests = Some(digests.split_off(&self.first_digest));

        failpoint::pass("cursor.before_write");
        // The sink reports a full disk. If this write fails, a restart only publishes some functions twice.
        let _ = self.save();
        failpoint::pass("cursor.written");
    }

    fn add_to_digests(&self, digests: &mut ShardDigests, index: u64, key: ItemKey) {
        if key.is_function {
            let digest = digests.entry(self.sharding.shard_of(index)).or_default();
            *digest = digest.wrapping_add(item_keys::hash_with(index, key));
        }
    }

    fn save(&self) -> anyhow::Result<()> {
        saved_state::replace(&self.file, &serde_json::to_vec(self)?)
    }
}

/// Returns the numbers and keys of the remaining functions below the number `end`. The functions stay in `remaining`.
fn peek_keys_below(end: u64, remaining: &mut Remaining) -> Result<Vec<(u64, ItemKey)>, Failure> {
    let mut read_chunks = Vec::new();
    for chunk in remaining.chunks.by_ref() {
        let chunk = chunk?;
        let reaches_end = chunk.end >= end || chunk.functions.last().is_some_and(|item| item.index >= end);
        read_chunks.push(chunk);
        if reaches_end {
            break;
        }
    }

    let functions = read_chunks.iter().flat_map(|chunk| &chunk.functions).filter(|item| item.index < end);
    let keys = functions.map(|item| (item.index, item_keys::of_item(item))).collect();

    // The chunks that were read go back in front of the others.
    let unread_chunks = std::mem::replace(&mut remaining.chunks, Box::new(std::iter::empty()));
    remaining.chunks = Box::new(read_chunks.into_iter().map(Ok).chain(unread_chunks));
    Ok(keys)
}
