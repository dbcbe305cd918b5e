//! Makes a [`sequence`] of tasks from functions with [`switches`]. This needs a sandbox, but no model.
//!
//! In the code, a switch is a global name that is `True` or `False`. A *setting* gives each switch a value, one bit for
//! each. The code of a variant has one setting applied and its dead code removed.
//!
//! - A [`source`] is a function with switches. [`user_input`] reads them from files and datasets, and [`starter`] has
//!   the built-in ones.
//! - `check` draws the calls of a function, and finds its faults.
//! - `survey` records which settings have the same result on each of some calls. That is done once for each function.
//! - `plan` uses the survey to choose the examples and the tests of a variant.
//! - `make` writes and runs the code of a variant, and [`samples`] words its prompt in some [`form`].
//! - [`output`] writes a range of the sequence to a folder, with the [`pages`] about it. The [`command`] `vary`
//!   takes all these steps.
//! - A server gives tasks by their indices from a [`catalog`], or by the rewards from a [`curriculum`].
//! - [`review`] has the steps in which a model writes a function with switches.
//!
//! Whatever parses or runs a user's code is in the Python package `variants_lab`, which [`Lab`] runs in a sandbox.
//!
//! No task depends on an earlier one, so any server makes the same task from a function, a level and a seed. The
//! rewrites that clean up the code of a variant need not be sound: if its results change, it is made again without
//! cleaning. With `--variants`, a collected function is still one item of the run, and its one outcome holds all its
//! variants.

pub mod catalog;
mod check;
pub mod command;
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
