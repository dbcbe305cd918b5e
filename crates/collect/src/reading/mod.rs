//! Step 2: reads raw code from the input files.
//!
//! `reader` takes it from Python files and notebooks (`source_file`), and from the rows of tables (`table_rows`, `row`,
//! `columns`). `language` skips the rows that are not Python, and `blobs` fetches missing code.

pub(crate) mod ancestor;
pub(crate) mod blobs;
pub(crate) mod cells;
pub(crate) mod collected;
pub(crate) mod columns;
pub(crate) mod entry;
pub(crate) mod language;
pub(crate) mod location;
pub(crate) mod notebook;
pub(crate) mod reader;
pub(crate) mod record;
pub(crate) mod row;
pub(crate) mod row_groups;
pub(crate) mod row_license;
pub(crate) mod source_file;
pub(crate) mod subjects;
pub(crate) mod table_rows;
pub(crate) mod unique_ids;
