//! Makes inputs of a function without asking a model.
//!
//! - [`calls`] finds the calls that people wrote.
//! - [`parameter_types`] infers the types of the parameters, and [`random_arguments`] writes inputs of these types.
//! - [`Variations`] changes inputs within their `domain`, and `shrink` makes them simpler.
//! - [`search`] decides which changed inputs a sandbox tries, and how much work that may take.
//! - [`generator`] checks the types in the calls of a model's generator, and [`fresh`] has the calls that test answers.
//! - [`wide`] has the calls that go beyond the examples.
//! - [`behaviour`] has the fixed inputs by which functions with the same results are recognised.
//! - [`affordable`] finds the calls that are fast enough to become examples.
//!
//! The number and the order of the random draws in this crate decide the inputs of every dataset. A draw whose result
//! goes unused still matters, because it shifts all later ones.
//!
//! The *first inputs* of a function are those that are known before any are varied. A *place* is an argument or a
//! position inside one, such as the elements of a list.

pub mod affordable;
pub mod behaviour;
pub mod calls;
mod domain;
mod draw;
mod facts;
pub mod fresh;
pub mod generator;
mod heuristics;
mod inference;
mod input;
pub mod search;
mod shrink;
mod text_edits;
mod texts;
mod topics;
mod values;
mod variations;
pub mod wide;
mod written;

pub use heuristics::{first_inputs, has_evident_domain};
pub use inference::{Parameter, Type, imports_for_inputs, parameter_types, takes_records};
pub use input::{Input, number};
pub use texts::TextType;
pub use values::random_arguments;
pub use variations::Variations;
