//! Says which items make up each shard.
//!
//! Without `--shard-size`, shards grow slowly with their number in the run. So a small run has small files and a large
//! run has few files, and nobody needs to estimate its size. With `--parts`, the shards are assigned to the parts
//! round-robin. So the numbers of shards in two parts differ by at most one.

use std::sync::Arc;

use records::message::RunOpen;
use runtime::manifest::Identity;

use crate::part::Part;

/// The size of the first shards without `--shard-size`. It is also the step by which later shards grow.
pub const DEFAULT_SIZE: u64 = 1_000;
/// The size at which shards stop growing. With it, 100 million items make about 500 shards.
pub const MAX_SIZE: u64 = 250_000;
/// The number of shards before the first larger one.
const SMALL_SHARDS: u64 = 10;

/// The shards of a whole run, or of one part. Shards and items have the numbers that they have within that run or part.
#[derive(Clone, Debug)]
pub struct Sharding {
    /// The first item of each shard, up to and including the first shard that has `final_size`. It is never empty.
    starts: Arc<[u64]>,
    /// The size of the shards once they have stopped growing.
    final_size: u64,
}

impl Sharding {
    /// Returns the shards of one part. `identity` has the run's input and settings, and says which part is meant.
    pub fn of(identity: &Identity) -> Self {
        Self::new(identity.shard_size, identity.max_shard_size, Part::in_identity(identity))
    }

    /// Returns the shards of all parts together.
    pub fn of_whole_run(identity: &Identity) -> Self {
        Self::new(identity.shard_size, identity.max_shard_size, Part::WHOLE)
    }

    /// Returns the shards of the run or part that this message opens.
    pub fn of_open(run: &RunOpen) -> Self {
        match Identity::from_json(&run.identity, "the run") {
            Ok(identity) if identity.max_shard_size.is_some() => Self::of(&identity),
            // The part does not matter if all shards have one size.
            _ => Self::new(run.shard_size, None, Part::WHOLE),
        }
    }

    /// Returns shards that grow from `first_size` to `max_size`. Without `max_size`, all shards have `first_size`.
    pub fn new(first_size: u64, max_size: Option<u64>, part: Part) -> Self {
        let first_size = first_size.max(1);
        let final_size = max_size.unwrap_or(0).max(first_size);

        let mut starts = vec![0];
        let mut next_start = 0;
        for shard in 0.. {
            let size = uncapped_size(first_size, part.shard_in_run(shard));
            if size >= final_size {
                break;
            }
            next_start += size;
            starts.push(next_start);
        }
        Self { starts: starts.into(), final_size }
    }

    /// Returns the first shard that has the final size. It is the last one in `starts`.
    fn first_final_shard(&self) -> u64 {
        self.starts.len() as u64 - 1
    }

    /// Returns the number of the first item of a shard.
    pub fn first_item(&self, shard: u64) -> u64 {
        // All shards after the last listed one have the final size.
        let listed_shard = shard.min(self.first_final_shard());
        let items_after_listed = (shard - listed_shard).saturating_mul(self.final_size);
        self.starts[listed_shard as usize].saturating_add(items_after_listed)
    }

    /// Returns the number of items that a shard has when it is full.
    pub fn size(&self, shard: u64) -> u64 {
        if shard >= self.first_final_shard() {
            return self.final_size;
        }
        self.first_item(shard + 1) - self.first_item(shard)
    }

    /// Returns the shard that contains an item.
    pub fn shard_of(&self, item: u64) -> u64 {
        // This finds the last listed shard that starts at or before the item.
        let listed_shard = self.starts.partition_point(|start| *start <= item) - 1;

        // The quotient is 0, unless the item lies beyond all listed shards.
        let shards_after_listed = (item - self.starts[listed_shard]) / self.size(listed_shard as u64);
        listed_shard as u64 + shards_after_listed
    }

    /// Returns the number of shards that this many items need.
    pub fn count(&self, items: u64) -> u64 {
        if items == 0 { 0 } else { self.shard_of(items - 1) + 1 }
    }
}

