//! The items of a run, on their way from the collector to the stages.
//!
//! Items are numbered in the order in which the collector finds them.
//!
//! - `corpus` collects the items, and [`division`] divides that work among the parts of a run.
//! - [`resume`] finds the items that are left after a restart. For that, `comparison` compares their [`item_keys`].
//! - [`spooling`] sets the collector's rejections aside.
//! - [`found`] estimates how many functions there will be.

mod comparison;
mod corpus;
pub mod division;
pub mod found;
pub mod item_keys;
pub mod resume;
pub mod spooling;
