//! Writes the samples of a shard once it has as many outcomes as its closing message says.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

use anyhow::Context;
use assemble::{AssembleSettings, Assembler};
use dataset::{output::Layout, shard::ShardSummary};
use records::{
    ExecutedFunction, MessageBody, RecordType, Rejection,
    message::{Address, Inventory, InventoryRequest, ItemKey, Message, RunOpen, ShardClosed},
};
use runtime::{
    error::Failure,
    failpoint,
    format::{FORMAT, VERSION},
    manifest::Identity,
    output_folder::{OutputFolder, RUN_EVENTS},
    saved_state::{self, Journal},
};
use serde_json::json;

use super::{
    assembly::{self, Assembly},
    journal::{JournalFile, ShardJournal},
    manifest::{self, Notes},
    screens::Screens,
    spool::{self, Spool},
    state::{RunState, StateEvent},
    upgrade::upgrade_files,
};
use crate::{
    items::item_keys,
    part::Part,
    progress::run_status::{RunStatus, unix_time},
};

/// A copy of `--wording` in the state, for commands that read the unfinished run.
pub const WORDING_FILE: &str = "wording.toml";

/// What a run keeps besides its samples.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct StageSettings {
    /// Do not keep the complete records in stages/. `assemble DIR` needs them, and `show` says less without them
    #[arg(long, help_heading = "Samples")]
    pub no_stages: bool,
}

/// The state of a run on disk.
pub struct Shards {
    folder: OutputFolder,
    settings: AssembleSettings,
    stages: StageSettings,
    events: Journal,
    state: RunState,
    /// The journals of the shards that are not written yet.
    open: BTreeMap<u64, ShardJournal>,
    /// Number of outcomes in them.
    journaled: u64,
    spool: Spool,
    /// The shards that have all their outcomes, and can be written at any time.
    complete: BTreeSet<u64>,
    /// Those with derived or reviewed functions. They wait for all earlier shards, because they may repeat a function that
    /// a model has written there.
    complete_in_order: BTreeSet<u64>,
    /// Set once the run is known.
    screens: Option<Screens>,
    duplicates: u64,
    out_of_order: u64,
    highest_index: u64,
    resumed_outcomes: u64,
    resumed_functions: u64,
    /// Number of outcomes that this process has added to the journals.
    added: u64,
    started_unix_s: f64,
}

/// What a message changes.
pub enum Change {
    State(Box<StateEvent>),
    /// Seals the shards. The sender waits for a reply.
    Seal(InventoryRequest),
    /// The files of a shard are written.
    Assembled(Box<ShardSummary>),
    /// Writes all complete shards, and waits for that.
    WriteComplete,
    /// The outcome of an item, as JSON without line breaks.
    Outcome {
        shard: u64,
        index: u64,
        record: Vec<u8>,
        workers: Vec<String>,
    },
}

impl Shards {
    /// Restores the state from an output folder.
    pub fn open(folder: OutputFolder, settings: AssembleSettings, stages: StageSettings) -> Result<Self, Failure> {
        let (events, saved) = Journal::open_records(&folder.state_file(RUN_EVENTS))?;
        if let Some(text) = settings.portable()?.wording_text {
            saved_state::replace(&folder.state_file(WORDING_FILE), text.as_bytes())?;
        }
        let mut shards = Self {
            spool: Spool::new(folder.path()),
            folder,
            settings,
            events,
            stages,
            state: RunState::default(),
            open: BTreeMap::new(),
            journaled: 0,
            complete: BTreeSet::new(),
            complete_in_order: BTreeSet::new(),
            screens: None,
            duplicates: 0,
            out_of_order: 0,
            highest_index: 0,
            resumed_outcomes: 0,
            resumed_functions: 0,
            added: 0,
            started_unix_s: unix_time(),
        };
        let mut closed = Vec::new();
        for event in saved {
            match &event {
                StateEvent::ShardClosed(shard) => closed.push((shard.shard, shard.spooled)),
                StateEvent::Sealed { .. } => closed.clear(),
                _ => {}
            }
            shards.state.apply(event);
        }
        shards.ensure_has_files()?;
        for (shard, spooled) in closed.into_iter().filter(|(shard, _)| shards.state.takes(*shard)) {
            shards.spool.expect(shard, spooled);
        }
        for shard in ShardJournal::shards_in(shards.folder.path())? {
            let journal = ShardJournal::open(shards.folder.path(), shard, shards.state.sharding().first_item(shard))?;
            if shards.state.written.contains(&shard) {
                journal.remove()?; // the process ended after writing the shard, just before this step
            } else {
                shards.journaled += journal.count();
                shards.open.insert(shard, journal);
            }
        }
        for shard in spool::shards_in(shards.folder.path())?.into_iter().filter(|it| shards.state.written.contains(it))
        {
            shards.spool.remove(shard)?;
        }
        shards.note_restored();
        shards.open_screens()?;
        Ok(shards)
    }

