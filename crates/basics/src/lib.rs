//! What the pure crates share. Unlike `runtime`, it needs no asynchronous runtime and no network.

pub mod parallel;
pub mod profile;
pub mod random;
pub mod usage;
