//! The tables of an output, in a folder or in an object store. They are read to make the HTML report and the dataset
//! card. Each table is one shard file.

use std::{
    io,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow};
use records::{Rejection, Sample};
use tables::{Columns, Options, Table};

use super::{
    read,
    rows::{JsonStorage, Row, from_columns},
};

/// A report reads at most this many tables of samples, and as many of rejections.
const MAX_TABLES: usize = 50;
/// A report reads at most this many rows from those tables together, from the start of each table.
const MAX_ROWS: usize = 50_000;

type TableOpener = Box<dyn Fn(&Options) -> io::Result<Table> + Send + Sync>;

/// One file with rows, which is opened only when it is read.
pub struct TableFile {
    name: String,
    open: TableOpener,
}

impl TableFile {
    /// Describes a table that `open` can open. `name` appears in error messages.
    pub fn new(name: String, open: impl Fn(&Options) -> io::Result<Table> + Send + Sync + 'static) -> Self {
        Self { name, open: Box::new(open) }
    }

    /// Passes up to `limit` rows to `visit`, each together with the way in which the table stores JSON values.
    pub(super) fn read(
        &self,
        options: Options,
        limit: usize,
        mut visit: impl FnMut(Columns, JsonStorage) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let read = || {
            let table = (self.open)(&Options { max_row_bytes: u32::MAX.into(), ..options })?;
            // A typed table is a Parquet file. Any other is JSON Lines.
            let json_storage = if table.is_typed { JsonStorage::AsText } else { JsonStorage::AsValue };

            for row in table.take(limit) {
                let cells = row?.columns.map_err(|error| anyhow!("{error}"))?;
                visit(cells, json_storage)?;
            }
            anyhow::Ok(())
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
    /// Finds the tables of an output folder.
    pub fn in_folder(out: &Path) -> anyhow::Result<Self> {
        Ok(Self { samples: in_folder::<Sample>(out)?, rejections: in_folder::<Rejection>(out)? })
    }
}

/// Finds the tables of an output folder that have rows of the type `R`.
pub(super) fn in_folder<R: Row>(out: &Path) -> anyhow::Result<Vec<TableFile>> {
    let table =
        |path: PathBuf| TableFile::new(path.display().to_string(), move |options| tables::open_path(&path, options));
    Ok(read::shard_files::<R>(out)?.into_iter().map(table).collect())
}

/// Chooses the shard files that a report reads. If there are too many, the chosen ones are spread evenly over all.
pub fn shards_to_read<T>(shards: Vec<T>) -> Vec<T> {
    let count = shards.len();

    // `index * MAX_TABLES` passes a multiple of `count` exactly `MAX_TABLES` times, at even distances. A shard file is
    // chosen whenever that happens.
    let is_chosen = |index: usize| (index * MAX_TABLES) % count < MAX_TABLES;
    shards.into_iter().enumerate().filter(|(index, _)| is_chosen(*index)).map(|(_, shard)| shard).collect()
}

/// Passes the rows that a report reads to `visit`.
pub(super) fn read_some<R: Row>(tables: &[TableFile], mut visit: impl FnMut(R)) -> anyhow::Result<()> {
    let tables = shards_to_read(tables.iter().collect());
    let mut rows_left = MAX_ROWS;

    for (index, table) in tables.iter().enumerate() {
        // Each table gets an equal share of the rows that are left. So what a small table does not use goes to later ones.
        let tables_left = tables.len() - index;
        let limit = rows_left / tables_left;

        let all_columns = Options { reads_all: true, ..Options::new(&[]) };
        table.read(all_columns, limit, |row, json_storage| {
            rows_left -= 1;
            visit(from_columns(row, json_storage)?);
            Ok(())
        })?;
    }
    Ok(())
}
