//! Numbers the parsed items in the order of the input.
//!
//! Only the checks that depend on earlier functions happen here, so the number of threads changes nothing. Parts take
//! items by their numbers, so a run keeps the rules with which it began (`item_rules` in its identity).

use std::{ops::Range, path::PathBuf, sync::Arc};

use records::{Function, Rejection, SkippedRows, reason::Reason};
use runtime::error::Failure;

use super::{
    CollectSettings, Input, Inputs, Progress,
    benchmarks::Benchmarks,
    excluded::Excluded,
    index::{Checkpoint, Index, Kind},
    near_duplicates::MinHashIndex,
    parsed::{Candidate, Hashes, ParsedFunction, Similarity, short},
    parser::{self, Parsed},
    reader,
    secrets::KnownSecrets,
    size_limit::limited,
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

/// What the collector has found next.
#[expect(clippy::large_enum_variant, reason = "nearly all are items")]
pub(crate) enum Found {
    /// An item, with its hashes if it is a function.
    Item(Item, Option<Hashes>),
    /// A function that a run of `--exclude` has finished. It is no item, and has a number of its own.
    Finished(u64, Box<ParsedFunction>),
}

/// Iterates over the items of the input files. The same inputs and settings always give the same items.
pub struct Collector {
    settings: CollectSettings,
    candidates: Box<dyn Iterator<Item = Result<Parsed, Failure>> + Send>,
    index: Index,
    near_duplicates: MinHashIndex,
    excluded: Arc<Excluded>,
    next_index: u64,
    /// See [`Checkpoint::left_out`].
    left_out: u64,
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
        let excluded = Arc::new(Excluded::read(settings)?);
        let Checkpoint { mut position, items, left_out, accepted, skipped } = index.checkpoint_before(item);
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
            candidates: parser::parse_all(codes, benchmarks, Arc::clone(&excluded), settings),
            excluded,
            left_out,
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
        let (index, item) = (&self.index, self.next_index + self.left_out);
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

    /// The next item or finished function.
    pub(crate) fn find_next(&mut self) -> Result<Option<Found>, Failure> {
        if self.settings.max_functions.is_some_and(|max| self.accepted >= max) {
            return Ok(None);
        }
        while let Some(parsed) = self.candidates.next().transpose()? {
            let found = match parsed {
                Parsed::Candidate(candidate, secrets) => self.item_of(candidate, &secrets)?,
                Parsed::Finished(function) => self.note_finished(function)?,
                Parsed::Skipped(rows) => {
                    self.skipped += rows;
                    self.tell_progress();
                    None
                }
                Parsed::Reached(position) => {
                    let Self { next_index: items, left_out, accepted, skipped, .. } = *self;
                    self.index.offer(Checkpoint { position, items, left_out, accepted, skipped })?;
                    if std::mem::replace(&mut self.file, position.file) != position.file {
                        self.finished = (self.shares_before[position.file], items);
                    }
                    self.tell_progress();
                    None
                }
            };
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// `None` for a function whose rejection a run of `--exclude` has already.
    fn item_of(&mut self, candidate: Candidate, secrets: &KnownSecrets) -> anyhow::Result<Option<Found>> {
        let (outcome, hashes) = match candidate {
            Ok(mut parsed) => {
                let (outcome, hashes) = match self.without_duplicates(&mut parsed)? {
                    Ok(()) => (limited(parsed.function), Some(parsed.hashes)),
                    Err(rejection) => (Err(rejection), None),
                };
                let outcome = outcome.map_err(|rejection| secrets.mask(rejection, &self.settings));
                let is_stored = outcome.as_ref().is_err_and(|rejection| self.excluded.has_rejection(rejection));
                if is_stored && self.settings.has_current_rules() {
                    self.left_out += 1;
                    return Ok(None);
                }
                (outcome, hashes)
            }
            Err(rejection) => (Err(rejection), None),
        };

        let index = self.next_index;
        self.next_index += 1;
        self.accepted += u64::from(outcome.is_ok());
        Ok(Some(Found::Item(Item { index, outcome }, hashes)))
    }

    /// Adds a finished function to the index, as a new run would. `None` if it is a copy itself.
    fn note_finished(&mut self, mut function: Box<ParsedFunction>) -> anyhow::Result<Option<Found>> {
        if !self.settings.has_current_rules() {
            return Ok(None);
        }
        let is_original = self.without_duplicates(&mut function)?.is_ok();
        self.left_out += 1;
        Ok(is_original.then_some(Found::Finished(self.left_out, function)))
    }
}

impl Iterator for Collector {
    /// Nothing comes after an error.
    type Item = Result<Item, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            match self.find_next().transpose()? {
                Ok(Found::Item(item, _)) => return Some(Ok(item)),
                Ok(Found::Finished(..)) => {}
                Err(failure) => {
                    self.candidates = Box::new(std::iter::empty());
                    return Some(Err(failure));
                }
            }
        }
    }
}
