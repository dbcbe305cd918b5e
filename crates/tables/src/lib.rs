//! Reads the rows of a table: corpora, benchmarks, test sets and completions.
//!
//! The content of a file decides how it is read, never its name. `container` removes compression and finds the format.
//! Then `json`, `csv` or `columnar` (Parquet and Arrow) yields the rows as JSON objects, one at a time.
//!
//! - `columns` matches the columns of a file with those that the caller wants, and `nested` reads lists and objects
//!   that a cell has as text.
//! - `csv_header` finds the separator of a CSV file, and its header below a title.
//! - `items` makes a row of each object in a list, such as each file of a repository.
//! - `projection` chooses the parts of a Parquet file that are decoded, and `arrow_cells` turns its cells into JSON.
//! - `source` tells a file that cannot be read from one that is damaged.

mod arrow_cells;
mod columnar;
mod columns;
mod container;
mod csv;
mod csv_header;
mod duckdb;
mod items;
mod json;
mod nested;
mod projection;
mod shared_file;
mod source;
mod table;

pub use columns::{Columns, is_filled, is_same, partitions, type_name};
pub use container::{LFS_POINTER, is_lfs_pointer, open, open_path, open_stream};
pub use json::replace_lone_surrogates;
pub use nested::{list_or_object, nested_value};
pub use source::is_damage;
pub use table::{Options, ReadPlan, Row, RowError, Table};
