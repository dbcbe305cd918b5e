//! The main loop of a worker: receive a message, process its record, publish the result, acknowledge the message.
//! Acknowledging comes last, so that a crash loses nothing.
//!
//! - `route`: the queues of each stage
//! - `share`: divides a worker among its runs
//! - `worker`: processes one message
//! - `ending`: the two ways to end a loop
//! - `metrics`: counts and times
//!
//! If a worker dies, the broker delivers all its messages again. After three deliveries, a record may be what kills the
//! workers. So it moves to an `.isolated` queue, whose records are processed one at a time, beside other work. If a worker
//! dies on one of them, that one is processed alone. If it crashes two more workers so, it is rejected as `poison`.
//!
//! During an outage, a worker keeps its results. When their messages come again, it only acknowledges them; another
//! worker processes them a second time. worker-llm takes about one and a half times as many functions as its servers
//! work on, so that the others are left for other workers.

mod ending;
mod metrics;
mod route;
mod share;
mod worker;

use std::{sync::Arc, time::Duration};

use futures_util::future::{join_all, select_all};
use tokio::time::Instant;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use self::worker::Worker;
pub(crate) use self::worker::{attempt, poison};
pub use self::{
    ending::Ending,
    metrics::StageMetrics,
    route::Route,
    share::{Share, Shares},
};
use crate::{Consumer, Delivery, Queue, QueueName, stage::Stage};

/// After its start, a worker takes only records that may crash it, until none comes for this long. If it does crash, the
/// messages that it holds count as delivered once more, so it should hold no others. Later, this is how often an idle
/// worker looks whether its stage can use more records.
const PATIENCE: Duration = Duration::from_millis(300);

/// How long the loop waits for unfinished records after `stop`, before it requeues them. Kubernetes gives a pod 30
/// seconds to end.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(25);

/// The same, if none of the services that the records need works during this time.
const GRACE_DURING_OUTAGE: Duration = Duration::from_secs(3);

/// Runs a stage on the messages of its queues, up to `concurrency` at a time, and holds no more of them than the stage
/// can use. Ends after `stop`, or when one of the queues is closed and empty. After `stop`, unfinished records have
/// a short time to finish and are then requeued. During an outage the loop waits.
pub async fn consume<S: Stage, Q: Queue>(
    stage: Arc<S>,
    queue: Q,
    route: Route,
    concurrency: usize,
    metrics: StageMetrics,
    stop: CancellationToken,
) {
    consume_share(stage, queue, route, concurrency, metrics, Shares::default().add(""), Ending::at(stop)).await;
}

