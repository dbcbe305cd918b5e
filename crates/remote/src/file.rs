//! Reads a remote object like a file.
//!
//! The object is fetched in blocks. Each block is fetched completely, so that a slow reader keeps no connection open. A
//! block that begins where a cached block ends is twice as large as that block, up to a limit. So a reader that stops
//! early has fetched little, and a reader that goes on needs few requests.

use std::{
    collections::VecDeque,
    io::{self, Read, Seek, SeekFrom},
    ops::Range,
};

use bytes::Bytes;
use tables::{Options, ReadPlan, Table};

use crate::Object;

const MIN_BLOCK_BYTES: u64 = 64 << 10;
const MAX_BLOCK_BYTES: u64 = 4 << 20;
/// The columns of a Parquet file are read in turn, so several blocks are kept.
const CACHED_BLOCKS: usize = 32;
const CACHED_BYTES: usize = 32 << 20;
/// Fetching this many unneeded bytes is quicker than making another request.
const MAX_GAP_BYTES: u64 = 8 << 10;

/// An object that can be read from any position.
pub struct ObjectFile {
    object: Object,
    position: u64,
    /// The ranges that the Parquet reader will read. This stays unset for other formats, and while the Parquet reader
    /// is still reading the metadata.
    plan: ReadPlan,
    /// The cached blocks, beginning with the one that was used last.
    blocks: VecDeque<CachedBlock>,
}

#[derive(Clone)]
struct CachedBlock {
    start: u64,
    bytes: Bytes,
}

impl CachedBlock {
    fn length(&self) -> u64 {
        self.bytes.len() as u64
    }

    fn end(&self) -> u64 {
        self.start + self.length()
    }
}

impl Object {
    /// Opens the object as a file. Nothing is fetched yet.
    pub fn open(&self) -> ObjectFile {
        ObjectFile { object: self.clone(), position: 0, plan: ReadPlan::default(), blocks: VecDeque::new() }
    }

    /// Opens the object as a table. Of a Parquet file, only the needed columns are fetched.
    ///
    /// # Errors
    /// As for [`tables::open`].
    pub fn open_table(&self, options: &Options) -> io::Result<Table> {
        let file = self.open();
        let options = Options { plan: Some(file.plan.clone()), ..options.clone() };
        tables::open(file, &options)
    }
}

impl ObjectFile {
    /// Returns the bytes from the position to the end of its block. They are empty at the end of the object.
    fn rest_of_block(&mut self) -> io::Result<Bytes> {
        if self.position >= self.object.size {
            return Ok(Bytes::new());
        }

        let block = match self.take_cached_block() {
            Some(block) => block,
            None => {
                let range = self.range_to_fetch();
                CachedBlock { start: range.start, bytes: self.object.fetch(range)? }
            }
        };
        self.cache(block.clone());

        let offset = usize::try_from(self.position - block.start).map_err(io::Error::other)?;
        Ok(block.bytes.slice(offset..))
    }

    /// Finds the cached block that contains the current position, removes it from the cache, and returns it.
    fn take_cached_block(&mut self) -> Option<CachedBlock> {
        let index = self.blocks.iter().position(|block| (block.start..block.end()).contains(&self.position))?;
        self.blocks.remove(index)
    }

    /// Puts a block first in the cache, and drops the oldest blocks if the cache is too large.
    fn cache(&mut self, block: CachedBlock) {
        self.blocks.push_front(block);

        while self.blocks.len() > CACHED_BLOCKS || self.cached_bytes() > CACHED_BYTES {
            self.blocks.pop_back();
        }
    }

    fn cached_bytes(&self) -> usize {
        self.blocks.iter().map(|block| block.bytes.len()).sum()
    }

    /// Chooses the next block, which must contain the position.
    fn range_to_fetch(&self) -> Range<u64> {
        let end_limit = self.end_limit();

        match self.plan.get() {
            Some(plan) => self.position..self.planned_end(plan, end_limit),
            None => self.unplanned_start()..end_limit,
        }
    }

    /// Returns the position beyond which the next block must not go. That is where the block has its full size, where a
    /// cached block begins or where the object ends, whichever comes first.
    fn end_limit(&self) -> u64 {
        let continued = self.blocks.iter().find(|block| block.end() == self.position);
        let full_size = (2 * continued.map_or(0, CachedBlock::length)).clamp(MIN_BLOCK_BYTES, MAX_BLOCK_BYTES);

        let next_cached = self.blocks.iter().map(|block| block.start).filter(|start| *start > self.position).min();
        (self.position + full_size).min(next_cached.unwrap_or(self.object.size))
    }

    /// A block starts at the position, unless that is near the end of the object. The metadata of Parquet is there, and
    /// is read backwards. So the block then has the whole last [`MIN_BLOCK_BYTES`], apart from what is cached.
    fn unplanned_start(&self) -> u64 {
        let tail_start = self.object.size.saturating_sub(MIN_BLOCK_BYTES);
        let previous_cached_end = self.blocks.iter().map(CachedBlock::end).filter(|end| *end <= self.position).max();

        self.position.min(tail_start.max(previous_cached_end.unwrap_or(0)))
    }

    /// Returns the end of the next block. The block covers the planned ranges from the current position on, as long
    /// as the gaps between them are small.
    fn planned_end(&self, plan: &[Range<u64>], end_limit: u64) -> u64 {
        let first_unread = plan.partition_point(|range| range.end <= self.position);

        let mut end = self.position;
        for range in &plan[first_unread..] {
            if range.start > end + MAX_GAP_BYTES || end >= end_limit {
                break;
            }
            end = range.end;
        }

        let is_in_plan = end > self.position;
        if is_in_plan { end.min(end_limit) } else { end_limit }
    }
}

impl Read for ObjectFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let rest = self.rest_of_block()?;
        let length = rest.len().min(buffer.len());

        buffer[..length].copy_from_slice(&rest[..length]);
        self.position += length as u64;
        Ok(length)
    }
}

impl Seek for ObjectFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(offset) => self.object.size.checked_add_signed(offset),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
        };

        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}
