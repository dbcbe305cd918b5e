//! What the tests of several crates share: what they need of the machine, and brokers. No program uses this crate.

pub mod broker;
mod machine;
mod shared;

pub use machine::{Need, need, python, sandbox};
pub use shared::shared_folder;
