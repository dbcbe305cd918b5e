//! The first step of the division: a part collects its files, stores the items in its spool, and sends their keys.

use std::{fs, ops::Range};

use anyhow::Context as _;
use runtime::{error::Failure, failpoint};

use super::{
    Division, keys,
    mail::{Mail, Outbox, Round, SentLetters},
    spool::{SegmentWriter, SpoolProgress},
};
use crate::{CollectSettings, Collector, Index, Inputs, numbering::collector::Found};

/// A segment of the spool ends after about this many checkpoints of the index, or when its keys fill the outbox. A
/// restart repeats the segment that was being written.
const CHECKPOINTS_PER_SEGMENT: u64 = 25;

impl Division {
    /// Does the first step, or the rest of it. If an earlier process has published the keys of this part, other parts
    /// may rely on them. Those keys then stay as they are, and this process must find the same ones,
    /// unless the run began with other rules.
    pub(super) fn collect(
        &self,
        progress: &mut SpoolProgress,
        inputs: Inputs,
        settings: &CollectSettings,
        index: &Index,
    ) -> Result<(), Failure> {
        fs::create_dir_all(&self.own_folder).with_context(|| format!("creating {}", self.own_folder.display()))?;
        let mail = self.mail_of(self.part);
        let published = mail.sent_by(Round::Keys, self.part)?;
        if published.is_none() {
            self.ensure_may_publish_keys()?;
        }

        if self.must_start_over(&mail, progress, published.as_ref())? {
            self.forget_verdicts();
            *progress = SpoolProgress { collector: self.collector.clone(), ..SpoolProgress::default() };
        }

        if !progress.is_complete {
            let mut outbox = Outbox::new(&mail, Round::Keys, progress.sent.clone());
            outbox.is_dry_run = published.is_some();
            self.fill_spool(&mut outbox, progress, inputs, settings, index)?;

            if let Some(line) = progress.skipped.line() {
                runtime::print_note!("{line}");
            }
        }

        match published {
            None => mail.finish(Round::Keys, &progress.sent),
            Some(published) if published == progress.sent || self.may_find_other_items(settings) => Ok(()),
            Some(_) => Err(Failure::Usage(format!(
                "part {} finds other functions than it has stored in {}; use the version of case2code that stored them \
                 with a new --work-dir, or start the run from scratch with another --shared-index",
                self.part,
                self.shared_folder.url()
            ))),
        }
    }

    /// Does the first step for another part, in a temporary folder. The keys are the same whoever collects them.
    pub(super) fn collect_for(&self, part: u32, inputs: Inputs, settings: &CollectSettings) -> Result<(), Failure> {
        runtime::print_note!("the shared index lacks part {part}, which no longer collects; collecting for it");
        let other = Self { part, own_folder: self.own_folder.join(format!("for-{part}")), ..self.clone() };

        let index = Index::open(&other.own_folder.join("index"), &self.collector)?;
        let mut progress = SpoolProgress::load(&other.own_folder)?;
        other.collect(&mut progress, inputs, settings, &index)?;

        index.remove()?;
        Ok(fs::remove_dir_all(&other.own_folder)?)
    }

    /// Whether the saved progress is of no use. `published` is this part's summary in the shared folder, if there is
    /// one.
    fn must_start_over(
        &self,
        mail: &Mail,
        progress: &SpoolProgress,
        published: Option<&SentLetters>,
    ) -> Result<bool, Failure> {
        let are_keys_lost = published.is_none() && !mail.has_last_letter(Round::Keys, &progress.sent)?;
        let has_other_keys = progress.is_complete && published.is_some_and(|published| *published != progress.sent);
        let was_begun_by_other_version = !progress.is_complete && progress.collector != self.collector;

        Ok(are_keys_lost || has_other_keys || was_begun_by_other_version)
    }

