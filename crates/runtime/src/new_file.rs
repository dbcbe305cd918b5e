//! Writes a file under a temporary name, and then renames it. So no reader ever sees half of it.

use std::{
    fs::{self, File},
    io::{self, BufWriter, Write},
    path::Path,
};

use tempfile::{NamedTempFile, TempPath};

/// A file that is being written. It is deleted if it is dropped before its commit.
pub struct NewFile {
    writer: BufWriter<NamedTempFile>,
}

impl NewFile {
    /// Creates `PATH.tmp`. Use this if only one process writes `path`: it then overwrites what a crash has left.
    pub fn beside(path: &Path) -> io::Result<Self> {
        let temporary = path.with_added_extension("tmp");
        let file = File::create(&temporary)?;
        Ok(NamedTempFile::from_parts(file, TempPath::try_from_path(temporary)?).into())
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

    /// Waits until the content is on disk.
    pub fn sync_content(&mut self) -> io::Result<()> {
        self.writer.flush()?;
        self.writer.get_ref().as_file().sync_all()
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

/// Waits until the disk has the name of a new or renamed file.
pub(crate) fn sync_folder_of(path: &Path) -> io::Result<()> {
    let Some(folder) = path.parent() else { return Ok(()) };

    // The parent of a bare file name is the empty path, which cannot be opened. Joining it to `.` makes it valid.
    File::open(Path::new(".").join(folder))?.sync_all()
}
