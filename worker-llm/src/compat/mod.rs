//! Finds the answers that older releases have paid for.
//!
//! Caches and batches store an answer under its exact request. When the wording of a question has changed, the stored
//! answer is found only by asking in the old words.

pub mod releases;
pub mod wording;
