//! The old fleet: `submit`, `sink` and workers with `--run`. It keeps its released behaviour, and gets no new features.
//!
//! Its processes follow no plan. Each has its own settings, makes a [`statement`] about them, and compares it with those of
//! the others in a [`settings_watch`].
//!
//! Each result carries the settings of its workers, and the sink stores them, so the run remembers them over restarts.
//! While one process reads the queue `.settings`, the broker withholds those messages from all others. So a process
//! that must see them all reads until no other overlaps it, for about 8 seconds at most.

pub mod claim;
pub mod once;
pub mod settings_watch;
mod stamped;
pub mod statement;
pub mod worker;