/// Like [`consume`], in a worker that has further loops.
pub async fn consume_share<S: Stage, Q: Queue>(
    stage: Arc<S>,
    queue: Q,
    route: Route,
    concurrency: usize,
    metrics: StageMetrics,
    share: Share,
    ending: Ending,
) {
    let stop = &ending.finish;
    let concurrency = u16::try_from(concurrency.max(1)).unwrap_or(u16::MAX);
    metrics.begin(S::NAME, S::OUTCOMES, concurrency);
    let tasks = TaskTracker::new();
    let mut consumers = vec![queue.consume(route.isolated, 1)];
    // Whether to take other than isolated records, and how many of each queue.
    let (mut takes_all, mut prefetch) = (false, 0);
    let worker = Arc::new(Worker::new(Arc::clone(&stage), queue.clone(), route, metrics, ending.clone()));
    while !stop.is_cancelled() {
        if stage.is_down() || share.is_isolating() {
            join_all(consumers.drain(..).map(Consumer::retire)).await;
            stop.run_until_cancelled(share.wait_out_isolation()).await;
            if stop.run_until_cancelled(wait_until_up(&*stage)).await.is_none() {
                break;
            }
            consumers.push(queue.consume(route.isolated, 1));
            (takes_all, prefetch) = (false, 0);
        }
        let capacity = share.limit(stage.capacity().clamp(1, concurrency.into())) as u16;
        if takes_all && capacity < prefetch / 3 {
            join_all(consumers.drain(1..).map(Consumer::retire)).await;
            prefetch = 0;
        }
        if takes_all && capacity > prefetch {
            // The prefetch of a consumer is fixed, so further ones take the rest. Small steps would need many of them.
            let more = (capacity - prefetch).max(prefetch / 8).min(concurrency - prefetch);
            add_consumers(&mut consumers, &queue, route.from, more);
            prefetch += more;
        }
        if share.in_work() >= capacity.into() {
            stop.run_until_cancelled(tokio::time::timeout(PATIENCE, share.finished())).await;
            continue;
        }
        let next = tokio::time::timeout(PATIENCE, next_of(&mut consumers));
        let (delivery, position) = match stop.run_until_cancelled(next).await {
            Some(Ok((Some(delivery), position))) => (delivery, position),
            Some(Err(_)) => {
                takes_all = true;
                continue;
            }
            _ => break, // stopped, or a queue is closed
        };
        let is_isolated = position == 0;
        // Most suspects are innocent: a worker that is killed takes all its records with it.
        let is_alone = is_isolated && delivery.delivery_count > 0;
        takes_all |= is_isolated && !is_alone;
        let turn = match is_alone.then(|| share.try_isolation()) {
            Some(None) => None, // another loop has one
            isolation => stop.run_until_cancelled(share.turn(isolation.flatten())).await,
        };
        if turn.is_none() {
            // Some versions of RabbitMQ would count a dropped delivery like a crash.
            let _ = delivery.receipt.requeue().await;
            continue;
        }
        if is_alone {
            // If the record crashes this process, messages that it has received would count as delivered once more.
            join_all(consumers.drain(1..).map(Consumer::retire)).await;
            (takes_all, prefetch) = (false, 0);
            if share.has_others() {
                tokio::time::sleep(2 * PATIENCE).await; // the other loops requeue theirs meanwhile
            }
        }
        let worker = Arc::clone(&worker);
        tasks.spawn(async move {
            worker.handle(delivery, is_isolated).await;
            drop(turn);
        });
        if is_alone {
            stop.run_until_cancelled(share.wait_out_isolation()).await;
        }
    }
    join_all(consumers.into_iter().map(Consumer::retire)).await;
    tasks.close();
    let all_done = tasks.wait();
    tokio::pin!(all_done);
    tokio::select! {
        _ = &mut all_done => {}
        () = async { ending.hurry.cancelled().await; grace_period(&*stage).await } => {
            tracing::info!(stage = S::NAME.as_str(), "requeueing unfinished records");
            worker.requeue_unfinished.cancel();
            all_done.await;
        }
    }
}

async fn wait_until_up(stage: &impl Stage) {
    while stage.is_down() {
        tokio::time::sleep(PATIENCE).await;
    }
}

/// Waits until unfinished records should be requeued.
async fn grace_period(stage: &impl Stage) {
    let begun = Instant::now();
    let mut working = begun;
    while begun.elapsed() < SHUTDOWN_GRACE && working.elapsed() < GRACE_DURING_OUTAGE {
        tokio::time::sleep(PATIENCE).await;
        if stage.outage().is_none() {
            working = Instant::now();
        }
    }
}

/// Adds a consumer for each of the queues `from`. The consumers of a more urgent queue stay in front of the others.
fn add_consumers<Q: Queue>(consumers: &mut Vec<Q::Consumer>, queue: &Q, from: &[QueueName], prefetch: u16) {
    let consumers_of_each = (consumers.len() - 1) / from.len() + 1;
    for (position, name) in from.iter().enumerate() {
        consumers.insert(1 + position * consumers_of_each, queue.consume(*name, prefetch));
    }
}

/// Waits for a delivery. If several queues have one, the first queue wins. Also returns the position of the queue.
async fn next_of(consumers: &mut [impl Consumer]) -> (Option<Delivery>, usize) {
    let mut deliveries = Vec::new();
    for consumer in consumers {
        deliveries.push(Box::pin(consumer.next()));
    }
    let (delivery, position, _) = select_all(deliveries).await;
    (delivery, position)
}
