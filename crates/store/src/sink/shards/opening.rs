//! Restores [`Shards`] from the state in an output folder, and opens or takes over the run.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::Context as _;
use assemble::AssembleSettings;
use dataset::output::Layout;
use records::message::{RunOpen, ShardClosed};
use runtime::{
    error::Failure,
    format::VERSION,
    manifest::Identity,
    output_folder::{OutputFolder, RUN_EVENTS, numbered_files, shard_manifest},
    saved_state::{self, Journal},
};
use serde_json::json;

use super::{OutcomeCounters, Shards, WORDING_FILE};
use crate::{
    compat,
    run_status::unix_time,
    sink::{
        journal::ShardJournal,
        manifest::Manifest,
        quota::{Quota, QuotaStart},
        screens::Screens,
        spool::{self, Spool},
        state::{RunState, StateEvent},
    },
};

impl Shards {
    /// Restores the state from an output folder.
    pub fn open(folder: OutputFolder, settings: AssembleSettings, keeps_stages: bool) -> Result<Self, Failure> {
        let (events, saved_events) = Journal::open_records(&folder.state_file(RUN_EVENTS))?;
        if let Some(text) = settings.portable()?.wording_text {
            saved_state::replace(&folder.state_file(WORDING_FILE), text.as_bytes())?;
        }

        let mut shards = Self {
            spool: Spool::new(folder.path()),
            folder,
            settings,
            events,
            keeps_stages,
            state: RunState::default(),
            journals: BTreeMap::new(),
            journaled: 0,
            complete: BTreeSet::new(),
            complete_in_order: BTreeSet::new(),
            screens: None,
            quota: None,
            counters: OutcomeCounters::default(),
            started_unix_s: unix_time(),
        };

        let closed_shards = shards.replay(saved_events);
        shards.ensure_written_shards_exist()?;
        shards.expect_spooled_rejections(&closed_shards);
        shards.open_journals()?;
        shards.remove_spool_of_written_shards()?;
        shards.note_restored();
        shards.open_screens()?;
        Ok(shards)
    }

    /// Applies saved events to the state. Returns the shards that were closed since the last sealing.
    fn replay(&mut self, events: Vec<StateEvent>) -> Vec<ShardClosed> {
        let mut closed_shards = Vec::new();
        for event in events {
            match &event {
                StateEvent::ShardClosed(closed) => closed_shards.push(closed.clone()),
                StateEvent::Sealed { .. } => closed_shards.clear(),
                _ => {}
            }
            self.state.apply(event);
        }
        closed_shards
    }

    /// Tells the spool how many rejections an earlier process has found in each shard that is still to be written.
    fn expect_spooled_rejections(&self, closed_shards: &[ShardClosed]) {
        for closed in closed_shards {
            if self.state.takes(closed.shard) {
                self.spool.expect(closed.shard, closed.spooled);
            }
        }
    }

    fn open_journals(&mut self) -> Result<(), Failure> {
        let out = self.folder.path();
        for shard in ShardJournal::shards_in(out)? {
            let journal = ShardJournal::open(out, shard, self.state.sharding().first_item(shard))?;
            if self.state.written.contains(&shard) {
                // The earlier process wrote the shard, but ended before it could delete the journal.
                journal.remove()?;
            } else {
                self.journaled += journal.count();
                self.journals.insert(shard, journal);
            }
        }
        Ok(())
    }

    fn remove_spool_of_written_shards(&self) -> Result<(), Failure> {
        for shard in spool::shards_in(self.folder.path())? {
            if self.state.written.contains(&shard) {
                self.spool.remove(shard)?;
            }
        }
        Ok(())
    }

    /// Counts all outcomes so far as the work of earlier processes.
    pub fn note_restored(&mut self) {
        self.counters.resumed_outcomes = self.outcomes();
        self.counters.resumed_functions = self.state.total.to_counts().functions() + self.journaled;
        self.counters.duplicates = 0;
        self.counters.out_of_order = 0;
        self.counters.added = 0;
    }

    /// Creates the screens as soon as the run is open. No shard can be written before that.
    fn open_screens(&mut self) -> anyhow::Result<()> {
        if self.screens.is_some() || self.run().is_none() {
            return Ok(());
        }

        let written = self.state.written.iter().copied();
        self.screens = Some(Screens::open(self.folder.path(), &self.identity()?, written)?);
        self.find_complete_shards();
        Ok(())
    }

