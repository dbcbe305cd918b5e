use std::{
    fmt::Display,
    fs::{self, File, Metadata},
    io::{self, Read},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::Duration,
};

use nix::errno::Errno;
use remote::Object;
use runtime::error::Failure;

use super::{CollectSettings, origin::Origin};

/// Time between attempts to open a file while there is no free file descriptor.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// One input file.
#[derive(Clone, Debug)]
pub struct Input {
    /// Its path or URL, or `-` for stdin.
    pub path: PathBuf,
    /// Its name in ids, relative to the command's argument.
    pub name: String,
    pub(super) kind: InputKind,
    /// The object, if it is in a store.
    pub(super) object: Option<Object>,
    /// The version of a local file. None if it could not be read.
    pub(super) version: Option<FileVersion>,
    /// The repository and the licence of a source file's folder. `None` in a run of 0.6.0 or older.
    pub(super) origin: Option<Arc<Origin>>,
}

/// What the name of a file promises. The content decides how a table is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InputKind {
    Python,
    Notebook,
    /// A table of a corpus: JSON Lines, Parquet, Arrow, or compressed JSON or CSV.
    Rows,
    /// JSON or CSV, which may hold anything.
    Data,
    /// Text with one subject in each line.
    Subjects,
    Other,
}

/// Size and modification time, which show whether a file has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FileVersion {
    pub bytes: u64,
    /// Seconds since 1970, and nanoseconds.
    pub modified: (i64, i64),
}

impl FileVersion {
    pub fn of(metadata: &Metadata) -> Self {
        Self { bytes: metadata.len(), modified: (metadata.mtime(), metadata.mtime_nsec()) }
    }
}

impl InputKind {
    pub fn of_name(name: &str) -> Self {
        let name = name.to_ascii_lowercase();
        let packed =
            [".gz", ".gzip", ".zst", ".zstd", ".bz2", ".xz"].iter().find_map(|ending| name.strip_suffix(ending));
        match (packed.unwrap_or(&name).rsplit_once('.').unwrap_or_default().1, packed) {
            ("py" | "pyw", None) => Self::Python,
            ("ipynb", None) => Self::Notebook,
            ("jsonl" | "ndjson" | "parquet" | "arrow" | "feather", _) | ("json" | "csv" | "tsv", Some(_)) => Self::Rows,
            ("json" | "csv" | "tsv", None) => Self::Data,
            _ => Self::Other,
        }
    }

    /// Whether the file is one module, and no table.
    pub fn is_source(self) -> bool {
        matches!(self, Self::Python | Self::Notebook)
    }
}

impl Input {
    /// A table on stdin.
    pub(super) fn stdin() -> Self {
        Self {
            path: PathBuf::from("-"),
            name: "-".into(),
            kind: InputKind::Rows,
            object: None,
            version: None,
            origin: None,
        }
    }

    /// A local file. It has no `metadata` if it is a broken link.
    pub(super) fn local(path: PathBuf, name: String, metadata: Option<&Metadata>) -> Self {
        Self {
            path,
            kind: InputKind::of_name(&name),
            name,
            object: None,
            version: metadata.map(FileVersion::of),
            origin: None,
        }
    }

    pub(super) fn file_name(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or_default()
    }

    /// Whether version 0.1.0 read a file of this name.
    pub(super) fn has_legacy_name(&self) -> bool {
        let unpacked = self.name.strip_suffix(".gz").or(self.name.strip_suffix(".zst")).unwrap_or(&self.name);
        [".jsonl", ".ndjson"].iter().any(|ending| unpacked.ends_with(ending))
            || [".py", ".parquet", ".arrow"].iter().any(|ending| self.name.ends_with(ending))
    }

    pub(super) fn is_lfs_pointer(&self) -> bool {
        let mut start = Vec::new();
        self.open().and_then(|file| file.take(100).read_to_end(&mut start)).is_ok() && tables::is_lfs_pointer(&start)
    }

    pub(super) fn open_table(&self, settings: &CollectSettings) -> io::Result<tables::Table> {
        let options = tables::Options { constants: tables::partitions(&self.path), ..settings.table_options() };
        match &self.object {
            Some(object) => object.open_table(&options),
            None if self.is_stdin() => tables::open_stream(Box::new(io::stdin()), &options),
            None => tables::open(open_file(&self.path)?, &options),
        }
    }

    pub(super) fn is_on_hub(&self) -> bool {
        self.object.as_ref().is_some_and(Object::is_on_hub)
    }

    pub(super) fn is_stdin(&self) -> bool {
        self.path == Path::new("-")
    }

    /// Its path or URL for messages, without redundant parts such as `./`.
    pub(super) fn display_path(&self) -> String {
        match &self.object {
            Some(object) => object.url.clone(),
            None => self.path.components().collect::<PathBuf>().display().to_string(),
        }
    }

    /// Its size. 0 if it is not known.
    pub(super) fn size_bytes(&self) -> u64 {
        let object_bytes = self.object.as_ref().map(|object| object.size);
        object_bytes.or(self.version.map(|version| version.bytes)).unwrap_or(0)
    }

    /// Opens the file or object.
    pub(super) fn open(&self) -> io::Result<Box<dyn Read + Send>> {
        Ok(match &self.object {
            Some(object) => Box::new(object.open()),
            None if self.is_stdin() => Box::new(io::stdin()),
            None => Box::new(open_file(&self.path)?),
        })
    }

    /// The failure that ends the run if the file cannot be read.
    pub(super) fn unavailable(&self, error: &dyn Display) -> Failure {
        Failure::Unavailable(format!("input {}: {error}", self.path.display()))
    }

    /// Checks that everything could be read as it was found.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if the object's store has failed, or if a local file has changed.
    pub(super) fn check(&self) -> Result<(), Failure> {
        if let Some(message) = self.object.as_ref().and_then(Object::failure) {
            return Err(self.unavailable(&message));
        }
        match self.version {
            Some(found) if fs::metadata(&self.path).map(|now| FileVersion::of(&now)).ok() != Some(found) => {
                Err(self.unavailable(&"it changed after the run started"))
            }
            _ => Ok(()),
        }
    }
}

/// A path as text, with `/` as separator.
pub(super) fn name(path: &Path) -> String {
    path.components().map(|part| part.as_os_str().to_string_lossy()).collect::<Vec<_>>().join("/").replace("//", "/")
}

/// Opens a local file. Waits if there is no free file descriptor.
fn open_file(path: &Path) -> io::Result<File> {
    let mut is_waiting = false;
    loop {
        match File::open(path) {
            Err(error) if [Errno::EMFILE, Errno::ENFILE].map(|no| Some(no as i32)).contains(&error.raw_os_error()) => {
                if !std::mem::replace(&mut is_waiting, true) {
                    tracing::warn!(%error, "waiting to open an input file; `ulimit -n` sets how many may be open");
                }
                thread::sleep(RETRY_INTERVAL);
            }
            opened => return opened,
        }
    }
}
