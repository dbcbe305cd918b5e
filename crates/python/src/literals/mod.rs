//! Reads and writes Python literals and the output of `repr`.
//!
//! - [`repr`] works on the output of `repr` as text. An object may have any text as its `repr`, so it is read token by
//!   token.
//! - [`Literal`] is the value of a literal, which can be changed and written again.
//! - [`strings`] reads and writes string literals.

mod json;
mod literal;
pub mod repr;
pub mod strings;

pub use json::parse_as_json;
pub use literal::Literal;
pub(crate) use literal::plain;
pub use repr::{Value, is_literal, without_addresses};
