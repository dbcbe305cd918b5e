//! Says which input files have changed since a run began.
//!
//! For that, the run remembers a digest of each file: its name, its size and a hash.

use std::{
    fmt,
    fs::{self, File},
    io::BufReader,
    os::unix::fs::MetadataExt as _,
    path::Path,
};

use collect::{FileDigest, Listing};
use runtime::{error::Failure, manifest::Identity, saved_state};
use serde::{
    Deserializer as _, Serializer as _,
    de::{SeqAccess, Visitor},
};

use crate::{identity::input_of, items::item_keys};

/// The file with the digests. It is kept when the run's state is deleted at the end, because repeating the command of a
/// finished run with changed input is an error too.
const DIGESTS_FILE: &str = ".inputs.json";

/// The maximum number of file names in one line of a message.
const MAX_NAMED: usize = 10;

/// Saves the digests of the listed files in `folder`, unless they are saved already.
///
/// # Errors
/// A large file has the same hash as before, but another modification time. Its hash covers only a sample of it, and can
/// miss a change.
pub fn remember(folder: &Path, listing: &Listing) -> Result<(), Failure> {
    let mut current_digests = listing.digests.iter();
    let mut has_changed = false;
    let mut touched = FileNames::default();

    for_each_remembered(folder, |remembered| {
        let Some(current) = current_digests.next() else {
            has_changed = true;
            return;
        };
        has_changed |= current != remembered;

        if current.hash == remembered.hash && current.sampled_at != remembered.sampled_at {
            touched.add(&current.name);
        }
    });

    if touched.count > 0 {
        return Err(Failure::Usage(format!(
            "the input may have changed since the run began: it is too large to be compared whole.{}\n\
             If these files were only copied or touched, delete {} and repeat the command. Otherwise go on in a new run, \
             with another --out, and with this one in --exclude.",
            touched.line("another modification time"),
            folder.join(DIGESTS_FILE).display()
        )));
    }

    let has_new_files = current_digests.next().is_some();
    if has_changed || has_new_files {
        saved_state::replace_with(&folder.join(DIGESTS_FILE), |file| {
            Ok(serde_json::Serializer::new(file).collect_seq(listing.digests.iter())?)
        })?;
    }
    Ok(())
}

/// Calls `visit` for each remembered digest. Returns whether the list exists and could be read to its end.
///
/// The digests are read one at a time, because there may be ten million.
fn for_each_remembered(folder: &Path, visit: impl FnMut(FileDigest)) -> bool {
    let Ok(file) = File::open(folder.join(DIGESTS_FILE)) else { return false };

    let mut deserializer = serde_json::Deserializer::from_reader(BufReader::new(file));
    deserializer.deserialize_seq(DigestVisitor { visit }).is_ok()
}

/// Lets serde hand over the elements of a JSON list one by one, without collecting them.
struct DigestVisitor<F> {
    visit: F,
}

impl<'de, F: FnMut(FileDigest)> Visitor<'de> for DigestVisitor<F> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a list of files")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut digests: A) -> Result<(), A::Error> {
        while let Some(digest) = digests.next_element()? {
            (self.visit)(digest);
        }
        Ok(())
    }
}

/// Returns lines that name the files that differ between the `saved` run in `folder` and the `current` command.
///
/// Returns `None` if the input is the same, or if the saved run has no input files to compare.
pub fn describe(folder: &Path, listing: &Listing, saved: &Identity, current: &Identity) -> Option<String> {
    let saved_input = input_of(saved)?;
    let is_same_input = input_of(current).as_ref() == Some(&saved_input);
    if is_same_input || saved.is_selection() {
        return None;
    }

    let mut remembered = Vec::new();
    let has_digests = for_each_remembered(folder, |file| remembered.push(FileHashes::of(&file)));
    if has_digests {
        Some(describe_by_digests(folder, listing, remembered))
    } else {
        Some(describe_by_time(listing, saved_input.modified_unix_s))
    }
}

/// Names the files that were written after `saved_unix_s`. A saved time of 0 is unknown, and then no file is named.
fn describe_by_time(listing: &Listing, saved_unix_s: i64) -> String {
    let is_newer = |path: &Path| saved_unix_s > 0 && fs::metadata(path).is_ok_and(|file| file.mtime() > saved_unix_s);

    let mut newer = FileNames::default();
    for input in listing.inputs.iter() {
        if is_newer(&input.path) {
            newer.add(&input.name);
        }
    }
    newer.line("written since")
}

/// Names the files that have changed, are new, or are gone.
fn describe_by_digests(folder: &Path, listing: &Listing, mut remembered: Vec<FileHashes>) -> String {
    remembered.sort_unstable();
    let position_of = |file: FileHashes| remembered.binary_search_by_key(&file.name, |other| other.name).ok();

    let mut changed = FileNames::default();
    let mut added = FileNames::default();
    let mut is_still_listed = vec![false; remembered.len()];
    for file in listing.digests.iter() {
        let hashes = FileHashes::of(&file);
        let Some(position) = position_of(hashes) else {
            added.add(&file.name);
            continue;
        };

        is_still_listed[position] = true;
        if remembered[position].content != hashes.content {
            changed.add(&file.name);
        }
    }

    // Only hashes are in memory, so the names of the missing files must be read again.
    let mut gone = FileNames::default();
    for_each_remembered(folder, |file| {
        if position_of(FileHashes::of(&file)).is_some_and(|position| !is_still_listed[position]) {
            gone.add(&file.name);
        }
    });

    [changed.line("changed, or under another licence"), added.line("new"), gone.line("gone")].concat()
}

/// A digest in only 16 bytes, so that millions of them fit in memory. They sort by `name` first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct FileHashes {
    name: u64,
    content: u64,
}

impl FileHashes {
    fn of(file: &FileDigest) -> Self {
        // `item_keys::key` is meant for the id and the code of a function. Here it only hashes two strings, so its last
        // argument, which says whether the item is a function, does not matter.
        let key = item_keys::key(&file.name, &format!("{} {}", file.bytes, file.hash), false);
        Self { name: key.id, content: key.code }
    }
}

/// Counts files, and keeps the names of the first few.
#[derive(Default)]
struct FileNames {
    first_names: Vec<String>,
    count: usize,
}

impl FileNames {
    fn add(&mut self, name: &str) {
        self.count += 1;
        if self.count <= MAX_NAMED {
            self.first_names.push(name.escape_debug().to_string());
        }
    }

    /// Returns a line break and a line that names the files after the label `kind`. It is empty if there are no files.
    fn line(&self, kind: &str) -> String {
        let named = self.first_names.join(", ");
        match self.count {
            0 => String::new(),
            1..=MAX_NAMED => format!("\n  {kind}: {named}"),
            count => format!("\n  {kind}: {named} and {} more", count - MAX_NAMED),
        }
    }
}
