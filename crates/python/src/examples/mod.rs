//! Finds the list `examples` in a model's answer: a block of Python code that builds it. Each entry holds the arguments
//! of one call: `examples = [dict(a=1, b=2), …]`.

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
