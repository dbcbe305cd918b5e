//! Remembers the uploaded files. Their own copies are deleted, so nothing else would show that one is lost.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::ensure;
use runtime::saved_state::{self, Journal};

use super::names::shard_of;

/// The file in the work folder. Each line has the name and the size of a file.
const FILE: &str = ".uploads.jsonl";
/// The names of tables in the output whose shards are written again.
const REOPENED_FILE: &str = ".reopened.jsonl";
/// An error names this many files.
const NAMED_FILES: usize = 5;

/// The sizes of files in bytes, by their names.
pub type Sizes = BTreeMap<String, u64>;

/// The files that were uploaded from a work folder.
pub struct Uploads<'a> {
    folder: &'a Path,
    journal: Journal,
    /// Those that were uploaded before it was opened.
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

    /// Notes the files that another work folder has uploaded.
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

    /// Those of these tables that no upload has replaced. Once all shards are uploaded, they must go.
    pub fn outdated(&self) -> anyhow::Result<Vec<String>> {
        let path = self.folder.join(REOPENED_FILE);
        if !path.exists() {
            return Ok(Vec::new());
        }
        let (_, mut names) = Journal::open_records::<String>(&path)?;
        names.retain(|name| !self.earlier.contains_key(name));
        Ok(names)
    }

    /// Notes an uploaded file and deletes its own copy.
    pub fn add(&mut self, name: &str, bytes: u64) -> anyhow::Result<()> {
        let noted = self.journal.append_record(&(name, bytes));
        fs::remove_file(self.folder.join(name))?;
        runtime::failpoint::pass("upload.done");
        // On a full disk, there is room only now.
        Ok(noted.or_else(|_| self.journal.append_record(&(name, bytes)))?)
    }
}

/// Fails if one of the `uploaded` files is not among the `stored` ones, or has another size.
pub fn ensure_stored(uploaded: &Sizes, stored: &Sizes) -> anyhow::Result<()> {
    let lost = uploaded.iter().filter(|(name, bytes)| match shard_of(name) {
        Some(_) => stored.get(*name) != Some(bytes),
        // All parts write `stages/format.json`, and a part of another release may write another text.
        None => !stored.contains_key(*name),
    });
    let lost: Vec<&str> = lost.map(|(name, _)| name.as_str()).collect();
    let named = lost[..lost.len().min(NAMED_FILES)].join(", ");
    ensure!(lost.is_empty(), "{} uploaded files are gone or have another size ({named})", lost.len());
    Ok(())
}
