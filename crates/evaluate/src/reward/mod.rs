//! Scores an answer with the tests that come with it: examples of a sample that the prompt did not show. An answer that
//! contradicts the shown examples fails as well, even if it passes all tests.
//!
//! There are three kinds of task. An induction asks for the function, a deduction for the result of a call, and an
//! abduction for arguments that give a certain result.
//!
//! A [`Task`] holds an answer and its tests. [`Task::check`] turns it into a [`CheckedTask`], which runs the answer and
//! gives a [`Judgement`] with the [`Reward`].

mod checked_task;
mod judgement;
mod task;

pub use self::{
    checked_task::CheckedTask,
    judgement::{Judgement, Reward},
    task::{Task, TestCase, is_about_import},
};