/// Returns the size that a shard would have if shards never stopped growing.
fn uncapped_size(first_size: u64, shard_in_run: u64) -> u64 {
    let last_small_shard = SMALL_SHARDS - 1;
    let growth_steps = shard_in_run.saturating_sub(last_small_shard);
    first_size.saturating_mul(1 + growth_steps)
}

/// Converts between the numbers that items have in a whole run and in one of its parts.
#[derive(Clone)]
pub struct PartNumbers {
    part: Part,
    part_shards: Sharding,
    run_shards: Sharding,
}

impl PartNumbers {
    /// Returns the sharding of the run or part with this identity.
    pub fn of(identity: &Identity) -> Self {
        Self {
            part: Part::in_identity(identity),
            part_shards: Sharding::of(identity),
            run_shards: Sharding::of_whole_run(identity),
        }
    }

    /// Whether an item of the run belongs to the part.
    pub fn has(&self, item_in_run: u64) -> bool {
        self.part.has(self.run_shards.shard_of(item_in_run))
    }

    /// Converts the number of an item in the part to its number in the run.
    pub fn in_run(&self, item_in_part: u64) -> u64 {
        let shard_in_part = self.part_shards.shard_of(item_in_part);
        let offset_in_shard = item_in_part - self.part_shards.first_item(shard_in_part);

        let shard_in_run = self.part.shard_in_run(shard_in_part);
        self.run_shards.first_item(shard_in_run).saturating_add(offset_in_shard)
    }

    /// Returns how many items the part has before an item of the run. That item may belong to any part.
    pub fn items_before(&self, item_in_run: u64) -> u64 {
        let shard_in_run = self.run_shards.shard_of(item_in_run);

        // The part has every `count`-th shard of the run, beginning at the shard with its own number.
        let earlier_shards_of_part = shard_in_run.saturating_sub(self.part.number).div_ceil(self.part.count);
        let items_in_earlier_shards = self.part_shards.first_item(earlier_shards_of_part);
        if !self.part.has(shard_in_run) {
            return items_in_earlier_shards;
        }

        let offset_in_shard = item_in_run - self.run_shards.first_item(shard_in_run);
        items_in_earlier_shards + offset_in_shard
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_grow_slowly_up_to_a_cap() {
        let sharding = Sharding::new(DEFAULT_SIZE, Some(MAX_SIZE), Part::WHOLE);
        assert_eq!(
            [0, 9, 10, 11, 257, 258, 9_999].map(|shard| sharding.size(shard) / 1_000),
            [1, 1, 2, 3, 249, 250, 250]
        );
        assert_eq!([0, 1, 10_000, 10_001, 100_000_000].map(|items| sharding.count(items)), [0, 1, 10, 11, 534]);
    }

    #[test]
    fn a_shard_may_be_larger_than_any_run() {
        let sharding = Sharding::new(u64::MAX, None, Part::WHOLE);
        assert_eq!((sharding.count(7), sharding.first_item(2)), (1, u64::MAX));
    }

    #[test]
    fn each_item_has_one_place_in_one_part() {
        for max_size in [None, Some(9)] {
            for part in (0..3).map(|number| Part { number, count: 3 }).chain([Part::WHOLE]) {
                let [part_shards, run_shards] = [part, Part::WHOLE].map(|part| Sharding::new(2, max_size, part));
                let numbers = PartNumbers { part, part_shards, run_shards };
                let items: Vec<u64> = (0..200).filter(|item| numbers.has(*item)).collect();
                for (own_number, item) in (0..).zip(&items) {
                    assert_eq!(numbers.in_run(own_number), *item);
                    assert_eq!(
                        part.shard_in_run(numbers.part_shards.shard_of(own_number)),
                        numbers.run_shards.shard_of(*item)
                    );
                }
                for item in 0..200 {
                    assert_eq!(numbers.items_before(item), items.partition_point(|other| *other < item) as u64);
                }
            }
        }
    }
}
