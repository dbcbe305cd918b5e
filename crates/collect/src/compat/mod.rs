//! Lets a run that an older release has begun recognise its input, so that it can be resumed.

pub mod content_identity;
pub(crate) mod file_names;
pub(crate) mod file_times;
mod matched_folders;
