//! The steps in which a model writes a function with switches. Whatever the model is asked serves all its variants.
//!
//! 1. The model writes it. The syntax tree and the calls of its generator check it. It has one repair.
//! 2. The reviewer checks the sentences and the calls. It may fix a switch, or mend the function once.
//! 3. The blind reader tries the variant with most rules, and the reviewer adds what it could not tell to the sentences.
//! 4. The variants are made.
//!
//! `machine` has this order, and is pure. `step` has its types, and `jobs` runs its jobs in a sandbox.

mod jobs;
mod machine;
mod step;

pub use machine::SwitchReview;
pub use step::Next;
