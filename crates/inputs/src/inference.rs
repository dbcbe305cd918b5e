//! Infers the types of a function's parameters from its annotations and from how it uses them.
//!
//! 1. `evaluate` walks through the program, with the help of `calls`, `builtins`, `methods`, `modules` and `operators`.
//!    Each use of a value votes for the kinds that the value may have. For example, `len(x)` votes for a list and a
//!    text.
//! 2. `annotations`, `classes` and `names` add votes from what the program declares, and from what it calls things.
//! 3. `graph` holds the votes, and merges the values that must have the same type.
//! 4. `ranking` orders the kinds of each value by their votes, and `types` builds a [`Type`] from them.
//!
//! A *kind* is a type without its details, such as a list with any elements. A *vote* is weighted evidence that a value
//! has some kind.

mod annotations;
mod builtins;
mod calls;
mod classes;
mod evaluate;
mod graph;
mod imports;
mod kind;
mod methods;
mod modules;
pub(crate) mod names;
pub(crate) mod objects;
mod operators;
mod parameter;
mod patterns;
mod ranking;
mod signature;
mod types;

pub use self::{
    imports::imports_for_inputs,
    parameter::{Parameter, Type},
    signature::{parameter_types, takes_records},
};
