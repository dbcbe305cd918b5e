//! How far the functions are published. A restarted coordinator does not publish those again that the queues still hold.
//!
//! Messages name their items by number. So they are of use only while the collector finds the same functions under those
//! numbers, which a digest for each unwritten shard shows. The program itself may be another one.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use queue::unique_id;
use records::message::ItemKey;
use runtime::{error::Failure, failpoint, output_folder::state_file, print_note, saved_state};
use serde::{Deserialize, Serialize};

use crate::{
    destination::backup::CURSOR_FILE,
    items::{item_keys, resume::Remaining},
    part::Part,
    sharding::Sharding,
    sink::shards::Shards,
};

/// For each shard, the sum of the hashes of its published functions.
type Digests = BTreeMap<u64, u64>;

/// It lies beside the journals. After a lost work folder, it may count on outcomes that are gone, which are then made again.
#[derive(Serialize, Deserialize)]
pub struct Cursor {
    /// The name of the run on the broker.
    name: String,
    /// The workers drop messages that have another one.
    pub plan_id: String,
    /// The number after the last published item.
    pub next: u64,
    /// Sealing gives all remaining items new numbers.
    #[serde(default)]
    first_shard: u64,
    /// 0.8.0 has stored none. Later releases collect its items by its rules.
    #[serde(default)]
    digests: Option<Digests>,
    /// The functions of earlier shards all have outcomes, so they need no digest.
    #[serde(default)]
    first_digest: u64,
    /// The functions from `next` on that are finished, and so will not be published.
    #[serde(skip)]
    finished: BTreeMap<u64, ItemKey>,
    #[serde(skip, default = "any_sharding")]
    sharding: Sharding,
    #[serde(skip)]
    file: PathBuf,
}

fn any_sharding() -> Sharding {
    Sharding::new(1, None, Part::WHOLE)
}

impl Cursor {
    pub fn file(shards: &Shards) -> PathBuf {
        shards.folder().state_file(CURSOR_FILE)
    }

    /// The name under which the run in this folder has left functions in the queues.
    pub fn saved_name(folder: &Path) -> Option<String> {
        let saved: Self = saved_state::read_json(&state_file(folder, CURSOR_FILE)).ok()??;
        Some(saved.name)
    }

    /// Goes on with the queued functions if `remaining` has the same ones. This may read a part of the input.
    pub fn open(shards: &Shards, remaining: &mut Remaining, name: &str) -> Result<Self, Failure> {
        let state = shards.state();
        let mut cursor = Self {
            name: name.into(),
            plan_id: unique_id(),
            next: 0,
            first_shard: state.first_shard,
            digests: None,
            first_digest: 0,
            finished: BTreeMap::new(),
            sharding: state.sharding(),
            file: Self::file(shards),
        };
        let unwritten = state.first_unwritten..cursor.sharding.count(shards.end_index());
        for shard in unwritten.filter(|shard| state.takes(*shard)) {
            cursor.finished.extend(shards.keys(shard)?.into_iter().filter(|(_, key)| key.is_function));
        }
        let saved = saved_state::read_json::<Self>(&cursor.file)?;
        if let Some(saved) = saved.filter(|saved| saved.name == name && saved.first_shard == state.first_shard) {
            let mut digests = Digests::new();
            let finished = cursor.finished.range(..saved.next).map(|(index, key)| (*index, *key));
            for (index, key) in finished.chain(keys_below(saved.next, remaining)?) {
                cursor.add(&mut digests, index, key);
            }
            let comparable = |mut digests: Digests| {
                digests.retain(|shard, _| *shard >= saved.first_digest && state.takes(*shard));
                digests
            };
            if saved.digests.is_none_or(|saved| comparable(saved) == comparable(digests.clone())) {
                let finished = cursor.finished.split_off(&saved.next);
                cursor = Self { plan_id: saved.plan_id, next: saved.next, digests: Some(digests), finished, ..cursor };
            } else {
                print_note!("the collector finds other functions than the queues have; they are published again");
            }
        }
        cursor.save()?;
        failpoint::pass("cursor.opened");
        Ok(cursor)
    }

    fn add(&self, digests: &mut Digests, index: u64, key: ItemKey) {
        if key.is_function {
            let digest = digests.entry(self.sharding.shard_of(index)).or_default();
            *digest = digest.wrapping_add(item_keys::hash_with(index, key));
        }
    }

    fn save(&self) -> anyhow::Result<()> {
        saved_state::replace(&self.file, &serde_json::to_vec(self)?)
    }

    /// Notes that these items are published. All functions before `first_unfinished` have outcomes.
    pub fn advance(&mut self, published: &[(u64, ItemKey)], first_unfinished: u64) {
        let new = &published[published.partition_point(|(index, _)| *index < self.next)..];
        let Some((last, _)) = new.last() else { return };
        self.next = last + 1;
        let mut digests = self.digests.take().unwrap_or_default();
        let passed: Vec<_> = self.finished.extract_if(..self.next, |_, _| true).collect();
        passed.iter().chain(new).for_each(|(index, key)| self.add(&mut digests, *index, *key));
        self.first_digest = self.sharding.shard_of(first_unfinished.min(self.next));
        self.digests = Some(digests.split_off(&self.first_digest));
        failpoint::pass("cursor.before_write");
        // The sink reports a full disk. Without this write, a restart only publishes some functions twice.
        let _ = self.save();
        failpoint::pass("cursor.written");
    }
}

/// The keys of the remaining functions below a number. They stay in `remaining`.
fn keys_below(next: u64, remaining: &mut Remaining) -> Result<Vec<(u64, ItemKey)>, Failure> {
    let mut first_chunks = Vec::new();
    for chunk in remaining.chunks.by_ref() {
        let chunk = chunk?;
        let is_last = chunk.end >= next || chunk.functions.last().is_some_and(|item| item.index >= next);
        first_chunks.push(chunk);
        if is_last {
            break;
        }
    }
    let below = first_chunks.iter().flat_map(|chunk| &chunk.functions).filter(|item| item.index < next);
    let keys = below.map(|item| (item.index, item_keys::of_item(item))).collect();
    let rest = std::mem::replace(&mut remaining.chunks, Box::new(std::iter::empty()));
    remaining.chunks = Box::new(first_chunks.into_iter().map(Ok).chain(rest));
    Ok(keys)
}
