//! How far a submission is, and whether the collector still finds the items that it has published.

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
pub struct Cursor {
    pub run_id: RunId,
    pub identity: Identity,
    /// The broker has confirmed all items before this one.
    pub next: u64,
    pub complete: bool,
    /// Formats 1 and 2 do not say which items they have published.
    pub numbered: Option<Numbered>,
}

/// The items that have a number. They are saved before they are published.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Numbered {
    /// The number of the first item. The sink has sealed all shards before it.
    pub start: u64,
    /// The number after the last item.
    pub end: u64,
    /// A hash of the items, in their order.
    pub digest: u64,
    /// Whether the collector has ended after them.
    pub is_all: bool,
    /// The program that is known to find these items.
    #[serde(default)]
    pub collector: String,
}

impl Numbered {
    /// Adds those items that are published for the first time.
    pub fn extend(&mut self, items: &[Item]) {
        for item in items {
            if item.index >= self.end {
                (self.end, self.digest) = (item.index + 1, extend_digest(self.digest, item));
            }
        }
    }

    /// The items from the number `next` on. Returns `None` if the collector no longer finds the numbered ones.
    pub fn items_from(&self, next: u64, corpus: &Corpus, sealed: &[ItemKey]) -> Result<Option<Items>, Failure> {
        if self.start == 0 && self.collector == collector_id() && corpus.has_checkpoint(next) {
            return Ok(Some(without_confirmed(corpus.items_near(next)?.1, next)));
        }
        let mut items = corpus.items(sealed, self.start)?;
        let fits_in_memory = self.end.saturating_sub(next) <= CHUNK_SIZE as u64;
        let (mut digest, mut unconfirmed) = (0, Vec::new());
        for index in self.start..self.end {
            let Some(item) = items.next().transpose()? else { return Ok(None) };
            digest = extend_digest(digest, &item);
            if fits_in_memory && index >= next {
                unconfirmed.push(Ok(item));
            }
        }
        if digest != self.digest || self.is_all && items.next().transpose()?.is_some() {
            return Ok(None);
        }
        Ok(Some(if fits_in_memory {
            Box::new(unconfirmed.into_iter().chain(items))
        } else {
            without_confirmed(corpus.items(sealed, self.start)?, next)
        }))
    }
}

fn without_confirmed(items: Items, next: u64) -> Items {
    Box::new(items.skip_while(move |item| item.as_ref().is_ok_and(|item| item.index < next)))
}

impl Cursor {
    pub fn save(&self, state: &Path) -> anyhow::Result<()> {
        saved_state::replace(&state.join(CURSOR_FILE), &serde_json::to_vec(self)?)
    }

    /// Numbers the remaining items from `start`.
    pub fn restart_at(&mut self, start: u64) {
        (self.next, self.numbered) = (start, Some(Numbered { start, end: start, ..Numbered::default() }));
    }

    /// Number of confirmed items, without those of sealed shards.
    pub fn submitted(&self) -> u64 {
        self.next - self.numbered.as_ref().map_or(0, |numbered| numbered.start)
    }

    /// No item with this number or a higher one has been published.
    pub fn end(&self) -> u64 {
        self.numbered.as_ref().map_or(self.next + CHUNK_SIZE as u64, |numbered| numbered.end)
    }
}