    fn open_screens(&mut self) -> anyhow::Result<()> {
        if self.screens.is_none() && self.run().is_some() {
            let written = self.state.written.iter().copied();
            self.screens = Some(Screens::open(self.folder.path(), &self.identity()?, written)?);
            self.check_all();
        }
        Ok(())
    }

    pub fn spool(&self) -> &Spool {
        &self.spool
    }

    pub fn run(&self) -> Option<&RunOpen> {
        self.state.run.as_ref()
    }

    pub fn state(&self) -> &RunState {
        &self.state
    }

    /// The identity of the run, which must be open.
    pub fn identity(&self) -> anyhow::Result<Identity> {
        Ok(Identity::from_json(&self.run().context("the run was never opened")?.identity, "the run")?)
    }

    /// Takes over the run if it is open, and gives it `identity` if there is one. What an older release has written is
    /// converted. Older programs refuse the run from then on.
    pub fn take_over(&mut self, identity: Option<&Identity>) -> anyhow::Result<()> {
        let Some(before) = self.run().cloned() else { return Ok(()) };
        let saved = self.identity()?;
        if saved.older_release().is_some() {
            upgrade_files(&self.folder, &self.state, Layout::of(&self.settings).for_run(&saved))?;
        }
        let run = RunOpen { identity: json!(identity.unwrap_or(&saved).in_current_format()?), ..before.clone() };
        if run != before {
            let path = self.folder.state_file(RUN_EVENTS);
            let mut events = vec![StateEvent::Open(run.clone())];
            events.extend(saved.older_release().map(|release| StateEvent::Version(release.into())));
            events.extend(Journal::open_records(&path)?.1.into_iter().skip(1));
            let mut lines = String::new();
            self.state = RunState::default();
            for event in events {
                lines += &(serde_json::to_string(&event)? + "\n");
                self.state.apply(event);
            }
            saved_state::replace(&path, lines.as_bytes())?;
            self.events = Journal::open(&path, |_, _| true)?;
        }
        self.save_event(StateEvent::Version(VERSION.into()))?;
        self.write_complete_shards()
    }

    /// Opens the run unless it is open, and notes the version that publishes its items.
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

    pub fn folder(&self) -> &OutputFolder {
        &self.folder
    }

    pub fn into_folder(self) -> Result<OutputFolder, Failure> {
        self.ensure_has_files()?;
        Ok(self.folder)
    }

    /// Fails if somebody has deleted a written shard.
    fn ensure_has_files(&self) -> Result<(), Failure> {
        let (_, events) = Journal::open_records(&self.folder.state_file(RUN_EVENTS))?;
        for event in events {
            if let StateEvent::Done(done) = event {
                let number = Part::in_identity(&self.identity()?).shard_in_run(done.shard);
                self.folder.ensure_has_shard(number, done.samples, done.rejected.values().sum())?;
            }
        }
        Ok(())
    }

    /// Number of items that are rejected by the collector or have an outcome on disk, including those of earlier processes.
    fn outcomes(&self) -> u64 {
        self.state.total.items + self.journaled + self.spool.known()
    }

