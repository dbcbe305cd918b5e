//! Scores one answer in a sandbox. It asks no model, and sums nothing up.
//!
//! The tests of an answer are the examples of a sample that the prompt did not show. An answer that contradicts the
//! shown examples fails as well, even if it passes all tests.
//!
//! There are three kinds of task. An induction asks for the function, a deduction for the result of a call, and an
//! abduction for arguments that give a certain result. The *true function* is the one from which a sample was made. A
//! *fresh call* is a fresh input with the result of that function.
//!
//! 1. A [`Task`] holds an answer and its tests. [`Task::check`] validates its fields, and returns a [`CheckedTask`].
//! 2. The [`runner`] runs the answer's [`program`], in sandboxes of this process or on the workers of a fleet.
//! 3. The results are compared with the [`expected`] ones. That gives a [`Judgement`] with the [`Reward`].
//! 4. [`comparison`] also tests the answer on fresh calls, which the [`oracle`] makes.
//!
//! `lazy` tries the answers that need no work, and `recheck` finds out whether a sample's own code fails too.

mod checked_task;
pub mod comparison;
pub mod expected;
mod judgement;
mod lazy;
pub mod oracle;
pub mod program;
mod recheck;
pub mod runner;
mod task;

pub use python::equality::DEFAULT_TOLERANCE;

pub use self::{
    checked_task::CheckedTask,
    judgement::{Judgement, Reward, UNCLEAR},
    task::{Task, TestCase, is_about_import, null_as_default},
};
