//! The part of the index that is on disk: two sorted maps.

use std::path::Path;

use fjall::{
    Database, Keyspace, KeyspaceCreateOptions,
    config::{BloomConstructionPolicy, FilterPolicy, FilterPolicyEntry, PartitioningPolicy, PinningPolicy},
};

/// Most lookups find nothing, and end at a Bloom filter. This holds most filters of ten million functions.
const CACHE_BYTES: u64 = 256 << 20;
const FILTER_BITS_PER_KEY: f32 = 9.0;

pub struct Disk {
    /// Lists of numbers, by hashes.
    pub lists: Keyspace,
    /// Records, by the numbers of their items.
    pub records: Keyspace,
    _database: Database,
}

impl Disk {
    pub fn open(folder: &Path) -> fjall::Result<Self> {
        // Of several workers, fjall's first one never compacts. It spins while the others do.
        let database = Database::builder(folder).cache_size(CACHE_BYTES).worker_threads(1).open()?;
        // Filters and block indexes come in small parts, so that they need no memory besides the cache.
        let options = || {
            let filter = FilterPolicyEntry::Bloom(BloomConstructionPolicy::BitsPerKey(FILTER_BITS_PER_KEY));
            KeyspaceCreateOptions::default()
                .filter_policy(FilterPolicy::all(filter))
                .filter_block_partitioning_policy(PartitioningPolicy::new([false, true]))
                .index_block_partitioning_policy(PartitioningPolicy::new([false, true]))
                .index_block_pinning_policy(PinningPolicy::new([true, false]))
        };
        let (lists, records) = (database.keyspace("lists", options)?, database.keyspace("records", options)?);
        Ok(Self { lists, records, _database: database })
    }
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
    entries.sort_unstable_by(|one, other| one.0.cmp(&other.0));
    let mut ingestion = map.start_ingestion()?;
    entries.into_iter().try_for_each(|(key, value)| ingestion.write(key.as_ref(), value.as_ref()))?;
    ingestion.finish()
}
