//! Reads what older releases have stored, so that this release can continue their runs.

pub mod shard_files;
pub mod sink_folder;
pub mod uploaded_shards;
