//! Keeps a record that kills workers from taking its neighbours with it.
//!
//! A delivery is lost if its worker dies or loses its connection. The next worker cannot tell why, so it only counts:
//!
//! 1. After two lost deliveries, a record is *set aside*: it moves to the isolated queue of its stage. From then on,
//!    each lost delivery sets it aside again.
//! 2. Any worker holds it there without reading it, and returns it after a random delay. So the records that were lost
//!    together do not come back together. Lost deliveries of the isolated queue do not count.
//! 3. A record that would be set aside for the 20th time fails as `poison`. An innocent record escapes a killer, or a
//!    worker in a crash loop, about every second time. That fails only if the killer needs longer than the delay to
//!    kill, and the innocent record longer still to finish.

use std::{
    hash::{BuildHasher as _, RandomState},
    time::Duration,
};

use records::message::RetryHistory;
use runtime::timers;
use tokio::time::sleep;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use super::route::Route;
use crate::{Consumer as _, Delivery, Queue};

/// A record fails when it would be set aside for this many times at one step.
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
    let tasks = TaskTracker::new();
    let give_up = CancellationToken::new();

    while let Some(Some(delivery)) = finish.run_until_cancelled(consumer.next()).await {
        tasks.spawn(return_after_delay(queue.clone(), route, delivery, give_up.clone()));
    }

    // The consumer ends first, or the broker would deliver the dropped messages to it again.
    consumer.retire().await;
    give_up.cancel();
    tasks.close();
    tasks.wait().await;
}

/// Whenever this ends without an acknowledgement, the broker delivers the message again.
async fn return_after_delay(queue: impl Queue, route: Route, delivery: Delivery, give_up: CancellationToken) {
    let has_waited = give_up.run_until_cancelled(sleep(random_delay())).await.is_some();
    if !has_waited || delivery.receipt.is_lost() {
        return;
    }

    if queue.publish(route.retry, &delivery.message).await.is_ok() {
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
