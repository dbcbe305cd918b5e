//! The sink writes the results of a run.
//!
//! Outcomes may arrive in any order and more than once, but the output has each item once.
//!
//! - [`draining`] is the loop that takes messages from the queue. It acknowledges them only after they are on disk.
//! - [`change`] reads what a message changes.
//! - [`shards`] tracks which outcomes each shard has, and decides when the shard is written.
//! - [`state`] knows which shards are closed, sealed and written.
//! - [`journal`] saves the outcomes of one shard as they arrive.
//! - [`spool`] holds the collector's rejections until their shard is written.
//! - [`assembly`] writes the files of a shard, in the background.
//! - [`screens`], `derived` and `mended` find duplicates among the functions that a model has written.
//! - [`manifest`] says which items a written shard contains.
//! - [`quota`] finds the item at which `--max-samples` is reached.
//! - [`monitor`] shows how far the run is.
//! - [`finish`] writes the files at the end of a run, and `summary` has the text that it prints.
//!
//! A shard is complete when its journal and its spool together have as many items as were announced. The sink then
//! writes the shard, and deletes the journal and the spool's file. It keeps taking outcomes meanwhile.
//!
//! Only the sink sees all derived and mended functions, so it has to find their duplicates. For that, it writes the
//! shards that may have such functions in order.

pub mod assembly;
pub mod change;
mod derived;
pub mod draining;
pub mod finish;
pub mod journal;
pub mod manifest;
mod mended;
pub mod monitor;
pub mod quota;
pub mod screens;
pub mod shards;
pub mod spool;
pub mod state;
mod summary;

pub use self::draining::{BATCH_SIZE, drain};
