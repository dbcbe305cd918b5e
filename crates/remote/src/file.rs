//! Reads objects like files.

use std::{
    collections::VecDeque,
    io::{self, Read, Seek, SeekFrom},
    ops::Range,
};

use bytes::Bytes;
use tables::{Options, ReadPlan, Table};

use crate::Object;

/// A block is fetched completely, so that a slow reader keeps no connection open. One that continues another is twice as
/// large. So a reader that stops early has fetched little, and one that goes on needs few requests.
const MIN_BLOCK_BYTES: u64 = 64 << 10;
const MAX_BLOCK_BYTES: u64 = 4 << 20;
/// The columns of a Parquet file are read in turn, so several blocks are kept.
const CACHED_BLOCKS: usize = 32;
const CACHED_BYTES: usize = 32 << 20;
/// Fetching so few unneeded bytes is quicker than another request.
const MAX_GAP_BYTES: u64 = 8 << 10;

/// An object that can be read from any position.
pub struct ObjectFile {
    object: Object,
    position: u64,
    plan: ReadPlan,
    /// Offset and content of the last blocks, the last used one first.
    blocks: VecDeque<(u64, Bytes)>,
}

impl Object {
    /// Fetches nothing yet.
    pub fn open(&self) -> ObjectFile {
        ObjectFile { object: self.clone(), position: 0, plan: ReadPlan::default(), blocks: VecDeque::new() }
    }

    /// Opens it as a table. Of a Parquet file, only the needed columns are fetched.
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
    /// The bytes from the position to the end of its block. Empty at the end of the object.
    fn rest_of_block(&mut self) -> io::Result<Bytes> {
        let position = self.position;
        if position >= self.object.size {
            return Ok(Bytes::new());
        }
        let cached =
            self.blocks.iter().position(|(start, block)| (*start..start + block.len() as u64).contains(&position));
        let (start, block) = match cached.and_then(|index| self.blocks.remove(index)) {
            Some(cached) => cached,
            None => {
                let range = self.next_block();
                (range.start, self.object.fetch(range)?)
            }
        };
        self.blocks.push_front((start, block.clone()));
        while self.blocks.len() > CACHED_BLOCKS
            || self.blocks.iter().map(|(_, it)| it.len()).sum::<usize>() > CACHED_BYTES
        {
            self.blocks.pop_back();
        }
        Ok(block.slice(usize::try_from(position - start).map_err(io::Error::other)?..))
    }

    fn next_block(&self) -> Range<u64> {
        let (position, size) = (self.position, self.object.size);
        let ends = || self.blocks.iter().map(|(start, block)| (start + block.len() as u64, block.len() as u64));
        let before = ends().find(|(end, _)| *end == position).map_or(0, |(_, length)| length);
        let cached_after = self.blocks.iter().map(|(start, _)| *start).filter(|start| *start > position).min();
        let limit = (position + (2 * before).clamp(MIN_BLOCK_BYTES, MAX_BLOCK_BYTES)).min(cached_after.unwrap_or(size));
        let Some(plan) = self.plan.get() else {
            // Parquet's metadata is at the end, and is read backwards.
            let cached_before = ends().map(|(end, _)| end).filter(|end| *end <= position).max().unwrap_or(0);
            return position.min(size.saturating_sub(MIN_BLOCK_BYTES).max(cached_before))..limit;
        };
        let mut end = position;
        for range in &plan[plan.partition_point(|range| range.end <= position)..] {
            if range.start > end + MAX_GAP_BYTES || end >= limit {
                break;
            }
            end = range.end;
        }
        position..if end > position { end.min(limit) } else { limit }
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
