//! Writes the files of a complete shard. This needs nothing of the sink, which goes on meanwhile.

use std::{collections::BTreeMap, path::PathBuf};

use assemble::Assembler;
use dataset::{
    output::Layout,
    shard::{Screened, ShardSummary, Target, write_screened_parts},
};
use records::message::ItemKey;

use super::{
    derived::Derived,
    journal::Records,
    mended::{Kept, Mended},
};
use crate::items::item_keys;

/// A shard that is ready to be written.
pub struct Assembly {
    pub out: PathBuf,
    pub shard: u64,
    /// The number in the names of its files. It differs from `shard` in a run with parts.
    pub file_number: u64,
    pub keep_stages: bool,
    pub records: Records,
    pub assembler: Assembler,
    pub layout: Layout,
    pub by_worker: BTreeMap<usize, u64>,
    /// With `--derive`. The number is that of the shard's first item.
    pub derived: Option<(Derived, u64)>,
    /// Otherwise this checks the functions.
    pub mended: Mended,
}

/// A shard whose files are written.
pub struct Assembled {
    pub summary: ShardSummary,
    pub keys: Vec<ItemKey>,
}

impl Assembly {
    /// It is safe to repeat this after an error.
    pub fn run(self) -> anyhow::Result<Assembled> {
        let target =
            Target { out: &self.out, shard: self.file_number, layout: self.layout, keep_stages: self.keep_stages };
        let (mut keys, mut kept) = (Vec::new(), Vec::new());
        let records = self.records.map(|record| {
            let record = record?;
            keys.push(item_keys::of_outcome(&record)?);
            Ok(record)
        });
        let mut reviewed = Kept::new();
        let screen = |function: Screened| match &self.derived {
            Some((derived, first)) => {
                derived.objection(first + function.index as u64, function.program, function.is_accepted, &mut kept)
            }
            None => self.mended.objection(self.shard, &function, &mut reviewed),
        };
        let summary = ShardSummary {
            shard: self.shard,
            by_worker: self.by_worker,
            ..write_screened_parts(target, records, &self.assembler, screen)?
        };
        self.derived.map_or(Ok(()), |(derived, _)| derived.save(self.shard, &kept))?;
        self.mended.save(self.shard, &reviewed)?;
        Ok(Assembled { summary, keys })
    }
}
