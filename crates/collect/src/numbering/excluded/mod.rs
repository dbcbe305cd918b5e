//! Recognises what earlier runs have accepted or rejected (`--exclude`). Functions that have failed get another chance.
//!
//! Different corpora may use the same ids, such as `train.jsonl:1`. So the code must agree too.
//!
//! - A function that a run has worked on is also recognised after a move or a small edit. `known` has the hashes for
//!   that.
//! - What the collector has rejected is judged anew, which costs nothing. If it is rejected again, the new run leaves
//!   the rejection out (`rejections`).
//!
//! `table_hashes` reads both from the earlier output.
//!
//! The family of a function stands for the parent from which `--derive` has made it.

mod compat;
mod known;
mod rejections;
mod table_hashes;

use std::{
    collections::{HashMap, HashSet},
    path::{Path, PathBuf},
};

use anyhow::{anyhow, ensure};
use records::{Function, Rejection};
use runtime::{
    error::Failure,
    output_folder::{SampleFiles, is_written_by_us, numbered_files},
    parallel,
};

use self::{
    known::{code_of, function_digests, keys_of, program_digest, without_unique_suffix},
    rejections::RejectionSet,
    table_hashes::TableHashes,
};
use crate::{CollectSettings, parsing::parsed::Candidate, reading::unique_ids::hash};

pub use self::{known::KnownFunction, table_hashes::KnownFunctions};

/// What the runs of `--exclude` have finished.
#[derive(Default)]
pub(crate) struct Excluded {
    /// For the hash of each function's id, the digests of its code. If there are none, the id alone decides.
    digests_by_id: HashMap<u64, Vec<u64>>,
    /// The [`keys_of`] all functions.
    function_keys: HashSet<u64>,
    rejections: RejectionSet,
}

impl Excluded {
    /// Reads the output folders of earlier runs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a folder is not an output of case2code.
    pub fn read(settings: &CollectSettings) -> Result<Self, Failure> {
        let mut excluded = Self::default();

        for (argument, path) in settings.exclude.iter().zip(settings.excluded_paths()) {
            excluded
                .add_output(path)
                .map_err(|error| Failure::Usage(format!("--exclude {}: {error:#}", argument.display())))?;
        }

        excluded.rejections.sort();
        Ok(excluded)
    }

    fn add_output(&mut self, folder: &Path) -> anyhow::Result<()> {
        let tables = shard_files_of(folder)?;
        // Without `data/`, the argument may be any table or folder, so its content is checked.
        if let Some(first) = tables.first()
            && !folder.join("data").is_dir()
        {
            ensure_samples_or_rejections(first)?;
        }

        let mut rows = 0;
        let mut tables = tables.into_iter();
        let read_table = |table: PathBuf| TableHashes::read(&table);
        let add_table = |hashes: anyhow::Result<TableHashes>| {
            let hashes = hashes?;
            rows += hashes.rows;

            hashes.rejections.into_iter().for_each(|key| self.rejections.add(key));
            self.add_functions(hashes.functions);
            anyhow::Ok(())
        };
        parallel::for_each_in_order(|| tables.next(), read_table, add_table)?;

        ensure!(rows > 0, "this is not an output folder: data/ and rejected/ contain nothing");
        Ok(())
    }

    fn add_functions(&mut self, functions: Vec<KnownFunction>) {
        for KnownFunction { ids, digests, keys, has_failed } in functions {
            if has_failed {
                continue;
            }
            self.function_keys.extend(keys);
            for id in ids {
                self.digests_by_id.entry(id).or_default().extend(&digests);
            }
        }
    }

    /// Whether an earlier run has derived a function with this id from the same parent (`--derive`).
    pub fn has_derived(&self, function: &Function) -> bool {
        let Some(lineage) = &function.lineage else { return false };
        self.digests_by_id.get(&hash(&function.id)).is_some_and(|digests| digests.contains(&hash(&lineage.family)))
    }

    /// Whether the collector of an earlier run has stored this rejection, perhaps with another reason.
    pub fn has_rejection(&self, rejection: &Rejection) -> bool {
        self.rejections.has(&rejection.id, code_of(&rejection.record))
    }

