//! The folder that a command writes its output to.
//!
//! - [`OutputFolder`]: opens, locks, resumes and finishes a folder, for every command
//! - `contents`: finds out what a folder holds
//! - [`SampleFiles`]: finds the samples in a folder, a split or a table
//! - [`shard_manifest`]: what other commands need to know of a shard

mod contents;
mod owner;
mod sample_files;
pub mod saved_dataset;
pub mod shard_manifest;

pub use contents::{
    OUTPUT_MARK, PART_FOLDERS, PARTS, RUN_EVENTS, START_MARK, UNFINISHED, is_deleted, is_evaluation, is_unfinished,
    is_written_by_us, numbered_files, read_manifest, saved_identity, state_file,
};
pub use owner::{Command, OutputFolder};
pub use sample_files::{SampleFile, SampleFiles};
