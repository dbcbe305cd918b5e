//! Keeps the rows of the latest episodes, so that each is checked once, and its episodes share its fresh calls.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use parking_lot::Mutex;
use serde_json::{Map, Value};
use tokio::sync::OnceCell;

use super::Refusal;
use evaluate::{
    comparison::Referee,
    episode::{COLUMNS, Row},
};

/// Largest size of all rows. Each counts as `POOL_BYTES` more, for its fresh calls.
const MAX_BYTES: usize = 128 << 20;
const POOL_BYTES: usize = 128 << 10;

type Entry = Arc<OnceCell<Arc<Row>>>;

#[derive(Default)]
pub(super) struct Rows(Mutex<Known>);

#[derive(Default)]
struct Known {
    rows: HashMap<blake3::Hash, Entry>,
    /// With their sizes, the oldest first.
    order: VecDeque<(blake3::Hash, usize)>,
    bytes: usize,
}

impl Rows {
    /// The row with these columns, ready for episodes.
    pub async fn get(&self, referee: Referee<'_>, columns: &Map<String, Value>) -> Result<Arc<Row>, Refusal> {
        let own: Value = COLUMNS.iter().filter_map(|name| Some((*name, columns.get(*name)?.clone()))).collect();
        let entry = self.entry(&own.to_string());
        let prepare = async || {
            let mut row = Row::read(own).map_err(Refusal::invalid)?;
            row.prepare(referee).await?.map_err(Refusal::invalid)?;
            Ok(Arc::new(row))
        };
        entry.get_or_try_init(prepare).await.cloned()
    }

    fn entry(&self, text: &str) -> Entry {
        let (key, bytes) = (blake3::hash(text.as_bytes()), text.len() + POOL_BYTES);
        let mut known = self.0.lock();
        if let Some(entry) = known.rows.get(&key) {
            return Arc::clone(entry);
        }
        known.order.push_back((key, bytes));
        known.bytes += bytes;
        while known.bytes > MAX_BYTES
            && let Some((oldest, bytes)) = known.order.pop_front()
        {
            known.bytes -= bytes;
            // Open episodes may still have the row.
            known.rows.remove(&oldest).iter().filter_map(|entry| entry.get()).for_each(|row| row.forget_fresh_calls());
        }
        Arc::clone(known.rows.entry(key).or_default())
    }
}
