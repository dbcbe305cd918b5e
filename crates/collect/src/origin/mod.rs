//! Finds the repository, the commit and the licence of a source file. A licence needs evidence. If there is any doubt,
//! the licence is unknown.
//!
//! What a text or a file says about the licence is called a *declaration*. Declarations come from two sides:
//!
//! - `folders` reads the surroundings of a file: `git`, licence files (`evidence`), package `metadata` and
//!   `file_lists`. The result is an [`Origin`].
//! - [`header`] reads what the file says itself. That wins over its surroundings, and over the columns of [`rows`].
//!
//! These modules turn texts into declarations:
//!
//! - `statement` judges a whole text. `texts` aligns its `words` with the `references`, which are the known licences.
//!   `sentences` judges the rest of the text by a `vocabulary`, after `paragraphs` has split it.
//! - [`names`] reads and compares the names of licences.

mod comments;
mod evidence;
mod file_lists;
mod folders;
mod git;
pub(crate) mod header;
mod known;
mod metadata;
pub(crate) mod names;
mod paragraphs;
mod references;
pub(crate) mod rows;
mod sentences;
mod small_files;
mod statement;
mod texts;
mod vocabulary;
mod words;

pub(crate) use self::{evidence::is_evidence, folders::Origins, known::Origin};
