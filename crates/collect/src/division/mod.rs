//! Divides the collecting among the parts of a run (`--shared-index`).
//!
//! A *key* is a hash of an item, such as that of its id or of its code. A *verdict* says that an item conflicts with
//! an item of an earlier part, for example because it is a copy. The work has three steps:
//!
//! 1. Each part collects its own files, as if they were the whole input (`collecting`). It stores the items on disk, in
//!    its `spool`, and sends their `keys` to the parts that own them. The hash of a key decides which part owns it.
//! 2. Each part sorts the keys that it owns. Its `comparison` finds the items that conflict with an item of an earlier
//!    part. It sends a verdict to the part that has collected such an item.
//! 3. Each part reads its spool again, with the verdicts applied (`share`).
//!
//! Keys and verdicts travel through files in a shared folder, the `mail`. So all parts must finish a step before the
//! next step begins. A verdict only rejects or renames an item. It never depends on another verdict, so two rounds of
//! mail are enough.
//!
//! With `run --parts`, there is no guarantee that the processes of the parts run at the same time. So any process can
//! compare the keys for a part that has not done so, and can collect the files of a part that has stopped.

mod collecting;
mod comparison;
mod compat;
mod keys;
mod mail;
mod share;
mod spool;

use std::{fs, path::PathBuf, time::Duration};

use anyhow::Context as _;
use remote::SharedFolder;
use runtime::{error::Failure, saved_state, shutdown::CancellationToken};

pub use self::share::Share;
use self::{
    comparison::Comparison,
    mail::{Mail, Outbox, Round, SentLetters},
    share::Conflict,
    spool::SpoolProgress,
};
use crate::{CollectSettings, Index, Inputs};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Has one byte for each item of the part, with a bit for each of its conflicts.
const VERDICTS_FILE: &str = "verdicts";

/// One part's side of the division.
#[derive(Clone)]
pub struct Division {
    /// The number of the part, from 0.
    pub part: u32,
    /// The number of parts.
    pub parts: u32,
    /// The folder for the spool. No other part uses it.
    pub own_folder: PathBuf,
    /// The folder for the mail, which all parts share. It belongs to one input with one set of settings.
    pub shared_folder: SharedFolder,
    /// Identifies the version of the program, because another version may find other items.
    pub collector: String,
    /// The rules with which the run began. See [`crate::CURRENT_RULES`].
    pub item_rules: u64,
    /// Whether this part compares the keys of parts that have not done so, instead of waiting for them.
    pub compares_for_others: bool,
    /// Ends the work between two items.
    pub stop: CancellationToken,
}

impl Division {
    /// Collects the files of this part, and compares its items with those of the other parts. The work goes on where an
    /// earlier process has stopped. `inputs` are the files of all parts.
    ///
    /// While this part waits, it calls `find_stopped` again and again with the parts that it waits for. `find_stopped`
    /// returns those of them that have stopped for good, and this part then does their work.
    ///
    /// # Errors
    /// The input or a folder cannot be used, or `stop` is cancelled.
    pub fn run(
        &self,
        inputs: Inputs,
        settings: &CollectSettings,
        index: &Index,
        find_stopped: impl Fn(&[u32]) -> Result<Vec<u32>, Failure>,
    ) -> Result<Share, Failure> {
        let verdicts_file = self.own_folder.join(VERDICTS_FILE);
        let mut progress = SpoolProgress::load(&self.own_folder)?;

        let has_all_verdicts =
            progress.is_complete && verdicts_file.metadata().is_ok_and(|file| file.len() == progress.items());
        if !has_all_verdicts {
            self.collect(&mut progress, inputs.clone(), settings, index)?;
            index.remove()?;

            let collect_for = |part| self.collect_for(part, inputs.clone(), settings);
            let sent_keys = self.wait_for_all(Round::Keys, &find_stopped, collect_for)?;
            self.compare_where_needed(&sent_keys, settings)?;

            let compare_for = |part| self.compare(part, &sent_keys, settings);
            let sent_verdicts = self.wait_for_all(Round::Verdicts, &find_stopped, compare_for)?;
            let verdicts = if sent_keys[self.part as usize] == progress.sent {
                self.receive_verdicts(&sent_verdicts, progress.items())?
            } else {
                self.verdicts_by_id(&progress, &sent_keys, &sent_verdicts)?
            };
            saved_state::replace(&verdicts_file, &verdicts)?;
        }

        let verdicts = fs::read(&verdicts_file).with_context(|| format!("reading {}", verdicts_file.display()))?;
        Ok(Share::new(self.part, self.own_folder.clone(), progress.segment_ends, verdicts, progress.skipped))
    }

    /// Does the steps of [`Self::run`] that are possible without waiting for other parts. Returns the parts that have
    /// not collected their files yet.
    ///
    /// # Errors
    /// As for [`Self::run`].
    pub fn prepare(&self, inputs: Inputs, settings: &CollectSettings, index: &Index) -> Result<Vec<u32>, Failure> {
        let mut progress = SpoolProgress::load(&self.own_folder)?;
        self.collect(&mut progress, inputs, settings, index)?;
        index.remove()?;

        let mail = self.mail_of(self.part);
        let mut sent_keys = Vec::new();
        let mut missing_parts = Vec::new();
        for part in 0..self.parts {
            match mail.sent_by(Round::Keys, part)? {
                Some(sent) => sent_keys.push(sent),
                None => missing_parts.push(part),
            }
        }

        if missing_parts.is_empty() {
            self.compare_where_needed(&sent_keys, settings)?;
        }
        Ok(missing_parts)
    }

