//! What a stopped process needs to continue: files that survive a crash, and the settings it was started with.

use std::{
    fmt::Display,
    fs::{self, File, OpenOptions, TryLockError},
    io::{self, BufRead, BufReader, ErrorKind, Write},
    path::{Path, PathBuf},
};

use anyhow::Context;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;

use crate::{
    error::Failure,
    failpoint,
    folder_guard::exit_if_lost,
    format,
    lock_file::{LockFile, means_no_locks},
    new_file::{NewFile, sync_folder_of},
};

/// A message shows two lists that differ only up to this size.
const MAX_SHOWN_BYTES: usize = 300;

/// Replaces a file in one step. After a crash it has either the old content or the new one.
pub fn replace(path: &Path, content: &[u8]) -> anyhow::Result<()> {
    replace_with(path, |file| file.write_all(content))
}

/// Like [`replace`], for content that is too large for the memory.
pub fn replace_with(path: &Path, fill: impl FnOnce(&mut NewFile) -> io::Result<()>) -> anyhow::Result<()> {
    let write = || -> io::Result<()> {
        exit_if_lost(path);
        let mut file = NewFile::beside(path)?;
        fill(&mut file)?;
        file.commit(path)
    };
    write().with_context(|| format!("writing {}", path.display()))
}

/// Reads a JSON file. Returns `None` if it does not exist.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> anyhow::Result<Option<T>> {
    let read = || match fs::read(path) {
        Ok(text) => serde_json::from_slice(&text).map(Some).map_err(anyhow::Error::from),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(anyhow::Error::from(error)),
    };
    read().with_context(|| format!("reading {}", path.display()))
}

/// Makes the names of new files in the folder survive a power cut.
/// A file to which lines are appended.
#[derive(Debug)]
pub struct Journal {
    path: PathBuf,
    file: File,
    /// Length of the file without a write that failed halfway.
    bytes: u64,
}

impl Journal {
    /// Opens or creates a journal. Calls `is_valid` for each complete line with its position in the file. A crash may
    /// have left an incomplete line at the end, which is removed.
    ///
    /// # Errors
    /// A line is JSON, but not valid. Another program must have written it, so the file stays as it is.
    pub fn open(path: &Path, mut is_valid: impl FnMut(&[u8], u64) -> bool) -> anyhow::Result<Self> {
        exit_if_lost(path);
        let mut open = || -> anyhow::Result<Self> {
            let file = OpenOptions::new().read(true).append(true).create(true).open(path)?;
            sync_folder_of(path)?;
            let (mut reader, mut line, mut bytes) = (BufReader::with_capacity(1 << 20, &file), Vec::new(), 0);
            let (mut number, mut damaged_lines) = (0u64, 0u64);
            while reader.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
                number += 1;
                if !is_valid(&line, bytes) {
                    if let Ok(unknown) = serde_json::from_slice::<Value>(&line) {
                        format::ensure_readable(unknown["schema"].as_u64().unwrap_or(0), format!("line {number}"))?;
                        let advice = "continue with the version of case2code that wrote it, or a newer one";
                        return Err(Failure::Usage(format!("line {number} has an unknown format; {advice}")).into());
                    }
                    damaged_lines += 1;
                }
                bytes += line.len() as u64;
                line.clear();
            }
            if damaged_lines > 0 {
                tracing::error!(journal = %path.display(), damaged_lines, "the journal has damaged lines");
            }
            if !line.is_empty() {
                let removed_bytes = line.len();
                tracing::warn!(journal = %path.display(), removed_bytes, "removed an incomplete line from the journal");
                file.set_len(bytes)?;
                file.sync_data()?;
            }
            Ok(Self { path: path.to_owned(), file, bytes })
        };
        open().with_context(|| format!("opening {}", path.display()))
    }

    /// Opens a journal without reading it. This process must have left it with so many [`Self::bytes`].
    pub fn reopen(path: &Path, bytes: u64) -> io::Result<Self> {
        exit_if_lost(path);
        Ok(Self { path: path.to_owned(), file: OpenOptions::new().append(true).open(path)?, bytes })
    }

    /// Opens or creates a journal and reads its lines as records.
    pub fn open_records<T: DeserializeOwned>(path: &Path) -> anyhow::Result<(Self, Vec<T>)> {
        let mut records = Vec::new();
        let read = |line: &[u8], _| serde_json::from_slice(line).map(|record| records.push(record)).is_ok();
        let journal = Self::open(path, read)?;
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
        let written = self.file.write_all(lines).and_then(|()| {
            failpoint::pass("journal.before_sync");
            self.file.sync_data()
        });
        if let Err(error) = written {
            // An incomplete line would make the next one unreadable. This works even on a full disk.
            self.file.set_len(self.bytes)?;
            return Err(error);
        }
        exit_if_lost(&self.path);
        failpoint::pass("journal.synced");
        self.bytes += lines.len() as u64;
        Ok(())
    }

    /// Appends a record as a line of JSON. See [`Self::append`].
    pub fn append_record(&mut self, record: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_vec(record)?;
        line.push(b'\n');
        self.append(&line)
    }
}

