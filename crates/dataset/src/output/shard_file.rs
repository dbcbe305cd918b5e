//! Writes the files of a shard. A file appears under its name only when it is complete.

use std::{
    io::{self, Write},
    path::{Path, PathBuf},
};

use anyhow::Context;
use parquet::{
    arrow::{ArrowWriter, arrow_writer::ArrowWriterOptions},
    basic::{Compression, ZstdLevel},
    file::properties::WriterProperties,
};
use runtime::new_file::NewFile;

pub use super::closed_file::ClosedFile;
use super::{
    Format, Layout,
    closed_file::{self, writing},
    columns::schema,
    float_order,
    rows::{self, Row},
};

/// The number of rows that are converted to columns at a time.
const BATCH_ROWS: usize = 32;

/// The largest number of rows in a row group of a Parquet file.
pub const ROW_GROUP_ROWS: usize = 1_000;
/// The largest compressed size of a row group. The writer keeps a row group in memory until it is complete.
const ROW_GROUP_BYTES: usize = 128 << 20;

/// The name of the writer in the metadata of Parquet files. It changes only with the schema. It leaves out the version
/// of this program, because that would change every file with each release.
const CREATED_BY: &str = "case2code version 1";

/// Writes a file `part-NNNNN`. The same rows always give the same bytes.
pub struct ShardFileWriter<R> {
    path: PathBuf,
    layout: Layout,
    /// `None` before the first batch.
    writer: Option<RowWriter>,
    /// The rows that have been added but not yet written.
    batch: Vec<R>,
}

/// An open shard file.
enum RowWriter {
    Lines(NewFile),
    Parquet(Box<ArrowWriter<NewFile>>),
}

impl RowWriter {
    fn new<R: Row>(file: NewFile, layout: Layout) -> anyhow::Result<Self> {
        Ok(match layout.format {
            Format::Parquet => Self::Parquet(Box::new(parquet_writer::<R, _>(file, layout)?)),
            Format::Jsonl | Format::Reference => Self::Lines(file),
        })
    }

    fn write<R: Row>(&mut self, rows: Vec<R>, layout: Layout) -> anyhow::Result<()> {
        match self {
            Self::Lines(file) => file.write_all(&json_lines(&rows, layout)?)?,
            Self::Parquet(writer) => writer.write(&R::encode(rows, layout)?)?,
        }
        Ok(())
    }
}

impl<R: Row> ShardFileWriter<R> {
    /// Prepares the file of a shard in `folder`, which is one of [`Row::FOLDERS`]. The file is created with the first
    /// rows.
    pub fn new(folder: &Path, shard: u64, layout: Layout) -> io::Result<Self> {
        let path = folder.join(format!("part-{shard:05}.{}", layout.extension()));
        NewFile::remove_leftover(&path)?;
        Ok(Self { path, layout, writer: None, batch: Vec::new() })
    }

    /// Adds a row.
    pub fn add(&mut self, row: R) -> anyhow::Result<()> {
        self.batch.push(row);
        if self.batch.len() == BATCH_ROWS { self.write_batch() } else { Ok(()) }
    }

    /// Gives the file its final name, replacing any older file of that name. If there are no rows, there will be no
    /// file, and an older one is deleted.
    pub fn finish(self) -> anyhow::Result<()> {
        self.close()?.commit()
    }

    /// The first half of [`Self::finish`]: the file is on disk, but still has its temporary name.
    pub fn close(mut self) -> anyhow::Result<ClosedFile> {
        if !self.batch.is_empty() {
            self.write_batch()?;
        }

        let file = match self.writer {
            None => None,
            Some(RowWriter::Lines(file)) => Some(file),
            Some(RowWriter::Parquet(writer)) => {
                let schema = schema(&R::columns(self.layout));
                Some(float_order::finish(*writer, &schema).with_context(|| writing(&self.path))?)
            }
        };
        ClosedFile::new(self.path, file)
    }

    fn write_batch(&mut self) -> anyhow::Result<()> {
        let writer = match &mut self.writer {
            Some(writer) => writer,
            None => self.writer.insert(RowWriter::new::<R>(closed_file::create(&self.path)?, self.layout)?),
        };

        let rows = std::mem::take(&mut self.batch);
        writer.write(rows, self.layout).with_context(|| writing(&self.path))
    }
}

/// Returns the number of bytes that these rows take in a shard file. Nothing is written to disk.
pub fn size_of<R: Row>(rows: Vec<R>, layout: Layout) -> anyhow::Result<usize> {
    if layout.format != Format::Parquet {
        return Ok(json_lines(&rows, layout)?.len());
    }

    let mut bytes = Vec::new();
    let mut writer = parquet_writer::<R, _>(&mut bytes, layout)?;
    if !rows.is_empty() {
        writer.write(&R::encode(rows, layout)?)?;
    }
    writer.close()?;
    Ok(bytes.len())
}

fn json_lines<R: Row>(rows: &[R], layout: Layout) -> serde_json::Result<Vec<u8>> {
    let mut lines = Vec::new();
    for row in rows {
        rows::add_line(row, layout, &mut lines)?;
    }
    Ok(lines)
}

/// Begins a Parquet file. The file contains nothing but the rows and [`CREATED_BY`], so that its bytes do not
/// depend on the time or the machine.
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
