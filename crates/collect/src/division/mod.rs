//! Divides the collecting among the parts of a run (`--shared-index`).
//!
//! 1. Each part collects its own files, as if they were the whole input. It keeps the items in its `spool`, and sends
//!    their `keys` to the parts that own them. A key's hash decides its owner.
//! 2. Each part sorts the keys that it owns. Its `comparison` finds the items that conflict with one of an earlier part,
//!    and it sends a verdict to their parts.
//! 3. Each part reads its spool again, with the verdicts applied.
//!
//! Keys and verdicts go through the `mail`, so all parts must finish a step before the next one begins. A verdict only
//! rejects or renames an item. It never depends on another verdict, so two rounds of mail are enough.
//!
//! The jobs of `run --parts` may never run together. So any of them compares the keys for a part that has not done so,
//! and collects for one that has stopped.

mod comparison;
mod keys;
mod mail;
mod share;
mod spool;

use std::{fs, ops::Range, path::PathBuf, time::Duration};

use anyhow::Context as _;
use records::SkippedRows;
use remote::SharedFolder;
use runtime::{error::Failure, failpoint, saved_state, shutdown::CancellationToken};
use serde::{Deserialize, Serialize};

pub use self::share::Share;
use self::{
    comparison::Comparison,
    mail::{Mail, Outbox, Round, Sent},
    share::Conflict,
    spool::SegmentWriter,
};
use crate::{CollectSettings, Collector, Index, Inputs, collector::Found};

/// A segment of the spool ends after about so many checkpoints, or when its keys fill the outbox. A restart repeats one
/// segment.
const CHECKPOINTS_PER_SEGMENT: u64 = 25;
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const PROGRESS_FILE: &str = "progress.json";
const VERDICTS_FILE: &str = "verdicts";

/// One part's side of the division.
#[derive(Clone)]
pub struct Division {
    /// The number of the part, from 0.
    pub part: u32,
    /// Number of parts.
    pub parts: u32,
    /// Has the spool. No other part uses it.
    pub own_folder: PathBuf,
    /// The same for all parts. It belongs to one input with one set of settings.
    pub shared_folder: SharedFolder,
    /// Identifies the program. Another one may find other items.
    pub collector: String,
    /// Whether it does the second step for parts that have not done it, instead of waiting for them.
    pub compares_for_others: bool,
    /// Ends the work between two items.
    pub stop: CancellationToken,
}

/// How far the first step is.
#[derive(Default, Serialize, Deserialize)]
struct Progress {
    collector: String,
    /// For each segment of the spool, the number after its last item.
    segment_ends: Vec<u64>,
    sent: Sent,
    is_complete: bool,
    #[serde(default)]
    skipped: SkippedRows,
}

impl Progress {
    fn items(&self) -> u64 {
        self.segment_ends.last().copied().unwrap_or(0)
    }
}

impl Division {
    /// Collects the files of this part, and compares its items with those of the others. Goes on where an earlier process
    /// has stopped. `inputs` are the files of all parts. `report` gets the parts that this one waits for, again and again.
    /// It returns those among them that will not come. This part then does their work.
    ///
    /// # Errors
    /// The input or a folder cannot be used, or `stop` is cancelled.
    pub fn run(
        &self,
        inputs: Inputs,
        settings: &CollectSettings,
        index: &Index,
        report: impl Fn(&[u32]) -> Result<Vec<u32>, Failure>,
    ) -> Result<Share, Failure> {
        let mail = self.mail_of(self.part);
        let (folder, verdicts_file) = (&self.own_folder, self.own_folder.join(VERDICTS_FILE));
        let mut progress = self.saved_progress()?;
        if !progress.is_complete || !verdicts_file.metadata().is_ok_and(|file| file.len() == progress.items()) {
            self.collect(&mail, &mut progress, inputs.clone(), settings, index)?;
            index.remove()?;
            let collect_for = |part| self.collect_for(part, inputs.clone(), settings);
            let keys = self.wait_for_all(Round::Keys, &report, collect_for)?;
            self.compare_all(&keys, settings)?;
            let compare_for = |part| self.compare(&self.mail_of(part), &keys, settings);
            let mut verdicts = vec![0; progress.items() as usize];
            for letter in mail.received(Round::Verdicts, &self.wait_for_all(Round::Verdicts, &report, compare_for)?) {
                Conflict::note_all(&letter?, &mut verdicts)?;
            }
            saved_state::replace(&verdicts_file, &verdicts)?;
        }
        let verdicts = fs::read(&verdicts_file).with_context(|| format!("reading {}", verdicts_file.display()))?;
        Ok(Share::new(self.part, folder.clone(), progress.segment_ends, verdicts, progress.skipped))
    }

