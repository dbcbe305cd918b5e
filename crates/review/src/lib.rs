//! The order of all steps for one function, from its seed or its written inputs to its outcome.
//!
//! [`Machine::next`] takes a [`Record`] and an [`Event`], and returns the next [`Step`]: ask the model, run something, or
//! end. It is pure. The workers carry the steps out, and know nothing of their order.
//!
//! `machine` has the order, and `step` its types. Each other module decides one thing, and returns data:
//!
//! - `derive`: whether an answer has a new function that can run
//! - [`writing`]: whether the model or the [`builtin`] writer writes the inputs
//! - `repair`: what is wrong with the written inputs
//! - `mend` and `evidence`: whether the reviewer's fix of a bug is accepted
//! - `table`: which calls stay, and how further ones join them
//! - `generator_source` and `generator`: whether a generator is good, and which of its calls become examples
//! - `rewrite`: whether a model's clean version is the same function
//! - `attempt`: what a blind reader shows about the prompt, and which calls the prompt gains
//! - `proof`: which answers are scored on the examples of the finished samples
//! - `older`: in which phase a message of an older release is
//!
//! A function with switches takes other steps, which the crate `variants` has.
//!
//! The review is about the samples that the run makes, so the machine needs their settings. Its result is the marks of
//! the calls and the field `review`. A comparison that rests on fewer than 10 inputs is unknown, and an answer that
//! hangs is different.

mod attempt;
pub mod builtin;
mod derive;
mod evidence;
mod generator;
pub mod generator_source;
mod machine;
mod mend;
mod older;
mod proof;
mod repair;
mod rewrite;
mod step;
mod table;
pub mod writing;

pub use derive::Collect;
pub use machine::{Machine, extent_for};
pub use step::{Event, ModelStep, Phase, Record, SandboxStep, Step};
