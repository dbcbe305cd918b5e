//! Finds the repository, the commit and the licence of a source file. A licence needs evidence, and doubt means unknown.
//!
//! - `folders`: what the surroundings of a file say, through `git`, licence files (`evidence`), package `metadata` and `file_lists`
//! - [`header`]: what the file says itself. That wins, also over the columns of [`rows`]
//! - `statement`: judges a text. `texts` aligns its `words` with the `references`, and `sentences` judges the rest by a `vocabulary`
//! - [`names`]: reads and compares the names of licences
//! - `older`: the rules of 0.7.0

mod evidence;
mod file_lists;
mod folders;
mod git;
pub(crate) mod header;
mod known;
mod metadata;
pub(crate) mod names;
mod older;
mod references;
pub(crate) mod rows;
mod sentences;
mod small_files;
mod statement;
mod texts;
mod vocabulary;
mod words;

pub(crate) use self::{evidence::is_evidence, folders::Origins, known::Origin};
