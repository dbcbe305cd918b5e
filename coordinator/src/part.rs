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
}
