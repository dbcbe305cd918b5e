use std::{
    fs,
    path::{Path, PathBuf},
};

use remote::hub::Commits;
use runtime::{error::Failure, format::ITEM_RULES, manifest::Identity};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    CollectSettings, Digests, Input, Inputs, benchmarks::tables_of, digests::FileDigest, excluded::parts_of,
    input::FileVersion, settings::ItemRules,
};

/// Identifies the input files of a run, which can only resume with the same ones.
///
/// A run compares the bytes of local files. Runs of 0.7.0 and older, and other commands, compare names, sizes and
/// modification times. Objects in a store have an ETag instead.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputIdentity {
    /// The command's arguments.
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
    /// The identity of `inputs`, which [`Input::discover`] found for `arguments`, and the digests that it rests on.
    ///
    /// # Errors
    /// [`Failure::Usage`] for stdin, which cannot be read again.
    pub fn of(arguments: &[PathBuf], inputs: &Inputs, settings: &CollectSettings) -> Result<(Self, Digests), Failure> {
        if inputs.iter().any(|input| input.is_stdin()) {
            let message =
                "stdin cannot be read a second time, so the run could not be resumed: give the input as a file";
            return Err(Failure::Usage(message.into()));
        }
        if !settings.is_older() {
            let digests = Digests::of(inputs, settings.threads())?;
            return Ok((Self::of_digests(arguments, &digests), digests));
        }
        let name_and_version = |input: Input| match &input.object {
            Some(object) => {
                let version = FileVersion { bytes: object.size, ..FileVersion::default() };
                (format!("{}\0{}", input.name, object.version), version)
            }
            None => {
                let license = input.origin.as_ref().and_then(|origin| origin.license.as_ref());
                let name = license.map_or_else(|| input.name.clone(), |license| format!("{}\0{license}", input.name));
                (name, input.version.unwrap_or_default())
            }
        };
        Ok((Self::of_versions(arguments, inputs.iter().map(name_and_version)), Digests::default()))
    }

    fn of_digests(arguments: &[PathBuf], digests: &Digests) -> Self {
        Self::of_versions(arguments, versions_of(digests))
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
            if self.item_rules > ItemRules::V1 {
                table.insert(ITEM_RULES.into(), json!(self.item_rules as u8));
            }
            if !self.decontaminate.is_empty() {
                table.insert("decontaminate".into(), json!(self.benchmark_identity(true)?));
            }
            if !self.exclude.is_empty() {
                table.insert("exclude".into(), json!(self.excluded_identity()?));
            }
        }
        Ok(identity)
    }

    fn benchmark_identity(&self, has_subfolders: bool) -> Result<InputIdentity, Failure> {
        if self.is_older() {
            return InputIdentity::of_tables(&self.decontaminate, &self.commits, has_subfolders);
        }
        let tables = tables_of(&self.decontaminate, &self.commits, has_subfolders)?;
        Ok(InputIdentity::of_digests(&self.decontaminate, &Digests::of(&Inputs::from_iter(tables), self.threads())?))
    }

    fn excluded_identity(&self) -> Result<InputIdentity, Failure> {
        if self.is_older() {
            return InputIdentity::of_outputs(&self.exclude);
        }
        let (mut tables, mut rejections) = (Vec::new(), Vec::new());
        for folder in self.excluded_paths() {
            for part in parts_of(folder)? {
                let metadata = fs::metadata(&part)?;
                // Tables of rejections are large, and otherwise not read. So they are known by their sizes.
                if self.item_rules > ItemRules::V3 && part.parent().is_some_and(|it| it.ends_with("rejected")) {
                    rejections.push((String::new(), FileVersion { bytes: metadata.len(), ..FileVersion::default() }));
                } else {
                    tables.push(Input::local(part, String::new(), Some(&metadata)));
                }
            }
        }
        let digests = Digests::of(&Inputs::from_iter(tables), self.threads())?;
        Ok(InputIdentity::of_versions(&self.exclude, versions_of(&digests).chain(rejections)))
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
            && self.benchmark_identity(false).is_ok_and(|it| json!(it) == *saved)
        {
            tracing::warn!(
                "--decontaminate now also matches folders; finished functions were not checked against their tables"
            );
            identity["decontaminate"] = saved.clone();
        }
        Ok(identity)
    }
}

fn versions_of(digests: &Digests) -> impl Iterator<Item = (String, FileVersion)> {
    let version = |file: FileDigest| {
        (format!("{}\0{}", file.name, file.hash), FileVersion { bytes: file.bytes, ..FileVersion::default() })
    };
    digests.iter().map(version)
}

fn as_texts(paths: &[PathBuf]) -> Vec<String> {
    paths.iter().map(|path: &PathBuf| Path::display(path).to_string()).collect()
}
