//! Runs a stage on the messages of its queues: receive a message, process its record, publish the result, acknowledge
//! the message. Acknowledging comes last, so that a crash loses nothing.
//!
//! A worker has one such loop for each run, or part of a run, that it serves.
//!
//! - `main_loop`: decides when to take a message, and starts a task for it
//! - `intake`: takes messages from the queues
//! - `handler`: takes one message from its delivery to its acknowledgement
//! - `processor`: processes the record of a message, and decides which message follows
//! - `attempt`: runs the stage once
//! - `set_aside`: delays records whose deliveries get lost again and again
//! - `failover`: sends a record to other workers if the LLM servers of this worker cannot answer it
//! - `share`: divides the capacity of a worker among its loops
//! - `route`: the queues of each stage
//! - `ending`: the steps that end a loop
//! - `metrics`: counts and times the records
//!
//! During an outage of the broker, a worker keeps its results until it can publish them. If the broker then delivers
//! their messages to the same worker again, the worker only acknowledges them. Any other worker processes them a second
//! time.
//!
//! A worker takes only as many messages as its stage can use, so that the rest is left for other workers. For
//! worker-llm, that is about one and a half times as many functions as its servers work on, or fewer under a rate
//! limit.

mod attempt;
mod ending;
mod failover;
mod handler;
mod intake;
mod main_loop;
mod metrics;
mod processor;
mod route;
mod set_aside;
mod share;

use std::sync::Arc;

use tokio_util::sync::CancellationToken;

pub(crate) use self::attempt::{poison_rejection, run_attempt, unanswered_rejection};
use self::main_loop::MainLoop;
pub use self::{
    ending::Ending,
    metrics::StageMetrics,
    route::Route,
    set_aside::MAX_TIMES_SET_ASIDE,
    share::{Share, Shares},
};
use crate::{Queue, stage::Stage};

/// Runs a stage on the messages of its queues, up to `concurrency` at a time. It holds no more messages than the stage
/// can use, and waits during an outage.
///
/// Ends after `stop`, or when one of the queues is closed and empty. After `stop`, unfinished records have a short time
/// to finish and are then requeued.
pub async fn consume<S: Stage, Q: Queue>(
    stage: Arc<S>,
    queue: Q,
    route: Route,
    concurrency: usize,
    metrics: StageMetrics,
    stop: CancellationToken,
) {
    let only_share = Shares::default().add("");
    consume_share(stage, queue, route, concurrency, metrics, only_share, Ending::at(stop)).await;
}

/// Like [`consume`], for a worker that has several loops. `share` is this loop's share of the worker's capacity.
pub async fn consume_share<S: Stage, Q: Queue>(
    stage: Arc<S>,
    queue: Q,
    route: Route,
    concurrency: usize,
    metrics: StageMetrics,
    share: Share,
    ending: Ending,
) {
    metrics.initialize(S::NAME, S::OUTCOMES);

    // A closed queue ends the loop without any signal, so the returning of records has a signal of its own.
    let stop_returning = ending.finish.child_token();
    let returning = set_aside::keep_returning(queue.clone(), route, stop_returning.clone());

    let mut main_loop = MainLoop::new(stage, queue, route, concurrency, metrics, share, ending);
    let working = async {
        main_loop.take_messages_until_end().await;
        stop_returning.cancel();
        main_loop.finish_or_requeue_started_records().await;
        main_loop.acknowledge_redelivered_results().await;
    };
    tokio::join!(working, returning);
}
