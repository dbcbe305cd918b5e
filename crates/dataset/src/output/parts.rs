//! Writes the files of a shard, which are called parts. A part appears under its name only when it is complete.

use std::{
    fs::{self, File},
    io::{self, BufWriter, ErrorKind, Write},
    path::{Path, PathBuf},
};

use anyhow::Context;
use parquet::{
    arrow::{ArrowWriter, arrow_writer::ArrowWriterOptions},
    basic::{Compression, ZstdLevel},
    file::properties::WriterProperties,
};
use runtime::{failpoint, folder_guard::exit_if_lost};
use tempfile::TempPath;

use super::{
    Format, Layout,
    columns::schema,
    rows::{self, Row},
};

/// Rows that are converted to columns at a time.
const BATCH_ROWS: usize = 32;

/// The largest number of rows in a row group of a Parquet file.
pub const ROW_GROUP_ROWS: usize = 1_000;
/// Its largest compressed size. The writer keeps a row group in memory until it is complete.
const ROW_GROUP_BYTES: usize = 128 << 20;

/// The name of the writer in the metadata of Parquet files. It changes only with the schema, so that a new release
/// still writes the same bytes.
const CREATED_BY: &str = "case2code version 1";

/// Writes a file `part-NNNNN`. The same rows always give the same bytes.
pub struct PartWriter<R> {
    file: AtomicFile,
    layout: Layout,
    /// `None` before the first batch.
    writer: Option<RowWriter>,
    batch: Vec<R>,
}

enum RowWriter {
    Lines(BufWriter<File>),
    Parquet(Box<ArrowWriter<BufWriter<File>>>),
}

impl<R: Row> PartWriter<R> {
    /// Creates no file yet. `folder` is one of [`Row::FOLDERS`].
    pub fn new(folder: &Path, shard: u64, layout: Layout) -> io::Result<Self> {
        let extension = if layout.format == Format::Parquet { "parquet" } else { "jsonl" };
        let file = AtomicFile::new(folder, &format!("part-{shard:05}.{extension}"))?;
        Ok(Self { file, layout, writer: None, batch: Vec::new() })
    }

    /// Adds a row.
    pub fn add(&mut self, row: R) -> anyhow::Result<()> {
        self.batch.push(row);
        if self.batch.len() == BATCH_ROWS { self.write_batch() } else { Ok(()) }
    }

    /// Makes the part appear under its name and replaces an older one. If there are no rows, there will be no part, and
    /// an older one is deleted.
    pub fn finish(self) -> anyhow::Result<()> {
        self.close()?.commit()
    }

    /// The first half of [`Self::finish`]: the part is on disk, but has no name yet.
    pub fn close(mut self) -> anyhow::Result<ClosedFile> {
        if !self.batch.is_empty() {
            self.write_batch()?;
        }
        let file = match self.writer {
            None => None,
            Some(RowWriter::Lines(file)) => Some(file),
            Some(RowWriter::Parquet(writer)) => Some(writer.into_inner().with_context(|| self.file.error_context())?),
        };
        self.file.close(file)
    }

    fn write_batch(&mut self) -> anyhow::Result<()> {
        let writer = match &mut self.writer {
            Some(writer) => writer,
            none => none.insert(match self.layout.format {
                Format::Parquet => {
                    RowWriter::Parquet(Box::new(parquet_writer::<R, _>(self.file.create()?, self.layout)?))
                }
                Format::Jsonl | Format::Reference => RowWriter::Lines(self.file.create()?),
            }),
        };
        let rows = std::mem::take(&mut self.batch);
        let written = match writer {
            RowWriter::Lines(file) => {
                let mut lines = Vec::new();
                let added = rows.iter().try_for_each(|row| rows::add_line(row, self.layout, &mut lines));
                added.map_err(anyhow::Error::from).and_then(|()| Ok(file.write_all(&lines)?))
            }
            RowWriter::Parquet(writer) => R::encode(&rows, self.layout).and_then(|batch| Ok(writer.write(&batch)?)),
        };
        written.with_context(|| self.file.error_context())
    }
}

