//! Decides the order of all steps for one function, from its seed or its written inputs to its outcome.
//!
//! [`Machine::next`] takes a [`Record`] and an [`Event`], and returns the next [`Step`]: ask the model, run something,
//! or end. It does no I/O. The workers carry the steps out, and know nothing of their order.
//!
//! The reviewer sees the function with its calls, and judges both. The writer then adds calls, a generator and a
//! *rewrite*, which is a cleaner version of the function with the same results, or it fixes a bug. The sandbox checks
//! all of that, so any model may write it. The blind reader then shows what the prompt of the sample leaves open.
//!
//! `machine` has the order of the steps, and `step` has its types. Each other module decides one thing, and returns
//! data:
//!
//! - `derive`: whether a model's answer has a new function that can run
//! - [`writing`]: whether the model or the [`builtin`] writer writes the inputs
//! - `repair`: what is wrong with the written inputs
//! - `calls` and `batch`: which calls of a record stay, and how further ones run and join them
//! - [`generator_source`] and `generator_checks`: whether a generator is good
//! - `generated_calls`: which calls of a generator become examples
//! - `widening`: which wide tests a function without a generator gets
//! - `rewrite`: whether a rewrite is the same function
//! - `attempt`: what the blind reader shows about the prompt, and which calls the prompt gains
//! - `mend` and `fix_results`: whether the fix of a bug is accepted
//! - `proof`: which answers are scored on the examples of the finished samples
//!
//! A function with switches takes other steps, which are in the crate `variants`.
//!
//! The review is about the samples that the run makes, so the machine needs their settings. Its results are the marks
//! of the calls and the field `review` of the record. A comparison of two programs on fewer than 10 inputs counts as
//! unknown, and a program that hangs counts as different.

mod attempt;
mod batch;
pub mod builtin;
mod calls;
mod derive;
mod fix_results;
mod generated_calls;
mod generator_checks;
pub mod generator_source;
mod machine;
mod mend;
mod proof;
mod repair;
mod rewrite;
mod step;
mod widening;
pub mod writing;

pub use derive::Collect;
pub use machine::{Machine, extent_for};
pub use step::{Event, ModelStep, Phase, Record, SandboxStep, Step};
pub use widening::{Lacking, Widening};
