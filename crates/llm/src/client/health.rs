//! Finds servers that hang, and lets a worker without a healthy server leave its work to others.

use std::{
    hash::{BuildHasher as _, RandomState},
    time::{Duration, Instant},
};

use tokio::time::{sleep, timeout};

use super::{Client, Reply, Request};
use crate::{
    dialect::Dialect,
    error::RequestError,
    pool::{HANGS, Lease},
};

/// The time for an answer of one token.
const PROBE_TIMEOUT: Duration = Duration::from_secs(15);
const MAX_PROBE_TIMEOUT: Duration = Duration::from_secs(180);
/// A worker keeps its work through a shorter outage.
const MAX_DOWNTIME: Duration = Duration::from_secs(5);

impl Client {
    /// The servers that fail, each with the reason.
    pub fn failing_servers(&self) -> Vec<String> {
        self.pool.failing()
    }

    /// Whether this is a worker of a fleet, and none of its servers works.
    pub fn is_down(&self) -> bool {
        self.is_in_fleet && self.pool.downtime() > Some(MAX_DOWNTIME)
    }

    /// Tests the servers until one of them answers.
    pub async fn wait_until_up(&self) {
        while self.is_down() {
            let lease = self.pool.lease().await;
            if lease.hangs() {
                self.has_recovered(&lease).await;
            } else {
                self.is_server_working(&lease, Instant::now(), Instant::now()).await;
            }
        }
    }

    /// Waits for a free server. Returns `None` at the deadline, or when the client [is down](Self::is_down).
    pub(super) async fn lease(&self, deadline: Instant) -> Option<Lease<'_>> {
        let down = async {
            while !self.is_down() {
                sleep(MAX_DOWNTIME / 5).await;
            }
        };
        tokio::select! {
            biased;
            () = down => None,
            () = tokio::time::sleep_until(deadline.into()) => None,
            lease = self.pool.lease() => Some(lease).filter(|_| Instant::now() < deadline),
        }
    }

    /// Sends a request once, and gives it up if its server hangs while another one could answer it.
    pub(super) async fn send_unless_hung(
        &self,
        dialect: &Dialect,
        lease: &Lease<'_>,
        request: &Request,
    ) -> Option<Result<Reply, RequestError>> {
        if lease.hangs() && !self.has_recovered(lease).await {
            return None;
        }
        let has_alternative = self.is_in_fleet || self.pool.endpoints().count() > 1;
        tokio::select! {
            result = self.send_in(dialect, lease.endpoint(), request) => Some(result),
            () = lease.wait_until_hung(|| self.is_alive(lease)), if has_alternative => None,
        }
    }

    async fn has_recovered(&self, lease: &Lease<'_>) -> bool {
        let is_alive = self.is_alive(lease).await;
        if is_alive {
            lease.record_life();
        } else {
            lease.rest(&HANGS);
        }
        is_alive
    }

    /// Whether the server responds to a short request, or writes tokens for others while that waits in its queue.
    async fn is_alive(&self, lease: &Lease<'_>) -> bool {
        let endpoint = lease.endpoint();
        endpoint.wait_out_pause().await;
        let mut probe = self.fresh_canary();
        probe.change_limit(|_| 1);
        // A server behind a long queue is slow even with one token. It gets more time while no other server works.
        let patience = (PROBE_TIMEOUT + 4 * self.pool.downtime().unwrap_or_default()).min(MAX_PROBE_TIMEOUT);
        let (response, tokens_before) =
            tokio::join!(timeout(patience, self.send(endpoint, &probe)), endpoint.written_tokens());
        match response {
            Ok(Ok(_)) => true,
            Ok(Err(error)) if error.is_refusal() || error.is_rate_limit() => true,
            _ => tokens_before.is_some() && endpoint.written_tokens().await > tokens_before,
        }
    }

    /// A gateway with a cache would answer the same canary even while the server behind it fails.
    pub(super) fn fresh_canary(&self) -> Request {
        let mut canary = self.canary.clone();
        canary.body.insert("seed".into(), (RandomState::new().hash_one(0) >> 33).into());
        canary
    }
}
