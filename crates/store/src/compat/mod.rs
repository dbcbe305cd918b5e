//! Reads what older releases have stored, so that this release can continue their runs.

pub mod numbering;
pub(crate) mod shard_files;
pub(crate) mod sinks;
pub(crate) mod uploaded_shards;
