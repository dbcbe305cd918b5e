//! Checks the functions that a model has derived or mended, in the same way as collected functions.
//!
//! worker-exec passes [`function_in`] to the crate `review` as a value, so that `review` does not depend on this crate.

use std::path::PathBuf;

use records::{Function, RawCode, Rejection, reason::Reason};
use remote::hub::Commits;
use runtime::{error::Failure, manifest::Identity};
use serde::Deserialize;

use super::{
    Benchmarks, CollectSettings, Index, InputIdentity,
    numbering::{
        index::Kind,
        near_duplicates::{self, MinHashIndex, highest_similarity},
    },
    parsing::{
        candidates::candidates_of,
        parsed::{Problem, reject_if_secret, short},
    },
    reading::{entry::LocatedCode, location::SourceLocation},
    surroundings::secrets::{self, KnownSecrets},
};

/// Collects the function `name` from a program that a model has written.
///
/// # Errors
/// The reason why a collector would reject the function, and a sentence that explains it.
pub fn function_in(program: &str, name: &str, imports: &[String]) -> Result<Function, (Reason, String)> {
    let settings = CollectSettings { imports: imports.to_vec(), ..CollectSettings::default() };
    let raw = RawCode { content: program.to_owned(), ..RawCode::default() };
    let code = LocatedCode { location: SourceLocation::of_file("answer"), code: Ok(raw), repository: None };
    let secrets = secrets::values_in(program, &settings);
    let candidates = candidates_of(code, &secrets, &Benchmarks::default(), &settings)
        .map_err(|failure| (Reason::Unreadable, failure.to_string()))?;

    let mut reason = Reason::NoFunction;
    let mut sentence = "no function".to_owned();
    for candidate in candidates {
        match reject_if_secret(candidate, &settings) {
            Ok(parsed) if parsed.function.name == name => return Ok(Function { calls: Vec::new(), ..parsed.function }),
            // A rejected helper does no harm. The first rejection is reported, unless a later one is the rejection of
            // the function `name` itself.
            Err(rejection) if reason == Reason::NoFunction || rejection.record["name"] == name => {
                let masked = KnownSecrets::of_file(&secrets).mask(rejection, &settings);
                reason = masked.reason;
                sentence = sentence_in(&masked.detail).to_owned();
            }
            _ => {}
        }
    }
    Err((reason, sentence))
}

/// Returns the detail of a rejection without the position at its start, and without the hint at a flag at its end.
fn sentence_in(detail: &str) -> &str {
    let after_position = detail.split_once(": ").map_or(detail, |(_, rest)| rest);
    after_position.split(Rejection::FLAG_HINT).next().unwrap_or_default()
}

/// Returns a hash that is equal for programs that a collector takes for duplicates. Returns `None` if the run keeps
/// duplicates.
pub fn duplicate_key(program: &str, run: &Identity) -> Option<u64> {
    let without_screens = Vec::deserialize(run.settings().get("without_screens")?).ok()?;
    let settings = CollectSettings { without_screens, ..CollectSettings::default() };
    if !settings.is_enabled(Reason::Duplicate) {
        return None;
    }

    let function = extraction::CanonicalFunction::of_program(program)?;
    Some(short(function.duplicate_key()))
}

/// Compares derived functions with the benchmarks, and with the derived functions of earlier items.
pub struct Comparer {
    settings: CollectSettings,
    benchmarks: Benchmarks,
    index: Index,
    near_duplicates: MinHashIndex,
}

impl Comparer {
    /// Makes a comparer with the settings of this run.
    ///
    /// # Errors
    /// A benchmark cannot be read.
    pub fn new(run: &Identity) -> Result<Self, Failure> {
        #[derive(Deserialize)]
        struct Stored {
            near_duplicates: Option<f64>,
            without_screens: Vec<String>,
            #[serde(default)]
            commits: Commits,
        }

        let Stored { near_duplicates, without_screens, commits } = run.read_as()?;
        let benchmarks = Benchmarks::read(&benchmark_files_of(run), &commits)?;
        let index = Index::default();
        let settings = CollectSettings { near_duplicates, without_screens, ..CollectSettings::default() };
        Ok(Self { settings, benchmarks, near_duplicates: MinHashIndex::new(index.clone()), index })
    }

    /// Says why the program of an item is rejected, or else remembers the program.
    ///
    /// `is_accepted` says that the program has passed all other checks. If it has not, it is only compared with the
    /// benchmarks. The caller must pass the items in order, but is allowed to pass an item again.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn objection(
        &mut self,
        item: u64,
        program: &str,
        is_accepted: bool,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        let read = |module: &python::Module| {
            (extraction::similarity_hashes_of_all(module), extraction::canonical_functions(module))
        };
        // A program that does not parse cannot be compared, so there is no objection.
        let Ok((hashes, functions)) = python::with_module(program, read) else {
            return Ok(None);
        };
        // The main function is the last one. For a program without functions, the hash of its structure is used.
        let fingerprint = functions.last().map_or(hashes.structure, extraction::CanonicalFunction::fingerprint);

        if let Some(overlap) = self.benchmarks.overlap(&hashes, || functions) {
            return Ok(Some((Reason::Contaminated, overlap.detail)));
        }
        if !is_accepted {
            return Ok(None);
        }

        if self.settings.is_enabled(Reason::Duplicate) {
            let earlier_copy = self.index.find_or_add(Kind::Fingerprint, short(fingerprint), item)?;
            if earlier_copy.is_some() {
                return Ok(Some((Reason::Duplicate, "an earlier derived function differs only in its names".into())));
            }
        }
        self.check_near_duplicates(item, &hashes.code_words)
    }

    /// With `--near-duplicates`, rejects a program that is too similar to an earlier one, or else remembers it.
    fn check_near_duplicates(&mut self, item: u64, code_words: &[u64]) -> anyhow::Result<Option<Problem>> {
        let Some(limit) = self.settings.near_duplicates else { return Ok(None) };

        let signature = near_duplicates::signature(code_words);
        let bands = self.near_duplicates.bands(&signature)?;
        let neighbours = self.near_duplicates.neighbours(&signature, &bands, item)?;
        if let Some(similarity) = highest_similarity(&neighbours)
            && similarity >= limit
        {
            let message = format!("similarity of about {similarity:.2} to an earlier derived function");
            return Ok(Some((Reason::NearDuplicate, message)));
        }

        self.near_duplicates.add(&signature, bands, item, None);
        Ok(None)
    }
}

/// Returns the arguments of a run's `--decontaminate`.
fn benchmark_files_of(run: &Identity) -> Vec<PathBuf> {
    let stored = run.settings().get("decontaminate").and_then(|value| InputIdentity::deserialize(value).ok());
    stored.into_iter().flat_map(|identity| identity.arguments).map(PathBuf::from).collect()
}
