//! Reads and rewrites Python source code.
//!
//! It uses Astral's `ruff_python_parser`. The parser's API is unstable, so the only other crates that see its syntax
//! trees are `mutants` and `inputs`.
//!
//! - [`decode`] turns the bytes of a file into text.
//! - [`with_module`] parses a text. The methods of [`Module`] find functions and their dependencies, and rewrite the
//!   source.
//! - [`Module::context_from_repository`] finds what a function needs from other files of its repository.
//! - [`ImportedFiles`] checks that nothing changes those values while the module is imported.
//! - [`extract`] turns methods into functions, and leaves out what a function does not need.
//! - [`CanonicalFunction`] says whether two functions are the same.
//! - [`examples_block`] finds the example inputs in a model's answer.
//! - [`answer`] reads the answer to a task, and [`equality`] compares its results with the expected ones.
//! - [`literals`] reads and writes literals and the output of `repr`.
//! - [`highlight`] finds the keywords and literals that a page colours.
//! - [`presentation`] tidies a program, and finds what a prompt must show of it.

mod anatomy;
pub mod answer;
mod bindings;
mod changes;
mod classes;
mod code_blocks;
mod code_tokens;
mod copied_code;
mod definitions;
mod dependencies;
mod depth;
pub mod equality;
mod examples;
pub mod extract;
mod fingerprint;
mod hashes;
pub mod highlight;
mod imports;
mod length;
pub mod literals;
mod lone_method;
mod module;
pub mod notebook;
mod on_import;
mod optional_annotations;
mod packages;
pub mod presentation;
mod python_2;
mod redaction;
mod reformat;
mod renamed_copies;
mod repeated_imports;
mod repository;
mod repository_file;
mod rewrite;
mod scope;
mod screens;
mod seeds;
mod set_order;
mod source;
mod star_imports;
mod statement;
mod stdlib;
mod unnamed_code;
mod variadic;
mod versions;
mod wrappers;

pub use anatomy::{CodeSpan, CoveragePoint, CoveragePoints};
pub use answer::without_reasoning;
pub use bindings::Bindings;
pub use classes::{defines_class, defines_named_tuple};
pub use code_blocks::closed_python_blocks;
pub use definitions::Definition;
pub use dependencies::Dependencies;
pub use examples::{
    ExamplesBlock, dict_of, entries, examples_block, examples_code, follow_up_examples_block, keyword_arguments,
    literal_examples, marshalled_examples, merged, questions_in, sees_identity,
};
pub use fingerprint::CanonicalFunction;
pub use hashes::{Fingerprint, NGRAM_WORDS, SimilarityHashes, ngram_hashes, word_hashes};
pub use imports::{AllowedImports, Import, imports_of};
pub use lone_method::standalone;
pub use module::{Module, SyntaxError, with_module, with_module_for};
pub use on_import::ImportedFiles;
pub use optional_annotations::Annotations;
pub use packages::imports_package;
pub use redaction::redaction_mark;
pub use reformat::reformatted;
pub use repository::{ContextSearch, Obstacle};
pub use repository_file::{LoadFile, RepositoryFile};
pub use rewrite::RemovedParts;
pub use screens::reads_module_name;
pub use seeds::{SeedSource, family_of};
pub use set_order::with_reversed_sets;
pub use source::{DecodeError, decode, normalize};
pub use statement::Statement;
pub use stdlib::ALLOWED_MODULES;
pub use unnamed_code::UnnamedCode;
pub use variadic::Variadic;
pub use versions::{declares_python_2, needs_python_2, too_new_for};
