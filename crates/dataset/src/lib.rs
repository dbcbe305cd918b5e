//! Reads and writes the files of a dataset.
//!
//! - [`filter`]: assembles JSON Lines, as the command `case2code assemble`
//! - [`input`]: reads the samples of any dataset, and chooses rows by a condition
//! - [`shard`]: assembles all items of a shard and writes the shard's files
//! - [`stages`]: keeps the complete records of a run in `OUT/stages/`
//! - [`output`]: the files of a dataset: Parquet or JSON Lines, the dataset card and the report

pub mod filter;
pub mod input;
pub mod output;
mod published_rows;
pub mod shard;
pub mod stages;
