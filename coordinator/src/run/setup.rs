//! What a run knows before it starts a model or a sandbox, and what it has when they are done.

use std::path::PathBuf;

use collect::{CollectSettings, Listing};
use llm::usage::RunUsage;
use runtime::manifest::Identity;
use store::sink::shards::Shards;

/// The input files and the settings of a run.
pub struct RunSetup {
    pub listing: Listing,
    /// The collector's settings, in which inputs on the Hub are pinned to their commits.
    pub collect: CollectSettings,
    /// The input and the settings that decide which items there are.
    pub items_identity: Identity,
    /// `items_identity`, together with the settings of the later stages.
    pub identity: Identity,
    pub retry: Option<RetryInput>,
}

/// The failed functions of an earlier run, as the input of another.
#[derive(Clone, Debug)]
pub struct RetryInput {
    /// See [`RunSetup::items_identity`].
    pub identity: Identity,
    /// Has each function as a line of JSON.
    pub functions: PathBuf,
    pub count: u64,
    /// Where the run of these functions keeps its state.
    pub work_folder: PathBuf,
    /// The folder of the earlier run.
    pub earlier_output: PathBuf,
    /// The shards before this one are those of the earlier run.
    pub first_shard: u64,
}

/// What goes into `run.json` once all shards are written.
pub struct CompletedWork {
    pub shards: Shards,
    /// The whole identity, which includes what only the services know, such as the version of Python.
    pub identity: Identity,
    pub usage: RunUsage,
}
