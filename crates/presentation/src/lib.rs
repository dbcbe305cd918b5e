//! Prepares a program for a reader: chooses what a prompt shows of it, and tidies the way its answer is written.
//!
//! No function here fails. A source that does not parse comes back unchanged, or gives an empty result. A parameter
//! `name` means the last top-level function of that name, which is called "the function" in the comments.

pub mod annotations;
mod blank_lines;
mod constants;
pub mod effects;
mod environment;
mod given;
mod hoist;
pub mod imported;
mod imports;
mod inner_literals;
mod input_imports;
mod layout;
mod masked_names;
mod names;
mod parameters;
mod readable;
mod records;
mod signature;
#[cfg(test)]
mod tests;
mod triviality;
mod unreachable;

pub use self::records::split_records;
pub use constants::{Constant, constants, literals_in, new_numbers, texts_in, vocabulary};
pub use effects::{changing_statements, printing_work};
pub use environment::{calls_transcendental, interpreter_detail, opaque_module, scrambling_module};
pub use given::{Given, given};
pub use hoist::hoisted;
pub use input_imports::{imports_of_inputs, imports_of_results, without_clashing_imports};
pub use layout::without_loose_texts;
pub use layout::{
    for_reviewer, for_rewriting, tidy, without_redefinitions, without_statements_of, without_unused_imports,
};
pub use masked_names::masked_names;
pub use names::unshadowed;
pub use parameters::{Renames, with_masked_parameters};
pub use readable::{readable_imports, with_imports};
pub use signature::{Signature, signature};
pub use triviality::{has_helper, has_one_result, has_stand_in, triviality, unused_parameters};
pub use unreachable::unreachable_code;
