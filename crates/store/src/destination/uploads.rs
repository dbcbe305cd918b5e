//! Lists the files that a work folder has uploaded. Their local copies are deleted, so without this list nothing would show
//! that the output has lost one.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::ensure;
use runtime::saved_state::{self, Journal};

use super::names::shard_of;

/// The list, in the work folder. Each line has the name and the size of an uploaded file.
const FILE: &str = ".uploads.jsonl";
/// A second list in the work folder. It names the tables in the output whose shards are reopened.
const REOPENED_FILE: &str = ".reopened.jsonl";
/// An error message names at most this many lost files.
const NAMED_FILES: usize = 5;

/// The sizes of files in bytes, by their names.
pub type Sizes = BTreeMap<String, u64>;

/// The files that were uploaded from a work folder.
pub struct Uploads<'a> {
    folder: &'a Path,
    journal: Journal,
    /// The files that the list had when it was opened.
    pub earlier: Sizes,
}

impl<'a> Uploads<'a> {
    pub fn open(folder: &'a Path) -> anyhow::Result<Self> {
        let (journal, files) = Journal::open_records::<(String, u64)>(&folder.join(FILE))?;
        Ok(Self { folder, journal, earlier: files.into_iter().collect() })
    }

    /// Reads the list without changing it. Another process may be writing to it.
    pub fn read(folder: &Path) -> Sizes {
        let text = fs::read_to_string(folder.join(FILE)).unwrap_or_default();
        text.lines().flat_map(serde_json::from_str::<(String, u64)>).collect()
    }

    /// Replaces the list in `folder` with the files that another work folder has uploaded.
    pub fn restore(folder: &Path, uploaded: &Sizes) -> anyhow::Result<()> {
        let lines: String = uploaded.iter().map(|file| format!("{}\n", serde_json::json!(file))).collect();
        saved_state::replace(&folder.join(FILE), lines.as_bytes())
    }

    /// Notes a file that the output has already.
    pub fn note(&mut self, name: &str, bytes: u64) -> anyhow::Result<()> {
        Ok(self.journal.append_record(&(name, bytes))?)
    }

    /// Notes a table of the output whose shard is written again.
    pub fn note_reopened(&self, name: &str) -> anyhow::Result<()> {
        let (mut journal, _) = Journal::open_records::<String>(&self.folder.join(REOPENED_FILE))?;
        Ok(journal.append_record(&name)?)
    }

    /// The tables of reopened shards that no upload has replaced. They must be deleted once all shards are uploaded.
    pub fn outdated(&self) -> anyhow::Result<Vec<String>> {
        let path = self.folder.join(REOPENED_FILE);
        if !path.exists() {
            return Ok(Vec::new());
        }

        let (_, mut names) = Journal::open_records::<String>(&path)?;
        names.retain(|name| !self.earlier.contains_key(name));
        Ok(names)
    }

    /// Notes an uploaded file and deletes its local copy.
    pub fn add(&mut self, name: &str, bytes: u64) -> anyhow::Result<()> {
        let first_attempt = self.note(name, bytes);
        fs::remove_file(self.folder.join(name))?;
        runtime::failpoint::pass("upload.done");

        // On a full disk, there is room for the entry only now that the copy is deleted.
        if first_attempt.is_err() {
            self.note(name, bytes)?;
        }
        Ok(())
    }
}

/// Fails if one of the `uploaded` files is not among the `stored` ones, or has another size.
pub fn ensure_stored(uploaded: &Sizes, stored: &Sizes) -> anyhow::Result<()> {
    let mut lost = Vec::new();
    for (name, bytes) in uploaded {
        // Only the files of shards must keep their size. All parts write `stages/format.json`, and a part of another release
        // may write another text into it.
        let is_intact =
            if shard_of(name).is_some() { stored.get(name) == Some(bytes) } else { stored.contains_key(name) };
        if !is_intact {
            lost.push(name.as_str());
        }
    }

    let first_names = lost[..lost.len().min(NAMED_FILES)].join(", ");
    ensure!(lost.is_empty(), "{} uploaded files are gone or have another size ({first_names})", lost.len());
    Ok(())
}
