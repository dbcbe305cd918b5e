//! Describes and opens one input file: a local file, an object in a store, or stdin.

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

use crate::{CollectSettings, origin::Origin};

/// Time between attempts to open a file while there is no free file descriptor.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The endings of compressed files.
const COMPRESSION_ENDINGS: [&str; 6] = [".gz", ".gzip", ".zst", ".zstd", ".bz2", ".xz"];

/// This many bytes at the start of a file show whether it is a pointer of Git LFS.
const LFS_START_BYTES: u64 = 100;

/// One input file.
#[derive(Clone, Debug)]
pub struct Input {
    /// Its path or URL, or `-` for stdin.
    pub path: PathBuf,
    /// The name that it has in ids, relative to the command's argument.
    pub name: String,
    pub(crate) kind: InputKind,
    /// The object, if the file is in a store.
    pub(crate) object: Option<Object>,
    /// The version that a local file had when it was listed. `None` if its metadata could not be read.
    pub(crate) version: Option<FileVersion>,
    /// The repository and the licence of a source file's folder. `None` for other local files.
    pub(crate) origin: Option<Arc<Origin>>,
}

/// What a file holds, judging by its name. The format of a table is recognised later, from its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InputKind {
    Python,
    Notebook,
    /// A table of a corpus: JSON Lines, Parquet, Arrow, or compressed JSON or CSV.
    Rows,
    /// JSON or CSV that is not compressed. It may be a corpus, or anything else.
    Data,
    /// Text for `--derive`, with one subject in each line.
    Subjects,
    Other,
}

/// Size and modification time, which show whether a file has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FileVersion {
    pub bytes: u64,
    /// The whole seconds of the modification time, since 1970.
    pub modified_s: i64,
    /// The nanoseconds within that second.
    pub modified_ns: i64,
}

impl FileVersion {
    pub fn of(metadata: &Metadata) -> Self {
        Self { bytes: metadata.len(), modified_s: metadata.mtime(), modified_ns: metadata.mtime_nsec() }
    }

    /// A version without a modification time.
    pub fn of_size(bytes: u64) -> Self {
        Self { bytes, ..Self::default() }
    }
}

impl InputKind {
    pub fn of_name(name: &str) -> Self {
        let name = name.to_ascii_lowercase();
        let without_compression = COMPRESSION_ENDINGS.iter().find_map(|ending| name.strip_suffix(ending));
        let is_compressed = without_compression.is_some();
        let (_, extension) = without_compression.unwrap_or(&name).rsplit_once('.').unwrap_or_default();

        match extension {
            "py" | "pyw" if !is_compressed => Self::Python,
            "ipynb" if !is_compressed => Self::Notebook,
            "jsonl" | "ndjson" | "parquet" | "arrow" | "feather" => Self::Rows,
            "json" | "csv" | "tsv" if is_compressed => Self::Rows,
            "json" | "csv" | "tsv" => Self::Data,
            _ => Self::Other,
        }
    }

    /// Whether this is a source file: a Python file or a notebook, which is read as one module.
    pub fn is_source(self) -> bool {
        matches!(self, Self::Python | Self::Notebook)
    }
}

impl Input {
    /// A table on stdin.
    pub(crate) fn stdin() -> Self {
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
    pub(crate) fn local(path: PathBuf, name: String, metadata: Option<&Metadata>) -> Self {
        Self {
            path,
            kind: InputKind::of_name(&name),
            name,
            object: None,
            version: metadata.map(FileVersion::of),
            origin: None,
        }
    }

    /// Its name without the folders.
    pub(crate) fn file_name(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or_default()
    }

    /// Its path or URL for messages, without redundant parts such as `./`.
    pub(crate) fn display_path(&self) -> String {
        match &self.object {
            Some(object) => object.url.clone(),
            None => self.path.components().collect::<PathBuf>().display().to_string(),
        }
    }

    /// Its size, or 0 if that is not known.
    pub(crate) fn size_bytes(&self) -> u64 {
        match &self.object {
            Some(object) => object.size,
            None => self.version.map_or(0, |version| version.bytes),
        }
    }

    /// Whether it is on the Hugging Face Hub.
    pub(crate) fn is_on_hub(&self) -> bool {
        self.object.as_ref().is_some_and(Object::is_on_hub)
    }

    pub(crate) fn is_stdin(&self) -> bool {
        self.path == Path::new("-")
    }

    /// Whether the file is only the pointer that Git LFS leaves in place of content which it has not downloaded.
    pub(crate) fn is_lfs_pointer(&self) -> bool {
        let mut start = Vec::new();
        let read_result = self.open().and_then(|file| file.take(LFS_START_BYTES).read_to_end(&mut start));
        read_result.is_ok() && tables::is_lfs_pointer(&start)
    }

    /// Opens the file to read its bytes.
    pub(crate) fn open(&self) -> io::Result<Box<dyn Read + Send>> {
        Ok(match &self.object {
            Some(object) => Box::new(object.open()),
            None if self.is_stdin() => Box::new(io::stdin()),
            None => Box::new(open_file(&self.path)?),
        })
    }

    /// Opens the file to read its rows.
    pub(crate) fn open_table(&self, settings: &CollectSettings) -> io::Result<tables::Table> {
        let options = tables::Options { constants: tables::partitions(&self.path), ..settings.table_options() };
        match &self.object {
            Some(object) => object.open_table(&options),
            None if self.is_stdin() => tables::open_stream(Box::new(io::stdin()), &options),
            None => tables::open(open_file(&self.path)?, &options),
        }
    }

    /// Returns the failure that ends the run if the file cannot be read.
    pub(crate) fn unavailable(&self, error: &dyn Display) -> Failure {
        Failure::Unavailable(format!("input {}: {error}", self.path.display()))
    }

    /// Checks that what was read so far is the content that the file had when it was listed.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if the object's store has failed, or if a local file has changed.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        if let Some(message) = self.object.as_ref().and_then(Object::failure) {
            return Err(self.unavailable(&message));
        }

        if let Some(listed_version) = self.version {
            let is_unchanged = fs::metadata(&self.path).is_ok_and(|now| FileVersion::of(&now) == listed_version);
            if !is_unchanged {
                return Err(self.unavailable(&"it changed after the run started"));
            }
        }
        Ok(())
    }
}

/// Returns a path as text, with `/` as separator.
pub(crate) fn path_as_text(path: &Path) -> String {
    let components: Vec<_> = path.components().map(|component| component.as_os_str().to_string_lossy()).collect();
    // The root of an absolute path is a `/` itself, so joining doubles it.
    components.join("/").replace("//", "/")
}

/// Opens a local file. Waits if there is no free file descriptor.
fn open_file(path: &Path) -> io::Result<File> {
    let mut has_warned = false;
    loop {
        match File::open(path) {
            Err(error) if is_out_of_descriptors(&error) => {
                if !has_warned {
                    tracing::warn!(%error, "waiting to open an input file; `ulimit -n` sets how many may be open");
                    has_warned = true;
                }
                thread::sleep(RETRY_INTERVAL);
            }
            opened => return opened,
        }
    }
}

fn is_out_of_descriptors(error: &io::Error) -> bool {
    error.raw_os_error().is_some_and(|code| code == Errno::EMFILE as i32 || code == Errno::ENFILE as i32)
}
