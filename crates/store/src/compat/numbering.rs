//! Checks that today's collector numbers the items of a run as the older release did that began it.
//!
//! Parts without a shared index take the shards in turn, by number. With other numbers, some functions would be made
//! twice, and others never. An item more or less shifts all later numbers, so the last shard of each part shows it.

use std::{collections::BTreeMap, fs, ops::Range, path::Path};

use collect::{CURRENT_RULES, compat::rules_of};
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{shard_manifest, state_file},
    print_note, saved_state,
};

use super::shard_files;
use crate::{
    destination::{
        Destination,
        names::{is_of_records, shard_of},
        remote::{Remote, unavailable},
    },
    items::{item_keys, resume::Corpus},
    sharding::Sharding,
    sink::manifest::Manifest,
};

/// The state file with the rules of the collector that has passed the check.
const CHECKED_FILE: &str = "numbering-checked.json";

/// A shard in the output.
struct WrittenShard {
    /// The numbers, in the whole run, at which today's collector must find its items.
    items: Range<u64>,
    /// The hashes of the ids of its items, sorted.
    ids: Vec<u64>,
}

/// Whether today's collector gives the items in the written shards the numbers that they have there.
///
/// The check may read most of the input, so the work folder remembers that it has passed.
pub async fn has_same_numbers(run: &Identity, corpus: &Corpus, destination: &Destination) -> Result<bool, Failure> {
    let takes_turns = run.parts > 1 && !run.shared_index;
    let Some(remote) = destination.remote.as_ref().filter(|_| takes_turns && rules_of(run) < CURRENT_RULES) else {
        return Ok(true);
    };
    let checked_file = state_file(&destination.folder, CHECKED_FILE);
    if saved_state::read_json(&checked_file)? == Some(CURRENT_RULES) {
        return Ok(true);
    }

    print_note!("an older release has begun this run; checking that its parts still get the same items");
    let shards = last_shard_of_each_part(run, remote).await.map_err(|error| unavailable(remote, error))?;
    let corpus = corpus.clone();
    let is_same = tokio::task::spawn_blocking(move || collects_same_items(&corpus, &shards)).await??;

    if is_same {
        saved_state::replace(&checked_file, CURRENT_RULES.to_string().as_bytes())?;
    }
    Ok(is_same)
}

/// Reads the last shard that each part has in the output, in the order of their numbers.
async fn last_shard_of_each_part(run: &Identity, remote: &Remote) -> anyhow::Result<Vec<WrittenShard>> {
    let mut names_by_shard: BTreeMap<u64, Vec<String>> = BTreeMap::new();
    for name in remote.sizes().await?.into_keys().filter(|name| !is_of_records(name)) {
        if let Some(shard) = shard_of(&name) {
            names_by_shard.entry(shard).or_default().push(name);
        }
    }
    // A later shard of a part replaces the earlier one in this map.
    let last_by_part = BTreeMap::from_iter(names_by_shard.keys().map(|&shard| (shard % run.parts, shard)));
    names_by_shard.retain(|shard, _| last_by_part[&(shard % run.parts)] == *shard);

    let sharding = Sharding::of_whole_run(run);
    let mut shards = Vec::new();
    for (shard, names) in names_by_shard {
        let copy = crate::temp_folder::private()?;
        for name in names {
            let path = copy.path().join(&name);
            fs::create_dir_all(path.parent().unwrap_or(copy.path()))?;
            remote.download(&name, &path).await?;
        }
        let ids = sorted_ids(copy.path(), shard)?;

        // With `--max-samples`, a part ends within its last shard.
        let count = if run.max_samples.is_some() { ids.len() as u64 } else { sharding.size(shard) };
        let first_item = sharding.first_item(shard);
        shards.push(WrittenShard { items: first_item..first_item + count, ids });
    }
    Ok(shards)
}

/// Reads the ids of a shard's items from its manifest, or else from its tables.
fn sorted_ids(out: &Path, shard: u64) -> anyhow::Result<Vec<u64>> {
    let mut ids: Vec<u64> = match Manifest::open(&shard_manifest::path(out, shard))? {
        Some(manifest) => manifest.items()?.iter().map(|item| item.key.id).collect(),
        None => shard_files::keys_from_tables(out, shard)?.iter().map(|key| key.id).collect(),
    };
    ids.sort_unstable();
    Ok(ids)
}

fn collects_same_items(corpus: &Corpus, shards: &[WrittenShard]) -> Result<bool, Failure> {
    let (Some(first), Some(last)) = (shards.first(), shards.last()) else { return Ok(true) };

    let mut collected_ids = vec![Vec::new(); shards.len()];
    for item in corpus.items_of_all_parts_near(first.items.start)? {
        let item = item?;
        if item.index >= last.items.end {
            break;
        }
        if let Some(position) = shards.iter().position(|shard| shard.items.contains(&item.index)) {
            collected_ids[position].push(item_keys::of_item(&item).id);
        }
    }

    Ok(collected_ids.into_iter().zip(shards).all(|(mut ids, shard)| {
        ids.sort_unstable();
        ids == shard.ids
    }))
}
