//! Reads a model's answer to a task.
//!
//! 1. The module `blocks` splits the text at code fences and tags, and drops the model's reasoning.
//! 2. For induction, `statements` finds the Python in each block, and `program` chooses what runs.
//! 3. For deduction and abduction, `data` finds the last value or call that the model gives.

mod blocks;
mod data;
mod program;
mod statements;

pub use data::{Arguments, final_arguments, final_value};
pub use program::Program;
