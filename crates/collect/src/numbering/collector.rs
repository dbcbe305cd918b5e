//! Turns the parser's candidates into items, numbered in the order of the input.
//!
//! The checks that depend on earlier functions happen here, on one thread. So the number of threads that parse changes
//! nothing. The parts of a run choose their items by number, so other numbers need other [`crate::CURRENT_RULES`].

use std::{ops::Range, path::PathBuf, sync::Arc};

use extraction::Fingerprint;
use records::{Function, Rejection, SkippedRows, reason::Reason};
use runtime::error::Failure;

use super::{
    excluded::Excluded,
    index::{Checkpoint, Index, Kind},
    near_duplicates::{MinHashIndex, Neighbour, highest_similarity},
    progress::FinishedFiles,
    splits::{self, DatasetSplit},
};
use crate::{
    CollectSettings, Input, Inputs, Progress,
    parsing::{
        benchmarks::Benchmarks,
        parsed::{Candidate, Hashes, ParsedFunction, Similarity, short},
        parser::{self, ParserEvent},
        size_limit::reject_if_too_large,
    },
    reading::{location::Position, reader},
    surroundings::secrets::KnownSecrets,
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
    /// A function that an earlier run in `--exclude` has finished. It is no item, so it is numbered among the functions
    /// that are left out.
    Finished(u64, Box<ParsedFunction>),
}

/// Iterates over the items of the input files. The same inputs and settings always give the same items.
pub struct Collector {
    settings: CollectSettings,
    events: Box<dyn Iterator<Item = Result<ParserEvent, Failure>> + Send>,
    index: Index,
    near_duplicates: MinHashIndex,
    excluded: Arc<Excluded>,
    /// The number of the next item.
    next_index: u64,
    /// How many functions `--exclude` has left out.
    left_out: u64,
    /// How many items are accepted functions.
    accepted: u64,
    skipped: SkippedRows,
    /// For each input file, the share of the input's bytes that comes before it.
    shares_before: Vec<f64>,
    /// The number of the input file that the parser has reached.
    current_file: usize,
    finished_files: FinishedFiles,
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

    /// Like [`Self::resume`], but collects only from the inputs with the numbers in `files`. Their functions may still
    /// use code from the other inputs.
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
        let shares_before = shares_before_files(&inputs, files.end);
        let finished_files = FinishedFiles::default();
        index.set_progress(Progress { skipped, items, accepted, finished_files, is_at_limit: false });

