//! Separates the collected items into functions and rejections. The collector's rejections go into the spool. Only the
//! functions are passed on to the workers, in chunks.

use std::{collections::BTreeMap, mem, time::Duration};

use collect::Item;
use records::reason::Reason;
use runtime::{error::Failure, log_throttle::LogThrottle};
use tokio::sync::{mpsc, watch};

use super::item_keys;
use crate::{
    items::found::CollectedCounts,
    sharding::Sharding,
    sink::spool::{RejectionLines, Spool},
};

/// A chunk ends once it has this many functions.
const MAX_FUNCTIONS: usize = 256;
/// A chunk also ends once its rejections have this size.
const MAX_REJECTION_BYTES: usize = 1 << 20;
/// How many chunks the collector may be ahead of the publisher.
const CHUNKS_AHEAD: usize = 4;
/// The delay before writing to a full disk is tried again.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Neighbouring items of one shard. The rejections among them are in the spool already.
#[derive(Default)]
pub struct Chunk {
    /// The items that must be published.
    pub functions: Vec<Item>,
    /// The number of spooled rejections for each reason.
    pub spooled: BTreeMap<Reason, u64>,
    /// The number after the last item.
    pub end: u64,
}

/// Chunks in the order of their items. Nothing comes after an error.
pub type Chunks = Box<dyn Iterator<Item = Result<Chunk, Failure>> + Send>;

/// Groups items into chunks, and writes their rejections to the spool.
pub struct Spooler {
    spool: Spool,
    sharding: Sharding,
    /// The chunk that is being filled.
    chunk: Chunk,
    /// The rejections of `chunk`. They are written when the chunk ends.
    rejections: RejectionLines,
}

impl Spooler {
    /// Creates a spooler that writes the rejections into `spool`.
    pub fn new(spool: Spool, sharding: Sharding) -> Self {
        Self { spool, sharding, chunk: Chunk::default(), rejections: RejectionLines::default() }
    }

    /// Adds an item. Returns the chunk if it is full now, or if the item is the last of its shard.
    ///
    /// A caller that skips items must call [`Self::flush`] at the end of each shard, as it may have skipped the last item.
    pub fn add(&mut self, item: Item) -> anyhow::Result<Option<Chunk>> {
        let end = item.index + 1;
        let ends_shard = self.sharding.shard_of(end) > self.sharding.shard_of(item.index);

        match &item.outcome {
            Err(rejection) if rejection.is_of_collector() => {
                self.rejections.add(item.index, item_keys::of_rejection(rejection), rejection)?;
                *self.chunk.spooled.entry(rejection.reason).or_default() += 1;
            }
            _ => self.chunk.functions.push(item),
        }
        self.chunk.end = end;

        let is_full = self.chunk.functions.len() >= MAX_FUNCTIONS || self.rejections.bytes() >= MAX_REJECTION_BYTES;
        if is_full || ends_shard { Ok(Some(self.flush())) } else { Ok(None) }
    }

    /// Ends the current chunk, which may be empty, and writes its rejections to the spool.
    pub fn flush(&mut self) -> Chunk {
        let chunk = mem::take(&mut self.chunk);
        let rejections = mem::take(&mut self.rejections);

        if rejections.bytes() > 0 {
            let last_item = chunk.end - 1;
            self.write_to_spool(self.sharding.shard_of(last_item), &rejections);
        }
        chunk
    }

    /// Writes rejections. Like the sink, this waits while the disk is full.
    fn write_to_spool(&self, shard: u64, rejections: &RejectionLines) {
        let log_throttle = LogThrottle::default();
        while let Err(error) = self.spool.append(shard, rejections) {
            if log_throttle.allows("disk") {
                tracing::error!(%error, "cannot write to disk; trying again until it works");
            }
            std::thread::sleep(RETRY_DELAY);
        }
    }

    /// Returns the chunks of all `items`. If there is an error, the items before it still come as a chunk first.
    pub fn chunks(self, items: impl Iterator<Item = Result<Item, Failure>> + Send + 'static) -> Chunks {
        Box::new(ChunkIterator { spooler: self, items, has_ended: false, failure: None })
    }
}

struct ChunkIterator<I> {
    spooler: Spooler,
    items: I,
    /// Whether the last chunk was returned.
    has_ended: bool,
    /// The error at which reading the items stopped. It is returned after the last chunk.
    failure: Option<Failure>,
}

impl<I: Iterator<Item = Result<Item, Failure>>> ChunkIterator<I> {
    /// Adds items until a chunk is full. Returns `None` if the items end before that.
    fn next_full_chunk(&mut self) -> Result<Option<Chunk>, Failure> {
        for item in &mut self.items {
            if let Some(chunk) = self.spooler.add(item?)? {
                return Ok(Some(chunk));
            }
        }
        Ok(None)
    }
}

impl<I: Iterator<Item = Result<Item, Failure>>> Iterator for ChunkIterator<I> {
    type Item = Result<Chunk, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return self.failure.take().map(Err);
        }

        match self.next_full_chunk() {
            Ok(Some(chunk)) => return Some(Ok(chunk)),
            Ok(None) => {}
            Err(failure) => self.failure = Some(failure),
        }

        self.has_ended = true;
        Some(Ok(self.spooler.flush()))
    }
}

/// Makes the chunks on their own thread, so that parsing does not block other tasks. Counts their items in `found`.
pub fn in_background(chunks: Chunks, found: watch::Sender<CollectedCounts>) -> mpsc::Receiver<Result<Chunk, Failure>> {
    let (sender, receiver) = mpsc::channel(CHUNKS_AHEAD);
    tokio::task::spawn_blocking(move || {
        for result in chunks {
            let is_error = result.is_err();
            if let Ok(chunk) = &result {
                found.send_modify(|found| count_items(chunk, found));
            }

            // Sending fails if the run was stopped.
            let is_stopped = sender.blocking_send(result).is_err();
            if is_stopped || is_error {
                return;
            }
        }
        found.send_modify(|found| found.is_complete = true);
    });
    receiver
}

fn count_items(chunk: &Chunk, found: &mut CollectedCounts) {
    let functions = chunk.functions.len() as u64;
    let rejections: u64 = chunk.spooled.values().sum();

    found.functions += functions;
    found.items += functions + rejections;
}
