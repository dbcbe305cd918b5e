//! The identity of a run: its input and all settings that change the output. Only these must stay the same on resume.

use std::{num::NonZeroU64, path::PathBuf};

use collect::{CollectSettings, InputIdentity, Listing};
use dataset::assemble::AssembleSettings;
use records::message::RunId;
use runtime::{
    error::Failure,
    format::{FORMAT, VERSION},
    shutdown::{CancellationToken, unless_stopped},
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// Settings that several stages share.
#[derive(Clone, Debug, clap::Args, Serialize, Deserialize)]
pub struct SharedSettings {
    /// Seed for all random choices: requests to the model, which examples are shown, and how they are worded
    #[arg(long, default_value_t = 0)]
    pub seed: u64,
    /// Number of items per shard. Each shard becomes one part of the output
    #[arg(long, default_value = "1000")]
    pub shard_size: NonZeroU64,
}

/// Lists the input files. Also returns the part of the identity that `submit` and `run` have in common.
pub async fn list_inputs(
    arguments: &[PathBuf],
    collect: &CollectSettings,
    shared: &SharedSettings,
    stop: &CancellationToken,
) -> Result<(Listing, Map<String, Value>), Failure> {
    let (arguments, collect) = (arguments.to_owned(), collect.clone());
    let mut identity =
        to_map(json!({ "schema": FORMAT, "version": VERSION, "seed": shared.seed, "shard_size": shared.shard_size }));
    // Listing millions of files takes a while, so it runs on its own thread.
    let listed = tokio::task::spawn_blocking(move || {
        let listing = Listing::of(&arguments, &collect)?;
        identity.insert("inputs".into(), json!(InputIdentity::of(&arguments, &listing.inputs)?));
        identity.extend(to_map(collect.identity()?));
        Ok((listing, identity))
    });
    unless_stopped(stop, async { listed.await.map_err(anyhow::Error::from)? }).await
}

/// The part of the identity that belongs to the process that writes the samples.
pub fn of_samples(settings: &AssembleSettings) -> Map<String, Value> {
    let mut identity = to_map(json!({ "schema": FORMAT, "wording_file": settings.wording }));
    identity.extend(to_map(settings.identity()));
    identity
}

/// The fields of a JSON object. Any other value gives an empty map.
pub(crate) fn to_map(value: Value) -> Map<String, Value> {
    match value {
        Value::Object(map) => map,
        _ => Map::new(),
    }
}

/// Derives the id of a new run.
pub fn derive_run_id(identity: &Value) -> RunId {
    RunId(blake3::hash(identity.to_string().as_bytes()).to_hex()[..16].to_owned())
}