    /// Writes the missing segments of the spool, and saves the progress after each.
    fn fill_spool(
        &self,
        outbox: &mut Outbox,
        progress: &mut SpoolProgress,
        inputs: Inputs,
        settings: &CollectSettings,
        index: &Index,
    ) -> Result<(), Failure> {
        let files = self.choose_files(&inputs);
        let settings = self.settings_of_part(settings);
        let mut collector = Collector::of_files(inputs, files, &settings, index.clone(), progress.items())?;
        let segment_items = CHECKPOINTS_PER_SEGMENT * index.interval();

        while !progress.is_complete {
            self.write_segment(&mut collector, outbox, progress, segment_items, &settings)?;

            progress.skipped = collector.skipped_rows();
            progress.sent = outbox.flush()?;
            failpoint::pass("division.segment_sent");
            progress.save(&self.own_folder)?;
        }
        Ok(())
    }

    /// Returns the positions of this part's files among all `inputs`, and tells the user how many they are.
    fn choose_files(&self, inputs: &Inputs) -> Range<usize> {
        let sizes: Vec<u64> = inputs.iter().map(|input| input.size_bytes()).collect();
        let files = files_of(self.part, self.parts, &sizes);

        let advice =
            if files.is_empty() { "; files are not split, so more and smaller ones divide better" } else { "" };
        runtime::print_note!("this part collects {} of {} input files{advice}", files.len(), inputs.len());
        files
    }

    /// Divides the limit on the number of functions among the parts. The first parts get the remainder.
    fn settings_of_part(&self, settings: &CollectSettings) -> CollectSettings {
        let part = u64::from(self.part);
        let parts = u64::from(self.parts);
        let max_functions = settings.max_functions.map(|max| max / parts + u64::from(part < max % parts));

        CollectSettings { max_functions, ..settings.clone() }
    }

    /// Writes the next segment, puts the keys of its items into the outbox, and adds the segment to `progress`.
    fn write_segment(
        &self,
        collector: &mut Collector,
        outbox: &mut Outbox,
        progress: &mut SpoolProgress,
        segment_items: u64,
        settings: &CollectSettings,
    ) -> Result<(), Failure> {
        let mut segment = SegmentWriter::new(&self.own_folder, progress.segment_ends.len())?;
        let first_item = progress.items();
        let mut item_count = 0;
        // The collector also finds functions that `--exclude` leaves out, which are no items. A restart continues right
        // after an item, so a segment must end with an item and not with such a function.
        let mut is_after_item = true;

        loop {
            let is_full = item_count >= segment_items || outbox.is_full();
            if is_full && is_after_item {
                break;
            }

            self.check_stop()?;
            match collector.find_next()? {
                Some(Found::Item(item, hashes)) if item.index >= first_item => {
                    keys::send(outbox, self.part, &item, hashes.as_ref(), settings);
                    segment.add(&item)?;
                    item_count += 1;
                    is_after_item = true;
                }
                Some(Found::Finished(number, function)) if collector.next_index() >= first_item => {
                    keys::send_finished(outbox, self.part, number, &function, settings);
                    outbox.flush_if_full()?;
                    is_after_item = false;
                }
                // A restarted collector begins at a checkpoint, and first finds again what earlier segments have.
                Some(_) => {}
                None => {
                    progress.is_complete = true;
                    break;
                }
            }
        }

        segment.finish()?;
        progress.segment_ends.push(first_item + item_count);
        Ok(())
    }
}

/// Returns the positions of the files of a part, given the `sizes` of all files. The files of a part are consecutive,
/// so that a repository stays together. All parts get about the same number of bytes.
pub(super) fn files_of(part: u32, parts: u32, sizes: &[u64]) -> Range<usize> {
    let weights = || sizes.iter().map(|size| u128::from(*size).max(1));
    let total: u128 = weights().sum();

    // The bytes of all files are divided into equal ranges, one for each part. A file belongs to the part whose range
    // contains the file's middle byte.
    let mut owners = Vec::new();
    let mut bytes_before = 0;
    for weight in weights() {
        let middle = bytes_before + weight / 2;
        owners.push(middle * u128::from(parts) / total);
        bytes_before += weight;
    }

    let start = owners.partition_point(|owner| *owner < part.into());
    let end = owners.partition_point(|owner| *owner <= part.into());
    start..end
}