    /// Does as much of [`Self::run`] as needs no waiting. Returns the parts that have not collected their files yet.
    ///
    /// # Errors
    /// See there.
    pub fn prepare(&self, inputs: Inputs, settings: &CollectSettings, index: &Index) -> Result<Vec<u32>, Failure> {
        let mail = self.mail_of(self.part);
        self.collect(&mail, &mut self.saved_progress()?, inputs, settings, index)?;
        index.remove()?;
        let (mut sent, mut missing) = (Vec::new(), Vec::new());
        for part in 0..self.parts {
            match mail.sent_by(Round::Keys, part)? {
                Some(keys) => sent.push(keys),
                None => missing.push(part),
            }
        }
        if missing.is_empty() {
            self.compare_all(&sent, settings)?;
        }
        Ok(missing)
    }

    /// Deletes what the comparison has said about this part's items. It is read from the shared folder again.
    pub fn forget_verdicts(&self) {
        let _ = fs::remove_file(self.own_folder.join(VERDICTS_FILE)); // it may not exist
    }

    /// Sends the keys of another part. They are the same whoever collects them.
    fn collect_for(&self, part: u32, inputs: Inputs, settings: &CollectSettings) -> Result<(), Failure> {
        runtime::print_note!("the shared index lacks part {part}, which no longer collects; collecting for it");
        let other = Self { part, own_folder: self.own_folder.join(format!("for-{part}")), ..self.clone() };
        let index = Index::open(&other.own_folder.join("index"), &self.collector)?;
        other.collect(&other.mail_of(part), &mut other.saved_progress()?, inputs, settings, &index)?;
        index.remove()?;
        Ok(fs::remove_dir_all(&other.own_folder)?)
    }

