//! Describes the output of runs in the terminal.
//!
//! - [`show`] says what became of one function.
//! - [`compare`] sets two runs on the same functions side by side.

pub mod compare;
pub mod show;
