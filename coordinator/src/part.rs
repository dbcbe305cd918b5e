//! The parts of a run take its shards in turn. Each numbers its own shards and items from 0, as if it were a whole run.

use runtime::manifest::Identity;
use serde_json::json;

/// One of the parts of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// From 0.
    pub number: u64,
    pub count: u64,
}

impl Part {
    pub const WHOLE: Self = Self { number: 0, count: 1 };

    pub fn in_identity(identity: &Identity) -> Self {
        Self { number: identity.part, count: identity.parts.max(1) }
    }

    /// The identity of this part of a run.
    pub fn identity(self, run: Identity) -> anyhow::Result<Identity> {
        if self == Self::WHOLE { Ok(run) } else { run.with(json!({ "part": self.number, "parts": self.count })) }
    }

    /// Whether a shard of the run belongs to this part.
    pub fn has(self, shard: u64) -> bool {
        shard % self.count == self.number
    }

    /// The number in the run of one of this part's shards.
    pub fn shard_in_run(self, shard: u64) -> u64 {
        shard * self.count + self.number
    }

    /// The number in the run of one of this part's items.
    pub fn item_in_run(self, item: u64, shard_size: u64) -> u64 {
        self.shard_in_run(item / shard_size).saturating_mul(shard_size).saturating_add(item % shard_size)
    }

    /// How many items this part has before an item of the run.
    pub fn items_before(self, item: u64, shard_size: u64) -> u64 {
        let shard = item / shard_size;
        let whole = (shard + self.count - 1 - self.number) / self.count;
        whole * shard_size + if self.has(shard) { item % shard_size } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::Part;

    #[test]
    fn each_item_has_one_place_in_one_part() {
        for part in (0..3).map(|number| Part { number, count: 3 }).chain([Part::WHOLE]) {
            let own: Vec<u64> = (0..50).filter(|item| part.has(item / 4)).collect();
            assert_eq!((0..own.len() as u64).map(|item| part.item_in_run(item, 4)).collect::<Vec<_>>(), own);
            for item in 0..50 {
                assert_eq!(part.items_before(item, 4), own.partition_point(|it| *it < item) as u64);
            }
        }
    }
}
