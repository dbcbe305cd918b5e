//! The sink writes the results of a run.
//!
//! Outcomes may arrive in any order and more than once, but the output has each item once.
//!
//! - [`change`] reads what a message changes.
//! - [`shards`] tracks which outcomes each shard has, and decides when the shard is written.
//! - [`state`] knows which shards are closed, sealed and written.
//! - `journal` saves the outcomes of one shard as they arrive.
//! - `spool` holds the collector's rejections until their shard is written.
//! - [`assembly`] writes the files of a shard, in the background.
//! - [`screens`] finds the duplicates that the collector cannot: among `derived` and `mended` functions, and `split_twins`.
//! - [`manifest`] says which items a written shard contains.
//! - [`quota`] finds the item at which `--max-samples` is reached.
//! - [`finish`] writes the files at the end of a run, and `summary` has the text that it prints.
//!
//! A shard is complete when its journal and its spool together have as many items as were announced. The sink then
//! writes the shard, and deletes the journal and the spool's file. It keeps taking outcomes meanwhile.
//!
//! The shards that a screen compares with earlier ones are written in order.

pub mod assembly;
pub mod change;
mod derived;
pub mod finish;
pub(crate) mod journal;
pub mod manifest;
mod mended;
pub mod quota;
pub mod screens;
pub mod shards;
mod split_twins;
pub(crate) mod spool;
pub mod state;
mod summary;

/// The most outcomes that are saved with one sync. Larger batches need more memory, because an outcome may have 16 MiB.
pub const BATCH_SIZE: usize = 64;
