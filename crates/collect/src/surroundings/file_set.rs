//! Finds the Python files or the notebooks of a repository by their paths, and knows the sizes of their folders.
//!
//! The input may have ten million files, so only hashes of the paths are kept.

use std::{cmp::Reverse, hash::BuildHasher as _, ops::Range, path};

use foldhash::{HashMap, quality::FixedState};

use crate::{Input, Inputs, listing::input::InputKind};

/// When the size of a folder is computed, each file counts as at least this many bytes.
const MIN_FILE_BYTES: u64 = 4 << 10;

const ALL_POSITIONS: Range<u32> = 0..u32::MAX;

/// Stored as bytes, because a `u64` would add padding to each [`PathEntry`].
type PathHash = [u8; 8];

/// Where the files of a set are stored. The position of a file is its index in this list.
#[derive(Debug)]
pub(crate) enum FileStorage {
    /// The inputs that are of this kind.
    Inputs(Inputs, InputKind),
    /// Rows of a table, each of which holds a file.
    Rows(Vec<FileInRow>),
}

/// The file that a row of a table holds.
#[derive(Debug)]
pub(crate) struct FileInRow {
    pub path: String,
    pub source: String,
}

/// Files that can be found by their paths.
#[derive(Debug)]
pub(crate) struct FileSet {
    pub storage: FileStorage,
    /// Sorted by hash.
    paths: Vec<PathEntry>,
    /// Every folder above a file, by the hash of its path.
    folders: HashMap<PathHash, FolderExtent>,
}

#[derive(Debug)]
struct PathEntry {
    hash: PathHash,
    position: u32,
}

/// The files in a folder and below it.
#[derive(Debug)]
struct FolderExtent {
    bytes: u64,
    /// This range has all of the folder's files, and may have others too.
    positions: Range<u32>,
}

struct StoredFile {
    position: u32,
    path: String,
    bytes: u64,
}

impl FileSet {
    /// Indexes the files. If several have the same path, the last one counts.
    pub fn new(storage: FileStorage) -> Self {
        let entry_of = |file: StoredFile| PathEntry { hash: hash(&file.path), position: file.position };
        let mut paths = Vec::from_iter(storage.files_at(ALL_POSITIONS).map(entry_of));
        let file_count = paths.len();
        paths.sort_unstable_by_key(|entry| (entry.hash, Reverse(entry.position)));
        paths.dedup_by_key(|entry| entry.hash);
        let has_repeated_paths = paths.len() < file_count;

        let mut set = Self { storage, paths, folders: HashMap::default() };
        set.folders = set.measure_folders(has_repeated_paths);
        set
    }

    fn measure_folders(&self, has_repeated_paths: bool) -> HashMap<PathHash, FolderExtent> {
        let mut folders = HashMap::default();
        for StoredFile { position, path, bytes } in self.storage.files_at(ALL_POSITIONS) {
            let is_replaced_by_later_file = has_repeated_paths && self.position(&path) != Some(position as usize);
            if is_replaced_by_later_file {
                continue;
            }

            for folder in folders_of(&path) {
                let empty = FolderExtent { bytes: 0, positions: position..position };
                let extent = folders.entry(hash(folder)).or_insert(empty);
                extent.bytes += bytes.max(MIN_FILE_BYTES);
                extent.positions.end = position + 1;
            }
        }
        folders
    }

    /// Returns the position of the file with this path.
    pub fn position(&self, path: &str) -> Option<usize> {
        let index = self.paths.binary_search_by_key(&hash(path), |entry| entry.hash).ok()?;
        Some(self.paths[index].position as usize)
    }

    pub fn contains(&self, path: &str) -> bool {
        self.position(path).is_some()
    }

    /// Returns the size of the files in a folder and below it, or 0 if there are none. `folder` ends in `/`, or is empty.
    pub fn folder_bytes(&self, folder: &str) -> u64 {
        self.folders.get(&hash(folder)).map_or(0, |extent| extent.bytes)
    }

    /// Returns the sorted paths of the files in a folder and below it.
    pub fn paths_below(&self, folder: &str) -> Vec<String> {
        let positions = self.folders.get(&hash(folder)).map_or(0..0, |extent| extent.positions.clone());
        let paths_in_range = self.storage.files_at(positions).map(|file| file.path);

        let mut paths = Vec::from_iter(paths_in_range.filter(|path| path.starts_with(folder)));
        paths.sort_unstable();
        paths.dedup();
        paths
    }
}

impl FileStorage {
    pub fn empty() -> Self {
        Self::Rows(Vec::new())
    }

    fn files_at(&self, positions: Range<u32>) -> Box<dyn Iterator<Item = StoredFile> + '_> {
        let first = positions.start as usize;
        match self {
            Self::Inputs(inputs, kind) => {
                let inputs_of_kind = positions.zip(inputs.iter_from(first)).filter(|(_, input)| input.kind == *kind);
                Box::new(inputs_of_kind.map(|(position, input)| StoredFile {
                    position,
                    path: path_of(&input),
                    bytes: input.size_bytes(),
                }))
            }
            Self::Rows(rows) => Box::new(positions.zip(&rows[first..]).map(|(position, row)| StoredFile {
                position,
                path: row.path.clone(),
                bytes: row.source.len() as u64,
            })),
        }
    }
}

fn hash(path: &str) -> PathHash {
    FixedState::default().hash_one(path).to_le_bytes()
}

/// Lists the folders above a file, the nearest first. For `a/b/c.py`, they are `a/b/`, `a/` and the empty path.
pub(crate) fn folders_of(path: &str) -> impl Iterator<Item = &str> {
    path.rmatch_indices('/').map(|(slash, _)| &path[..=slash]).chain([""])
}

/// Like [`folders_of`], but ends at the root of the file's repository. `depth` is the number of levels from the file's
/// own folder up to that root, if this is known.
pub(crate) fn folders_in_repository(path: &str, depth: Option<usize>) -> impl Iterator<Item = &str> {
    folders_of(path).take(depth.map_or(usize::MAX, |depth| depth + 1))
}

/// Returns the absolute path or the URL of an input.
pub(crate) fn path_of(input: &Input) -> String {
    match &input.object {
        Some(object) => object.url.clone(),
        None => path::absolute(&input.path).unwrap_or_else(|_| input.path.clone()).to_string_lossy().into_owned(),
    }
}
