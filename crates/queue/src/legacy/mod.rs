//! The old fleet: `submit`, `sink` and workers with `--run`. It keeps its released behaviour, and gets no new features.
//!
//! Its processes follow no plan. Each has its own settings, publishes a [`statement::Statement`] about them, and
//! compares that with the statements of the other processes. The statement of a `submit` counts only once it has
//! claimed the run's name.
//!
//! Nothing notices lost messages: the run waits until `submit --again` publishes them again.
//!
//! - [`worker`]: a worker with `--run`. `stamped` adds its settings to its results
//! - [`claim`]: keeps two runs from using the same name
//! - [`once`]: lets only one worker take the review test
//! - [`statement`]: what a process says about its settings, and how that is compared
//! - [`settings_watch`]: publishes and compares statements while a process runs. `heard` reads and remembers them

pub mod claim;
mod heard;
pub mod once;
pub mod settings_watch;
mod stamped;
pub mod statement;
pub mod worker;
