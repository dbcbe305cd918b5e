use std::{collections::HashSet, path::PathBuf};

use python::Fingerprint;
use records::{Function, Rejection, reason::Reason};
use runtime::error::Failure;

use super::{
    CollectSettings, Input,
    benchmarks::Benchmarks,
    candidates::{Candidate, ParsedFunction, Similarity},
    excluded_ids::ExcludedIds,
    near_duplicates::MinHashIndex,
    parser, reader,
    size_limit::limited,
    splits::Splits,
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
    candidates: Box<dyn Iterator<Item = Result<Candidate, Failure>> + Send>,
    excluded: ExcludedIds,
    fingerprints: HashSet<Fingerprint>,
    near_duplicates: MinHashIndex,
    splits: Splits,
    next_index: u64,
    accepted: u64,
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
    pub fn from_inputs(inputs: Vec<Input>, settings: &CollectSettings) -> Result<Self, Failure> {
        let benchmarks = Benchmarks::read(&settings.decontaminate)?;
        let excluded = ExcludedIds::read(&settings.exclude)?;
        Ok(Self {
            candidates: parser::parse_all(reader::read_all(inputs, settings), benchmarks, settings),
            settings: settings.clone(),
            excluded,
            fingerprints: HashSet::new(),
            near_duplicates: MinHashIndex::default(),
            splits: Splits::default(),
            next_index: 0,
            accepted: 0,
        })
    }

    /// Rejects a function that duplicates an accepted one, and chooses the split of the others.
    fn without_duplicates(&mut self, mut parsed: ParsedFunction) -> Result<Function, Box<Rejection>> {
        if self.settings.is_enabled(Reason::Duplicate) && !self.fingerprints.insert(parsed.fingerprint) {
            return Err(parsed.reject(Reason::Duplicate, "an earlier function has the same code and context"));
        }
        let Some(Similarity { signature, shape }) = &parsed.similarity else { return Ok(parsed.function) };
        if let Some(threshold) = self.settings.near_duplicates {
            let similar = self.near_duplicates.similar(signature, threshold);
            if let Some(similarity) = similar.into_iter().map(|(_, similarity)| similarity).max_by(f64::total_cmp) {
                let message = format!("similarity of about {similarity:.2} to an earlier function");
                return Err(parsed.reject(Reason::NearDuplicate, &message));
            }
            self.near_duplicates.add(signature);
        }
        if let Some(share) = self.settings.validation {
            match self.splits.choose(signature, *shape, share) {
                Some(is_for_validation) => parsed.function.validation = is_for_validation,
                None => {
                    let message = "both splits of --validation have functions that are similar to this one";
                    return Err(parsed.reject(Reason::NearDuplicate, message));
                }
            }
        }
        Ok(parsed.function)
    }
}

impl Iterator for Collector {
    /// Nothing comes after an error.
    type Item = Result<Item, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.settings.max_functions.is_some_and(|max| self.accepted >= max) {
            return None;
        }
        loop {
            let candidate = match self.candidates.next()? {
                Ok(candidate) => candidate,
                Err(failure) => return Some(Err(failure)),
            };
            let Some(candidate) = self.excluded.without_known(candidate) else { continue };
            let candidate = super::secrets::screened(candidate, &self.settings);
            let outcome = candidate.and_then(|parsed| self.without_duplicates(*parsed));
            let outcome = limited(outcome.map_err(|rejection| super::secrets::masked(rejection, &self.settings)));
            let index = self.next_index;
            self.next_index += 1;
            self.accepted += u64::from(outcome.is_ok());
            return Some(Ok(Item { index, outcome }));
        }
    }
}
