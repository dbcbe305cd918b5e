//! Lets a model answer the samples of a dataset, and learns from its answers: how difficult each sample is, where a
//! prompt is ambiguous, and which reasoning leads to a right answer.
//!
//! To solve a sample is to get and score answers to it. Its pass rate is the share of these answers that pass its
//! tests.
//!
//! [`SolveCommand`] takes these steps:
//!
//! 1. `input` reads the samples.
//! 2. The crate `evaluate` gets an answer, scores it, and compares it with the true function.
//! 3. `solver` does this for all answers to a sample, improves the sample, and asks again. `revise` gives wrong
//!    answers another turn.
//! 4. `output` writes the rows that result shard by shard, and [`counts`] adds them up.
//! 5. [`pages`] writes the report and the dataset card, and `summary` prints what was done.
//!
//! A row of `make-episodes` is played with tools (`episodes`).
//! `estimate` says beforehand what the answers would cost, and `batch` writes the requests for another program to send.
//! `compat` reads old stored forms.

mod batch;
mod command;
mod compat;
pub mod counts;
mod episodes;
mod estimate;
mod input;
mod output;
pub mod pages;
mod revise;
mod shard_files;
mod solver;
mod summary;

pub use command::SolveCommand;
