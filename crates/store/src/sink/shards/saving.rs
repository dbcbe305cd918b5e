//! Saves changes to [`Shards`]. An outcome goes into the journal of its shard, and an event into the state of the run.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    io,
};

use anyhow::Context;
use records::message::ShardClosed;
use runtime::failpoint;

use super::Shards;
use crate::sink::{
    change::Change,
    journal::{ArrivedOutcome, ShardJournal},
    manifest::ShardNotes,
    state::StateEvent,
};

impl Shards {
    /// Saves changes. It is safe to repeat this after an error.
    pub fn save(&mut self, changes: &[Change]) -> anyhow::Result<()> {
        // The outcomes are saved last and by shard, so that each journal waits for the disk only once.
        let mut outcomes_by_shard: BTreeMap<u64, Vec<ArrivedOutcome<'_>>> = BTreeMap::new();
        for change in changes {
            match change {
                Change::State(event) => self.save_announcement(event)?,
                Change::Assembled(summary) => self.mark_as_written(summary)?,
                Change::WriteComplete => self.write_complete_shards()?,
                Change::Outcome { shard, index, record } => {
                    self.count_arrival(*index);
                    let outcome = ArrivedOutcome { index: *index, record };
                    outcomes_by_shard.entry(*shard).or_default().push(outcome);
                }
            }
        }

        for (shard, outcomes) in outcomes_by_shard {
            let arrived = outcomes.len() as u64;
            let added = self.append_to_journal(shard, outcomes)?;
            self.counters.duplicates += arrived - added;
        }
        Ok(())
    }

    /// Saves an event that the publisher of the items has announced, and does what follows from it.
    fn save_announcement(&mut self, event: &StateEvent) -> anyhow::Result<()> {
        let StateEvent::ShardClosed(closed) = event else { return Ok(self.save_event(event.clone())?) };

        // The spool holds the collector's rejections, and a restart empties it. With the saved count, the next process
        // can include them in its progress before it has collected them again.
        let spooled = self.spool.count(closed.shard);
        self.save_event(StateEvent::ShardClosed(ShardClosed { spooled, ..*closed }))?;
        self.note_if_complete(closed.shard);
        Ok(())
    }

    /// Saves an event and applies it to the state, unless it would change nothing.
    pub(super) fn save_event(&mut self, event: StateEvent) -> io::Result<()> {
        if !self.state.is_redundant(&event) {
            self.events.append_record(&event)?;
            self.state.apply(event);
        }
        Ok(())
    }

    fn count_arrival(&mut self, index: u64) {
        if index < self.counters.highest_index {
            self.counters.out_of_order += 1;
        } else {
            self.counters.highest_index = index;
        }
    }

    /// Returns how many of the outcomes were new. A shard that is sealed or written drops all of them.
    fn append_to_journal(&mut self, shard: u64, outcomes: Vec<ArrivedOutcome<'_>>) -> anyhow::Result<u64> {
        if !self.state.takes(shard) {
            return Ok(0);
        }

        let journal = match self.journals.entry(shard) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let first_item = self.state.sharding().first_item(shard);
                entry.insert(ShardJournal::open(self.folder.path(), shard, first_item)?)
            }
        };
        let records = Vec::from_iter(outcomes.iter().map(|outcome| (outcome.index, outcome.record)));
        let added = journal.append(outcomes)?;

        self.journaled += added;
        self.counters.added += added;
        self.note_if_complete(shard);
        if let Some(quota) = &self.quota {
            quota.add_saved(
                records.into_iter().map(|(index, record)| Ok((index, str::from_utf8(record)?.to_owned()))),
            )?;
        }
        Ok(added)
    }

    /// Closes a shard, which means that it has exactly `count` items.
    pub fn close(&mut self, shard: u64, count: u64) -> anyhow::Result<()> {
        let first = self.state.sharding().first_item(shard);
        let closed = ShardClosed { shard, first, count, spooled: 0 };
        self.save(&[Change::event(StateEvent::ShardClosed(closed))])
    }

    /// Marks a shard as written, when a process with another work folder has already written its files. The shard's
    /// manifest must be among the state files already.
    pub fn adopt(&mut self, shard: u64, notes: &ShardNotes) -> anyhow::Result<()> {
        let summary = notes.summary(shard);
        self.close(shard, summary.items)?;

        let screens = self.screens.as_ref().context("the run is not open")?;
        screens.add(shard, &notes.kept)?;
        self.mark_as_written(&summary)
    }

    /// Seals all shards so far: they take no more outcomes, and are written with those that they have.
    ///
    /// The remaining items are then numbered from `first_shard`, or from a later shard. If the shards before `first_shard`
    /// are sealed already, this only writes the complete shards. So it is safe to repeat a call.
    pub fn seal(&mut self, first_shard: u64) -> anyhow::Result<()> {
        if first_shard > self.state.first_shard {
            // The `+ 1` leaves one shard number unused. If a `RunClosed` event from before the sealing arrives late,
            // its number of shards is therefore below the new `first_shard`. That is how `RunState::is_redundant`
            // recognises the event as outdated.
            let unused_shard = self.state.sharding().count(self.end_index());
            self.save_event(StateEvent::Sealed { first_shard: first_shard.max(unused_shard + 1) })?;
            failpoint::pass("shards.sealed");

            self.spool.forget()?;
            self.find_complete_shards();
        }
        self.write_complete_shards()
    }
}