    /// Lets the run go on from the finished one in `earlier`, whose shards are those before `first_shard`. No function
    /// that a model writes may then repeat one of that run.
    pub fn follow(&mut self, earlier: &Path, first_shard: u64) -> anyhow::Result<()> {
        let screens = self.screens.as_ref().context("the run is not open")?;
        for (shard, path) in numbered_files(&earlier.join(shard_manifest::FOLDER), &[shard_manifest::EXTENSION])? {
            if let Some(manifest) = Manifest::open(&path)? {
                screens.add(shard, &manifest.head.notes.kept)?;
            }
        }
        self.seal(first_shard)
    }

    /// Begins to count the samples of a run with `--max-samples`, from the written shards and the journals.
    pub fn open_quota(&mut self) -> anyhow::Result<Option<Quota>> {
        let identity = self.identity()?;
        let (Some(run), Some(wanted)) = (self.run(), identity.wanted_samples()) else { return Ok(None) };

        let per_task = u64::from(self.settings.renderings) * u64::from(identity.variants.max(1));
        let start = QuotaStart {
            wanted,
            most_per_function: per_task * self.settings.task.len() as u64,
            written: self.total(),
            first_item: self.state.sharding().first_item(self.state.first_unwritten).min(self.state.closed_below()),
            closed_below: self.state.closed_below(),
        };
        let screens = Screens::open(self.folder.path(), &identity, self.state.written.iter().copied())?;
        let quota = Quota::new(start, self.assembler(run)?, screens);

        for &shard in self.journals.keys() {
            if let Some(journal) = self.journal_file(shard)? {
                quota.add_saved(journal.outcomes()?)?;
            }
        }
        self.quota = Some(quota);
        Ok(self.quota.clone())
    }

    /// Opens the run, unless it is open already. Also notes the version of the program that publishes its items.
    pub fn open_run(&mut self, run: &RunOpen) -> anyhow::Result<()> {
        if self.run().is_none() {
            self.save_event(StateEvent::Open(run.clone()))?;
            self.take_over(None)?;
        }
        self.open_screens()?;

        if let Some(version) = &Identity::from_json(&run.identity, "the run")?.version {
            self.save_event(StateEvent::Version(version.clone()))?;
        }
        Ok(())
    }

    /// Continues an open run with this version of the program. Does nothing if the run is not open.
    ///
    /// If `new_identity` is given, it replaces the saved identity. What an older release has written is converted to the
    /// current format, so older programs refuse the run from then on.
    pub fn take_over(&mut self, new_identity: Option<&Identity>) -> anyhow::Result<()> {
        let Some(saved_run) = self.run().cloned() else { return Ok(()) };
        let saved_identity = self.identity()?;

        let older_release = saved_identity.older_release();
        if older_release.is_some() {
            let layout = Layout::of(&self.settings).for_run(&saved_identity);
            compat::shard_files::upgrade(self.folder.path(), &self.state.written, layout)?;
        }

        let identity = new_identity.unwrap_or(&saved_identity).in_current_format()?;
        let run = RunOpen { identity: json!(identity), ..saved_run.clone() };
        if run != saved_run {
            self.replace_opening_event(run, older_release)?;
        }

        self.save_event(StateEvent::Version(VERSION.into()))?;
        self.write_complete_shards()
    }

    /// Rewrites the file of events so that its first line opens `run`, and builds the state again.
    ///
    /// `older_release` names the release that began the run, if that release stored no version itself.
    fn replace_opening_event(&mut self, run: RunOpen, older_release: Option<&str>) -> anyhow::Result<()> {
        let path = self.folder.state_file(RUN_EVENTS);
        let (_, saved_events) = Journal::open_records(&path)?;

        let mut events = vec![StateEvent::Open(run)];
        if let Some(release) = older_release {
            events.push(StateEvent::Version(release.into()));
        }
        let events_after_opening = saved_events.into_iter().skip(1);
        events.extend(events_after_opening);

        let mut lines = String::new();
        self.state = RunState::default();
        for event in events {
            lines += &(serde_json::to_string(&event)? + "\n");
            self.state.apply(event);
        }

        saved_state::replace(&path, lines.as_bytes())?;
        let accept_every_line = |_: &[u8], _| true;
        self.events = Journal::open(&path, accept_every_line)?;
        Ok(())
    }
}
