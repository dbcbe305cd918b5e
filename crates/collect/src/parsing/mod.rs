//! Step 3: finds the functions in raw code, and checks each on its own.
//!
//! `parser` distributes the raw code over all cores, and `candidates` finds its functions. `checker` rejects those that do
//! not meet the settings, for example because they occur in one of the `benchmarks`. With `--collect broad`, `extractor`
//! takes methods out of their classes. With `--derive`, `seeds` takes the place of `candidates`.

pub(crate) mod benchmark_tables;
pub(crate) mod benchmarks;
pub(crate) mod candidates;
pub(crate) mod checker;
pub(crate) mod extractor;
pub(crate) mod parsed;
pub(crate) mod parser;
pub(crate) mod seeds;
pub(crate) mod size_limit;
