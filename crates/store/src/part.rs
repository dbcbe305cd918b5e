//! `--parts` divides a run into parts, which separate processes work on.
//!
//! The parts take the shards of the run in turn: of three parts, part 1 has the shards 1, 4, 7 and so on. Each part numbers
//! its own shards and items from 0, as if it were a whole run.

use runtime::manifest::Identity;
use serde_json::json;

/// One of the parts of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// The number of this part, from 0.
    pub number: u64,
    /// The number of parts in the run.
    pub count: u64,
}

impl Part {
    /// The only part of a run that is not divided.
    pub const WHOLE: Self = Self { number: 0, count: 1 };

    /// Returns the part that an identity names.
    pub fn in_identity(identity: &Identity) -> Self {
        Self { number: identity.part, count: identity.parts.max(1) }
    }

    /// Returns the identity of this part, given the identity of the whole run.
    pub fn identity(self, run: Identity) -> anyhow::Result<Identity> {
        if self == Self::WHOLE { Ok(run) } else { run.with(json!({ "part": self.number, "parts": self.count })) }
    }

    /// Whether the shard with this number in the whole run belongs to this part.
    pub fn has(self, shard: u64) -> bool {
        shard % self.count == self.number
    }

    /// Converts the number of a shard in this part to its number in the whole run.
    pub fn shard_in_run(self, shard: u64) -> u64 {
        shard * self.count + self.number
    }
}
