//! The first stage: finds functions in raw code.
//!
//! A [`Collector`] combines these steps:
//!
//! 1. `discover` lists the input files ([`Inputs`]). They are in a `folder` or at a URL (`objects`).
//!    `probe` checks that they can be read, and `origin` finds their repositories and licences.
//! 2. `reader` reads raw code from them: Python files and notebooks (`source_file`), and the rows of tables
//!    (`table_rows`), whose `columns` `row` interprets. Rows in another `language` are skipped, and `blobs` fetches missing code.
//! 3. `parser` distributes the raw code over all cores. `candidates` finds its functions. `checker` rejects those that do not
//!    meet the settings, for example because they are part of one of the `benchmarks`. With `--collect broad`, functions
//!    can take code from other files of their `repository`, and calls from their `projects`. The `extractor` takes methods
//!    out of their classes.
//! 4. [`Collector`] numbers the results in input order. It rejects duplicates (`near_duplicates`), skips functions of
//!    earlier runs (`excluded`), and chooses those for validation (`splits`). It remembers them in an [`Index`].
//!
//! With `--derive`, `seeds` takes the place of `candidates`, and [`derived`] checks what a model has made of them.
//!
//! With a [`Division`], each part of a run collects only its own files.
//!
//! [`run_filter`] and [`explain`] are the command `case2code collect`. [`InputIdentity`] tells whether the input of an
//! interrupted run is still the same.

mod ancestor;
mod benchmarks;
mod blobs;
mod candidates;
mod card;
mod cells;
mod checker;
mod collected;
mod collector;
mod columns;
pub mod content_identity;
pub mod derived;
mod digests;
mod discover;
mod division;
mod entry;
mod estimate;
mod excluded;
mod explain;
mod extractor;
mod file_set;
mod filter;
mod folder;
mod folder_secrets;
mod folder_tree;
mod identity;
mod index;
mod input;
mod input_list;
mod language;
mod location;
mod near_duplicates;
mod notebook;
mod objects;
mod origin;
mod parsed;
mod parser;
mod probe;
mod progress;
mod projects;
mod reader;
mod record;
mod repository;
mod row;
mod secrets;
mod seeds;
mod settings;
mod size_limit;
mod skipped;
mod slots;
mod source_file;
mod splits;
mod subjects;
mod table_rows;
mod unique_ids;

pub use benchmarks::{Benchmarks, Overlap};
pub use collector::{Collector, Item};
pub use digests::{Digests, FileDigest};
pub use discover::Listing;
pub use division::{Division, Share};
pub use estimate::items_beyond;
pub use excluded::{KnownFunction, KnownFunctions};
pub use explain::explain;
pub use filter::run_filter;
pub use identity::InputIdentity;
pub use index::Index;
pub use input::Input;
pub use input_list::Inputs;
pub use origin::names::unknown_license;
pub use progress::Progress;
pub use record::read_function;
pub use settings::{CollectProfile, CollectSettings, Files, ItemRules};
pub use skipped::Skipped;
