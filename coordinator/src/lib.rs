//! The `case2code` program: it connects the stages to whole runs, in one process or in a fleet.
//!
//! - [`cli`]: the command line, and the commands that only call other crates. `command` is what all commands have in common
//! - `run`: `case2code run`, in one process or on standing workers. It takes these steps:
//!   1. `identity` lists the input and the settings that a run must keep, `sharding` divides it, and `part` says which shards are its own
//!   2. `restart` decides which stored state it may use
//!   3. `items` finds and publishes the items that are left
//!   4. `sink` saves their outcomes, and writes the samples
//!   5. `destination` moves them to object storage, where the parts of a run meet
//! - `progress`: how far a run is, and what it has cost
//! - `status`, `show`: commands that look at a run. `snapshot` lets commands read an unfinished one
//! - `legacy`: `submit` and `sink`, the old fleet

pub mod cli;
mod command;
mod compat;
mod destination;
mod identity;
mod items;
mod legacy;
mod part;
mod progress;
mod restart;
mod run;
mod sharding;
mod show;
mod sink;
mod snapshot;
mod status;

pub use progress::metrics;
