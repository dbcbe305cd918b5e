//! The names that a walk has found in its folders. They take little memory, also if one folder has millions.

use std::{ffi::OsStr, os::unix::ffi::OsStrExt as _};

/// Folders are known by their numbers. The first is the root.
#[derive(Default)]
pub(super) struct FolderTree {
    /// All names, one after the other.
    names: Vec<u8>,
    folders: Vec<Vec<Entry>>,
    /// The folders above the last entry, the root first.
    open: Vec<u32>,
}

struct Entry {
    name_start: usize,
    name_length: u16,
    /// Its number if it is a folder. Otherwise 0.
    folder: u32,
}

impl FolderTree {
    /// Adds the next entry of a walk that goes depth first. The root has the `depth` 0.
    pub fn add(&mut self, depth: usize, name: &OsStr, is_folder: bool) {
        self.open.truncate(depth);
        let folder = if is_folder { self.folders.len() as u32 } else { 0 };
        if let Some(parent) = self.open.last() {
            let entry = Entry { name_start: self.names.len(), name_length: name.len() as u16, folder };
            self.folders[*parent as usize].push(entry);
            self.names.extend(name.as_bytes());
        }
        if is_folder {
            self.folders.push(Vec::new());
            self.open.push(folder);
        }
    }

    /// Must be called before the entries are read.
    pub fn sort(&mut self) {
        for entries in &mut self.folders {
            entries.sort_unstable_by_key(|entry| entry.name(&self.names));
        }
    }

    /// The names in a folder in order, each with its number if it is a folder.
    pub fn entries(&self, folder: usize) -> impl ExactSizeIterator<Item = (&OsStr, Option<usize>)> {
        let entries = self.folders.get(folder).map_or(&[][..], Vec::as_slice);
        entries.iter().map(|entry| (entry.name(&self.names), (entry.folder > 0).then_some(entry.folder as usize)))
    }

    pub fn has(&self, folder: usize, name: &OsStr) -> bool {
        let entries = self.folders.get(folder).map_or(&[][..], Vec::as_slice);
        entries.binary_search_by_key(&name, |entry| entry.name(&self.names)).is_ok()
    }
}

impl Entry {
    fn name<'n>(&self, names: &'n [u8]) -> &'n OsStr {
        OsStr::from_bytes(&names[self.name_start..][..self.name_length.into()])
    }
}
