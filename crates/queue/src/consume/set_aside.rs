//! Keeps a record that kills workers from taking its neighbours with it.
//!
//! A delivery is lost if its worker dies or loses its connection. The next worker cannot tell why, so it only counts:
//!
//! 1. After two lost deliveries, a record is *set aside*: it moves to the isolated queue of its stage. From then on,
//!    each lost delivery sets it aside again.
//! 2. Any worker holds it there without reading it, and returns it after a random delay. So the records that were lost
//!    together do not come back together. Lost deliveries of the isolated queue do not count.
//! 3. A record that returns for the 20th time fails as `poison`. A sound record gets through about every second time,
//!    even if another record keeps killing its worker. It can still fail if it takes so long that its worker always
//!    dies first.
//!
//! A worker that dies between publishing a record and acknowledging it leaves two copies. If the record kills workers,
//! its copies would multiply. So a worker that holds two copies drops the one that was set aside less often, or the one
//! whose connection is lost. A record is set aside once more before it fails, so that its earlier copy is dropped too.
//! Copies in different workers are not merged.

use std::{
    collections::HashMap,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, RandomState},
    mem,
    time::Duration,
};

use futures_util::{FutureExt as _, StreamExt as _, stream::FuturesUnordered};
use records::message::{Address, Message, RetryHistory, RunId};
use runtime::timers;
use tokio::time::sleep;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use super::route::Route;
use crate::{BoxFuture, Consumer as _, Delivery, Queue};

/// A record fails when it has been set aside this many times at one step.
pub const MAX_TIMES_SET_ASIDE: u32 = 20;

/// The most records of one run that a worker holds while they are set aside.
const PREFETCH: u16 = 2_000;

/// Whether a record has lost so many deliveries since it was published that it must be set aside.
pub(super) fn is_due(history: &RetryHistory, lost_deliveries: u64) -> bool {
    let tolerated = if history.times_set_aside == 0 { 1 } else { 0 };
    lost_deliveries > tolerated
}

/// Returns the records that are set aside to their stage, until `finish` is cancelled.
pub(super) async fn keep_returning<Q: Queue>(queue: Q, route: Route, finish: CancellationToken) {
    let mut consumer = queue.consume(route.isolated, PREFETCH);
    let mut held = HeldRecords::default();
    let tasks = TaskTracker::new();

    loop {
        tokio::select! {
            () = finish.cancelled() => break,
            delivery = consumer.next() => {
                let Some(delivery) = delivery else { break };
                if let Some(spare_copy) = held.add(delivery) {
                    tasks.spawn(spare_copy.receipt.ack());
                }
            }
            Some(delivery) = held.next_due() => {
                tasks.spawn(return_to_stage(queue.clone(), route, delivery));
            }
        }
    }

    // The consumer ends first, or the broker would deliver the dropped messages to it again.
    consumer.retire().await;
    drop(held);
    tasks.close();
    tasks.wait().await;
}

/// The records that wait in this worker for the end of their delay.
#[derive(Default)]
struct HeldRecords {
    deliveries: HashMap<RecordKey, Delivery>,
    /// One timer for each held record. When it ends, it gives the record's key.
    delays: FuturesUnordered<BoxFuture<'static, RecordKey>>,
}

impl HeldRecords {
    /// Holds a record. If a copy of it is held already, returns the one of the two that is no longer needed.
    fn add(&mut self, new: Delivery) -> Option<Delivery> {
        let key = RecordKey::of(&new.message);
        let Some(held) = self.deliveries.get_mut(&key) else {
            self.deliveries.insert(key.clone(), new);
            self.delays.push(Box::pin(sleep(random_delay()).map(|()| key)));
            return None;
        };

        // After a lost connection, the new delivery may be the only copy that is left.
        let keeps_new =
            held.receipt.is_lost() || new.message.history.times_set_aside >= held.message.history.times_set_aside;
        Some(if keeps_new { mem::replace(held, new) } else { new })
    }

    /// Waits for the next record whose delay is over. Returns `None` if none is held. Cancelling loses nothing.
    async fn next_due(&mut self) -> Option<Delivery> {
        let key = self.delays.next().await?;
        self.deliveries.remove(&key)
    }
}

/// What all copies of a record have in common: their item, the receiver of their result, and their body.
#[derive(Clone, PartialEq, Eq, Hash)]
struct RecordKey {
    run_id: RunId,
    index: u64,
    reply_to: Option<String>,
    body_hash: u64,
}

impl RecordKey {
    fn of(message: &Message) -> Self {
        let Address { run_id, index, reply_to, .. } = message.address.clone();
        let body_hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(&message.body);
        Self { run_id, index, reply_to, body_hash }
    }
}

/// Sends a record back to its stage. If that fails, the record stays in the isolated queue.
async fn return_to_stage(queue: impl Queue, route: Route, delivery: Delivery) {
    if !delivery.receipt.is_lost() && queue.publish(route.retry, &delivery.message).await.is_ok() {
        // If this fails, the record is processed twice, which changes no result.
        let _ = delivery.receipt.ack().await;
    }
}

/// Any delay up to the longest one is equally likely. So a worker that lives only for seconds returns some records too.
fn random_delay() -> Duration {
    // Each `RandomState` has other random keys, so the hash of a constant is a random number.
    let share = RandomState::new().hash_one(0) as f64 / u64::MAX as f64;
    timers::MAX_SET_ASIDE_DELAY.get().mul_f64(share)
}
