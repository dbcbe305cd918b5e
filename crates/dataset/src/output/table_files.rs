//! The tables of an output, in a folder or in an object store. The report and the card read only a little of each.

use std::{io, path::Path};

use anyhow::{Context as _, anyhow};
use records::{Rejection, Sample};
use tables::{Columns, Options, Table};

use super::{
    read,
    rows::{Row, from_columns},
};

/// A report reads at most so many tables of a kind, spread evenly.
const MAX_TABLES: usize = 50;
/// And so many rows of them together, from the start of each.
const MAX_ROWS: usize = 50_000;

type Open = Box<dyn Fn(&Options) -> io::Result<Table> + Send + Sync>;

/// One table.
pub struct TableFile {
    name: String,
    open: Open,
}

impl TableFile {
    /// `name` is for error messages.
    pub fn new(name: String, open: impl Fn(&Options) -> io::Result<Table> + Send + Sync + 'static) -> Self {
        Self { name, open: Box::new(open) }
    }

    /// Passes up to `limit` rows to `visit`, and whether their JSON is stored as text.
    pub(super) fn read(
        &self,
        options: Options,
        limit: usize,
        mut visit: impl FnMut(Columns, bool) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let read = || {
            let table = (self.open)(&Options { max_row_bytes: u32::MAX.into(), ..options })?;
            let is_typed = table.is_typed;
            table.take(limit).try_for_each(|row| visit(row?.columns.map_err(|error| anyhow!("{error}"))?, is_typed))
        };
        read().with_context(|| format!("reading {}", self.name))
    }
}

/// The tables in the order of their shards. Those of the validation split come last.
#[derive(Default)]
#[expect(missing_docs, reason = "the names say it")]
pub struct TableFiles {
    pub samples: Vec<TableFile>,
    pub rejections: Vec<TableFile>,
}

impl TableFiles {
    /// Those of an output folder.
    pub fn in_folder(out: &Path) -> anyhow::Result<Self> {
        Ok(Self { samples: in_folder::<Sample>(out)?, rejections: in_folder::<Rejection>(out)? })
    }
}

pub(super) fn in_folder<R: Row>(out: &Path) -> anyhow::Result<Vec<TableFile>> {
    let table = |path: std::path::PathBuf| {
        TableFile::new(path.display().to_string(), move |options| tables::open_path(&path, options))
    };
    Ok(read::parts::<R>(out)?.into_iter().map(table).collect())
}

/// The parts that a report reads. They are spread evenly.
pub fn parts_to_read<T>(parts: Vec<T>) -> Vec<T> {
    let count = parts.len();
    let is_read = |at: usize| at * MAX_TABLES % count < MAX_TABLES;
    parts.into_iter().enumerate().filter(|(at, _)| is_read(*at)).map(|(_, part)| part).collect()
}

/// Passes the rows that a report reads to `visit`.
pub(super) fn read_some<R: Row>(tables: &[TableFile], mut visit: impl FnMut(R)) -> anyhow::Result<()> {
    let tables = parts_to_read(tables.iter().collect());
    let mut count = 0;
    for (at, table) in tables.iter().enumerate() {
        // What a small table leaves goes to the later ones.
        let limit = (MAX_ROWS - count) / (tables.len() - at);
        table.read(Options { reads_all: true, ..Options::new(&[]) }, limit, |row, has_json_as_text| {
            count += 1;
            from_columns(row, has_json_as_text).map(&mut visit)
        })?;
    }
    Ok(())
}
