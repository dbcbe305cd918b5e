//! Numbers the parsed items in the order of the input.
//!
//! Only the checks that depend on earlier functions happen here, so the number of threads changes nothing. Parts take
//! items by their numbers, so a run keeps the rules with which it began (`item_rules` in its identity).

use std::{ops::Range, path::PathBuf};

use records::{Function, Rejection, SkippedRows, reason::Reason};
use runtime::error::Failure;

use super::{
    CollectSettings, Input, Inputs, Progress,
    benchmarks::Benchmarks,
    excluded::Excluded,
    index::{Checkpoint, Index, Kind},
    near_duplicates::MinHashIndex,
    parsed::{Hashes, ParsedFunction, Similarity, short},
    parser::{self, Parsed},
    reader, secrets,
    size_limit::{limited, shortened_rejection},
    splits,
};

/// An accepted function, or the rejection of a function, row or file.
#[derive(Clone, Debug, PartialEq)]
pub struct Item {
    /// Its number in input order, from 0.
    pub index: u64,
    /// The function or the rejection.
    pub outcome: Result<Function, Box<Rejection>>,
}

/// Iterates over the items of the input files. The same inputs and settings always give the same items.
pub struct Collector {
    settings: CollectSettings,
    candidates: Box<dyn Iterator<Item = Result<Parsed, Failure>> + Send>,
    index: Index,
    near_duplicates: MinHashIndex,
    next_index: u64,
    accepted: u64,
    skipped: SkippedRows,
    /// For each input file, the share of the bytes that come before it.
    shares_before: Vec<f64>,
    file: usize,
    /// See [`Progress`].
    finished: (f64, u64),
}

impl Collector {
    /// Collects from the files that `arguments` name.
    ///
    /// # Errors
    /// The same as for [`Input::discover`] and [`Self::from_inputs`].
    pub fn new(arguments: &[PathBuf], settings: &CollectSettings) -> Result<Self, Failure> {
        Self::from_inputs(Input::discover(arguments, settings)?, settings)
    }

    /// Collects from a list of files.
    ///
    /// # Errors
    /// A setting names a file that cannot be read.
    pub fn from_inputs(inputs: Inputs, settings: &CollectSettings) -> Result<Self, Failure> {
        Self::resume(inputs, settings, Index::default(), 0)
    }

    /// Starts at the last checkpoint of `index` that is not after the item with the number `item`.
    ///
    /// # Errors
    /// The same as for [`Self::from_inputs`].
    pub fn resume(inputs: Inputs, settings: &CollectSettings, index: Index, item: u64) -> Result<Self, Failure> {
        let files = 0..inputs.len();
        Self::of_files(inputs, files, settings, index, item)
    }

    /// Like [`Self::resume`], for some of the inputs. Their functions may still use code from the others.
    pub(crate) fn of_files(
        inputs: Inputs,
        files: Range<usize>,
        settings: &CollectSettings,
        index: Index,
        item: u64,
    ) -> Result<Self, Failure> {
        let benchmarks = Benchmarks::read(&settings.decontaminate, &settings.commits)?;
        let excluded = Excluded::read(settings)?;
        let Checkpoint { mut position, items, accepted, skipped } = index.checkpoint_before(item);
        position.file = position.file.max(files.start);
        let repository = reader::repository_of(&inputs, settings);
        let sizes = || inputs.iter().take(files.end).map(|input| input.size_bytes());
        let total = sizes().sum::<u64>().max(1) as f64;
        let add = |share: &mut f64, bytes| Some(std::mem::replace(share, *share + bytes as f64 / total));
        let shares_before = sizes().scan(0.0, add).collect();
        index.set_progress(Progress { skipped, items, accepted, finished: (0.0, 0) });
        let inputs = inputs.iter_from(position.file).take(files.end.saturating_sub(position.file));
        let codes = reader::read_with(repository, inputs, settings, index.clone(), position);
        Ok(Self {
            candidates: parser::parse_all(codes, benchmarks, excluded, settings),
            settings: settings.clone(),
            near_duplicates: MinHashIndex::new(index.clone()),
            index,
            next_index: items,
            accepted,
            skipped,
            shares_before,
            file: position.file,
            finished: (0.0, 0),
        })
    }

    /// The rows that were no items, so far.
    pub fn skipped_rows(&self) -> SkippedRows {
        self.skipped
    }

