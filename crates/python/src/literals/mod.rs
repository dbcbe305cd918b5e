//! Reads and writes Python literals and the output of `repr`.
//!
//! - [`repr`]: reprs as text. Objects may have any text as their `repr`, so it is read token by token.
//! - [`Literal`]: literals as values that can be changed and written again
//! - [`strings`]: string literals

mod json;
mod literal;
pub mod repr;
pub mod strings;

pub use json::parse_as_json;
pub use literal::Literal;
pub(crate) use literal::plain;
pub use repr::{Value, is_literal, without_addresses};
