//! Step 1: lists the input files.
//!
//! `discover` expands the arguments. `folder` walks local folders, `objects` lists URLs, and `file_choice` decides which of
//! their files are read. `probe` checks that these can be read, and `identity` says whether they are still the same.

pub(crate) mod arguments;
mod card;
pub(crate) mod digests;
pub(crate) mod discover;
pub(crate) mod estimate;
pub(crate) mod file_choice;
pub(crate) mod folder;
pub(crate) mod folder_tree;
pub(crate) mod identity;
pub(crate) mod input;
pub(crate) mod input_list;
pub(crate) mod objects;
pub(crate) mod probe;
pub(crate) mod skipped;
