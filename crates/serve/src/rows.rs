//! Keeps the dataset rows of the latest episodes. So each row is checked only once, and its episodes share the fresh
//! calls that are drawn from its generator.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use evaluate::episode::{COLUMNS, Row};
use parking_lot::Mutex;
use reward::comparison::Referee;
use serde_json::{Map, Value};
use tokio::sync::OnceCell;

use super::Refusal;

/// Largest size of all rows. The size of a row is that of its JSON text plus `FRESH_CALLS_BYTES`.
const MAX_BYTES: usize = 128 << 20;
/// The size that is assumed for the fresh calls of one row.
const FRESH_CALLS_BYTES: usize = 128 << 10;

/// The first request for a row fills its slot, and the others wait for that.
type RowSlot = Arc<OnceCell<Arc<Row>>>;

#[derive(Default)]
pub(super) struct RowCache {
    cached: Mutex<CachedRows>,
}

#[derive(Default)]
struct CachedRows {
    rows: HashMap<blake3::Hash, RowSlot>,
    /// The key and the size in bytes of each row, the oldest first.
    order: VecDeque<(blake3::Hash, usize)>,
    bytes: usize,
}

impl RowCache {
    /// The row with these columns, ready for episodes.
    pub async fn get(&self, referee: Referee<'_>, columns: &Map<String, Value>) -> Result<Arc<Row>, Refusal> {
        let episode_columns: Value =
            COLUMNS.iter().filter_map(|name| Some((*name, columns.get(*name)?.clone()))).collect();
        let entry = self.slot(&episode_columns.to_string());
        let prepare = async || {
            let mut row = Row::read(episode_columns).map_err(Refusal::invalid)?;
            row.prepare(referee).await?.map_err(Refusal::invalid)?;
            Ok(Arc::new(row))
        };
        entry.get_or_try_init(prepare).await.cloned()
    }

    /// Returns the slot of the row with this JSON text. A new slot may push the oldest ones out.
    fn slot(&self, text: &str) -> RowSlot {
        let key = blake3::hash(text.as_bytes());
        let bytes = text.len() + FRESH_CALLS_BYTES;
        let mut known = self.cached.lock();
        if let Some(entry) = known.rows.get(&key) {
            return Arc::clone(entry);
        }

        known.order.push_back((key, bytes));
        known.bytes += bytes;
        while known.bytes > MAX_BYTES
            && let Some((oldest, bytes)) = known.order.pop_front()
        {
            known.bytes -= bytes;
            // Open episodes may still hold the row, so removing it is not enough to free its fresh calls.
            if let Some(slot) = known.rows.remove(&oldest)
                && let Some(row) = slot.get()
            {
                row.forget_fresh_calls();
            }
        }
        Arc::clone(known.rows.entry(key).or_default())
    }
}
