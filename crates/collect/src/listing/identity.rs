//! Computes what collecting adds to the identity of a run.
//!
//! A run can only be resumed with the same identity.

use std::{fs, path::PathBuf};

use remote::hub::Commits;
use runtime::{error::Failure, format::ITEM_RULES};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{arguments, input::FileVersion};
use crate::{
    CollectSettings, Digests, Input, Inputs, numbering::excluded::shard_files_of, parsing::benchmark_tables::tables_of,
};

/// The version of the rules by which raw code becomes items. A new run stores it under [`ITEM_RULES`], and keeps it.
///
/// Raise it if an input gives other items than before, because the parts of a run rely on the numbers of items.
pub const CURRENT_RULES: u64 = 7;

/// What an identity hashes of one file. The label is its name, with further texts that must not change, such as an ETag
/// or a hash of its bytes.
pub(crate) type LabelAndVersion = (String, FileVersion);

/// Identifies the input files of a run, which can only resume with the same ones.
///
/// A run compares the bytes of local files. Other commands compare names, sizes and modification times.
/// Objects in a store have an ETag instead.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputIdentity {
    /// The command's arguments. Those of a run's input lack the start of absolute paths.
    pub arguments: Vec<String>,
    /// Number of files.
    pub files: u64,
    /// Total size of the files.
    pub bytes: u64,
    /// Latest modification time of a local file, in seconds since 1970. 0 if the bytes are compared.
    pub modified_unix_s: i64,
    /// BLAKE3 hash of the names, sizes, bytes or times, licences and ETags of all files, in hexadecimal.
    pub hash: String,
}

impl InputIdentity {
    /// Returns the identity of the `inputs` that [`Input::discover`] found for `arguments`, and the digests from which it
    /// was computed.
    ///
    /// # Errors
    /// [`Failure::Usage`] for stdin, which cannot be read again.
    pub fn of(arguments: &[PathBuf], inputs: &Inputs, settings: &CollectSettings) -> Result<(Self, Digests), Failure> {
        if inputs.iter().any(|input| input.is_stdin()) {
            let message =
                "stdin cannot be read a second time, so the run could not be resumed: give the input as a file";
            return Err(Failure::Usage(message.into()));
        }

        let digests = Digests::of(inputs, settings.threads())?;
        Ok((Self::of_versions(&arguments::public(arguments), versions_of(&digests)), digests))
    }

    /// Returns the identity of local files, by their paths, sizes and modification times.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if a file does not exist.
    pub fn of_files(files: &[PathBuf]) -> Result<Self, Failure> {
        let mut versions = Vec::new();
        for file in files {
            let unavailable = |error| Failure::Unavailable(format!("{}: {error}", file.display()));
            let metadata = fs::metadata(file).map_err(unavailable)?;
            versions.push((file.display().to_string(), FileVersion::of(&metadata)));
        }
        Ok(Self::of_versions(files, versions.into_iter()))
    }

    /// Returns the identity of the tables that `--decontaminate` names, without reading them.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if a file does not exist.
    pub fn of_benchmarks(arguments: &[PathBuf], commits: &Commits) -> Result<Self, Failure> {
        Ok(Self::of_unread_tables(arguments, &tables_of(arguments, commits)?))
    }

    pub(crate) fn of_unread_tables(arguments: &[PathBuf], tables: &[Input]) -> Self {
        let label_and_version = |table: &Input| match &table.object {
            Some(object) => (format!("{}\0{}", object.url, object.version), FileVersion::of_size(object.size)),
            None => (table.path.display().to_string(), table.version.unwrap_or_default()),
        };
        Self::of_versions(arguments, tables.iter().map(label_and_version))
    }

    pub(crate) fn of_versions(arguments: &[PathBuf], files: impl Iterator<Item = LabelAndVersion>) -> Self {
        let mut identity = Self { arguments: as_texts(arguments), ..Self::default() };
        let mut hasher = blake3::Hasher::new();

        for (label, FileVersion { bytes, modified_s, .. }) in files {
            hasher.update(label.as_bytes()).update(&[0]).update(&bytes.to_le_bytes()).update(&modified_s.to_le_bytes());
            identity.files += 1;
            identity.bytes += bytes;
            identity.modified_unix_s = identity.modified_unix_s.max(modified_s);
        }
        Self { hash: hasher.finalize().to_hex().to_string(), ..identity }
    }
}

impl CollectSettings {
    /// Returns the settings that influence the output, together with the identity of the files given in these settings.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if such a file cannot be read.
    pub fn identity(&self) -> Result<Value, Failure> {
        let mut identity = json!(self);
        identity[ITEM_RULES] = json!(CURRENT_RULES);
        if !self.decontaminate.is_empty() {
            identity["decontaminate"] = json!(self.benchmark_identity()?);
        }
        if !self.exclude.is_empty() {
            identity["exclude"] = json!(self.excluded_identity()?);
        }
        Ok(identity)
    }

    /// Returns the identity of the tables that `--decontaminate` names.
    fn benchmark_identity(&self) -> Result<InputIdentity, Failure> {
        let tables = tables_of(&self.decontaminate, &self.commits)?;
        let digests = Digests::of(&Inputs::from_iter(tables), self.threads())?;
        Ok(InputIdentity::of_versions(&self.decontaminate, versions_of(&digests)))
    }

    /// Returns the identity of the tables that `--exclude` names.
    fn excluded_identity(&self) -> Result<InputIdentity, Failure> {
        let mut hashed_tables = Vec::new();
        let mut sizes_of_rejections = Vec::new();
        for folder in self.excluded_paths() {
            for table in shard_files_of(folder)? {
                let metadata = fs::metadata(&table)?;
                // Tables of rejections are large, and nothing else needs to read them. So only their sizes count.
                let has_rejections = table.parent().is_some_and(|parent| parent.ends_with("rejected"));
                if has_rejections {
                    sizes_of_rejections.push((String::new(), FileVersion::of_size(metadata.len())));
                } else {
                    hashed_tables.push(Input::local(table, String::new(), Some(&metadata)));
                }
            }
        }

        let digests = Digests::of(&Inputs::from_iter(hashed_tables), self.threads())?;
        Ok(InputIdentity::of_versions(&self.exclude, versions_of(&digests).chain(sizes_of_rejections)))
    }
}

/// Labels each file with the hash of its bytes. Its modification time does not count then.
pub(crate) fn versions_of(digests: &Digests) -> impl Iterator<Item = LabelAndVersion> {
    digests.iter().map(|file| (format!("{}\0{}", file.name, file.hash), FileVersion::of_size(file.bytes)))
}

fn as_texts(paths: &[PathBuf]) -> Vec<String> {
    paths.iter().map(|path| path.display().to_string()).collect()
}
