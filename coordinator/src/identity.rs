//! Puts the identity of a run together from the settings of its stages.

use std::{num::NonZeroU64, path::PathBuf};

use assemble::AssembleSettings;
use collect::{CollectSettings, InputIdentity, Listing};
use records::message::RunId;
use runtime::{
    error::Failure,
    format::{MAX_SHARD_SIZE, VERSION},
    manifest::Identity,
    shutdown::{CancellationToken, unless_stopped},
};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::sharding;

/// Settings that several stages share.
#[derive(Clone, Debug, clap::Args, Serialize, Deserialize)]
pub struct SharedSettings {
    /// Seed for all random choices: requests to the model, which examples are shown, and how they are worded
    #[arg(long, default_value_t = 0)]
    pub seed: u64,
    /// Number of items per shard. Each shard becomes one file of the output [default: 1000; in `run`, shards grow from there
    /// to 250000]
    #[arg(long)]
    pub shard_size: Option<NonZeroU64>,
    /// Let the model derive harder functions from those of the input: N from each, or 1. A finished dataset as input gives
    /// the next level
    #[arg(long, value_name = "N", num_args = 0..=1, default_value = "0", default_missing_value = "1", hide_default_value = true, value_parser = count_or_flag)]
    #[serde(default)]
    pub derive: u32,
    /// With --derive: the model writes each function with switches, and setting them gives up to N variants. They cost no
    /// further tokens
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true, value_parser = clap::value_parser!(u32).range(..=100))]
    #[serde(default)]
    pub variants: u32,
}

impl SharedSettings {
    /// Refuses flags that do not go together.
    pub fn check(&self) -> Result<(), Failure> {
        if self.variants > 0 && self.derive == 0 {
            return Err(Failure::Usage(
                "--variants needs --derive; `case2code vary` makes further variants of a dataset".into(),
            ));
        }
        Ok(())
    }

    /// The settings for an identity. Shards grow unless the user, or the `saved` run, has fixed their size.
    pub fn identity(&self, saved: Option<&Identity>) -> anyhow::Result<Identity> {
        let first_size = self.shard_size.or(NonZeroU64::new(sharding::DEFAULT_SIZE));
        let identity = Identity::new(json!({ "version": VERSION }))?;
        let identity = identity.with(Self { shard_size: first_size, ..self.clone() })?;
        match saved.map_or(Some(sharding::MAX_SIZE), |saved| saved.max_shard_size) {
            Some(max_size) if self.shard_size.is_none() => identity.with(json!({ MAX_SHARD_SIZE: max_size })),
            _ => Ok(identity),
        }
    }

    /// Gives the collector the settings that it shares with other stages.
    pub fn for_collecting(&self, collect: CollectSettings) -> CollectSettings {
        CollectSettings { seed: self.seed, derive: self.derive, ..collect }
    }
}

/// A settings file may also say `true`.
fn count_or_flag(text: &str) -> Result<u32, &'static str> {
    let number = text.parse().ok().or_else(|| text.parse::<bool>().ok().map(u32::from));
    number.filter(|number| *number <= 1_000).ok_or("write a number up to 1000, and put the inputs before --derive")
}

/// The Hub asks for fewer files in a folder.
const MAX_FILES_IN_FOLDER: u64 = 10_000;

/// Lists the input files. Also returns the part of the identity that `submit` and `run` have in common. Inputs on the Hub
/// are pinned in `settings`, to the commits of the `saved` run if there is one.
pub async fn list_inputs(
    arguments: &[PathBuf],
    settings: &mut CollectSettings,
    shared: &SharedSettings,
    saved: Option<Identity>,
    stop: &CancellationToken,
) -> Result<(Listing, Identity), Failure> {
    shared.check()?;
    let (arguments, collect) = (arguments.to_owned(), settings.clone());
    let identity = shared.identity(saved.as_ref())?;
    // Listing millions of files takes a while, so it runs on its own thread.
    let listed = tokio::task::spawn_blocking(move || {
        let collect = collect.pinned(&arguments, saved.as_ref())?;
        let (mut listing, collect) = list_as_saved(&arguments, collect, saved.as_ref())?;
        if saved.is_none() && identity.max_shard_size.is_none() {
            note_many_shards(&listing, &collect, identity.shard_size);
        }
        // A corpus may move, because its files are compared. The run keeps the arguments with which it began.
        let earlier =
            saved.as_ref().and_then(input_of).map(|input| Vec::from_iter(input.arguments.iter().map(PathBuf::from)));
        listing.rename_as(earlier.as_deref().unwrap_or_default(), &arguments);
        let (mut inputs, digests) = InputIdentity::of(&arguments, &listing.inputs, &collect)?;
        if let Some(same) = saved.as_ref().and_then(input_of).filter(|earlier| earlier.hash == inputs.hash) {
            inputs = same;
        }
        listing.digests = digests;
        let identity = identity.with(json!({ "inputs": inputs }))?.with(collect.identity_as_saved(saved.as_ref())?)?;
        Ok((listing, identity, collect))
    });
    let (listing, identity, pinned) =
        unless_stopped(stop, async { listed.await.map_err(anyhow::Error::from)? }).await?;
    *settings = pinned;
    Ok((listing, identity))
}

/// `None` for a run of format 1, and for the output of another command.
pub fn input_of(identity: &Identity) -> Option<InputIdentity> {
    InputIdentity::deserialize(identity.settings().get("inputs")?).ok()
}

/// Lists the files. A run that an older release has begun keeps that release's choice of them.
fn list_as_saved(
    arguments: &[PathBuf],
    collect: CollectSettings,
    saved: Option<&Identity>,
) -> Result<(Listing, CollectSettings), Failure> {
    let listing = Listing::of(arguments, &collect)?;
    let saved_files = saved.and_then(|saved| saved.settings().get("inputs")?["files"].as_u64());
    let has_saved_count = |listing: &Listing| saved_files.is_none_or(|files| files == listing.inputs.len() as u64);
    if !has_saved_count(&listing) {
        let older = CollectSettings { has_older_listing: true, ..collect.clone() };
        if let Some(listing) = Listing::of(arguments, &older).ok().filter(has_saved_count) {
            return Ok((listing, older));
        }
    }
    Ok((listing, collect))
}

/// The estimate is rough, so both the warning and its advice leave room.
fn note_many_shards(listing: &Listing, collect: &CollectSettings, shard_size: u64) {
    let Some(items) =
        collect::items_beyond(shard_size.saturating_mul(MAX_FILES_IN_FOLDER / 2), &listing.inputs, collect)
    else {
        return;
    };
    let least = items.div_ceil(MAX_FILES_IN_FOLDER / 3);
    let advice = least.next_multiple_of(10_u64.pow(least.ilog10()));
    runtime::print_note!(
        "the input has roughly {items} items, so a folder of the output may get {MAX_FILES_IN_FOLDER} files or more, which is too \
         many for the Hub; --shard-size {advice} keeps it below that"
    );
}

/// The part of the identity that belongs to the process that writes the samples.
pub fn of_samples(settings: &AssembleSettings) -> anyhow::Result<Identity> {
    Identity::new(json!({ "wording_file": settings.wording }))?.with(settings.identity())
}

/// Derives the id of a new run.
pub fn derive_run_id(from: impl Serialize) -> RunId {
    RunId(blake3::hash(json!(from).to_string().as_bytes()).to_hex()[..16].to_owned())
}