    /// Deletes this part's copy of the verdicts on its items. [`Self::run`] then reads them from the shared folder
    /// again.
    pub fn forget_verdicts(&self) {
        // The file may not exist.
        let _ = fs::remove_file(self.own_folder.join(VERDICTS_FILE));
    }

    fn mail_of(&self, part: u32) -> Mail<'_> {
        Mail { folder: &self.shared_folder, part, parts: self.parts }
    }

    fn check_stop(&self) -> Result<(), Failure> {
        if self.stop.is_cancelled() { Err(Failure::Interrupted) } else { Ok(()) }
    }

    /// Does the second step for this part, and with `compares_for_others` for all parts. It skips the parts for which
    /// the step is done. The result is the same whoever does the step, so two processes may do it at once.
    fn compare_where_needed(&self, sent_keys: &[SentLetters], settings: &CollectSettings) -> Result<(), Failure> {
        let count = if self.compares_for_others { self.parts } else { 1 };

        for offset in 0..count {
            let part = (self.part + offset) % self.parts;
            if self.mail_of(part).sent_by(Round::Verdicts, part)?.is_none() {
                self.compare(part, sent_keys, settings)?;
            }
        }
        Ok(())
    }

    /// Compares the keys that the part `owner` has received, and sends the verdicts in its name.
    fn compare(&self, owner: u32, sent_keys: &[SentLetters], settings: &CollectSettings) -> Result<(), Failure> {
        let mail = self.mail_of(owner);

        let mut comparison = Comparison::new(&self.own_folder.join("keys"))?;
        for letter in mail.received(Round::Keys, sent_keys) {
            self.check_stop()?;
            comparison.add(&letter?)?;
        }

        let mut outbox = Outbox::new(&mail, Round::Verdicts, SentLetters::default());
        comparison.for_each_conflict(settings.near_duplicates, |key, conflict| {
            self.check_stop()?;
            outbox.add(key.part, &conflict.verdict_on(key.item));
            outbox.flush_if_full()
        })?;

        let sent = outbox.flush()?;
        mail.finish(Round::Verdicts, &sent)
    }

    /// Reads the verdicts on the items of this part, and returns the content of [`VERDICTS_FILE`].
    fn receive_verdicts(&self, sent_verdicts: &[SentLetters], item_count: u64) -> Result<Vec<u8>, Failure> {
        let mail = self.mail_of(self.part);
        let mut verdicts = vec![0; item_count as usize];

        for letter in mail.received(Round::Verdicts, sent_verdicts) {
            Conflict::add_letter(&letter?, &mut verdicts)?;
        }
        Ok(verdicts)
    }

    /// Waits until all parts have finished a round, and returns what each has sent. [`Self::run`] describes
    /// `find_stopped`. `stand_in` does the work of a part that will never come.
    fn wait_for_all(
        &self,
        round: Round,
        find_stopped: impl Fn(&[u32]) -> Result<Vec<u32>, Failure>,
        stand_in: impl Fn(u32) -> Result<(), Failure>,
    ) -> Result<Vec<SentLetters>, Failure> {
        let mail = self.mail_of(self.part);
        let mut sent_by_part = vec![None; self.parts as usize];

        for polls in 1.. {
            let missing_parts = mail.poll(round, &mut sent_by_part)?;
            let stopped_parts = find_stopped(&missing_parts)?;
            if missing_parts.is_empty() {
                break;
            }

            // This part has finished the round, so its own summary can be missing only if somebody has deleted it.
            if mail.sent_by(round, self.part)?.is_none() {
                let url = self.shared_folder.url();
                return Err(Failure::Unavailable(format!("--shared-index: {url} was deleted; repeat the command")));
            }

            // Each part begins with the next stopped part after itself, so that several parts share this work.
            let next_stopped = stopped_parts.iter().find(|part| **part > self.part).or(stopped_parts.first());
            match next_stopped {
                Some(part) => stand_in(*part)?,
                None => self.pause_after(polls)?,
            }
        }
        Ok(sent_by_part.into_iter().flatten().collect())
    }

    /// Sleeps until the next poll. The pauses grow with the number of `polls`, because a store charges for each
    /// request.
    fn pause_after(&self, polls: u32) -> Result<(), Failure> {
        let intervals = (polls / 4).clamp(1, 20);

        for _ in 0..intervals {
            self.check_stop()?;
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::collecting::files_of;

    #[test]
    fn each_file_has_one_part_and_parts_get_equal_sizes() {
        let divide = |sizes: &[u64]| [0, 1, 2].map(|part| files_of(part, 3, sizes));
        assert_eq!(divide(&[10; 9]), [0..3, 3..6, 6..9]);
        assert_eq!(divide(&[30, 10, 10, 10, 0, 30]), [0..1, 1..5, 5..6]);
        assert_eq!(divide(&[u64::MAX]), [0..0, 0..1, 1..1]);
        assert_eq!(divide(&[]), [0..0, 0..0, 0..0]);
    }
}
