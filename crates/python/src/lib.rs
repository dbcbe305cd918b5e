//! Reads and rewrites Python source code.
//!
//! It uses Astral's `ruff_python_parser`. The parser's API is unstable, so no other crate uses it directly.
//!
//! - [`decode`] turns the bytes of a file into text.
//! - [`with_module`] parses a text. The methods of [`Module`] find functions and their dependencies, and rewrite the
//!   source.
//! - [`Module::context_from_repository`] finds what a function needs from other files of its repository.
//! - [`examples_block`] finds the example inputs in a model's answer, and [`program_defining`] a function.
//! - [`parameter_types`] infers the types of a function's parameters. [`random_arguments`] writes inputs of these types.
//! - [`mutants_of`] changes a function in one small place, and [`Variations`] changes its inputs.
//! - [`literals`] reads and writes literals and the output of `repr`.

mod anatomy;
mod changes;
mod code_blocks;
mod dependencies;
mod depth;
mod doctests;
mod examples;
mod hashes;
mod imports;
mod inference;
pub mod literals;
mod methods;
mod module;
mod mutants;
pub mod random;
mod reformat;
mod repository;
mod rewrite;
mod scope;
mod screens;
mod source;
mod star_imports;
mod statement;
mod stdlib;
mod values;
mod variations;

pub use anatomy::{CoveragePoint, CoveragePoints};
pub use code_blocks::{program_defining, without_reasoning};
pub use dependencies::{Bindings, Dependencies};
pub use doctests::doctest_inputs;
pub use examples::{Entry, ExamplesBlock, entries, examples_block, follow_up_examples_block, merged};
pub use hashes::{Fingerprint, NGRAM_WORDS, SimilarityHashes, ngram_hashes, word_hashes};
pub use imports::AllowedImports;
pub use inference::{Parameter, Type, imports_for_inputs, parameter_types};
pub use module::{Definition, Module, SyntaxError, with_module, with_module_for};
pub use mutants::{Mutants, mutants_of};
pub use reformat::reformatted;
pub use repository::{LoadFile, RepositoryFile};
pub use rewrite::RemovedParts;
pub use source::{DecodeError, decode, normalize};
pub use values::random_arguments;
pub use variations::{Input, Variations};
