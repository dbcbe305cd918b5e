//! Makes samples for a snapshot from the shards that a run has not written yet.
//!
//! A shard is open until it is written. It keeps the results of its items in its journal, and the collector's
//! rejections in the spool.

use std::{
    collections::BTreeSet,
    io::{self, ErrorKind},
    path::Path,
};

use assemble::{AssembleSettings, Assembler};
use dataset::{output::Layout, shard::ShardSummary};
use runtime::{error::Failure, manifest::Identity, output_folder::state_file, print_note};
use serde_json::json;

use super::MAX_SPOOLED;
use crate::{
    part::Part,
    sharding::Sharding,
    sink::{
        assembly::{self, Assembly},
        journal::{JournalFile, ShardJournal},
        screens::Screens,
        shards::WORDING_FILE,
        spool::{self, SpooledRejection},
    },
};

/// Writes the open shards of the run in `folder` into `snapshot`, with at most `max_spooled` of the collector's rejections.
pub fn assemble(folder: &Path, identity: &Identity, snapshot: &Path, max_spooled: usize) -> Result<(), Failure> {
    let mut open = OpenShards::list(folder)?;
    // If no rejections are wanted, skip the shards that contain only the collector's rejections.
    if max_spooled == 0 {
        open.with_rejections.clear();
    }
    let Some(first_open) = open.numbers().next() else { return Ok(()) };

    let settings = settings_of(folder, identity)?;
    let screens = Screens::open(folder, identity, 0..first_open)?;

    let mut spooled = 0;
    for shard in open.numbers() {
        let (journal, rejections) = match open.read(shard) {
            // The run has just written the shard, and has deleted these files.
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            files => files?,
        };

        // The run may be appending to the spool, so an error only marks the end of what is readable.
        let readable = rejections.into_iter().flatten().take_while(Result::is_ok);
        let rejections = readable.take(max_spooled - spooled).inspect(|_| spooled += 1);

        let assembly = assembly_of(shard, identity, &settings, &screens, snapshot)?;
        assembly.run(assembly::merged(journal, rejections)?)?;
    }

    // Tell the user if the limit was reached. `max_spooled` is either 0 or `MAX_SPOOLED`, and comparing with the
    // constant avoids the note for a caller that wants no rejections.
    if spooled == MAX_SPOOLED {
        print_note!("of the collector's rejections in open shards, only the first {MAX_SPOOLED} are read");
    }
    Ok(())
}

/// The open shards in a folder, by the files that they have.
struct OpenShards<'a> {
    folder: &'a Path,
    with_journal: BTreeSet<u64>,
    with_rejections: BTreeSet<u64>,
}

type Rejections = Box<dyn Iterator<Item = anyhow::Result<SpooledRejection>>>;

impl<'a> OpenShards<'a> {
    fn list(folder: &'a Path) -> io::Result<Self> {
        let with_journal = ShardJournal::shards_in(folder)?.into_iter().collect();
        let with_rejections = spool::shards_in(folder)?.into_iter().collect();
        Ok(Self { folder, with_journal, with_rejections })
    }

    fn numbers(&self) -> impl Iterator<Item = u64> {
        self.with_journal.union(&self.with_rejections).copied()
    }

    /// Opens the journal and the spooled rejections of a shard, as far as it has them.
    fn read(&self, shard: u64) -> io::Result<(Option<JournalFile>, Option<Rejections>)> {
        let mut journal = None;
        if self.with_journal.contains(&shard) {
            journal = Some(JournalFile::open(self.folder, shard)?);
        }

        let mut rejections: Option<Rejections> = None;
        if self.with_rejections.contains(&shard) {
            rejections = Some(Box::new(spool::read(self.folder, shard)?));
        }
        Ok((journal, rejections))
    }
}

/// Returns the settings with which the run in `folder` assembles its samples.
fn settings_of(folder: &Path, identity: &Identity) -> Result<AssembleSettings, Failure> {
    // The run's own copy of `--wording` is preferred, because the path that the user gave may not lead to it from here.
    let given_file = identity.settings().get("wording_file").and_then(|file| file.as_str());
    let copy = state_file(folder, WORDING_FILE);
    let wording = given_file.map(|file| if copy.exists() { copy } else { file.into() });

    let settings = AssembleSettings { wording, ..AssembleSettings::from_identity(identity.settings())? };
    Ok(settings.for_run(&json!(identity)))
}

fn assembly_of(
    shard: u64,
    identity: &Identity,
    settings: &AssembleSettings,
    screens: &Screens,
    snapshot: &Path,
) -> Result<Assembly, Failure> {
    Ok(Assembly {
        out: snapshot.to_owned(),
        shard,
        file_number: Part::in_identity(identity).shard_in_run(shard),
        first_item: Sharding::of(identity).first_item(shard),
        keep_stages: true,
        has_state: false,
        assembler: Assembler::new(settings, identity.seed)?.with_variants(variants::samples::of_record),
        layout: Layout::of(settings).for_run(identity),
        screens: screens.clone(),
        left_out: ShardSummary::default(),
    })
}
