//! The Python files or the notebooks of a repository, by their paths. The input may have ten million, so only hashes of the paths are kept.

use std::{hash::BuildHasher as _, ops::Range, path};

use foldhash::{HashMap, quality::FixedState};

use super::{Input, Inputs, input::InputKind};

/// For the size of a folder, each file counts as at least this.
const MIN_FILE_BYTES: u64 = 4 << 10;

/// Files are known by their positions here.
#[derive(Debug)]
pub(super) enum Files {
    /// Those of one kind among the inputs.
    Inputs(Inputs, InputKind),
    /// The paths and the source code of rows.
    Texts(Vec<(String, String)>),
}

#[derive(Debug)]
pub(super) struct FileSet {
    pub files: Files,
    /// The hash of each path with the position of its file, in order.
    by_path: Vec<([u8; 8], u32)>,
    /// By the hashes of their paths.
    folders: HashMap<[u8; 8], Folder>,
}

#[derive(Debug)]
struct Folder {
    bytes: u64,
    /// All its files are among these.
    positions: Range<u32>,
}

impl FileSet {
    /// Of files with the same path, the last one counts.
    pub fn new(files: Files) -> Self {
        let mut by_path = Vec::from_iter(files.paths(0..u32::MAX).map(|(position, path, _)| (hash(&path), position)));
        by_path.sort_unstable_by_key(|(hash, position)| (*hash, std::cmp::Reverse(*position)));
        let count = by_path.len();
        by_path.dedup_by_key(|(hash, _)| *hash);
        let has_repeated_paths = by_path.len() < count;
        let mut set = Self { files, by_path, folders: HashMap::default() };
        let mut folders = HashMap::<_, Folder>::default();
        for (position, path, bytes) in set.files.paths(0..u32::MAX) {
            if has_repeated_paths && set.position(&path) != Some(position as usize) {
                continue;
            }
            for folder in folders_of(&path) {
                let folder = folders.entry(hash(folder)).or_insert(Folder { bytes: 0, positions: position..position });
                folder.bytes += bytes.max(MIN_FILE_BYTES);
                folder.positions.end = position + 1;
            }
        }
        set.folders = folders;
        set
    }

    pub fn position(&self, path: &str) -> Option<usize> {
        let at = self.by_path.binary_search_by_key(&hash(path), |(hash, _)| *hash).ok()?;
        Some(self.by_path[at].1 as usize)
    }

    /// The size of the files in a folder and below it. 0 if there are none. `folder` ends in `/`, or is empty.
    pub fn folder_bytes(&self, folder: &str) -> u64 {
        self.folders.get(&hash(folder)).map_or(0, |folder| folder.bytes)
    }

    /// The paths of these files, in order.
    pub fn paths_below(&self, folder: &str) -> Vec<String> {
        let positions = self.folders.get(&hash(folder)).map_or(0..0, |folder| folder.positions.clone());
        let paths = self.files.paths(positions).map(|(_, path, _)| path);
        let mut paths = Vec::from_iter(paths.filter(|path| path.starts_with(folder)));
        paths.sort_unstable();
        paths.dedup();
        paths
    }
}

impl Files {
    /// The position, the path and the size of each file among these.
    fn paths(&self, positions: Range<u32>) -> Box<dyn Iterator<Item = (u32, String, u64)> + '_> {
        let first = positions.start as usize;
        match self {
            Self::Inputs(inputs, kind) => {
                let files = positions.zip(inputs.iter_from(first)).filter(|(_, input)| input.kind == *kind);
                Box::new(files.map(|(position, input)| (position, path_of(&input), input.size_bytes())))
            }
            Self::Texts(texts) => {
                Box::new(positions.zip(&texts[first..]).map(|(at, (path, text))| (at, path.clone(), text.len() as u64)))
            }
        }
    }
}

fn hash(path: &str) -> [u8; 8] {
    FixedState::default().hash_one(path).to_le_bytes()
}

/// The folders above a file, each with its `/`, from the nearest to the empty path.
pub(super) fn folders_of(path: &str) -> impl Iterator<Item = &str> {
    path.rmatch_indices('/').map(|(at, _)| &path[..=at]).chain([""])
}

/// The absolute path or URL of an input.
pub(super) fn path_of(input: &Input) -> String {
    match &input.object {
        Some(object) => object.url.clone(),
        None => path::absolute(&input.path).unwrap_or_else(|_| input.path.clone()).to_string_lossy().into_owned(),
    }
}
