//! Writes the files of a complete shard. This needs nothing of the sink, which goes on meanwhile.

use std::{collections::BTreeMap, iter, path::PathBuf};

use assemble::Assembler;
use collect::{KnownFunction, KnownFunctions};
use dataset::{
    output::Layout,
    shard::{ClosedShard, Entry, Screen, Screened, ShardSummary, Target, write_parts},
};
use records::{Rejection, Sample, reason::Reason};
use runtime::{
    format::FORMAT,
    output_folder::shard_manifest::{self, Head, ListedItem},
    saved_state,
};

use super::{
    journal::JournalFile,
    manifest::{self, Kept, Notes},
    mended::Reviewed,
    screens::Screens,
    spool::Spooled,
};
use crate::items::item_keys;

/// An item, and what has become of it.
pub type ItemEntry = anyhow::Result<(ListedItem, Entry)>;

/// How a shard is written.
pub struct Assembly {
    pub out: PathBuf,
    pub shard: u64,
    /// The number in the names of its files. It differs from `shard` in a run with parts.
    pub file_number: u64,
    pub first_item: u64,
    pub keep_stages: bool,
    /// Whether the state of `out` gets the manifest too.
    pub has_state: bool,
    pub assembler: Assembler,
    pub layout: Layout,
    /// `None` if the records have passed them before.
    pub screens: Option<Screens>,
    /// The counts of the collector's rejections that the entries lack.
    pub left_out: ShardSummary,
}

impl Assembly {
    /// Returns the counts of the shard. It is safe to repeat this after an error.
    pub fn run(self, entries: impl Iterator<Item = ItemEntry>) -> anyhow::Result<ShardSummary> {
        let Self { ref out, shard, file_number, keep_stages, layout, .. } = self;
        let mut items = Vec::new();
        let entries = entries.map(|entry| {
            let (item, entry) = entry?;
            items.push(item);
            Ok(entry)
        });
        let mut screen =
            ShardScreen { assembly: &self, reviewed: Reviewed::new(), derived: Vec::new(), known: Default::default() };
        let target = Target { out, shard: file_number, layout, keep_stages };
        let ClosedShard { of_functions, of_collector, files } =
            write_parts(target, entries, &self.assembler, &mut screen)?;
        let kept = Kept { reviewed: screen.reviewed.into_iter().collect(), derived: screen.derived };
        let notes = Notes { of_functions, of_collector: ShardSummary::sum([&of_collector, &self.left_out]), kept };
        let mut sizes = BTreeMap::new();
        for file in &files {
            let name = file.path().strip_prefix(out)?.to_string_lossy().into_owned();
            sizes.extend(file.bytes.map(|bytes| (name, bytes)));
        }
        let head = Head { schema: FORMAT, files: sizes, notes };
        let content = shard_manifest::encode(&head, &screen.known, &items)?;
        if self.has_state {
            saved_state::replace(&manifest::state_path(out, shard), &content)?;
        }
        // The manifest comes first, because it tells a restart which other files there must be.
        if keep_stages {
            manifest::publish(out, file_number, &content)?;
        }
        files.into_iter().try_for_each(|file| file.commit())?;
        if let Some(Screens::Mended(mended)) = &self.screens {
            mended.add(shard, &head.notes.kept.reviewed);
        }
        Ok(head.notes.summary(shard))
    }
}

/// Checks the functions of one shard, and notes them for its manifest.
struct ShardScreen<'a> {
    assembly: &'a Assembly,
    reviewed: Reviewed,
    derived: Vec<(u64, String)>,
    known: KnownFunctions,
}

impl Screen for ShardScreen<'_> {
    fn objection(&mut self, function: Screened) -> anyhow::Result<Option<(Reason, String)>> {
        let Assembly { shard, first_item, ref screens, .. } = *self.assembly;
        match screens {
            Some(Screens::Derived(derived)) => {
                let item = first_item + function.index as u64;
                derived.objection(item, function.program, function.is_accepted, &mut self.derived)
            }
            Some(Screens::Mended(mended)) => mended.objection(shard, &function, &mut self.reviewed),
            None => Ok(None),
        }
    }

    fn written(&mut self, folder: &'static str, rows: Result<&[Sample], &Rejection>) -> anyhow::Result<()> {
        let known = self.known.by_folder.entry(folder.to_owned()).or_default();
        match rows {
            Ok(samples) => {
                for alike in samples.chunk_by(|one, other| one.code == other.code) {
                    known.push(KnownFunction::of_sample(&alike[0])?);
                }
            }
            Err(rejection) => known.push(KnownFunction::of_rejection(rejection)?),
        }
        Ok(())
    }
}

/// The entry of an outcome in JSON.
pub fn entry_of(record: String) -> ItemEntry {
    Ok((item_keys::of_outcome(&record)?, Entry::Outcome(record)))
}

/// The outcomes in a journal and the `spooled` rejections, in the order of their items.
pub fn merged(
    journal: Option<JournalFile>,
    spooled: impl Iterator<Item = anyhow::Result<Spooled>>,
) -> anyhow::Result<impl Iterator<Item = ItemEntry>> {
    let mut outcomes = journal.map(JournalFile::outcomes).transpose()?.into_iter().flatten().peekable();
    let mut spooled = spooled.peekable();
    Ok(iter::from_fn(move || {
        let is_outcome_next = match (outcomes.peek(), spooled.peek()) {
            (Some(Ok((outcome, _))), Some(Ok((rejection, ..)))) => outcome < rejection,
            (outcome, _) => outcome.is_some(),
        };
        if is_outcome_next {
            return Some(outcomes.next()?.and_then(|(_, record)| entry_of(record)));
        }
        Some(spooled.next()?.map(|(_, key, rejection)| {
            (ListedItem { key, is_unlicensed: rejection.reason == Reason::License }, Entry::Rejected(rejection))
        }))
    }))
}
