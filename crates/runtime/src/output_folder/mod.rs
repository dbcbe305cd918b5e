//! The folder that a command writes its output to.
//!
//! - [`OutputFolder`]: opens, locks, resumes and finishes a folder, for every command
//! - `contents`: finds out what a folder holds
//! - [`Command`]: decides whether a command may write to a folder with such contents
//! - [`SampleFiles`]: finds the samples in a folder, a split or a table
//! - [`saved_dataset`]: the files of a folder that the Python library `datasets` has saved
//! - [`shard_manifest`]: what other commands need to know of a shard

mod command;
pub mod compat;
mod contents;
mod owner;
mod sample_files;
pub mod saved_dataset;
pub mod shard_manifest;

pub use command::Command;
pub use contents::{
    OUTPUT_MARK, PART_FOLDERS, PARTS, RUN_EVENTS, START_MARK, UNFINISHED, is_deleted, is_evaluation, is_unfinished,
    is_written_by_us, numbered_files, read_manifest, saved_identity, state_file,
};
pub use owner::OutputFolder;
pub use sample_files::{SampleFile, SampleFiles};