    pub fn run_status(&self) -> RunStatus {
        RunStatus {
            format: FORMAT,
            run_id: self.run().map(|run| run.run_id.clone()),
            items: self.state.items(),
            outcomes: self.outcomes(),
            resumed_outcomes: self.resumed_outcomes,
            duplicates: self.duplicates,
            out_of_order: self.out_of_order,
            shards: self.state.shards(),
            written: self.state.written.len() as u64,
            open: self.open.len() as u64,
            samples: self.state.total.samples,
            failed: self.state.total.failed(),
            started_unix_s: self.started_unix_s,
            ..RunStatus::default()
        }
    }

    /// The number after the last item that has an outcome or is in a closed shard.
    pub fn end_index(&self) -> u64 {
        let last_closed = self.state.closed.last_key_value();
        let closed = last_closed.map(|(shard, count)| self.state.sharding().first_item(*shard) + count);
        self.open.values().map(|journal| journal.end).chain(closed).fold(self.state.first_index(), u64::max)
    }

    /// The items of a shard that are written or in its journal, by their numbers.
    pub fn keys(&self, shard: u64) -> anyhow::Result<BTreeMap<u64, ItemKey>> {
        if self.state.written.contains(&shard) {
            let numbers = self.state.sharding().first_item(shard)..;
            return Ok(numbers.zip(manifest::keys(self.folder.path(), shard)?).collect());
        }
        let outcomes = self.journal_file(shard)?.map(JournalFile::outcomes).transpose()?;
        let key = |(index, record): (u64, String)| Ok((index, item_keys::of_outcome(&record)?.key));
        outcomes.into_iter().flatten().map(|outcome| outcome.and_then(key)).collect()
    }

    fn journal_file(&self, shard: u64) -> io::Result<Option<JournalFile>> {
        self.open.contains_key(&shard).then(|| JournalFile::open(self.folder.path(), shard)).transpose()
    }

    /// Takes a shard that another work folder has written. Its manifest must be in the state.
    pub fn adopt(&mut self, shard: u64, notes: &Notes) -> anyhow::Result<()> {
        let summary = notes.summary(shard);
        self.close(shard, summary.items)?;
        self.screens.as_ref().context("the run is not open")?.add(shard, &notes.kept)?;
        self.finish_shard(&summary)
    }

    /// Says how many items a shard has.
    pub fn close(&mut self, shard: u64, count: u64) -> anyhow::Result<()> {
        let closed = ShardClosed { shard, first: self.state.sharding().first_item(shard), count, spooled: 0 };
        self.save(&[Change::State(Box::new(StateEvent::ShardClosed(closed)))])
    }

    /// Counts all outcomes so far as those of earlier processes.
    pub fn note_restored(&mut self) {
        (self.resumed_outcomes, self.duplicates, self.out_of_order) = (self.outcomes(), 0, 0);
        self.resumed_functions = self.state.total.to_counts().functions() + self.journaled;
        self.added = 0;
    }

    /// In a `run`: the functions that earlier processes have finished, and those of this one.
    pub fn functions(&self) -> (u64, u64) {
        (self.resumed_functions, self.added)
    }

    /// Writes all shards with the outcomes that they have, unless those before `first_shard` are sealed already.
    pub fn seal(&mut self, first_shard: u64) -> anyhow::Result<()> {
        if first_shard > self.state.first_shard {
            // One number stays unused, so that a late message that closes the run is recognised as old.
            let unused = self.state.sharding().count(self.end_index());
            self.save_event(StateEvent::Sealed { first_shard: first_shard.max(unused + 1) })?;
            failpoint::pass("shards.sealed");
            self.spool.forget()?;
            self.check_all();
        }
        self.write_complete_shards()
    }

    /// Up to `limit` items of the sealed shards.
    pub fn inventory(&self, from_index: u64, limit: usize) -> anyhow::Result<Inventory> {
        let first_shard = self.state.first_shard;
        let mut items = Vec::new();
        for shard in self.state.written.range(self.state.sharding().shard_of(from_index).min(first_shard)..first_shard)
        {
            for (index, key) in self.keys(*shard)?.range(from_index..) {
                if items.len() == limit {
                    return Ok(Inventory { first_shard, items, next_index: Some(*index) });
                }
                items.push(*key);
            }
        }
        Ok(Inventory { first_shard, items, next_index: None })
    }

