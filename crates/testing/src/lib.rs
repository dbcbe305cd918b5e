//! What the tests of several crates share: what they need of the machine, brokers, and a scripted model.
//! No program uses this crate.

pub mod broker;
mod machine;
pub mod script;
mod shared;

pub use machine::{Need, need, python, sandbox};
pub use shared::shared_folder;
