//! Gives derived and mended functions the checks of collected ones.
//!
//! worker-exec hands this check to the review's machine, so the crate `review` does not depend on this one.

use std::path::PathBuf;

use records::{Function, RawCode, Rejection, reason::Reason};
use remote::hub::Commits;
use runtime::{error::Failure, manifest::Identity};
use serde::Deserialize;

use super::{
    Benchmarks, CollectSettings, Index, InputIdentity,
    candidates::candidates_of,
    entry::LocatedCode,
    index::Kind,
    location::SourceLocation,
    near_duplicates::{self, MinHashIndex},
    parsed::{short, without_secret},
    secrets::{self, KnownSecrets},
};

/// The function `name` of a program that a model has written.
///
/// # Errors
/// The reason why a collector would reject it, and a sentence.
pub fn function_in(program: &str, name: &str, imports: &[String]) -> Result<Function, (Reason, String)> {
    let settings = CollectSettings { imports: imports.to_vec(), ..CollectSettings::default() };
    let raw = RawCode { content: program.to_owned(), ..RawCode::default() };
    let code = LocatedCode { location: SourceLocation::of_file("answer"), code: Ok(raw), repository: None };
    let of_file = secrets::values_in(program, &settings);
    let candidates = candidates_of(code, &of_file, &Benchmarks::default(), &settings);
    let mut problem = (Reason::NoFunction, "no function".to_owned());
    for candidate in candidates.map_err(|failure| (Reason::Unreadable, failure.to_string()))? {
        match without_secret(candidate, &settings) {
            Ok(parsed) if parsed.function.name == name => return Ok(Function { calls: Vec::new(), ..parsed.function }),
            // A helper need not make a sample itself, but the fault of the function itself counts most.
            Err(rejection) if problem.0 == Reason::NoFunction || rejection.record["name"] == name => {
                let Rejection { reason, detail, .. } = *KnownSecrets::of_file(&of_file).mask(rejection, &settings);
                let sentence = detail.split_once(": ").map_or(&*detail, |(_, sentence)| sentence);
                problem = (reason, sentence.split(Rejection::FLAG_HINT).next().unwrap_or_default().to_owned());
            }
            _ => {}
        }
    }
    Err(problem)
}

/// Equal for programs that a collector takes for duplicates. `None` if the run keeps those.
pub fn duplicate_key(program: &str, run: &Identity) -> Option<u64> {
    let without_screens = Vec::deserialize(run.settings().get("without_screens")?).ok()?;
    let settings = CollectSettings { without_screens, ..CollectSettings::default() };
    let function = python::CanonicalFunction::of_program(program).filter(|_| settings.is_enabled(Reason::Duplicate))?;
    Some(short(function.duplicate_key()))
}

/// Compares derived functions with the benchmarks, and with those of earlier items.
pub struct Comparer {
    settings: CollectSettings,
    benchmarks: Benchmarks,
    index: Index,
    near_duplicates: MinHashIndex,
}

impl Comparer {
    /// Compares as the settings of this run say.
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
        let files = run.settings().get("decontaminate").and_then(|files| InputIdentity::deserialize(files).ok());
        let files: Vec<PathBuf> = files.into_iter().flat_map(|it| it.arguments).map(Into::into).collect();
        let (benchmarks, index) = (Benchmarks::read(&files, &commits)?, Index::default());
        let settings = CollectSettings { near_duplicates, without_screens, ..CollectSettings::default() };
        Ok(Self { settings, benchmarks, near_duplicates: MinHashIndex::new(index.clone()), index })
    }

    /// Says why the program of an item is rejected, or else remembers it. One that is not `is_accepted` otherwise is only
    /// compared with the benchmarks. Items must come in order, but may come again.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn objection(
        &mut self,
        item: u64,
        program: &str,
        is_accepted: bool,
    ) -> anyhow::Result<Option<(Reason, String)>> {
        let read = |module: &python::Module| (module.similarity_hashes_of_all(), module.canonical_functions());
        let Ok((hashes, functions)) = python::with_module(program, read) else {
            return Ok(None);
        };
        let fingerprint = functions.last().map_or(hashes.structure, python::CanonicalFunction::fingerprint);
        if let Some(overlap) = self.benchmarks.overlap(&hashes, || functions) {
            return Ok(Some((Reason::Contaminated, overlap.detail)));
        }
        if !is_accepted {
            return Ok(None);
        }
        if self.settings.is_enabled(Reason::Duplicate)
            && self.index.claim(Kind::Fingerprint, short(fingerprint), item)?.is_some()
        {
            return Ok(Some((Reason::Duplicate, "an earlier derived function differs only in its names".into())));
        }
        let Some(limit) = self.settings.near_duplicates else { return Ok(None) };
        let signature = near_duplicates::signature(&hashes.code_words);
        let bands = self.near_duplicates.bands(&signature)?;
        let similarities =
            self.near_duplicates.neighbours(&signature, &bands, item)?.into_iter().map(|it| it.similarity);
        if let Some(similarity) = similarities.max_by(f64::total_cmp).filter(|it| *it >= limit) {
            let message = format!("similarity of about {similarity:.2} to an earlier derived function");
            return Ok(Some((Reason::NearDuplicate, message)));
        }
        self.near_duplicates.add(&signature, bands, item, None);
        Ok(None)
    }
}
