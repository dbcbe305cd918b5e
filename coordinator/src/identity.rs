//! Puts the identity of a run together from the settings of its stages.

use std::{num::NonZeroU64, path::PathBuf};

use collect::{CollectSettings, InputIdentity, Listing, compat::ContinuedInput};
use runtime::{
    error::Failure,
    format::{MAX_SHARD_SIZE, VERSION},
    manifest::Identity,
    shutdown::{CancellationToken, unless_stopped},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use store::{identity::input_of, sharding};

/// The Hugging Face Hub asks for fewer files than this in one folder.
const MAX_FILES_IN_FOLDER: u64 = 10_000;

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

    /// Returns these settings as an identity. Shards grow, unless the user or the `saved` run has fixed their size.
    pub fn identity(&self, saved: Option<&Identity>) -> anyhow::Result<Identity> {
        let first_size = self.shard_size.or(NonZeroU64::new(sharding::DEFAULT_SIZE));
        let identity = Identity::new(json!({ "version": VERSION }))?;
        let identity = identity.with(Self { shard_size: first_size, ..self.clone() })?;
        if self.shard_size.is_some() {
            return Ok(identity);
        }

        // A saved run without a maximum has shards of one size, and keeps them.
        let max_size = match saved {
            Some(saved) => saved.max_shard_size,
            None => Some(sharding::MAX_SIZE),
        };
        match max_size {
            Some(max_size) => identity.with(json!({ MAX_SHARD_SIZE: max_size })),
            None => Ok(identity),
        }
    }

    /// Gives the collector the settings that it shares with other stages.
    pub fn for_collecting(&self, collect: CollectSettings) -> CollectSettings {
        CollectSettings { seed: self.seed, derive: self.derive, ..collect }
    }
}

/// Parses the value of `--derive`. A settings file may also say `true` or `false`, which mean 1 and 0.
fn count_or_flag(text: &str) -> Result<u32, &'static str> {
    if let Ok(flag) = text.parse::<bool>() {
        return Ok(u32::from(flag));
    }

    match text.parse() {
        Ok(count) if count <= 1_000 => Ok(count),
        _ => Err("write a number up to 1000, and put the inputs before --derive"),
    }
}

/// Lists the input files. Also returns the part of the identity that decides which items the run has.
///
/// This changes `settings`: each input on the Hugging Face Hub is pinned to one commit. A `saved` run keeps the commits
/// that it had.
pub async fn list_inputs(
    arguments: &[PathBuf],
    settings: &mut CollectSettings,
    shared: &SharedSettings,
    saved: Option<Identity>,
    stop: &CancellationToken,
) -> Result<(Listing, Identity), Failure> {
    shared.check()?;
    let shared_identity = shared.identity(saved.as_ref())?;

    // Listing millions of files takes a while, so it runs on its own thread.
    let arguments = arguments.to_owned();
    let unpinned = settings.clone();
    let task =
        tokio::task::spawn_blocking(move || list_and_identify(&arguments, unpinned, shared_identity, saved.as_ref()));
    let listed = unless_stopped(stop, async { task.await.map_err(anyhow::Error::from)? }).await?;

    *settings = listed.settings;
    Ok((listed.listing, listed.identity))
}

struct ListedInputs {
    listing: Listing,
    identity: Identity,
    /// The collector's settings, with the inputs on the Hub pinned.
    settings: CollectSettings,
}

/// Does the work of [`list_inputs`]. The input and the collector's settings are added to `identity`.
fn list_and_identify(
    arguments: &[PathBuf],
    settings: CollectSettings,
    identity: Identity,
    saved: Option<&Identity>,
) -> Result<ListedInputs, Failure> {
    let settings = settings.pinned(arguments, saved)?;
    let mut listing = Listing::of(arguments, &settings)?;

    let has_fixed_shard_size = identity.max_shard_size.is_none();
    if saved.is_none() && has_fixed_shard_size {
        warn_of_many_shards(&listing, &settings, identity.shard_size);
    }

    let inputs = identify_files(&mut listing, arguments, &settings, saved.and_then(input_of))?;
    let mut identity = identity.with(json!({ "inputs": inputs }))?.with(settings.identity()?)?;
    if let Some(saved) = saved {
        identity =
            ContinuedInput { saved, arguments, listing: &listing, settings: &settings }.in_saved_form(identity)?;
    }
    Ok(ListedInputs { listing, identity, settings })
}

/// Returns the identity of the listed files, and stores the digest of each file in `listing`.
///
/// The input files may be moved to another path during a run, because they are compared by their content. The run then
/// keeps the file names and the arguments of its `saved` input.
fn identify_files(
    listing: &mut Listing,
    arguments: &[PathBuf],
    settings: &CollectSettings,
    saved: Option<InputIdentity>,
) -> Result<InputIdentity, Failure> {
    let saved_arguments: Vec<PathBuf> = match &saved {
        Some(saved) => saved.arguments.iter().map(PathBuf::from).collect(),
        None => Vec::new(),
    };
    listing.name_as(&saved_arguments, arguments);

    let (current, digests) = InputIdentity::of(arguments, &listing.inputs, settings)?;
    listing.digests = digests;

    match saved {
        Some(saved) if saved.hash == current.hash => Ok(saved),
        _ => Ok(current),
    }
}

/// Prints a note if shards of this size may give a folder too many files for the Hub.
fn warn_of_many_shards(listing: &Listing, settings: &CollectSettings, shard_size: u64) {
    // The number of items is a rough estimate. So the note comes at half of `MAX_FILES_IN_FOLDER` already, and the
    // shard size that it advises gives a third of that limit.
    let harmless_items = shard_size.saturating_mul(MAX_FILES_IN_FOLDER / 2);
    let Some(items) = collect::items_beyond(harmless_items, &listing.inputs, settings) else { return };
    let needed_size = items.div_ceil(MAX_FILES_IN_FOLDER / 3);

    // This rounds up to one significant digit.
    let advice = needed_size.next_multiple_of(10_u64.pow(needed_size.ilog10()));
    runtime::print_note!(
        "the input has roughly {items} items, so a folder of the output may get {MAX_FILES_IN_FOLDER} files or more, which is too \
         many for the Hub; --shard-size {advice} keeps it below that"
    );
}
