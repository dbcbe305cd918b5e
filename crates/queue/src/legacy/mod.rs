//! The old fleet: `submit`, `sink` and workers with `--run`. It keeps its released behaviour, and gets no new features.
//!
//! Its processes follow no plan. Each has its own settings, makes a [`statement`] about them, and compares it with those of
//! the others in a [`settings_watch`].
//!
//! The statement of a `submit` counts only once it has claimed the run's name. Nothing notices lost messages: the run
//! waits until `submit --again` publishes them.

pub mod claim;
pub mod once;
pub mod settings_watch;
mod stamped;
pub mod statement;
pub mod worker;
