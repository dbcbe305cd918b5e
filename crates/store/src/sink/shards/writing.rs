//! Finds the [`Shards`] that have all their outcomes, and writes their files.

use assemble::Assembler;
use dataset::{output::Layout, shard::ShardSummary};
use records::message::RunOpen;
use runtime::failpoint;

use super::Shards;
use crate::{
    part::Part,
    sink::{
        assembly::{self, Assembly},
        journal::ShardJournal,
        screens::Screens,
        spool,
        state::StateEvent,
    },
};

impl Shards {
    /// Decides anew which of the shards with a journal are complete.
    pub(super) fn find_complete_shards(&mut self) {
        self.complete.clear();
        self.complete_in_order.clear();

        let shards: Vec<u64> = self.journals.keys().copied().collect();
        for shard in shards {
            self.note_if_complete(shard);
        }
    }

    /// Queues a shard for writing, if it has all its outcomes. It must wait for the earlier shards if its functions are
    /// checked for duplicates against theirs.
    pub(super) fn note_if_complete(&mut self, shard: u64) {
        if !self.has_all_outcomes(shard) || self.state.written.contains(&shard) {
            return;
        }

        let screens_need_order = self.screens.as_ref().is_some_and(Screens::need_order);
        let has_reviews = self.journals.get(&shard).is_some_and(|journal| journal.has_reviews);
        if screens_need_order || has_reviews {
            self.complete_in_order.insert(shard);
        } else {
            self.complete.insert(shard);
        }
    }

    fn has_all_outcomes(&self, shard: u64) -> bool {
        let journal = self.journals.get(&shard);
        let spooled = self.spool.count(shard);

        // A sealed shard gets no more outcomes, so it is written with those that it has.
        let is_sealed = shard < self.state.first_shard;
        if is_sealed {
            return journal.map_or(0, ShardJournal::count) + spooled > 0;
        }

        // The shard in which `--max-samples` is reached also has outcomes and rejections beyond its end.
        let Some(&count) = self.state.closed.get(&shard) else { return false };
        let end = self.state.sharding().first_item(shard) + count;
        journal.map_or(0, |journal| journal.count_before(end)) + spooled >= count
    }

    /// Returns the number of complete shards that can be written in any order.
    pub fn backlog(&self) -> usize {
        self.complete.len()
    }

    /// Returns a function that writes the next shard, or `None` if no shard can be written now.
    ///
    /// The function may run on another thread. The caller must save its result as a `Change::Assembled`.
    pub fn next_assembly(
        &self,
    ) -> anyhow::Result<Option<impl FnOnce() -> anyhow::Result<ShardSummary> + Send + use<>>> {
        let Some(run) = self.run() else { return Ok(None) };
        let Some(screens) = &self.screens else { return Ok(None) };
        let Some(shard) = self.next_shard_to_write() else { return Ok(None) };

        let assembly = self.assembly_of(shard, run, screens)?;
        let journal = self.journal_file(shard)?;
        let has_spooled_rejections = self.spool.count(shard) > 0;
        let rejections = if has_spooled_rejections { Some(spool::read(self.folder.path(), shard)?) } else { None };
        let count = self.state.closed.get(&shard).map_or(usize::MAX, |count| *count as usize);

        Ok(Some(move || {
            let entries = assembly::merged(journal, rejections.into_iter().flatten())?.take(count);
            assembly.run(entries)
        }))
    }

    /// Returns the first complete shard that does not have to wait for an earlier one.
    fn next_shard_to_write(&self) -> Option<u64> {
        // It is a shard's turn when no earlier shard is unwritten, apart from sealed ones. Sealed shards have numbers
        // below `first_unwritten`, so they never wait.
        let is_its_turn = |shard: &u64| *shard <= self.state.first_unwritten;
        let in_order = self.complete_in_order.first().copied().filter(is_its_turn);
        let in_any_order = self.complete.first().copied();

        [in_any_order, in_order].into_iter().flatten().min()
    }

    fn assembly_of(&self, shard: u64, run: &RunOpen, screens: &Screens) -> anyhow::Result<Assembly> {
        let identity = self.identity()?;

        Ok(Assembly {
            out: self.folder.path().to_owned(),
            shard,
            file_number: Part::in_identity(&identity).shard_in_run(shard),
            first_item: self.state.sharding().first_item(shard),
            keep_stages: self.keeps_stages,
            has_state: true,
            assembler: self.assembler(run)?,
            layout: Layout::of(&self.settings).for_run(&identity),
            screens: screens.clone(),
            left_out: ShardSummary::default(),
        })
    }

    pub(super) fn assembler(&self, run: &RunOpen) -> anyhow::Result<Assembler> {
        let assembler = Assembler::new(&self.settings.for_run(&run.identity), run.seed)?;
        Ok(assembler.with_variants(variants::samples::of_record))
    }

    /// Writes all shards that can be written now, on the calling thread.
    pub(super) fn write_complete_shards(&mut self) -> anyhow::Result<()> {
        while let Some(write_shard) = self.next_assembly()? {
            let summary = write_shard()?;
            self.mark_as_written(&summary)?;
        }
        Ok(())
    }

    /// Saves that the files of a shard are written. Then deletes the shard's spooled rejections and its journal.
    pub(super) fn mark_as_written(&mut self, summary: &ShardSummary) -> anyhow::Result<()> {
        let shard = summary.shard;
        self.save_event(StateEvent::Done(Box::new(summary.clone())))?;
        failpoint::pass("shard.done");

        self.complete.remove(&shard);
        self.complete_in_order.remove(&shard);

        self.spool.remove(shard)?;
        if let Some(journal) = self.journals.remove(&shard) {
            self.journaled -= journal.count();
            journal.remove()?;
        }
        Ok(())
    }
}
