//! The consumers of one loop: one for the suspects of crashes, and as many for other records as its capacity needs.

use std::time::Duration;

use futures_util::future::{join_all, select_all};
use runtime::attempt::MAX_ATTEMPTS;

use super::route::Route;
use crate::{Consumer, Delivery, Queue};

/// How long a worker must have lasted to take a suspect, by the number of workers that have died on that suspect.
/// A worker that dies soon after each start, whatever it holds, thus makes no function `poison`.
const MIN_UPTIMES: [Duration; MAX_ATTEMPTS as usize] =
    [Duration::from_secs(5), Duration::from_secs(20), Duration::from_secs(60)];

/// How many workers have died on an isolated record.
pub(super) fn crashes_of(delivery: &Delivery) -> u32 {
    let since_published = u32::try_from(delivery.delivery_count).unwrap_or(u32::MAX);
    delivery.message.history.crashes.saturating_add(since_published)
}

/// How long a worker must have lasted to take an isolated record. Any worker can reject one that has no attempt left.
pub(super) fn min_uptime_for(delivery: &Delivery) -> Duration {
    MIN_UPTIMES.get(crashes_of(delivery) as usize).copied().unwrap_or_default()
}

pub(super) struct Intake<Q: Queue> {
    queue: Q,
    route: Route,
    suspects: Option<Q::Consumer>,
    /// The worker takes no suspect before it has lasted this long.
    min_uptime: Duration,
    /// The consumers of a more urgent queue stand before the others.
    others: Vec<Q::Consumer>,
    /// How many messages they take from each queue.
    prefetch: u16,
    /// If a suspect crashes the worker, all its messages count as delivered once more. So it takes no others until no
    /// suspect comes.
    takes_others: bool,
}

impl<Q: Queue> Intake<Q> {
    pub fn new(queue: Q, route: Route) -> Self {
        let min_uptime = MIN_UPTIMES[0];
        Self { queue, route, suspects: None, min_uptime, others: Vec::new(), prefetch: 0, takes_others: false }
    }

    /// Starts and retires consumers, so that they hold about `capacity` messages, and never more than `concurrency`.
    pub async fn resize(&mut self, capacity: u16, concurrency: u16, uptime: Duration) {
        if self.suspects.is_none() && uptime >= self.min_uptime {
            self.suspects = Some(self.queue.consume(self.route.isolated, 1));
        }
        self.takes_others |= self.suspects.is_none();
        if !self.takes_others {
            return;
        }

        if capacity < self.prefetch / 3 {
            self.retire_others().await;
        }
        if capacity > self.prefetch {
            // The prefetch of a consumer is fixed, so further ones take the rest. Small steps would need many of them.
            self.add_others((capacity - self.prefetch).max(self.prefetch / 8).min(concurrency - self.prefetch));
        }
    }

    fn add_others(&mut self, prefetch: u16) {
        let consumers_of_each = self.others.len() / self.route.from.len() + 1;
        for (position, name) in self.route.from.iter().enumerate() {
            self.others.insert(position * consumers_of_each, self.queue.consume(*name, prefetch));
        }
        self.prefetch += prefetch;
    }

    async fn retire_others(&mut self) {
        join_all(self.others.drain(..).map(Consumer::retire)).await;
        self.prefetch = 0;
    }

    /// Takes other records than suspects from now on.
    pub fn widen(&mut self) {
        self.takes_others = true;
    }

    /// Requeues the waiting messages, and takes only suspects until [`Self::widen`].
    pub async fn narrow(&mut self) {
        self.retire_others().await;
        self.takes_others = false;
    }

    /// Takes no suspect until the worker has lasted this long.
    pub async fn postpone_suspects(&mut self, min_uptime: Duration) {
        self.min_uptime = min_uptime;
        join_all(self.suspects.take().map(Consumer::retire)).await;
    }

    /// Requeues all waiting messages, and takes none until the next [`Self::resize`].
    pub async fn retire(&mut self) {
        join_all(self.others.drain(..).chain(self.suspects.take()).map(Consumer::retire)).await;
        self.prefetch = 0;
        self.takes_others = false;
    }

    /// Waits for a delivery, and says whether it is a suspect. The most urgent queue wins. `None` if a queue is closed.
    pub async fn next(&mut self) -> Option<(Delivery, bool)> {
        let has_suspects = self.suspects.is_some();
        let mut deliveries = Vec::new();
        for consumer in self.suspects.iter_mut().chain(&mut self.others) {
            deliveries.push(Box::pin(consumer.next()));
        }

        let (delivery, position, _) = select_all(deliveries).await;
        Some((delivery?, has_suspects && position == 0))
    }
}
