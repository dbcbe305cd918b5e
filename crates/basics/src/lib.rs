//! Small helpers for the crates that only compute. Unlike `runtime`, this crate needs neither tokio nor a network.

pub mod parallel;
pub mod profile;
pub mod random;
pub mod text;
pub mod usage;
