//! Lets the parts of a run go on that an older release has begun.
//!
//! A part that still has its spool finishes the items in it. A part that has lost it collects again with today's
//! collector. Its published keys stay, because the other parts rely on them.

use std::collections::HashMap;

use anyhow::Context as _;
use runtime::error::Failure;

use super::{
    Division, Share,
    keys::{ItemHashKey, KEY_BYTES},
    mail::{Round, SentLetters},
    spool::SpoolProgress,
};
use crate::{
    CURRENT_RULES, CollectSettings, Files, compat::RULES_OF_0_8, numbering::index::Kind, reading::unique_ids::hash,
};

impl Division {
    /// Fails if this part's keys could not be compared with those of the others. Up to 0.7.0, a function had another hash.
    pub(super) fn ensure_may_publish_keys(&self) -> Result<(), Failure> {
        if self.item_rules >= RULES_OF_0_8 {
            return Ok(());
        }
        Err(Failure::Usage(format!(
            "{} lacks part {}, and only the release that has begun the run can add it; put the index back, or begin a \
             run with another --out and --work-dir, and give it --exclude if this one has samples",
            self.shared_folder.url(),
            self.part
        )))
    }

    /// Whether the part may go on with other items than it has published keys for. That needs the keys of its ids.
    pub(super) fn may_find_other_items(&self, settings: &CollectSettings) -> bool {
        self.item_rules < CURRENT_RULES && settings.files != Files::Legacy
    }

    /// Gives each item in the spool the verdicts on the published item that has its id.
    pub(super) fn verdicts_by_id(
        &self,
        progress: &SpoolProgress,
        sent_keys: &[SentLetters],
        sent_verdicts: &[SentLetters],
    ) -> Result<Vec<u8>, Failure> {
        let published_ids = self.published_ids(sent_keys)?;
        let published_verdicts = self.receive_verdicts(sent_verdicts, published_ids.len() as u64)?;

        let mut conflicts_by_id = HashMap::new();
        for key in published_ids {
            let conflicts = *published_verdicts.get(key.item as usize).context("a part has sent a key of no item")?;
            if conflicts != 0 {
                conflicts_by_id.insert(key.hash, conflicts);
            }
        }

        let no_verdicts = vec![0; progress.items() as usize];
        let segment_ends = progress.segment_ends.clone();
        let share = Share::new(self.part, self.own_folder.clone(), segment_ends, no_verdicts, progress.skipped);
        let (_, items) = share.items_near(0);

        let mut verdicts = Vec::new();
        for item in items {
            let id = item?.outcome.map_or_else(|rejection| rejection.id, |function| function.id);
            verdicts.push(conflicts_by_id.get(&hash(&id)).copied().unwrap_or(0));
        }
        Ok(verdicts)
    }

    /// Reads the keys of ids that this part has sent to all parts. There is one for each item.
    fn published_ids(&self, sent_keys: &[SentLetters]) -> Result<Vec<ItemHashKey>, Failure> {
        let mut sent_by_this_part = vec![SentLetters::default(); sent_keys.len()];
        sent_by_this_part[self.part as usize].clone_from(&sent_keys[self.part as usize]);

        let mut ids = Vec::new();
        for owner in 0..self.parts {
            for letter in self.mail_of(owner).received(Round::Keys, &sent_by_this_part) {
                let letter = letter?;
                let mut unread = &letter[..];
                while let Some(key) = ItemHashKey::read(unread) {
                    unread = unread.get(KEY_BYTES + key.value_bytes()..).unwrap_or_default();
                    if matches!(key.kind, Kind::Id) {
                        ids.push(key);
                    }
                }
            }
        }
        Ok(ids)
    }
}