    /// Whether an earlier run has finished the candidate. If an earlier run has used the candidate's id for other code,
    /// this also gives the candidate a new id.
    ///
    /// A rejected candidate may still change. So the caller asks [`Self::has_rejection`] later, when it is final.
    pub fn knows(&self, candidate: &mut Candidate) -> bool {
        if self.digests_by_id.is_empty() {
            return false;
        }

        let (id, code) = CandidateCode::with_id(candidate);
        // A parent for `--derive` is recognised by its family, and not by these keys.
        let has_known_key = || keys_of(id, &code.program).iter().any(|key| self.function_keys.contains(key));
        if code.family.is_none() && has_known_key() {
            return true;
        }

        let under_id = self.digests_by_id.get(&hash(id));
        let under_plain_id = self.digests_by_id.get(&hash(&without_unique_suffix(id)));
        if under_id.is_none() && under_plain_id.is_none() {
            return false;
        }

        let digests = code.digests();
        // If either side has no digests, the code cannot be compared, so the same id is enough.
        let is_id_decisive = under_id.is_some_and(|known| known.is_empty() || digests.is_empty());
        let has_known_digest =
            under_id.into_iter().chain(under_plain_id).flatten().any(|known| digests.contains(known));
        if is_id_decisive || has_known_digest {
            return true;
        }

        // The id belongs to other code.
        if under_id.is_some() {
            *id = format!("{id}@{:08x}", code.short_hash());
        }
        false
    }
}

/// What is compared of a candidate, apart from its id.
struct CandidateCode<'a> {
    /// The code of the function, or the code in the rejection.
    code: &'a str,
    /// The function with its context. This is empty for a rejection.
    program: String,
    /// The hash of the family, if the candidate is a parent for `--derive`.
    family: Option<u64>,
}

impl<'a> CandidateCode<'a> {
    /// Returns the id of a candidate, which the caller may change, and its code.
    fn with_id(candidate: &'a mut Candidate) -> (&'a mut String, Self) {
        match candidate {
            Ok(parsed) => {
                let function = &mut parsed.function;
                let family = function.lineage.as_ref().map(|lineage| hash(&lineage.family));
                let program = function.program();
                (&mut function.id, Self { code: &function.code, program, family })
            }
            Err(rejection) => {
                (&mut rejection.id, Self { code: code_of(&rejection.record), program: String::new(), family: None })
            }
        }
    }

    /// All digests under which an earlier run may have stored this code.
    fn digests(&self) -> Vec<u64> {
        let mut digests = function_digests(self.code);
        digests.extend(program_digest(&self.program));
        digests.extend(self.family);
        digests
    }

    /// A hash of 32 bits.
    fn short_hash(&self) -> u64 {
        hash(&[self.code, &self.program].concat()) >> 32
    }
}

/// Fails if the first row of a table is neither a sample nor a rejection.
fn ensure_samples_or_rejections(table: &Path) -> anyhow::Result<()> {
    let mut rows = tables::open_path(table, &tables::Options::new(&["prompt", "reason"]))?;
    let Some(first_row) = rows.next().transpose()? else { return Ok(()) };

    let is_ours = first_row.columns.is_ok_and(|row| row.contains_key("prompt") || row.contains_key("reason"));
    ensure!(is_ours, "this is not an output folder or a table of samples");
    Ok(())
}

/// Lists the files with the samples of a dataset, and then those with its rejections.
pub(crate) fn shard_files_of(out: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let out = &remote::local_path(out, remote::Needed::Tables)?;
    let samples = SampleFiles::find(out);
    let rejections = numbered_files(&out.join("rejected"), &["parquet", "jsonl"])?;

    let sample_files = match samples {
        Ok(samples) => samples.files,
        // A folder that somebody has put together may have only rejections.
        Err(_) if !rejections.is_empty() && !is_written_by_us(out) => Vec::new(),
        Err(failure) => return Err(anyhow!("this is not an output folder: {failure}")),
    };

    let sample_paths = sample_files.into_iter().map(|file| file.path);
    Ok(sample_paths.chain(rejections.into_iter().map(|(_, path)| path)).collect())
}
