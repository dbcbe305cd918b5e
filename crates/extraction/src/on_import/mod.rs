//! Finds the values that a module may change while it is imported. A copy of their definitions would lack the changes.
//!
//! Every use of a value counts as a change, unless it is known to be harmless. So the search may report a change that
//! does not happen, but it knows no list of ways to make one.
//!
//! 1. `scope` lists what the names of the module stand for. `mutability` and `levels` say how much of a value can change.
//! 2. `statements`, `expressions` and `calls` go through the code that may run on import. `library` knows the harmless
//!    calls. Their `walker` notes in the `heap` which variables may share an object, and which objects are changed.
//! 3. `changes` reads the result from the heap.
//! 4. `check` compares a copied program with the results of all files that are imported along with its own.

mod calls;
pub(crate) mod changes;
mod check;
mod expressions;
mod heap;
mod levels;
mod library;
mod mutability;
mod scope;
mod statements;
mod walker;

pub use check::ImportedFiles;
