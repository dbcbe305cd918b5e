//! Reads and writes the files of a dataset.
//!
//! Each shard of a run has at most one file in each folder of the dataset. Such a *shard file* has a name like
//! `part-00000`.
//!
//! - [`filter`]: assembles JSON Lines, as the command `case2code assemble`
//! - [`input`]: reads the samples of any dataset, and chooses rows by a condition
//! - [`shard`]: assembles all items of a shard and writes the shard's files
//! - [`stages`]: keeps the complete records of a run in `OUT/stages/`
//! - [`output`]: the files of a dataset: Parquet or JSON Lines, the dataset card and the report
//! - `published_rows`: reads the intermediate files that the authors of the paper have published
//! - `some_fields`: converts some fields of a record to JSON
//! - `compat`: reads and upgrades what older releases have stored

mod compat;
pub mod filter;
pub mod input;
pub mod output;
mod published_rows;
pub mod shard;
mod some_fields;
pub mod stages;
