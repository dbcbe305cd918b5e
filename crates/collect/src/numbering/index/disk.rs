//! The part of the index that is on disk: two sorted maps, in a database of the library `fjall`.

use std::path::Path;

use fjall::{
    Database, Keyspace, KeyspaceCreateOptions,
    config::{BloomConstructionPolicy, FilterPolicy, FilterPolicyEntry, PartitioningPolicy, PinningPolicy},
};

/// Most lookups find nothing, and end at one of the database's Bloom filters. A cache of this size holds most of the
/// filters for ten million functions.
const CACHE_BYTES: u64 = 256 << 20;
const FILTER_BITS_PER_KEY: f32 = 9.0;

pub struct DiskMaps {
    /// The list of numbers for each hash.
    pub lists: Keyspace,
    /// The record for the number of each item.
    pub records: Keyspace,
    _database: Database,
}

impl DiskMaps {
    pub fn open(folder: &Path) -> fjall::Result<Self> {
        // If fjall has several worker threads, the first one never compacts, and spins while the others do.
        let database = Database::builder(folder).cache_size(CACHE_BYTES).worker_threads(1).open()?;
        let lists = database.keyspace("lists", map_options)?;
        let records = database.keyspace("records", map_options)?;

        Ok(Self { lists, records, _database: database })
    }
}

/// Splits filters and block indexes into small parts, so that they need no memory besides the cache.
///
/// In each policy, the first value is for the top level of the database's files, and the second is for all deeper
/// levels. So only the deeper levels are split, and only the top level keeps its block index pinned in memory.
fn map_options() -> KeyspaceCreateOptions {
    let filter = FilterPolicyEntry::Bloom(BloomConstructionPolicy::BitsPerKey(FILTER_BITS_PER_KEY));

    KeyspaceCreateOptions::default()
        .filter_policy(FilterPolicy::all(filter))
        .filter_block_partitioning_policy(PartitioningPolicy::new([false, true]))
        .index_block_partitioning_policy(PartitioningPolicy::new([false, true]))
        .index_block_pinning_policy(PinningPolicy::new([true, false]))
}

/// Writes all entries or none, and waits until they are on disk.
pub fn add<K: AsRef<[u8]> + Ord, V: AsRef<[u8]>>(
    map: &Keyspace,
    entries: impl Iterator<Item = (K, V)>,
) -> fjall::Result<()> {
    let mut entries: Vec<_> = entries.collect();
    if entries.is_empty() {
        return Ok(());
    }
    entries.sort_unstable_by(|(key, _), (other_key, _)| key.cmp(other_key));

    let mut ingestion = map.start_ingestion()?;
    for (key, value) in entries {
        ingestion.write(key.as_ref(), value.as_ref())?;
    }
    ingestion.finish()
}
