//! Makes inputs of a function without a model.
//!
//! - [`doctest_inputs`] finds the calls in a docstring.
//! - [`parameter_types`] infers the types of the parameters, and [`random_arguments`] writes inputs of these types.
//! - [`Variations`] changes inputs.
//! - [`search`] decides which changed inputs a sandbox tries, and how much work that may take.

mod doctests;
mod facts;
mod inference;
pub mod search;
mod values;
mod variations;

pub use doctests::doctest_inputs;
pub use inference::{Parameter, Type, imports_for_inputs, parameter_types};
pub use values::random_arguments;
pub use variations::{Input, Variations};