    pub fn total(&self) -> ShardSummary {
        self.state.total.clone()
    }

    pub fn is_run_finished(&self) -> bool {
        self.state.shards() == Some(self.state.written.len() as u64)
    }

    /// Reads a message. The error says why it does not belong to this run.
    pub fn read(&self, message: &Message) -> Result<Change, String> {
        let Address { ref run_id, shard, index, .. } = message.address;
        let request =
            (message.record_type == RecordType::InventoryRequest).then(|| message.decode::<InventoryRequest>());
        let request = request.transpose().map_err(|error| error.to_string())?;
        // The address of a request names its caller.
        let run_id = request.as_ref().map_or(run_id, |request| &request.run_id);
        if let Some(run) = self.run() {
            if run.run_id != *run_id {
                return Err(format!("belongs to run {run_id}, this is run {}", run.run_id));
            }
            let is_outcome = matches!(message.record_type, RecordType::ExecutedFunction | RecordType::Rejection);
            if is_outcome && self.state.sharding().shard_of(index) != shard {
                return Err(format!("item {index} does not belong to shard {shard}"));
            }
        }
        let state = |event| Change::State(Box::new(event));
        // Records are written again, because the received text may contain line breaks.
        let outcome = |record| Change::Outcome { shard, index, record, workers: message.address.workers.clone() };
        let change = match message.record_type {
            RecordType::RunOpen => {
                let run: RunOpen = message.decode().map_err(|error| error.to_string())?;
                Identity::from_json(&run.identity, "the run").map_err(|error| error.to_string())?;
                Ok(state(StateEvent::Open(run)))
            }
            RecordType::InventoryRequest => message.decode().map(Change::Seal),
            RecordType::ShardClosed => message.decode().map(StateEvent::ShardClosed).map(state),
            RecordType::RunClosed => message.decode().map(StateEvent::RunClosed).map(state),
            RecordType::ExecutedFunction => {
                message.decode().and_then(|record: ExecutedFunction| record.to_json()).map(outcome)
            }
            RecordType::Rejection => message.decode().and_then(|record: Rejection| record.to_json()).map(outcome),
            other => return Err(format!("a record of type {other} does not belong in the sink's queue")),
        };
        change.map_err(|error| error.to_string())
    }

    /// Saves changes. It is safe to repeat this after an error.
    pub fn save(&mut self, changes: &[Change]) -> anyhow::Result<()> {
        let mut outcomes: BTreeMap<u64, Vec<_>> = BTreeMap::new();
        for change in changes {
            match change {
                Change::State(event) if let StateEvent::ShardClosed(closed) = &**event => {
                    let spooled = self.spool.count(closed.shard);
                    self.save_event(StateEvent::ShardClosed(ShardClosed { spooled, ..*closed }))?;
                    self.check(closed.shard);
                }
                Change::State(event) => {
                    self.save_event(StateEvent::clone(event))?;
                    if matches!(**event, StateEvent::Open(_)) {
                        self.open_screens()?;
                    }
                }
                Change::Seal(request) => self.seal(request.first_shard)?,
                Change::Assembled(summary) => self.finish_shard(summary)?,
                Change::WriteComplete => self.write_complete_shards()?,
                Change::Outcome { shard, index, record, workers } => {
                    workers.iter().try_for_each(|worker| self.save_event(StateEvent::Worker(worker.clone())))?;
                    let workers =
                        workers.iter().filter_map(|worker| self.state.workers.iter().position(|it| it == worker));
                    self.out_of_order += u64::from(*index < self.highest_index);
                    self.highest_index = self.highest_index.max(*index);
                    outcomes.entry(*shard).or_default().push((*index, workers.collect(), record.as_slice()));
                }
            }
        }
        for (shard, outcomes) in outcomes {
            self.duplicates += outcomes.len() as u64 - self.append(shard, outcomes)?;
        }
        Ok(())
    }

