//! Continues a stopped run, which an older version may have begun.
//!
//! - [`saved`]: the identity that a run has stored, in any format, and whether a command fits it
//! - [`settings`]: the settings that a command takes from its run
//! - [`keys`]: recognises finished items by what they are
//! - [`items`]: the items that are left, with their numbers

pub mod items;
pub mod keys;
pub mod saved;
pub mod settings;