/// Creates a folder and locks it, so that no other process uses it until the result is dropped. `location` is for error
/// messages.
pub fn lock_folder(folder: &Path, location: impl Display) -> Result<LockFile, Failure> {
    let usage_error = |message: &dyn Display| Failure::Usage(format!("{location}: {message}"));
    fs::create_dir_all(folder).map_err(|error| usage_error(&error))?;
    LockFile::take(&folder.join("lock")).map_err(|error| match error {
        TryLockError::WouldBlock => usage_error(&"another process uses this folder"),
        TryLockError::Error(error) if means_no_locks(&error) => usage_error(&format!(
            "this file system has no locks ({error}); choose another folder, or ask the administrator to mount Lustre with \
             `flock`, and NFS in version 4 or with its lock service"
        )),
        TryLockError::Error(error) => usage_error(&error),
    })
}

/// Checks that work is continued with the settings with which it began. An error names `location`, where the work is
/// saved, and what differs.
pub fn ensure_same_identity(before: &Value, now: &Value, location: impl Display) -> Result<(), Failure> {
    let differences = differences("", before, now);
    if differences.is_empty() {
        return Ok(());
    }
    Err(Failure::Usage(format!(
        "{location} was begun with different inputs or settings: {}; use the same ones, or choose another folder",
        differences.join(", ")
    )))
}

/// The sentence that ends a refusal. `place` is a folder or a URL.
pub fn advice_to_start_anew(place: &Path) -> String {
    let place = place.to_string_lossy();
    let place = place.strip_prefix("file://").unwrap_or(&place);
    match shlex::try_quote(place) {
        Ok(word) if !place.contains("://") => {
            format!("To lose its results and start anew, run `rm -r {word}` and repeat the command")
        }
        _ => format!("To lose its results and start anew, delete all files in {place} and repeat the command"),
    }
}

/// Adds [`advice_to_start_anew`] to a refusal.
pub fn with_advice(refusal: &dyn Display, place: &Path) -> Failure {
    Failure::Conflict { problem: refusal.to_string(), advice: advice_to_start_anew(place) }
}

/// Describes all values that differ in two tables, which are called `name` or have no name.
pub fn differences(name: &str, before: &Value, now: &Value) -> Vec<String> {
    match (before, now) {
        _ if before == now => Vec::new(),
        (Value::Object(old), Value::Object(new)) => {
            let keys = old.keys().chain(new.keys().filter(|key| !old.contains_key(*key)));
            // At the top are settings. Another version of the program may have more or fewer of them.
            let keys = keys.filter(|key| !name.is_empty() || old.contains_key(*key) && new.contains_key(*key));
            let inside = |key: &String| {
                let name = if name.is_empty() { key.clone() } else { format!("{name}.{key}") };
                differences(&name, &before[key], &now[key])
            };
            keys.flat_map(inside).collect()
        }
        _ if name.ends_with(".hash") => vec![name.to_owned()],
        (Value::Array(_), _) if before.to_string().len() + now.to_string().len() > MAX_SHOWN_BYTES => {
            vec![name.to_owned()]
        }
        _ => vec![format!("{name} (was {before}, is {now})")],
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_bare_file_name_has_a_folder() {
        assert!(super::sync_folder_of(std::path::Path::new("state.json")).is_ok());
    }
}
