//! Takes a function out of its module, with all that it needs to run.
//!
//! - [`definitions()`] finds the functions of a module, and [`Dependencies`] the statements that one of them needs.
//! - [`context_from_repository`] finds what it needs from other files of its repository.
//! - [`ImportedFiles`] checks that nothing changes those values while the module is imported.
//! - [`methods`] turns methods into functions, and leaves out what a function does not need.
//! - [`CanonicalFunction`], [`UnnamedCode`] and [`SimilarityHashes`] say whether two functions are the same, the same apart
//!   from names, or similar.

mod bindings;
mod code_tokens;
mod copied_code;
mod definitions;
mod dependencies;
mod fingerprint;
mod hashes;
mod length;
mod lone_method;
pub mod methods;
mod on_import;
mod optional_annotations;
mod pinned;
mod redaction;
mod repository;
mod repository_file;
mod screens;
mod seeds;
mod unnamed_code;
mod wrappers;

pub use bindings::Bindings;
pub use code_tokens::code_lines;
pub use definitions::{Definition, definitions, definitions_with_all_parameters, flag_for_inner_imports};
pub use dependencies::Dependencies;
pub use fingerprint::{CanonicalFunction, canonical, canonical_functions, canonical_with_helpers};
pub use hashes::{
    Fingerprint, NGRAM_WORDS, SimilarityHashes, ngram_hashes, shapes_of_helpers, similarity_hashes,
    similarity_hashes_of_all, structure_of_all, token_hash, token_sequences, word_hashes,
};
pub use length::statement_counts;
pub use lone_method::standalone;
pub use on_import::ImportedFiles;
pub use optional_annotations::Annotations;
pub use redaction::redaction_mark;
pub use repository::{ContextSearch, Obstacle, context_from_repository};
pub use repository_file::{LoadFile, RepositoryFile};
pub use screens::reads_module_name;
pub use seeds::{SeedSource, family_of, seeds};
pub use unnamed_code::UnnamedCode;
