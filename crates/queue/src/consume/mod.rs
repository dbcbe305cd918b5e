//! The main loop of a worker: receive a message, process its record, publish the result, acknowledge the message.
//! Acknowledging comes last, so that a crash loses nothing.
//!
//! - `route`: the queues of each stage
//! - `share`: divides a worker among its runs
//! - `intake`: takes messages from the queues
//! - `worker`: processes one message
//! - `failover`: sends a record to other workers if the servers of this one cannot answer it
//! - `ending`: the two ways to end a loop
//! - `metrics`: counts and times
//!
//! If a worker dies, the broker delivers all its messages again. After three deliveries, a record may be what kills the
//! workers. So it moves to an `.isolated` queue, whose records are processed one at a time, beside other work. If a worker
//! dies on one of them, that one is processed alone. If it crashes two more workers so, it is rejected as `poison`.
//! Only a worker that has lasted a while takes such a suspect.
//!
//! During an outage, a worker keeps its results. When their messages come again, it only acknowledges them; another
//! worker processes them a second time. worker-llm takes about one and a half times as many functions as its servers
//! work on, so that the others are left for other workers.

mod ending;
mod failover;
mod intake;
mod metrics;
mod route;
mod share;
mod worker;

use std::{sync::Arc, time::Duration};

use tokio::time::Instant;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub(crate) use self::worker::{attempt, poison, unanswered};
pub use self::{
    ending::Ending,
    metrics::StageMetrics,
    route::Route,
    share::{Share, Shares},
};
use self::{intake::Intake, worker::Worker};
use crate::{Queue, stage::Stage};

/// A loop that takes only suspects takes other records too once no suspect has come for this long. It is also how often
/// an idle worker looks whether its stage can use more records.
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
    metrics.begin(S::NAME, S::OUTCOMES);
    let tasks = TaskTracker::new();
    let mut intake = Intake::new(queue.clone(), route);
    let worker = Arc::new(Worker::new(Arc::clone(&stage), queue.clone(), route, metrics.clone(), ending.clone()));
    while !stop.is_cancelled() {
        if stage.is_down() || share.is_isolating() {
            intake.retire().await;
            stop.run_until_cancelled(share.wait_out_isolation()).await;
            if stop.run_until_cancelled(wait_until_up(&*stage)).await.is_none() {
                break;
            }
        }

        metrics.set_slots(S::NAME, stage.concurrency().min(concurrency.into()));
        let capacity = share.limit(stage.capacity().clamp(1, concurrency.into())) as u16;
        intake.resize(capacity, concurrency, share.uptime()).await;
        if share.in_work() >= capacity.into() {
            stop.run_until_cancelled(tokio::time::timeout(PATIENCE, share.finished())).await;
            continue;
        }

        let next = tokio::time::timeout(PATIENCE, intake.next());
        let (delivery, is_isolated) = match stop.run_until_cancelled(next).await {
            Some(Ok(Some(next))) => next,
            Some(Err(_)) => {
                intake.widen();
                continue;
            }
            _ => break, // stopped, or a queue is closed
        };
        let min_uptime = intake::min_uptime_for(&delivery);
        if is_isolated && share.uptime() < min_uptime {
            intake.postpone_suspects(min_uptime).await;
            worker.requeue_suspect(delivery).await;
            continue;
        }

        // Most suspects are innocent: a worker that is killed takes all its records with it.
        let is_alone = is_isolated && intake::crashes_of(&delivery) > 0;
        if is_isolated && !is_alone {
            intake.widen();
        }
        let turn = match is_alone.then(|| share.try_isolation()) {
            Some(None) => None, // another loop has one
            isolation => stop.run_until_cancelled(share.turn(isolation.flatten())).await,
        };
        if turn.is_none() {
            // Some versions of RabbitMQ would count a dropped delivery like a crash.
            match is_isolated {
                true => worker.requeue_suspect(delivery).await,
                false => _ = delivery.receipt.requeue().await,
            }
            continue;
        }
        if is_alone {
            // If the record crashes this process, messages that it has received would count as delivered once more.
            intake.narrow().await;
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

    intake.retire().await;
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
