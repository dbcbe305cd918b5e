//! Receives the messages for one *loop*, which is the part of a worker that processes the records of one run.
//!
//! One consumer receives *suspects*, which are records that may crash the worker. The other consumers receive ordinary
//! records. A consumer's *prefetch* is the most messages that it holds at once. The prefetch cannot change, so
//! consumers are added and retired as the capacity of the loop changes.

use std::time::Duration;

use futures_util::future::{join_all, select_all};

use super::{route::Route, suspects};
use crate::{Consumer, Delivery, Queue};

/// A message that the loop has received.
pub(super) struct ReceivedMessage {
    pub delivery: Delivery,
    /// Whether the message came from the *isolated* queue, which holds the suspects.
    pub is_suspect: bool,
}

/// The consumers of one loop.
pub(super) struct Intake<Q: Queue> {
    queue: Q,
    route: Route,
    suspect_consumer: Option<Q::Consumer>,
    /// The worker takes no suspect before it has been running for this long.
    min_uptime_for_suspects: Duration,
    /// The consumers of ordinary records, grouped by queue. The group of the most urgent queue comes first.
    ordinary_consumers: Vec<Q::Consumer>,
    /// The sum of the prefetches in each of these groups.
    prefetch_per_queue: u16,
    /// False while suspects may be waiting. If a suspect crashed the worker, each ordinary message that the worker
    /// holds would count as delivered once more, and after a few such crashes would become a suspect itself.
    takes_ordinary_records: bool,
}

impl<Q: Queue> Intake<Q> {
    /// Creates an intake without consumers. [`Self::resize`] starts them.
    pub fn new(queue: Q, route: Route) -> Self {
        Self {
            queue,
            route,
            suspect_consumer: None,
            min_uptime_for_suspects: suspects::SHORTEST_MIN_UPTIME.get(),
            ordinary_consumers: Vec::new(),
            prefetch_per_queue: 0,
            takes_ordinary_records: false,
        }
    }

    /// Starts and retires (cancels) consumers, so that they hold about `capacity` messages of each queue, and never
    /// more than `concurrency`. `capacity` is how many records the loop may process now, and `concurrency` is the fixed
    /// upper limit of that number.
    pub async fn resize(&mut self, capacity: u16, concurrency: u16, worker_uptime: Duration) {
        if self.suspect_consumer.is_none() {
            if worker_uptime >= self.min_uptime_for_suspects {
                self.suspect_consumer = Some(self.queue.consume(self.route.isolated, 1));
            } else {
                // No suspect can come yet, so ordinary records need not wait for one.
                self.takes_ordinary_records = true;
            }
        }

        if self.takes_ordinary_records {
            self.resize_ordinary_consumers(capacity, concurrency).await;
        }
    }

    async fn resize_ordinary_consumers(&mut self, capacity: u16, concurrency: u16) {
        // A prefetch cannot be lowered. So to shrink, all consumers are retired, and smaller ones are added below.
        let holds_far_too_many = capacity < self.prefetch_per_queue / 3;
        if holds_far_too_many {
            self.retire_ordinary_consumers().await;
        }

        if capacity > self.prefetch_per_queue {
            let missing = capacity - self.prefetch_per_queue;
            // Each step adds consumers, so small steps would lead to very many of them.
            let smallest_step = self.prefetch_per_queue / 8;
            let largest_step = concurrency - self.prefetch_per_queue;
            self.add_ordinary_consumers(missing.max(smallest_step).min(largest_step));
        }
    }

    /// Adds one consumer for each queue, at the start of that queue's group.
    fn add_ordinary_consumers(&mut self, prefetch: u16) {
        // The groups are extended in order. So all groups before the current one have the new size already.
        let new_group_size = self.ordinary_consumers.len() / self.route.from.len() + 1;
        for (group, name) in self.route.from.iter().enumerate() {
            self.ordinary_consumers.insert(group * new_group_size, self.queue.consume(*name, prefetch));
        }
        self.prefetch_per_queue += prefetch;
    }

    async fn retire_ordinary_consumers(&mut self) {
        join_all(self.ordinary_consumers.drain(..).map(Consumer::retire)).await;
        self.prefetch_per_queue = 0;
    }

    /// Takes ordinary records as well as suspects, from the next [`Self::resize`] on.
    pub fn take_all_records(&mut self) {
        self.takes_ordinary_records = true;
    }

    /// Requeues the ordinary messages that are waiting, and takes only suspects until [`Self::take_all_records`].
    pub async fn take_only_suspects(&mut self) {
        self.retire_ordinary_consumers().await;
        self.takes_ordinary_records = false;
    }

    /// Takes no suspect until the worker has been running for `min_uptime`.
    pub async fn postpone_suspects(&mut self, min_uptime: Duration) {
        self.min_uptime_for_suspects = min_uptime;
        if let Some(consumer) = self.suspect_consumer.take() {
            consumer.retire().await;
        }
    }

    /// Requeues all waiting messages, and takes none until the next [`Self::resize`].
    pub async fn retire_all(&mut self) {
        let consumers = self.ordinary_consumers.drain(..).chain(self.suspect_consumer.take());
        join_all(consumers.map(Consumer::retire)).await;

        self.prefetch_per_queue = 0;
        self.takes_ordinary_records = false;
    }

    /// Waits for a suspect. Returns `None` if the loop takes no suspects now, or if their queue is closed and empty.
    pub async fn next_suspect(&mut self) -> Option<ReceivedMessage> {
        let delivery = self.suspect_consumer.as_mut()?.next().await?;
        Some(ReceivedMessage { delivery, is_suspect: true })
    }

    /// Waits for a message. If several are ready, a suspect comes first, and then the message of the most urgent queue.
    /// Returns `None` if a queue is closed and empty.
    pub async fn next(&mut self) -> Option<ReceivedMessage> {
        let has_suspect_consumer = self.suspect_consumer.is_some();
        let mut deliveries = Vec::new();
        for consumer in self.suspect_consumer.iter_mut().chain(&mut self.ordinary_consumers) {
            deliveries.push(Box::pin(consumer.next()));
        }

        // `position` counts the consumers in the order above, in which the one for suspects is first.
        let (delivery, position, _) = select_all(deliveries).await;
        Some(ReceivedMessage { delivery: delivery?, is_suspect: has_suspect_consumer && position == 0 })
    }
}