/// The bytes that these rows take in a part. Nothing is written.
pub fn size_of<R: Row>(rows: &[R], layout: Layout) -> anyhow::Result<usize> {
    let mut bytes = Vec::new();
    if layout.format == Format::Parquet {
        let mut writer = parquet_writer::<R, _>(&mut bytes, layout)?;
        rows.chunks(BATCH_ROWS).try_for_each(|rows| anyhow::Ok(writer.write(&R::encode(rows, layout)?)?))?;
        writer.close()?;
    } else {
        rows.iter().try_for_each(|row| rows::add_line(row, layout, &mut bytes))?;
    }
    Ok(bytes.len())
}

/// The file contains nothing but the rows and [`CREATED_BY`], so that its bytes do not depend on the time or the
/// machine.
fn parquet_writer<R: Row, W: Write + Send>(file: W, layout: Layout) -> anyhow::Result<ArrowWriter<W>> {
    let properties = WriterProperties::builder()
        .set_created_by(CREATED_BY.to_owned())
        .set_compression(Compression::ZSTD(ZstdLevel::default()))
        .set_max_row_group_row_count(Some(ROW_GROUP_ROWS))
        .set_max_row_group_bytes(Some(ROW_GROUP_BYTES))
        .build();
    let options = ArrowWriterOptions::new().with_properties(properties).with_skip_arrow_metadata(true);
    Ok(ArrowWriter::try_new_with_options(file, schema(&R::columns(layout)), options)?)
}

/// A file that appears under its name only when it is complete.
///
/// Until then it has a temporary name. This name starts with a dot, so that the pattern `data/*` does not match it. It
/// is always the same, so that a new process overwrites what a killed one has left.
pub(crate) struct AtomicFile {
    folder: PathBuf,
    path: PathBuf,
    /// Dropping this deletes the temporary file.
    temporary: TempPath,
}

impl AtomicFile {
    pub fn new(folder: &Path, name: &str) -> io::Result<Self> {
        let temporary = TempPath::try_from_path(folder.join(format!(".{name}.tmp")))?;
        Ok(Self { folder: folder.to_owned(), path: folder.join(name), temporary })
    }

    /// The context for errors that happen while the file is written.
    pub fn error_context(&self) -> String {
        format!("writing {}", self.path.display())
    }

    /// Creates the temporary file, and its folder if necessary.
    pub fn create(&self) -> anyhow::Result<BufWriter<File>> {
        exit_if_lost(&self.path);
        let file = fs::create_dir_all(&self.folder).and_then(|()| File::create(&self.temporary));
        file.map(BufWriter::new).with_context(|| self.error_context())
    }

    /// Waits until the temporary file is on disk. If `file` is `None`, there is to be no file of this name.
    pub fn close(self, file: Option<BufWriter<File>>) -> anyhow::Result<ClosedFile> {
        let sync = |file: BufWriter<File>| {
            let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
            file.sync_all()?;
            io::Result::Ok(file.metadata()?.len())
        };
        let bytes = file.map(sync).transpose().with_context(|| self.error_context())?;
        Ok(ClosedFile { file: self, bytes })
    }
}

/// A complete file that has not got its name yet.
pub struct ClosedFile {
    file: AtomicFile,
    /// Its size. `None` if it would have had no rows.
    pub bytes: Option<u64>,
}

impl ClosedFile {
    /// Where it will be.
    pub fn path(&self) -> &Path {
        &self.file.path
    }

    /// Renames the file to its final name. Without rows, deletes an older file of that name instead.
    /// In both cases, the change is on disk when the call returns.
    pub fn commit(self) -> anyhow::Result<()> {
        let context = self.file.error_context();
        let AtomicFile { folder, path, temporary } = self.file;
        exit_if_lost(&path);
        if self.bytes.is_some() {
            failpoint::pass("part.before_rename");
            temporary.persist(&path).with_context(|| context)?;
            failpoint::pass("part.renamed");
        } else {
            match fs::remove_file(&path) {
                Err(error) if error.kind() == ErrorKind::NotFound && !folder.exists() => return Ok(()),
                Err(error) if error.kind() != ErrorKind::NotFound => return Err(error).with_context(|| context),
                _ => {}
            }
        }
        // The folder may be new, so its parent must be synced as well.
        sync_folder(&folder)?;
        folder.parent().map_or(Ok(()), sync_folder)
    }
}

fn sync_folder(folder: &Path) -> anyhow::Result<()> {
    let synced = File::open(folder).and_then(|folder| folder.sync_all());
    synced.with_context(|| format!("writing {}", folder.display()))
}