        let remaining_inputs = inputs.iter_from(position.file).take(files.end.saturating_sub(position.file));
        let rows = reader::read_rows(repository, remaining_inputs, settings, index.clone(), position);
        Ok(Self {
            events: parser::parse_all(rows, benchmarks, Arc::clone(&excluded), settings),
            excluded,
            left_out,
            settings: settings.clone(),
            near_duplicates: MinHashIndex::new(index.clone()),
            index,
            next_index: items,
            accepted,
            skipped,
            shares_before,
            current_file: position.file,
            finished_files,
        })
    }

    /// The rows so far that were skipped, and gave no item.
    pub fn skipped_rows(&self) -> SkippedRows {
        self.skipped
    }

    /// The number of the next item.
    pub fn next_index(&self) -> u64 {
        self.next_index
    }

    /// Returns the next item or finished function. Returns `None` at the end of the input, and at `--max-functions`.
    pub(crate) fn find_next(&mut self) -> Result<Option<Found>, Failure> {
        if self.is_at_limit() {
            self.publish_progress();
            return Ok(None);
        }

        while let Some(event) = self.events.next().transpose()? {
            let found = match event {
                ParserEvent::Candidate(candidate, secrets) => self.item_of(candidate, &secrets)?,
                ParserEvent::Finished(function) => self.note_finished(function)?,
                ParserEvent::Skipped(rows) => {
                    self.skipped += rows;
                    self.publish_progress();
                    None
                }
                ParserEvent::Reached(position) => {
                    self.note_position(position)?;
                    None
                }
            };
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// Makes an item of a candidate. Returns `None` if the function is rejected here, and an earlier run in `--exclude`
    /// has stored that rejection already.
    fn item_of(&mut self, candidate: Candidate, secrets: &KnownSecrets) -> anyhow::Result<Option<Found>> {
        let mut parsed = match candidate {
            Ok(parsed) => parsed,
            Err(rejection) => return Ok(Some(self.numbered(Err(rejection), None))),
        };

        let (outcome, hashes) = match self.compare_with_earlier(&mut parsed)? {
            None => (reject_if_too_large(parsed.function), Some(parsed.hashes)),
            Some(rejection) => (Err(rejection), None),
        };
        let outcome = outcome.map_err(|rejection| secrets.mask(rejection, &self.settings));

        let was_rejected_before = outcome.as_ref().is_err_and(|rejection| self.excluded.has_rejection(rejection));
        if was_rejected_before {
            self.left_out += 1;
            return Ok(None);
        }
        Ok(Some(self.numbered(outcome, hashes)))
    }

    /// Gives an outcome the next number.
    fn numbered(&mut self, outcome: Result<Function, Box<Rejection>>, hashes: Option<Hashes>) -> Found {
        let index = self.next_index;
        self.next_index += 1;
        self.accepted += u64::from(outcome.is_ok());
        Found::Item(Item { index, outcome }, hashes)
    }

    /// Adds a function that an earlier run has finished to the index, so that its copies are rejected as they would be
    /// without `--exclude`. Returns `None` if the function is a copy itself.
    fn note_finished(&mut self, mut function: Box<ParsedFunction>) -> anyhow::Result<Option<Found>> {
        let is_original = self.compare_with_earlier(&mut function)?.is_none();
        self.left_out += 1;
        Ok(is_original.then_some(Found::Finished(self.left_out, function)))
    }

    /// Lets the index save a checkpoint, if one is due, at a position that the parser has reached, and updates the
    /// progress.
    fn note_position(&mut self, position: Position) -> anyhow::Result<()> {
        let Self { next_index: items, left_out, accepted, skipped, .. } = *self;
        self.index.offer(Checkpoint { position, items, left_out, accepted, skipped })?;

        if position.file != self.current_file {
            self.current_file = position.file;
            self.finished_files = FinishedFiles { share: self.shares_before[position.file], items };
        }
        self.publish_progress();
        Ok(())
    }

    fn publish_progress(&self) {
        let Self { skipped, next_index: items, accepted, finished_files, .. } = *self;
        self.index.set_progress(Progress { skipped, items, accepted, finished_files, is_at_limit: self.is_at_limit() });
    }

    fn is_at_limit(&self) -> bool {
        self.settings.max_functions.is_some_and(|max| self.accepted >= max)
    }

    /// Compares a function with the earlier ones, adds it to the index, and sets its split. Returns a rejection if the
    /// function is a duplicate, or fits into neither split.
    fn compare_with_earlier(&mut self, parsed: &mut ParsedFunction) -> anyhow::Result<Option<Box<Rejection>>> {
        // The index numbers the functions that are left out too.
        let number = self.next_index + self.left_out;

        if self.settings.is_enabled(Reason::Duplicate) {
            let earlier_copy = self.index.find_or_add(Kind::Fingerprint, short(parsed.hashes.fingerprint), number)?;
            if earlier_copy.is_some() {
                return Ok(Some(parsed.reject(Reason::Duplicate, "an earlier function has the same code and context")));
            }
        }

        // A function has these hashes only if the run needs them for near-duplicates or for splits.
        let Some(Similarity { signature, shape }) = &parsed.hashes.similarity else { return Ok(None) };
        let bands = self.near_duplicates.bands(signature)?;
        let neighbours = self.near_duplicates.neighbours(signature, &bands, number)?;
        if let Some(limit) = self.settings.near_duplicates
            && let Some(similarity) = highest_similarity(&neighbours)
            && similarity >= limit
        {
            let message = format!("similarity of about {similarity:.2} to an earlier function");
            return Ok(Some(parsed.reject(Reason::NearDuplicate, &message)));
        }

        let split = self.choose_split(parsed, *shape, &neighbours, number)?;
        self.near_duplicates.add(signature, bands, number, split);
        if self.settings.validation.is_some() && split.is_none() {
            let message = if self.settings.by_repository {
                "a similar function is in the other split of --validation"
            } else {
                "both splits of --validation have functions that are similar to this one"
            };
            return Ok(Some(parsed.reject(Reason::NearDuplicate, message)));
        }
        parsed.function.validation = split == Some(DatasetSplit::Validation);
        Ok(None)
    }

    /// Chooses the split of the function that has this `number` in the index. Returns `None` if the run has no splits,
    /// or if both splits have similar functions.
    fn choose_split(
        &mut self,
        parsed: &ParsedFunction,
        shape: Fingerprint,
        neighbours: &[Neighbour],
        number: u64,
    ) -> anyhow::Result<Option<DatasetSplit>> {
        // A sample keeps its split. A record of `collect` does too, unless `--validation` asks for new splits.
        let raw = &parsed.source.raw;
        let is_record_with_split = raw.collected.is_some() && self.settings.validation.is_none();
        if raw.ancestor.is_some() || is_record_with_split {
            return Ok(Some(DatasetSplit::validation_if(parsed.function.validation)));
        }
        let Some(share) = self.settings.validation else { return Ok(None) };

        // The shape is the code without its names, numbers and texts. All functions of one shape belong in the same
        // split, so the index stores only the first of them.
        let functions_of_shape = self.index.list(Kind::Shape, short(shape))?;
        let first_of_shape = functions_of_shape.before(number).next();
        let split_of_shape = match first_of_shape {
            Some(first) => self.near_duplicates.split_of(first)?,
            None => None,
        };

        let similar_functions = neighbours.iter().filter(|neighbour| neighbour.similarity >= splits::MIN_SIMILARITY);
        let related_splits = similar_functions.filter_map(|neighbour| neighbour.split).chain(split_of_shape);
        let split_of_repository =
            self.settings.by_repository.then(|| splits::of_repository(&raw.meta, share)).flatten();
        let split = splits::choose(related_splits.chain(split_of_repository), shape, share);
        if split.is_some() && first_of_shape.is_none() {
            self.index.append(functions_of_shape, number);
        }
        Ok(split)
    }
}

/// Returns for each of the first `count` inputs which share of their bytes comes before it.
fn shares_before_files(inputs: &Inputs, count: usize) -> Vec<f64> {
    let sizes = || inputs.iter().take(count).map(|input| input.size_bytes());
    let total_bytes = sizes().sum::<u64>().max(1) as f64;

    let mut shares = Vec::new();
    let mut share = 0.0;
    for bytes in sizes() {
        shares.push(share);
        share += bytes as f64 / total_bytes;
    }
    shares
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
                    self.events = Box::new(std::iter::empty());
                    return Some(Err(failure));
                }
            }
        }
    }
}
