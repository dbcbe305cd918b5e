//! The first stage: finds functions in raw code.
//!
//! A [`Collector`] turns the input into numbered [`Item`]s, each of which is an accepted function or a rejection:
//!
//! 1. `listing` lists the input files, and `origin` finds their repositories and licences.
//! 2. `reading` reads raw code from them.
//! 3. `parsing` finds the functions and checks each, with what `surroundings` reads of the files around it.
//! 4. `numbering` puts the results in order, and rejects duplicates.
//!
//! With `--derive`, a model writes new functions from the collected ones, and [`derived`] checks them. With a
//! [`Division`], each part of a run collects only its own files.
//!
//! [`run_filter`] and [`explain`] implement the command `case2code collect`. [`compat`] recognises an input by
//! the forms in which identities have stored it.

pub mod compat;
pub mod derived;
mod division;
mod explain;
mod filter;
mod listing;
mod numbering;
mod origin;
mod parsing;
mod reading;
mod settings;
mod surroundings;

pub use division::{Division, Share};
pub use explain::explain;
pub use filter::run_filter;
pub use listing::{
    digests::{Digests, FileDigest},
    discover::Listing,
    estimate::items_beyond,
    identity::{CURRENT_RULES, InputIdentity},
    input::Input,
    input_list::Inputs,
    skipped::Skipped,
};
pub use numbering::{
    collector::{Collector, Item},
    excluded::{KnownFunction, KnownFunctions},
    index::Index,
    progress::Progress,
};
pub use origin::names::unknown_license;
pub use parsing::benchmarks::{Benchmarks, Overlap};
pub use reading::record::read_function;
pub use settings::{CollectProfile, CollectSettings, Files};
pub use surroundings::secrets::has_secret;
