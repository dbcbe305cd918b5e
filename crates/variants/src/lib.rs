//! Everything about variants: a function with [`switches`] gives a [`sequence`] of tasks. That needs a sandbox, and no model.
//!
//! - A [`source`] is such a function. [`user_input`] reads them from files and datasets, and [`starter`] has the built-in ones.
//! - `check` draws the calls of a function, and finds its faults.
//! - `survey` records which settings have the same result on each of some calls. That is done once for each function.
//! - `plan` chooses from this the examples and the tests of a variant.
//! - `make` writes and runs its code, and [`samples`] words it in some [`form`].
//! - [`output`] writes a part of the sequence to a folder, with the [`pages`] about it.
//! - A server gives tasks by their indices from a [`catalog`], or by the rewards from a [`curriculum`].
//! - [`review`] has the steps in which a model writes a function with switches.
//!
//! Whatever parses or runs a user's code is in the Python package `variants_lab`, which [`Lab`] runs in a sandbox.
//!
//! No task depends on an earlier one, so any server makes the same task from a function, a rung and a seed. A rule of
//! cleaning need not be sound, because a variant whose results have changed is made again without cleaning. With
//! `--variants`, a parent is still one item, and its one outcome holds all its variants.

pub mod baselines;
pub mod catalog;
mod check;
pub mod curriculum;
pub mod form;
mod lab;
mod make;
pub mod output;
pub mod pages;
mod plan;
pub mod review;
pub mod samples;
pub mod sequence;
pub mod source;
pub mod starter;
mod survey;
pub mod switches;
mod texts;
pub mod user_input;

pub use lab::{Lab, Workshop};
