//! Which items make up each shard.
//!
//! Without `--shard-size`, shards grow slowly with their number in the run. So a small run has small files and a large one
//! has few, without an estimate of its size. Parts take them in turn, so they differ by at most one shard.

use std::sync::Arc;

use records::message::RunOpen;
use runtime::manifest::Identity;

use crate::part::Part;

/// Number of items in a shard without `--shard-size`. If shards grow, each has so many more than the one before it.
pub const DEFAULT_SIZE: u64 = 1_000;
/// So 100 million items make about 500 shards.
pub const MAX_SIZE: u64 = 250_000;
/// So many shards come before the first larger one.
const SMALL_SHARDS: u64 = 10;

/// The shards of a run or of a part, by the numbers that they and their items have there.
#[derive(Clone, Debug)]
pub struct Sharding {
    /// The first items of the smaller shards, and of the first one that has the last size.
    starts: Arc<[u64]>,
    last_size: u64,
}

impl Sharding {
    /// The shards of the part that has this identity.
    pub fn of(identity: &Identity) -> Self {
        Self::new(identity.shard_size, identity.max_shard_size, Part::in_identity(identity))
    }

    /// The shards of all parts together.
    pub fn of_whole_run(identity: &Identity) -> Self {
        Self::new(identity.shard_size, identity.max_shard_size, Part::WHOLE)
    }

    pub fn of_open(run: &RunOpen) -> Self {
        match Identity::from_json(&run.identity, "the run") {
            Ok(identity) if identity.max_shard_size.is_some() => Self::of(&identity),
            _ => Self::new(run.shard_size, None, Part::WHOLE),
        }
    }

    pub fn new(first_size: u64, max_size: Option<u64>, part: Part) -> Self {
        let first_size = first_size.max(1);
        let last_size = max_size.unwrap_or(0).max(first_size);
        let size_of = |shard| first_size.saturating_mul(1 + part.shard_in_run(shard).saturating_sub(SMALL_SHARDS - 1));
        let (mut starts, mut start) = (vec![0], 0);
        for size in (0..).map(size_of).take_while(|size| *size < last_size) {
            start += size;
            starts.push(start);
        }
        Self { starts: starts.into(), last_size }
    }

    pub fn first_item(&self, shard: u64) -> u64 {
        let listed = shard.min(self.starts.len() as u64 - 1);
        self.starts[listed as usize].saturating_add((shard - listed).saturating_mul(self.last_size))
    }

    /// Number of items in a full shard.
    pub fn size(&self, shard: u64) -> u64 {
        let is_smaller = shard < self.starts.len() as u64 - 1;
        if is_smaller { self.first_item(shard + 1) - self.first_item(shard) } else { self.last_size }
    }

    pub fn shard_of(&self, item: u64) -> u64 {
        let listed = self.starts.partition_point(|start| *start <= item) - 1;
        listed as u64 + (item - self.starts[listed]) / self.size(listed as u64)
    }

    /// Number of shards that so many items need.
    pub fn count(&self, items: u64) -> u64 {
        items.checked_sub(1).map_or(0, |last| self.shard_of(last) + 1)
    }
}

/// Converts between the numbers that items have in a run and in one of its parts.
#[derive(Clone)]
pub struct PartNumbers {
    part: Part,
    own: Sharding,
    whole: Sharding,
}

impl PartNumbers {
    pub fn of(identity: &Identity) -> Self {
        Self { part: Part::in_identity(identity), own: Sharding::of(identity), whole: Sharding::of_whole_run(identity) }
    }

    /// Whether an item of the run belongs to the part.
    pub fn has(&self, item: u64) -> bool {
        self.part.has(self.whole.shard_of(item))
    }

    /// The number in the run of one of the part's items.
    pub fn in_run(&self, item: u64) -> u64 {
        let shard = self.own.shard_of(item);
        self.whole.first_item(self.part.shard_in_run(shard)).saturating_add(item - self.own.first_item(shard))
    }

    /// How many items the part has before an item of the run.
    pub fn items_before(&self, item: u64) -> u64 {
        let shard = self.whole.shard_of(item);
        let earlier_shards = (shard + self.part.count - 1 - self.part.number) / self.part.count;
        let in_shard = if self.part.has(shard) { item - self.whole.first_item(shard) } else { 0 };
        self.own.first_item(earlier_shards) + in_shard
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_grow_slowly_up_to_a_cap() {
        let sharding = Sharding::new(DEFAULT_SIZE, Some(MAX_SIZE), Part::WHOLE);
        assert_eq!([0, 9, 10, 11, 257, 258, 9_999].map(|it| sharding.size(it) / 1_000), [1, 1, 2, 3, 249, 250, 250]);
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
                let [own, whole] = [part, Part::WHOLE].map(|part| Sharding::new(2, max_size, part));
                let numbers = PartNumbers { part, own, whole };
                let items: Vec<u64> = (0..200).filter(|item| numbers.has(*item)).collect();
                for (own_number, item) in (0..).zip(&items) {
                    assert_eq!(numbers.in_run(own_number), *item);
                    assert_eq!(part.shard_in_run(numbers.own.shard_of(own_number)), numbers.whole.shard_of(*item));
                }
                for item in 0..200 {
                    assert_eq!(numbers.items_before(item), items.partition_point(|it| *it < item) as u64);
                }
            }
        }
    }
}
