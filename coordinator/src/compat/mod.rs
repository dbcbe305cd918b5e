//! Reads what older releases have stored, so that this release can continue their runs.

pub mod first_format;
pub mod input_listing;
pub mod shard_files;
pub mod stored_keys;
