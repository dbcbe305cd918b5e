//! A file to which lines of JSON are appended. It stays readable if the process crashes in the middle of a write.
//!
//! `exit_if_lost` ends the process if its output folder has been deleted or replaced.

use std::{
    fs::{File, OpenOptions},
    io::{self, BufRead, BufReader, Write},
    path::{Path, PathBuf},
};

use anyhow::Context;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;

use crate::{error::Failure, failpoint, folder_guard::exit_if_lost, format, new_file::sync_folder_of};

const READ_BUFFER_BYTES: usize = 1 << 20;

/// A file to which lines are appended.
#[derive(Debug)]
pub struct Journal {
    path: PathBuf,
    file: File,
    /// The length of the file up to the end of the last write that succeeded.
    bytes: u64,
}

impl Journal {
    /// Opens or creates a journal. Passes each complete line and its byte offset to `is_valid`, which may also keep
    /// the line's content. A crash may have left an incomplete line at the end, which is removed.
    ///
    /// # Errors
    /// A line is JSON, but `is_valid` refuses it. Another program must have written it, so the file stays as it is.
    pub fn open(path: &Path, is_valid: impl FnMut(&[u8], u64) -> bool) -> anyhow::Result<Self> {
        exit_if_lost(path);
        Self::open_and_repair(path, is_valid).with_context(|| format!("opening {}", path.display()))
    }

    fn open_and_repair(path: &Path, is_valid: impl FnMut(&[u8], u64) -> bool) -> anyhow::Result<Self> {
        let file = OpenOptions::new().read(true).append(true).create(true).open(path)?;
        sync_folder_of(path)?;

        let JournalScan { complete_bytes, incomplete_bytes, damaged_lines } = scan(&file, is_valid)?;
        if damaged_lines > 0 {
            tracing::error!(journal = %path.display(), damaged_lines, "the journal has damaged lines");
        }
        if incomplete_bytes > 0 {
            let removed_bytes = incomplete_bytes;
            tracing::warn!(journal = %path.display(), removed_bytes, "removed an incomplete line from the journal");
            file.set_len(complete_bytes)?;
            file.sync_data()?;
        }

        Ok(Self { path: path.to_owned(), file, bytes: complete_bytes })
    }

    /// Opens a journal again without reading it. `bytes` must be its [`Self::bytes`] from when this process closed it.
    pub fn reopen(path: &Path, bytes: u64) -> io::Result<Self> {
        exit_if_lost(path);
        Ok(Self { path: path.to_owned(), file: OpenOptions::new().append(true).open(path)?, bytes })
    }

    /// Opens or creates a journal and reads its lines as records.
    pub fn open_records<T: DeserializeOwned>(path: &Path) -> anyhow::Result<(Self, Vec<T>)> {
        let mut records = Vec::new();
        let journal = Self::open(path, |line, _position| {
            let Ok(record) = serde_json::from_slice(line) else { return false };
            records.push(record);
            true
        })?;
        Ok((journal, records))
    }

    /// Length of the journal in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Appends complete lines and waits until they are on disk. If this fails, the file is restored.
    pub fn append(&mut self, lines: &[u8]) -> io::Result<()> {
        failpoint::pass("journal.before_write");
        if failpoint::is_hit("journal.half_written") {
            let _ = self.file.write_all(&lines[..lines.len() / 2]).and_then(|()| self.file.sync_data());
            std::process::abort();
        }

        if let Err(error) = self.write_and_sync(lines) {
            // An incomplete line would make the next one unreadable. Shortening the file works even on a full disk.
            self.file.set_len(self.bytes)?;
            return Err(error);
        }

        exit_if_lost(&self.path);
        failpoint::pass("journal.synced");
        self.bytes += lines.len() as u64;
        Ok(())
    }

    fn write_and_sync(&mut self, lines: &[u8]) -> io::Result<()> {
        self.file.write_all(lines)?;
        failpoint::pass("journal.before_sync");
        self.file.sync_data()
    }

    /// Appends a record as a line of JSON. See [`Self::append`].
    pub fn append_record(&mut self, record: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_vec(record)?;
        line.push(b'\n');
        self.append(&line)
    }
}

/// What reading a whole journal has found.
struct JournalScan {
    /// The length of all complete lines.
    complete_bytes: u64,
    /// The length of what follows the last complete line.
    incomplete_bytes: usize,
    /// The number of complete lines that are not JSON.
    damaged_lines: u64,
}

/// Passes each complete line and its position to `is_valid`.
fn scan(file: &File, mut is_valid: impl FnMut(&[u8], u64) -> bool) -> anyhow::Result<JournalScan> {
    let mut reader = BufReader::with_capacity(READ_BUFFER_BYTES, file);
    let mut line = Vec::new();
    let mut line_number = 0;
    let mut complete_bytes = 0;
    let mut damaged_lines = 0;

    while reader.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
        line_number += 1;
        if !is_valid(&line, complete_bytes) {
            refuse_unknown_format(&line, line_number)?;
            damaged_lines += 1;
        }
        complete_bytes += line.len() as u64;
        line.clear();
    }

    Ok(JournalScan { complete_bytes, incomplete_bytes: line.len(), damaged_lines })
}

/// Fails if an invalid line is JSON, because it then has a format that this program does not know. Any other invalid
/// line is merely damaged.
fn refuse_unknown_format(line: &[u8], number: u64) -> Result<(), Failure> {
    let Ok(record) = serde_json::from_slice::<Value>(line) else { return Ok(()) };
    format::ensure_readable(record["schema"].as_u64().unwrap_or(0), format!("line {number}"))?;

    let advice = "continue with the version of case2code that wrote it, or a newer one";
    Err(Failure::Usage(format!("line {number} has an unknown format; {advice}")))
}
