//! The `case2code` program. It connects the stages to whole runs, in one process or in a fleet.
//!
//! - [`cli`] has the command line, and the commands that only call other crates. `command` has what all commands share.
//! - `run` is `case2code run`, in one process or on standing workers. It takes these steps:
//!   1. `identity` lists the input and the settings that a run must keep. `sharding` divides the input into shards, and
//!      `part` says which shards belong to this process.
//!   2. `restart` decides which stored state the run may use.
//!   3. `items` finds and publishes the items that are left.
//!   4. `sink` saves the outcomes of the items, and writes the samples.
//!   5. `destination` moves the written files to object storage, where the parts of a run meet.
//! - `progress` knows how far a run is, and what it has cost.
//! - `status` is the command that looks at a run. `snapshot` lets commands read an unfinished run.
//! - `compat` reads what older releases have stored.

pub mod cli;
mod command;
mod compat;
mod destination;
mod identity;
mod items;
mod part;
mod progress;
mod restart;
mod run;
mod sharding;
mod sink;
mod snapshot;
mod status;

pub use progress::metrics;
