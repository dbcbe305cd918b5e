//! Reads and writes the list `examples`, with which a model gives the inputs of a function. A block of Python code
//! builds the list, and each *entry* holds the arguments of one call: `examples = [dict(a=1, b=2), …]`.

mod block;
mod entries;
mod marshalled;
mod merge;
mod questions;
mod write;

pub use block::{ExamplesBlock, examples_block};
pub use entries::entries;
pub use marshalled::{literal_examples, marshalled_examples, sees_identity};
pub use merge::{follow_up_examples_block, merged};
pub use questions::questions_in;
pub use write::{dict_of, examples_code, keyword_arguments};
