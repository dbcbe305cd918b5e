//! Writes a file under a temporary name, and then renames it. So no reader ever sees half of it.

use std::{
    fs::{self, File},
    io::{self, BufWriter, ErrorKind, Seek as _, Write},
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
};

use tempfile::{NamedTempFile, TempPath};

/// A file that is being written. It is deleted if it is dropped before its commit.
pub struct NewFile {
    writer: BufWriter<NamedTempFile>,
}

impl NewFile {
    /// Creates the hidden file `.NAME.tmp` beside `path`. Use this if only one process writes `path`: it then overwrites
    /// what a crash has left.
    pub fn beside(path: &Path) -> io::Result<Self> {
        let temporary = temporary_path(path);
        let file = File::create(&temporary)?;
        Ok(NamedTempFile::from_parts(file, TempPath::try_from_path(temporary)?).into())
    }

    /// Deletes what a crash has left of a new file [beside](Self::beside) `path`, for a process that may not write it again.
    pub fn remove_leftover(path: &Path) -> io::Result<()> {
        match fs::remove_file(temporary_path(path)) {
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(()),
            result => result,
        }
    }

    /// Creates a hidden file with a random name in `folder`, which is created if it is missing. Use this if several
    /// processes may write the same file. The umask decides whether other users can read the file.
    pub fn in_folder(folder: &Path) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        Ok(tempfile::Builder::new().make_in(folder, |path| File::create_new(path))?.into())
    }

    /// Like [`Self::in_folder`], with the content and the permissions of `original`.
    pub fn copy_of(original: &Path, folder: &Path) -> io::Result<Self> {
        let copy = Self::in_folder(folder)?;
        fs::copy(original, copy.writer.get_ref())?;
        Ok(copy)
    }

    /// Replaces as many written bytes as `bytes` has, so that `kept` bytes remain after them.
    pub fn overwrite_near_end(&mut self, bytes: &[u8], kept: u64) -> io::Result<()> {
        let size = self.writer.stream_position()?;
        let start = size.checked_sub(kept + bytes.len() as u64).ok_or(ErrorKind::InvalidInput)?;
        self.writer.get_ref().as_file().write_all_at(bytes, start)
    }

    /// Waits until the content is on disk. Returns its size in bytes.
    pub fn sync_content(&mut self) -> io::Result<u64> {
        self.writer.flush()?;

        let file = self.writer.get_ref().as_file();
        file.sync_all()?;
        Ok(file.metadata()?.len())
    }

    /// Replaces `path`, and waits until the disk has the new content under that name.
    pub fn commit(mut self, path: &Path) -> io::Result<()> {
        self.sync_content()?;
        self.commit_without_sync(path)?;
        sync_folder_of(path)
    }

    /// Replaces `path` without waiting for the disk. After a power cut, it may be empty, unless its content was synced.
    pub fn commit_without_sync(self, path: &Path) -> io::Result<()> {
        self.writer.into_inner()?.persist(path)?;
        Ok(())
    }
}

impl From<NamedTempFile> for NewFile {
    fn from(file: NamedTempFile) -> Self {
        Self { writer: BufWriter::new(file) }
    }
}

impl Write for NewFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.writer.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.writer.flush()
    }
}

/// The name begins with a dot, so that uploads and patterns such as `data/*` skip the file.
fn temporary_path(path: &Path) -> PathBuf {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.with_file_name(format!(".{}.tmp", name.trim_start_matches('.')))
}

/// Waits until the disk has the name of a new, renamed or deleted file.
pub fn sync_folder_of(path: &Path) -> io::Result<()> {
    let Some(folder) = path.parent() else { return Ok(()) };

    // The parent of a bare file name is the empty path, which cannot be opened. Joining it to `.` makes it valid.
    File::open(Path::new(".").join(folder))?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_file_replaces_what_a_crash_has_left_and_has_the_usual_permissions() -> io::Result<()> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("run.json");
        fs::write(&path, "old")?;
        fs::write(folder.path().join(".run.json.tmp"), "half of a longer text")?;
        let usual_permissions = path.metadata()?.permissions();

        let mut file = NewFile::beside(&path)?;
        file.write_all(b"newer")?;
        assert_eq!(file.sync_content()?, 5);
        assert_eq!(fs::read_to_string(&path)?, "old");

        file.commit(&path)?;
        assert_eq!(fs::read_to_string(&path)?, "newer");
        assert_eq!(path.metadata()?.permissions(), usual_permissions);
        assert_eq!(folder.path().read_dir()?.count(), 1);
        Ok(())
    }
}
