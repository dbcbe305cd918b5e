//! A scripted model and a small corpus. Together they take every path that a function can take.
//!
//! The name of a function says what the model does with it: `mended_12` has a bug that its review fixes. An answer depends
//! on the prompt alone, so it is the same in any order and after any restart.

mod corpus;
mod model;

pub use corpus::{Course, SHARD_SIZE, Subject, corpus, filler, write_files};
pub use model::{SWITCHED, answer, judged, step_of};
