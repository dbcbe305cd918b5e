//! Reads how far an unfinished run is from its state. That changes nothing, so the run may go on meanwhile.

use std::{
    io::{self, ErrorKind},
    path::Path,
};

use runtime::{output_folder::state_file, saved_state};
use serde::Serialize;

use super::INPUT_ITEMS_FILE;
use crate::{
    restart::is_locked,
    sink::{
        journal::{JournalFile, ShardJournal},
        state::{RunState, StateEvent, read_events},
    },
};

/// What an unfinished run has on disk.
#[derive(Serialize)]
pub struct SavedProgress {
    /// Whether a process works on the run.
    pub is_running: bool,
    /// The functions that have an outcome.
    pub functions: u64,
    /// The samples in the written shards.
    pub samples: u64,
    /// The functions in the written shards that have failed.
    pub failed: u64,
    /// The items that have an outcome. The collector's rejections count once their shard is closed.
    pub outcomes: u64,
    /// The items of the whole run. `None` until all are collected.
    pub items: Option<u64>,
    /// An estimate of `items`, if the run has stopped at its budget.
    pub expected_items: Option<u64>,
}

impl SavedProgress {
    /// Reads the state in `folder`, which is an output or a work folder.
    pub fn read(folder: &Path) -> anyhow::Result<Self> {
        // The journals are read first. A shard that is written meanwhile is then found among the events.
        let journals = count_journaled(folder)?;
        let (state, spooled) = replay(folder)?;

        let unwritten = journals.iter().filter(|(shard, _)| !state.written.contains(shard));
        let journaled: u64 = unwritten.map(|(_, count)| count).sum();
        Ok(Self {
            is_running: is_locked(&state_file(folder, "")),
            functions: state.total.to_counts().functions() + journaled,
            samples: state.total.samples,
            failed: state.total.failed(),
            outcomes: state.total.items + journaled + spooled,
            items: state.items(),
            expected_items: saved_state::read_json(&state_file(folder, INPUT_ITEMS_FILE))?,
        })
    }
}

/// Returns each shard that has a journal, with the number of its outcomes.
fn count_journaled(folder: &Path) -> io::Result<Vec<(u64, u64)>> {
    let mut counts = Vec::new();
    for shard in ShardJournal::shards_in(folder)? {
        match JournalFile::open(folder, shard) {
            Ok(journal) => counts.push((shard, journal.count()?)),
            // The run has just written the shard.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(counts)
}

/// Returns the state of the run, and the number of the collector's rejections in shards that are closed but not written.
fn replay(folder: &Path) -> anyhow::Result<(RunState, u64)> {
    let mut state = RunState::default();
    let mut closed_shards = Vec::new();
    for event in read_events(folder)? {
        if let StateEvent::ShardClosed(closed) = &event {
            closed_shards.push(closed.clone());
        }
        state.apply(event);
    }

    let unwritten = closed_shards.iter().filter(|closed| state.takes(closed.shard));
    let spooled = unwritten.map(|closed| closed.spooled).sum();
    Ok((state, spooled))
}
