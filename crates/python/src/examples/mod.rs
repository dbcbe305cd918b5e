//! Reads and writes the list `examples`, with which a model gives the inputs of a function. A block of Python code
//! builds the list, and each entry holds the arguments of one call: `examples = [dict(a=1, b=2), …]`.

pub mod entries;
mod marshalled;
mod write;

pub use entries::entries;
pub use marshalled::{literal_examples, marshalled_examples, sees_identity};
pub use write::{dict_of, examples_code, keyword_arguments};
