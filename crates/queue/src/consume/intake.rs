//! Receives the messages for one loop.
//!
//! A consumer's prefetch is the most messages that it holds at once. The prefetch cannot change, so consumers are added
//! and retired as the capacity of the loop changes.

use futures_util::future::{join_all, select_all};
use runtime::timers;

use super::route::Route;
use crate::{Consumer, Delivery, Queue};

/// The consumers of one loop.
pub(super) struct Intake<Q: Queue> {
    queue: Q,
    route: Route,
    /// The consumers, grouped by queue. The group of the most urgent queue comes first.
    consumers: Vec<Q::Consumer>,
    /// The sum of the prefetches in each of these groups.
    prefetch_per_queue: u16,
}

impl<Q: Queue> Intake<Q> {
    /// Creates an intake without consumers. [`Self::grow`] starts them.
    pub fn new(queue: Q, route: Route) -> Self {
        Self { queue, route, consumers: Vec::new(), prefetch_per_queue: 0 }
    }

    /// Retires (cancels) all consumers if they hold messages that the loop cannot begin soon. A prefetch cannot be
    /// lowered. `capacity` is how many records the loop may process now.
    pub async fn shrink(&mut self, capacity: u16) {
        let holds_far_too_many = capacity <= self.prefetch_per_queue / 3;
        if holds_far_too_many || self.has_overdue_message() {
            self.retire_all().await;
        }
    }

    /// Starts consumers, so that they hold about `capacity` messages of each queue, and never more than `concurrency`.
    pub fn grow(&mut self, capacity: u16, concurrency: u16) {
        if capacity > self.prefetch_per_queue {
            let missing = capacity - self.prefetch_per_queue;
            // Each step adds consumers, so small steps would lead to very many of them.
            let smallest_step = self.prefetch_per_queue / 8;
            let largest_step = concurrency - self.prefetch_per_queue;
            self.add_consumers(missing.max(smallest_step).min(largest_step));
        }
    }

    /// Whether a message has waited here for long. The broker's consumer timeout runs from its delivery, and another
    /// worker may be idle.
    fn has_overdue_message(&mut self) -> bool {
        let mut arrivals = self.consumers.iter_mut().filter_map(Consumer::waiting_since);
        arrivals.any(|arrival| arrival.elapsed() >= timers::MAX_PREFETCH_WAIT.get())
    }

    /// Adds one consumer for each queue, at the start of that queue's group.
    fn add_consumers(&mut self, prefetch: u16) {
        // The groups are extended in order. So all groups before the current one have the new size already.
        let new_group_size = self.consumers.len() / self.route.from.len() + 1;
        for (group, name) in self.route.from.iter().enumerate() {
            self.consumers.insert(group * new_group_size, self.queue.consume(*name, prefetch));
        }
        self.prefetch_per_queue += prefetch;
    }

    /// Requeues all waiting messages, and takes none until the next [`Self::grow`].
    pub async fn retire_all(&mut self) {
        join_all(self.consumers.drain(..).map(Consumer::retire)).await;
        self.prefetch_per_queue = 0;
    }

    /// Returns the message that has waited longest in this process. If none waits, returns the next one that comes,
    /// and prefers the most urgent queue. Returns `None` if a queue is closed and empty.
    pub async fn next(&mut self) -> Option<Delivery> {
        let with_messages =
            self.consumers.iter_mut().filter_map(|consumer| Some((consumer.waiting_since()?, consumer)));
        if let Some((_, consumer)) = with_messages.min_by_key(|(arrival, _)| *arrival) {
            return consumer.next().await;
        }

        let (delivery, ..) = select_all(self.consumers.iter_mut().map(|consumer| Box::pin(consumer.next()))).await;
        delivery
    }
}