    /// The number of the next item.
    pub fn next_index(&self) -> u64 {
        self.next_index
    }

    /// Rejects a function that duplicates an accepted one, and chooses the split of the others.
    fn without_duplicates(&mut self, parsed: &mut ParsedFunction) -> anyhow::Result<Result<(), Box<Rejection>>> {
        let (index, item) = (&self.index, self.next_index);
        if self.settings.is_enabled(Reason::Duplicate)
            && index.claim(Kind::Fingerprint, short(parsed.hashes.fingerprint), item)?.is_some()
        {
            return Ok(Err(parsed.reject(Reason::Duplicate, "an earlier function has the same code and context")));
        }
        let Some(Similarity { signature, shape }) = &parsed.hashes.similarity else { return Ok(Ok(())) };
        let bands = self.near_duplicates.bands(signature)?;
        let neighbours = self.near_duplicates.neighbours(signature, &bands, item)?;
        let closest = neighbours.iter().map(|it| it.similarity).max_by(f64::total_cmp);
        if let Some((similarity, _)) = closest.zip(self.settings.near_duplicates).filter(|(it, limit)| it >= limit) {
            let message = format!("similarity of about {similarity:.2} to an earlier function");
            return Ok(Err(parsed.reject(Reason::NearDuplicate, &message)));
        }
        let mut split = None;
        let is_collected = parsed.source.raw.collected.is_some() && self.settings.validation.is_none();
        if parsed.source.raw.ancestor.is_some() || is_collected {
            // A sample has its split, and so has a record of `collect`.
            split = Some(parsed.function.validation);
        } else if let Some(share) = self.settings.validation {
            let shapes = index.list(Kind::Shape, short(*shape))?;
            let first = shapes.before(item).next();
            let same_shape = first.map(|first| self.near_duplicates.split_of(first)).transpose()?.flatten();
            split = splits::choose(&neighbours, same_shape, *shape, share);
            if split.is_some() && first.is_none() {
                index.append(shapes, item);
            }
        }
        self.near_duplicates.add(signature, bands, item, split);
        if self.settings.validation.is_some() && split.is_none() {
            let message = "both splits of --validation have functions that are similar to this one";
            return Ok(Err(parsed.reject(Reason::NearDuplicate, message)));
        }
        parsed.function.validation = split == Some(true);
        Ok(Ok(()))
    }

    fn tell_progress(&self) {
        let Self { skipped, next_index: items, accepted, finished, .. } = *self;
        self.index.set_progress(Progress { skipped, items, accepted, finished });
    }

    /// The next item, with its hashes if it is a function.
    pub(crate) fn next_with_hashes(&mut self) -> Result<Option<(Item, Option<Hashes>)>, Failure> {
        if self.settings.max_functions.is_some_and(|max| self.accepted >= max) {
            return Ok(None);
        }
        while let Some(parsed) = self.candidates.next().transpose()? {
            let candidate = match parsed {
                Parsed::Candidate(candidate) => candidate,
                Parsed::Skipped(rows) => {
                    self.skipped += rows;
                    self.tell_progress();
                    continue;
                }
                Parsed::Reached(position) => {
                    let Self { next_index: items, accepted, skipped, .. } = *self;
                    self.index.offer(Checkpoint { position, items, accepted, skipped })?;
                    if std::mem::replace(&mut self.file, position.file) != position.file {
                        self.finished = (self.shares_before[position.file], items);
                    }
                    self.tell_progress();
                    continue;
                }
            };
            let (outcome, hashes) = match candidate {
                Ok(mut parsed) => match self.without_duplicates(&mut parsed)? {
                    Ok(()) => (limited(parsed.function), Some(parsed.hashes)),
                    Err(rejection) => (Err(shortened_rejection(secrets::masked(rejection, &self.settings))), None),
                },
                Err(rejection) => (Err(rejection), None),
            };
            let index = self.next_index;
            self.next_index += 1;
            self.accepted += u64::from(outcome.is_ok());
            return Ok(Some((Item { index, outcome }, hashes)));
        }
        Ok(None)
    }
}

impl Iterator for Collector {
    /// Nothing comes after an error.
    type Item = Result<Item, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        let next = self.next_with_hashes().inspect_err(|_| self.candidates = Box::new(std::iter::empty()));
        Some(next.transpose()?.map(|(item, _)| item))
    }
}
