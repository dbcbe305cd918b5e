//! The cursor of `submit` records how many items it has published. It also shows whether the collector still finds the
//! published items.
//!
//! Items are numbered in order, and then published to the broker.

use std::path::Path;

use collect::Item;
use records::message::{ItemKey, RunId};
use runtime::{error::Failure, manifest::Identity, saved_state};
use serde::{Deserialize, Serialize};

use crate::items::{
    feed::CHUNK_SIZE,
    item_keys::extend_digest,
    resume::{Corpus, Items, collector_id},
};

/// The file in the state folder that holds the cursor.
pub const CURSOR_FILE: &str = "cursor.json";

/// The content of [`CURSOR_FILE`].
#[derive(Clone, Serialize, Deserialize)]
pub struct SubmitCursor {
    pub run_id: RunId,
    pub identity: Identity,
    /// The number of the next item to publish. The broker has confirmed all items before it.
    pub next: u64,
    /// Whether all items are published, and the sink was told so.
    pub complete: bool,
    /// `None` in a cursor of format 1 or 2, which does not say which items were published.
    pub numbered: Option<NumberedItems>,
}

impl SubmitCursor {
    pub fn save(&self, state: &Path) -> anyhow::Result<()> {
        saved_state::replace(&state.join(CURSOR_FILE), &serde_json::to_vec(self)?)
    }

    pub fn numbered_mut(&mut self) -> &mut NumberedItems {
        self.numbered.get_or_insert_default()
    }

    /// Forgets the numbered items. The remaining items get numbers from `start` on.
    pub fn restart_at(&mut self, start: u64) {
        self.next = start;
        self.numbered = Some(NumberedItems { start, end: start, ..NumberedItems::default() });
    }

    /// Returns the number at which the current numbering begins. It is 0 unless the collector has changed during the run.
    pub fn start(&self) -> u64 {
        self.numbered.as_ref().map_or(0, |numbered| numbered.start)
    }

    /// Counts the items of the current numbering that the broker has confirmed.
    pub fn submitted(&self) -> u64 {
        self.next - self.start()
    }

    /// Returns a number that is higher than that of every published item.
    pub fn end(&self) -> u64 {
        match &self.numbered {
            Some(numbered) => numbered.end,
            // At most one chunk is published before the cursor moves.
            None => self.next + CHUNK_SIZE as u64,
        }
    }
}

/// Describes the items that have got a number. An item is added here before it is published.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct NumberedItems {
    /// The number of the first item. The shards before it are sealed, and hold the items of an earlier collector.
    pub start: u64,
    /// The number after the last item.
    pub end: u64,
    /// A hash of the items, in their order.
    pub digest: u64,
    /// Whether the input has no more items after these.
    pub is_all: bool,
    /// The [`collector_id`] of the program that is known to find these items.
    #[serde(default)]
    pub collector: String,
}

impl NumberedItems {
    /// Adds those of `items` that are published for the first time.
    pub fn extend(&mut self, items: &[Item]) {
        for item in items {
            if item.index >= self.end {
                self.end = item.index + 1;
                self.digest = extend_digest(self.digest, item);
            }
        }
    }

    /// Returns the items from the number `next` on, or `None` if the collector no longer finds the numbered items.
    ///
    /// `sealed` are the items in the sealed shards, which are left out.
    pub fn items_from(&self, next: u64, corpus: &Corpus, sealed: &[ItemKey]) -> Result<Option<Items>, Failure> {
        // The same program finds the same items, so it can skip the check and go on from its last checkpoint.
        let can_use_checkpoint = self.start == 0 && self.collector == collector_id() && corpus.has_checkpoint(next);
        if can_use_checkpoint {
            let (_first_index, items) = corpus.items_near(next)?;
            return Ok(Some(skip_before(next, items)));
        }

        self.verified_items_from(next, corpus, sealed)
    }

    /// Works like [`Self::items_from`], but collects from the start and compares the digest of the numbered items.
    fn verified_items_from(&self, next: u64, corpus: &Corpus, sealed: &[ItemKey]) -> Result<Option<Items>, Failure> {
        // Computing the digest consumes the iterator up to `self.end`, including the items from `next` on, which must
        // still be published. If there are few such items, they are kept in memory. Otherwise, the input is collected a
        // second time.
        let keeps_unconfirmed = self.end.saturating_sub(next) <= CHUNK_SIZE as u64;
        let mut unconfirmed = Vec::new();

        let mut items = corpus.items(sealed, self.start)?;
        let mut digest = 0;
        for index in self.start..self.end {
            let Some(item) = items.next().transpose()? else { return Ok(None) };
            digest = extend_digest(digest, &item);
            if keeps_unconfirmed && index >= next {
                unconfirmed.push(Ok(item));
            }
        }

        if digest != self.digest {
            return Ok(None);
        }
        let has_item_after_end = self.is_all && items.next().transpose()?.is_some();
        if has_item_after_end {
            return Ok(None);
        }

        if keeps_unconfirmed {
            return Ok(Some(Box::new(unconfirmed.into_iter().chain(items))));
        }
        let collected_again = corpus.items(sealed, self.start)?;
        Ok(Some(skip_before(next, collected_again)))
    }
}

/// Skips the items whose numbers are below `next`. An error is never skipped.
fn skip_before(next: u64, items: Items) -> Items {
    Box::new(items.skip_while(move |result| result.as_ref().is_ok_and(|item| item.index < next)))
}
