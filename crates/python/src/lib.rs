//! Python's syntax and values.
//!
//! It uses Astral's `ruff_python_parser`. The parser's API is unstable, so the only other crates that see its syntax
//! trees are `extraction`, `presentation`, `replies`, `mutants`, `variants` and `inputs`.
//!
//! - [`decode`] turns the bytes of a file into text.
//! - [`with_module`] parses a text into a [`Module`]. [`syntax`] searches its tree, [`scope`] says which names
//!   it defines and uses, and [`imports`] what it imports.
//! - [`literals`] reads and writes literals and the output of `repr`, and [`equality`] compares results.
//! - [`examples`] reads and writes the list of a function's inputs.
//! - [`highlight`] finds the keywords and literals that a page colours.

mod anatomy;
pub mod changes;
mod classes;
mod depth;
pub mod editing;
pub mod equality;
pub mod examples;
pub mod highlight;
pub mod imports;
pub mod literals;
pub mod module;
pub mod notebook;
mod packages;
mod python_2;
mod reformat;
mod repeated_imports;
mod rewrite;
pub mod scope;
mod set_order;
mod source;
pub mod star_imports;
pub mod statement;
pub mod stdlib;
pub mod syntax;
mod variadic;
mod versions;

pub use anatomy::{CodeSpan, CoveragePoint, CoveragePoints};
pub use classes::{defines_class, defines_named_tuple};
pub use examples::{
    dict_of, entries, examples_code, keyword_arguments, literal_examples, marshalled_examples, sees_identity,
};
pub use imports::{AllowedImports, Import, imports_of};
pub use module::{Module, SyntaxError, with_module, with_module_for};
pub use packages::imports_package;
pub use reformat::reformatted;
pub use rewrite::Removals;
pub use set_order::with_reversed_sets;
pub use source::{DecodeError, decode};
pub use statement::Statement;
pub use stdlib::ALLOWED_MODULES;
pub use variadic::Variadic;
pub use versions::{declares_python_2, needs_python_2, too_new_for};
