//! The items of a run, from the collector to the queues.

mod comparison;
pub mod division;
pub mod feed;
pub mod item_keys;
pub mod resume;
pub mod spooling;
