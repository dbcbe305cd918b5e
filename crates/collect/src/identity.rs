use std::{
    fs,
    path::{Path, PathBuf},
};

use remote::hub::Commits;
use runtime::{error::Failure, format::ITEM_RULES, manifest::Identity};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{CollectSettings, Input, benchmarks::tables_of, excluded_ids::parts_of, input::FileVersion};

/// Identifies the input files of a run, which can only resume with the same ones.
///
/// Files are not read, but compared by names, sizes and modification time. Copies with `cp -a` or `rsync -a` keep
/// these. Objects in a store have an ETag instead of a time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputIdentity {
    /// The command's arguments.
    pub arguments: Vec<String>,
    /// Number of files.
    pub files: u64,
    /// Total size of the files.
    pub bytes: u64,
    /// Latest modification time of a local file, in seconds since 1970. Many copies lose smaller units.
    pub modified_unix_s: i64,
    /// BLAKE3 hash of the names, sizes, times, licences and ETags of all files, in hexadecimal.
    pub hash: String,
}

impl InputIdentity {
    /// The identity of `inputs`, which [`Input::discover`] found for `arguments`.
    ///
    /// # Errors
    /// [`Failure::Usage`] for stdin, which cannot be read again.
    pub fn of(arguments: &[PathBuf], inputs: &[Input]) -> Result<Self, Failure> {
        if inputs.iter().any(Input::is_stdin) {
            let message =
                "stdin cannot be read a second time, so the run could not be resumed: give the input as a file";
            return Err(Failure::Usage(message.into()));
        }
        let name_and_version = |input: &Input| match &input.object {
            Some(object) => {
                let version = FileVersion { bytes: object.size, ..FileVersion::default() };
                (format!("{}\0{}", input.name, object.version), version)
            }
            None => {
                // A later commit is as true of unchanged files, so only the licence counts.
                let license = input.origin.as_ref().and_then(|origin| origin.license.as_ref());
                let name = license.map_or_else(|| input.name.clone(), |license| format!("{}\0{license}", input.name));
                (name, input.version.unwrap_or_default())
            }
        };
        Ok(Self::of_versions(arguments, inputs.iter().map(name_and_version)))
    }

    /// The identity of other files, such as benchmarks.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if a file does not exist.
    pub fn of_files(files: &[PathBuf]) -> Result<Self, Failure> {
        let version = |file: &PathBuf| {
            let metadata = fs::metadata(file);
            let metadata = metadata.map_err(|error| Failure::Unavailable(format!("{}: {error}", file.display())))?;
            Ok((file.display().to_string(), FileVersion::of(&metadata)))
        };
        let versions: Vec<_> = files.iter().map(version).collect::<Result<_, Failure>>()?;
        Ok(Self::of_versions(files, versions.into_iter()))
    }

    /// The identity of what `--decontaminate` names.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if a file does not exist.
    pub fn of_benchmarks(arguments: &[PathBuf], commits: &Commits) -> Result<Self, Failure> {
        Self::of_tables(arguments, commits, true)
    }

    fn of_tables(arguments: &[PathBuf], commits: &Commits, has_subfolders: bool) -> Result<Self, Failure> {
        let version = |table: &Input| match &table.object {
            Some(object) => (
                format!("{}\0{}", object.url, object.version),
                FileVersion { bytes: object.size, ..FileVersion::default() },
            ),
            None => (table.path.display().to_string(), table.version.unwrap_or_default()),
        };
        Ok(Self::of_versions(arguments, tables_of(arguments, commits, has_subfolders)?.iter().map(version)))
    }

    /// The identity of earlier outputs.
    ///
    /// # Errors
    /// A folder cannot be read.
    pub fn of_outputs(folders: &[PathBuf]) -> Result<Self, Failure> {
        let mut files = Vec::new();
        for folder in folders {
            files.extend(parts_of(folder)?);
        }
        Ok(Self { arguments: as_texts(folders), ..Self::of_files(&files)? })
    }

    fn of_versions(arguments: &[PathBuf], files: impl Iterator<Item = (String, FileVersion)>) -> Self {
        let mut identity = Self { arguments: as_texts(arguments), ..Self::default() };
        let mut hasher = blake3::Hasher::new();
        for (name, FileVersion { bytes, modified: (seconds, _) }) in files {
            hasher.update(name.as_bytes()).update(&[0]).update(&bytes.to_le_bytes()).update(&seconds.to_le_bytes());
            identity.files += 1;
            identity.bytes += bytes;
            identity.modified_unix_s = identity.modified_unix_s.max(seconds);
        }
        Self { hash: hasher.finalize().to_hex().to_string(), ..identity }
    }
}

impl CollectSettings {
    /// The settings that influence the output, with the identity of the files that they name.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if such a file cannot be read.
    pub fn identity(&self) -> Result<Value, Failure> {
        let mut identity = json!(self);
        if let Value::Object(table) = &mut identity {
            if !self.has_older_items {
                table.insert(ITEM_RULES.into(), json!(2));
            }
            if !self.decontaminate.is_empty() {
                table.insert(
                    "decontaminate".into(),
                    json!(InputIdentity::of_benchmarks(&self.decontaminate, &self.commits)?),
                );
            }
            if !self.exclude.is_empty() {
                table.insert("exclude".into(), json!(InputIdentity::of_outputs(&self.exclude)?));
            }
        }
        Ok(identity)
    }

    /// Like [`Self::identity`], but keeps the `saved` identity of the benchmarks if only matched folders are new. Up to
    /// 0.4.0, a URL pattern in `--decontaminate` left out the folders that it matched. Such a run can still resume, and
    /// its remaining functions are also checked against the tables in these folders.
    ///
    /// # Errors
    /// As [`Self::identity`].
    pub fn identity_as_saved(&self, saved: Option<&Identity>) -> Result<Value, Failure> {
        let mut identity = self.identity()?;
        if let Some(saved) = saved.and_then(|saved| saved.settings().get("decontaminate"))
            && *saved != identity["decontaminate"]
            && InputIdentity::of_tables(&self.decontaminate, &self.commits, false).is_ok_and(|it| json!(it) == *saved)
        {
            tracing::warn!(
                "--decontaminate now also matches folders; finished functions were not checked against their tables"
            );
            identity["decontaminate"] = saved.clone();
        }
        Ok(identity)
    }
}

fn as_texts(paths: &[PathBuf]) -> Vec<String> {
    paths.iter().map(|path: &PathBuf| Path::display(path).to_string()).collect()
}
