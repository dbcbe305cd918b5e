//! The first stage: finds functions in raw code.
//!
//! A [`Collector`] turns the input into numbered [`Item`]s, each of which is an accepted function or a rejection:
//!
//! 1. **List.** `discover` lists the input files ([`Inputs`]). `folder` walks local folders, `objects` lists URLs, and
//!    `file_choice` decides which of their files are read. `probe` checks that these can be read, and `origin` finds
//!    their repositories and licences.
//! 2. **Read.** `reader` reads raw code from Python files and notebooks (`source_file`), and from the rows of tables
//!    (`table_rows`, `row`, `columns`). `language` skips the rows that are not Python, and `blobs` fetches missing code.
//! 3. **Parse.** `parser` distributes the raw code over all cores. `candidates` finds its functions. `checker` rejects
//!    those that do not meet the settings, for example because they occur in one of the `benchmarks`. With
//!    `--collect broad`, `extractor` takes methods out of their classes, and a function can take code from other files
//!    (`home`, `repository`). The folders around its file (`repository_folder`) are searched for its calls and for `secrets`.
//! 4. **Number.** [`Collector`] numbers the results in input order. It rejects duplicates (`near_duplicates`), skips the
//!    functions of earlier runs (`excluded`), and chooses those for validation (`splits`). An [`Index`] remembers the
//!    functions so far.
//!
//! With `--derive`, a model writes new functions from the collected ones. `seeds` then takes the place of `candidates`,
//! and [`derived`] checks what the model has written.
//!
//! With a [`Division`], each *part* of a run (one of the processes of `--parts`) collects only its own files.
//!
//! [`run_filter`] and [`explain`] implement the command `case2code collect`. [`InputIdentity`] tells whether the input
//! of an interrupted run is still the same. `compat` does that for the runs of older releases.

mod ancestor;
mod benchmark_tables;
mod benchmarks;
mod blobs;
mod candidates;
mod card;
mod cells;
mod checker;
mod collected;
mod collector;
mod columns;
mod compat;
pub mod derived;
mod digests;
mod discover;
mod division;
mod entry;
mod estimate;
mod excluded;
mod explain;
mod extractor;
mod file_choice;
mod file_set;
mod filter;
mod first_error;
mod folder;
mod folder_cache;
mod folder_secrets;
mod folder_tree;
mod home;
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
mod repository_folder;
mod row;
mod row_groups;
mod row_license;
mod secrets;
mod seeds;
mod settings;
mod size_limit;
mod skipped;
mod source_file;
mod splits;
mod subjects;
mod table_rows;
mod unique_ids;

pub use benchmarks::{Benchmarks, Overlap};
pub use collector::{Collector, Item};
pub use compat::content_identity;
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
