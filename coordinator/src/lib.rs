//! The `case2code` program. It runs a run, in one process or on a fleet. Its other commands only call their crates.
//!
//! - [`cli`] has the command line. `command` has what all commands share.
//! - `run` is `case2code run`. It takes the items from the crate `store`, lets the stages work on them, and hands their
//!   outcomes back to that crate. `identity` lists the input and the settings that a run must keep.
//! - `progress` shows how far a run is and what it has cost, and `status` asks for that from outside.
//! - `compat` continues the runs of older releases with their settings.

pub mod cli;
mod command;
mod compat;
mod identity;
mod progress;
mod run;
mod status;

pub use progress::metrics;