    /// Returns how many of the outcomes were new.
    fn append(&mut self, shard: u64, outcomes: Vec<(u64, Vec<usize>, &[u8])>) -> anyhow::Result<u64> {
        if !self.state.takes(shard) {
            return Ok(0);
        }
        if !self.open.contains_key(&shard) {
            let first_item = self.state.sharding().first_item(shard);
            self.open.insert(shard, ShardJournal::open(self.folder.path(), shard, first_item)?);
        }
        let new = self.open.get_mut(&shard).context("the journal is open")?.append(outcomes.into_iter())?;
        self.journaled += new;
        self.added += new;
        self.check(shard);
        Ok(new)
    }

    /// Notes whether a shard has all its outcomes.
    fn check(&mut self, shard: u64) {
        let journal = self.open.get(&shard);
        let outcomes = journal.map_or(0, ShardJournal::count) + self.spool.count(shard);
        let is_complete =
            shard < self.state.first_shard && outcomes > 0 || self.state.closed.get(&shard) == Some(&outcomes);
        if !is_complete || self.state.written.contains(&shard) {
            return;
        }
        if matches!(self.screens, Some(Screens::Derived(_))) || journal.is_some_and(|journal| journal.has_reviews) {
            self.complete_in_order.insert(shard);
        } else {
            self.complete.insert(shard);
        }
    }

    fn check_all(&mut self) {
        (self.complete, self.complete_in_order) = Default::default();
        Vec::from_iter(self.open.keys().copied()).into_iter().for_each(|shard| self.check(shard));
    }

    /// Number of shards that could be written in any order.
    pub fn backlog(&self) -> usize {
        self.complete.len()
    }

    /// The work of writing the first shard that can be written. Its result is a [`Change::Assembled`].
    pub fn next_assembly(
        &self,
    ) -> anyhow::Result<Option<impl FnOnce() -> anyhow::Result<ShardSummary> + Send + use<>>> {
        let in_order = self.complete_in_order.first().filter(|shard| **shard <= self.state.first_unwritten);
        let next = self.complete.first().into_iter().chain(in_order).min();
        let (Some(&shard), Some(run), Some(_)) = (next, self.run(), &self.screens) else { return Ok(None) };
        let (identity, out) = (self.identity()?, self.folder.path());
        let assembly = Assembly {
            out: out.to_owned(),
            shard,
            file_number: Part::in_identity(&identity).shard_in_run(shard),
            first_item: self.state.sharding().first_item(shard),
            keep_stages: !self.stages.no_stages,
            has_state: true,
            assembler: Assembler::new(&self.settings.for_run(&run.identity), run.seed)?
                .with_variants(variants::samples::of_record),
            layout: Layout::of(&self.settings).for_run(&identity),
            screens: self.screens.clone(),
            left_out: ShardSummary::default(),
        };
        let journal = self.journal_file(shard)?;
        let spooled = (self.spool.count(shard) > 0).then(|| spool::read(out, shard)).transpose()?;
        let by_worker = self.open.get(&shard).map(|journal| journal.by_worker.clone()).unwrap_or_default();
        Ok(Some(move || {
            let entries = assembly::merged(journal, spooled.into_iter().flatten())?;
            Ok(ShardSummary { by_worker, ..assembly.run(entries)? })
        }))
    }

    fn write_complete_shards(&mut self) -> anyhow::Result<()> {
        while let Some(assembly) = self.next_assembly()? {
            self.finish_shard(&assembly()?)?;
        }
        Ok(())
    }

    /// Saves a change of the run's state, unless it is known already.
    fn save_event(&mut self, event: StateEvent) -> io::Result<()> {
        if !self.state.knows(&event) {
            self.events.append_record(&event)?;
            self.state.apply(event);
        }
        Ok(())
    }

    fn finish_shard(&mut self, summary: &ShardSummary) -> anyhow::Result<()> {
        let shard = summary.shard;
        self.save_event(StateEvent::Done(Box::new(summary.clone())))?;
        failpoint::pass("shard.done");
        self.complete.remove(&shard);
        self.complete_in_order.remove(&shard);
        self.spool.remove(shard)?;
        if let Some(journal) = self.open.remove(&shard) {
            self.journaled -= journal.count();
            journal.remove()?;
        }
        Ok(())
    }
}