    fn mail_of(&self, part: u32) -> Mail<'_> {
        Mail { folder: &self.shared_folder, part, parts: self.parts }
    }

    fn saved_progress(&self) -> anyhow::Result<Progress> {
        Ok(saved_state::read_json(&self.own_folder.join(PROGRESS_FILE))?.unwrap_or_default())
    }

    fn check_stop(&self) -> Result<(), Failure> {
        if self.stop.is_cancelled() { Err(Failure::Interrupted) } else { Ok(()) }
    }

    /// The first step. If the part has sent its keys before, other parts may rely on them, so they stay as they are.
    fn collect(
        &self,
        mail: &Mail,
        progress: &mut Progress,
        inputs: Inputs,
        settings: &CollectSettings,
        index: &Index,
    ) -> Result<(), Failure> {
        fs::create_dir_all(&self.own_folder).with_context(|| format!("creating {}", self.own_folder.display()))?;
        let earlier = mail.sent_by(Round::Keys, self.part)?;
        let are_keys_lost = earlier.is_none() && !mail.has_last_letter(Round::Keys, &progress.sent)?;
        let has_other_keys = progress.is_complete && earlier.as_ref().is_some_and(|earlier| *earlier != progress.sent);
        if are_keys_lost || has_other_keys || !progress.is_complete && progress.collector != self.collector {
            self.forget_verdicts();
            *progress = Progress { collector: self.collector.clone(), ..Progress::default() };
        }
        if !progress.is_complete {
            let mut outbox = Outbox::new(mail, Round::Keys, progress.sent.clone(), earlier.is_some());
            self.fill_spool(&mut outbox, progress, inputs, settings, index)?;
            progress.skipped.line().inspect(|line| runtime::print_note!("{line}"));
        }
        match earlier {
            None => mail.finish(Round::Keys, &progress.sent),
            Some(earlier) if earlier == progress.sent => Ok(()),
            Some(_) => Err(Failure::Usage(format!(
                "part {} finds other functions than it has stored in {}; use the version of case2code that stored them \
                 with a new --state or --work-dir, or begin the run anew with another --shared-index",
                self.part,
                self.shared_folder.url()
            ))),
        }
    }

    fn fill_spool(
        &self,
        outbox: &mut Outbox,
        progress: &mut Progress,
        inputs: Inputs,
        settings: &CollectSettings,
        index: &Index,
    ) -> Result<(), Failure> {
        let files = files_of(self.part, self.parts, &inputs.iter().map(|input| input.size_bytes()).collect::<Vec<_>>());
        let advice =
            if files.is_empty() { "; files are not split, so more and smaller ones divide better" } else { "" };
        runtime::print_note!("this part collects {} of {} input files{advice}", files.len(), inputs.len());
        let (part, parts) = (u64::from(self.part), u64::from(self.parts));
        let max_functions = settings.max_functions.map(|max| max / parts + u64::from(part < max % parts));
        let settings = CollectSettings { max_functions, ..settings.clone() };
        let mut collector = Collector::of_files(inputs, files, &settings, index.clone(), progress.items())?;
        let segment_items = CHECKPOINTS_PER_SEGMENT * index.interval();
        while !progress.is_complete {
            let mut segment = SegmentWriter::new(&self.own_folder, progress.segment_ends.len())?;
            let (first, mut end) = (progress.items(), progress.items());
            let mut is_after_item = true;
            // A restart goes on after an item, so a segment must end there.
            while !is_after_item || end - first < segment_items && !outbox.is_full() {
                self.check_stop()?;
                match collector.find_next()? {
                    Some(Found::Item(item, hashes)) if item.index >= first => {
                        keys::send(outbox, self.part, &item, hashes.as_ref(), &settings);
                        segment.add(&item)?;
                        end += 1;
                        is_after_item = true;
                    }
                    Some(Found::Finished(number, function)) if collector.next_index() >= first => {
                        keys::send_finished(outbox, self.part, number, &function, &settings);
                        if outbox.is_full() {
                            outbox.flush()?;
                        }
                        is_after_item = false;
                    }
                    Some(_) => {}
                    None => {
                        progress.is_complete = true;
                        break;
                    }
                }
            }
            segment.finish()?;
            progress.segment_ends.push(end);
            progress.skipped = collector.skipped_rows();
            progress.sent = outbox.flush()?;
            failpoint::pass("division.segment_sent");
            let text = serde_json::to_vec(progress).map_err(anyhow::Error::from)?;
            saved_state::replace(&self.own_folder.join(PROGRESS_FILE), &text)?;
        }
        Ok(())
    }

    /// The second step. Its result is the same whoever does it, so two parts may do it at once.
    fn compare_all(&self, sent: &[Sent], settings: &CollectSettings) -> Result<(), Failure> {
        let count = if self.compares_for_others { self.parts } else { 1 };
        for part in (0..count).map(|offset| (self.part + offset) % self.parts) {
            let mail = self.mail_of(part);
            if mail.sent_by(Round::Verdicts, part)?.is_none() {
                self.compare(&mail, sent, settings)?;
            }
        }
        Ok(())
    }

    fn compare(&self, mail: &Mail, sent: &[Sent], settings: &CollectSettings) -> Result<(), Failure> {
        let mut comparison = Comparison::new(&self.own_folder.join("keys"))?;
        for letter in mail.received(Round::Keys, sent) {
            self.check_stop()?;
            comparison.add(&letter?)?;
        }
        let mut outbox = Outbox::new(mail, Round::Verdicts, Sent::default(), false);
        comparison.for_each_conflict(settings.near_duplicates, |key, verdict| {
            self.check_stop()?;
            outbox.add(key.part, &verdict.on(key.item));
            if outbox.is_full() { outbox.flush().map(drop) } else { Ok(()) }
        })?;
        mail.finish(Round::Verdicts, &outbox.flush()?)
    }

    /// Waits until all parts have finished a round, and returns what each has sent.
    fn wait_for_all(
        &self,
        round: Round,
        report: impl Fn(&[u32]) -> Result<Vec<u32>, Failure>,
        stand_in: impl Fn(u32) -> Result<(), Failure>,
    ) -> Result<Vec<Sent>, Failure> {
        let mail = self.mail_of(self.part);
        let mut all: Vec<Option<Sent>> = vec![None; self.parts as usize];
        for polls in 1.. {
            for (part, sent) in (0..).zip(&mut all).filter(|(_, sent)| sent.is_none()) {
                *sent = mail.sent_by(round, part)?;
            }
            let missing: Vec<u32> = (0..).zip(&all).filter(|(_, sent)| sent.is_none()).map(|(part, _)| part).collect();
            let absent = report(&missing)?;
            if missing.is_empty() {
                break;
            }
            if mail.sent_by(round, self.part)?.is_none() {
                let url = self.shared_folder.url();
                return Err(Failure::Unavailable(format!("--shared-index: {url} was deleted; repeat the command")));
            }
            // Each part begins with the one after it, so that several parts share this work.
            if let Some(part) = absent.iter().find(|part| **part > self.part).or(absent.first()) {
                stand_in(*part)?;
                continue;
            }
            // A store charges for each request.
            for _ in 0..(polls / 4).clamp(1, 20) {
                self.check_stop()?;
                std::thread::sleep(POLL_INTERVAL);
            }
        }
        Ok(all.into_iter().flatten().collect())
    }
}

/// The files of a part. They follow each other, so that a repository stays together, and have about the same size in total
/// as those of any other part.
fn files_of(part: u32, parts: u32, sizes: &[u64]) -> Range<usize> {
    let sizes = || sizes.iter().map(|size| u128::from(*size).max(1));
    let total: u128 = sizes().sum();
    let middles = sizes().scan(0, |before, size| Some(std::mem::replace(before, *before + size) + size / 2));
    let owners: Vec<u128> = middles.map(|middle| middle * u128::from(parts) / total).collect();
    owners.partition_point(|it| *it < part.into())..owners.partition_point(|it| *it <= part.into())
}

#[cfg(test)]
mod tests {
    use super::files_of;

    #[test]
    fn each_file_has_one_part_and_parts_get_equal_sizes() {
        let divide = |sizes: &[u64]| [0, 1, 2].map(|part| files_of(part, 3, sizes));
        assert_eq!(divide(&[10; 9]), [0..3, 3..6, 6..9]);
        assert_eq!(divide(&[30, 10, 10, 10, 0, 30]), [0..1, 1..5, 5..6]);
        assert_eq!(divide(&[u64::MAX]), [0..0, 0..1, 1..1]);
        assert_eq!(divide(&[]), [0..0, 0..0, 0..0]);
    }
}
