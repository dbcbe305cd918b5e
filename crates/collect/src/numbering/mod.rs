//! Step 4: numbers the items in the order of the input, and compares each function with the earlier ones.
//!
//! `collector` rejects duplicates (`near_duplicates`), skips the functions of earlier runs (`excluded`), and chooses those
//! for validation (`splits`). The `index` remembers the functions so far.

pub(crate) mod collector;
pub(crate) mod excluded;
pub(crate) mod first_error;
pub(crate) mod index;
pub(crate) mod near_duplicates;
pub(crate) mod progress;
pub(crate) mod splits;
