//! Code that exists only to continue what older releases have begun.

pub mod fleet_name;
pub mod run_settings;
pub mod uploaded_shards;
