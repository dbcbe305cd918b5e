//! Makes inputs of a function without asking a model.
//!
//! - [`calls`] finds the calls that people wrote.
//! - [`parameter_types`] infers the types of the parameters, and [`random_arguments`] writes inputs of these types.
//! - [`Variations`] changes inputs within their `domain`, and `shrink` makes them simpler.
//! - [`search`] decides which changed inputs a sandbox tries, and how much work that may take.
//! - [`generator`] checks the types in the calls of a model's generator, and [`fresh`] has the calls that test answers.
//! - [`wide`] has the calls that go beyond the examples.
//! - [`behaviour`] has the fixed inputs on which twins have the same results.

pub mod affordable;
pub mod behaviour;
pub mod calls;
mod domain;
mod facts;
pub mod fresh;
pub mod generator;
mod inference;
mod input;
mod rules;
pub mod search;
mod shrink;
mod texts;
mod topics;
mod values;
mod variations;
pub mod wide;

pub use inference::{Parameter, Type, imports_for_inputs, parameter_types};
pub use input::Input;
pub use rules::{first_inputs, has_evident_domain};
pub use texts::TextType;
pub use values::random_arguments;
pub use variations::Variations;
