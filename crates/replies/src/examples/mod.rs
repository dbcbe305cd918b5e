//! Finds the inputs of a function in a model's answer.

mod block;
mod merge;
mod questions;

pub use block::{ExamplesBlock, examples_block};
pub use merge::{follow_up_examples_block, merged};
pub use questions::questions_in;
