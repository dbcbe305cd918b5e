//! Stores the names that a walk finds in its folders. They take little memory, also if one folder has millions.

use std::{ffi::OsStr, os::unix::ffi::OsStrExt as _};

/// The files and folders below a root. Folders are numbered in the order in which they are added.
#[derive(Default)]
pub(crate) struct FolderTree {
    /// All names, one after the other.
    names: Vec<u8>,
    /// The entries of each folder, by its number.
    folders: Vec<Vec<TreeEntry>>,
    /// The numbers of the folders that the walk is in, from the root downwards.
    open_folders: Vec<u32>,
}

/// A file or a subfolder.
struct TreeEntry {
    /// Where its name begins in [`FolderTree::names`].
    name_start: usize,
    name_length: u16,
    /// Its number if it is a folder, or else [`NO_FOLDER`].
    folder: u32,
}

/// Marks a file. This is the number of the root, which is never an entry.
const NO_FOLDER: u32 = 0;

impl FolderTree {
    /// The number of the root.
    pub const ROOT: usize = 0;

    /// Adds the next entry of a walk that goes depth first. The root has the `depth` 0.
    pub fn add(&mut self, depth: usize, name: &OsStr, is_folder: bool) {
        self.open_folders.truncate(depth);
        let folder = if is_folder { self.folders.len() as u32 } else { NO_FOLDER };

        if let Some(parent) = self.open_folders.last() {
            let entry = TreeEntry { name_start: self.names.len(), name_length: name.len() as u16, folder };
            self.folders[*parent as usize].push(entry);
            self.names.extend(name.as_bytes());
        }

        if is_folder {
            self.folders.push(Vec::new());
            self.open_folders.push(folder);
        }
    }

    /// Sorts the entries of each folder by name. This must be done before they are read.
    pub fn sort(&mut self) {
        for entries in &mut self.folders {
            entries.sort_unstable_by_key(|entry| entry.name(&self.names));
        }
    }

    /// Returns the names in a folder, in order. The name of a subfolder comes with its number.
    pub fn entries(&self, folder: usize) -> impl ExactSizeIterator<Item = (&OsStr, Option<usize>)> {
        self.entries_in(folder).iter().map(|entry| (entry.name(&self.names), entry.folder_number()))
    }

    /// Whether a folder has an entry with this name.
    pub fn has(&self, folder: usize, name: &OsStr) -> bool {
        self.entries_in(folder).binary_search_by_key(&name, |entry| entry.name(&self.names)).is_ok()
    }

    fn entries_in(&self, folder: usize) -> &[TreeEntry] {
        self.folders.get(folder).map_or(&[], Vec::as_slice)
    }
}

impl TreeEntry {
    fn name<'n>(&self, names: &'n [u8]) -> &'n OsStr {
        OsStr::from_bytes(&names[self.name_start..][..self.name_length.into()])
    }

    fn folder_number(&self) -> Option<usize> {
        (self.folder != NO_FOLDER).then_some(self.folder as usize)
    }
}
