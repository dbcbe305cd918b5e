//! Remembers who fetches the metrics, so that a process can wait until Prometheus has its final ones. Each such request
//! is called a scrape.

use std::{
    collections::BTreeMap,
    net::IpAddr,
    time::{Duration, Instant},
};

use prometheus::proto::MetricFamily;
use tokio::sync::watch;

use crate::new_counters::KnownSeries;

/// A process waits at most this long after a scrape for the next one.
const MAX_WAIT: Duration = Duration::from_secs(65);
/// Prometheus is assumed to find and scrape a new process within this time.
const FIRST_SCRAPE_TIME: Duration = Duration::from_secs(35);
/// After the last scrape is noted, its response needs some time to be sent.
const RESPONSE_TIME: Duration = Duration::from_millis(500);

/// Identifies a client that fetches the metrics.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Peer {
    pub address: IpAddr,
    pub is_prometheus: bool,
}

/// What is known of one client.
struct Scraper {
    last_scrape: Instant,
    /// The time between its last two scrapes. `None` if it has come only once.
    interval: Option<Duration>,
    known: KnownSeries,
    /// A counter is reported as 0 the first time that Prometheus sees it. This is true if the client's last scrape
    /// had such a 0 in place of the true value, so that the client needs another scrape.
    lacks_counts: bool,
}

impl Scraper {
    /// The time until which its next scrape is awaited. `patience` is the wait for a client that has come only once,
    /// and has got true values then.
    fn deadline(&self, patience: Duration) -> Instant {
        let wait = match self.interval {
            Some(interval) => 2 * interval,
            None if self.lacks_counts => FIRST_SCRAPE_TIME,
            None => patience,
        };
        self.last_scrape + wait.min(MAX_WAIT)
    }
}

/// Who has fetched the metrics lately. A Prometheus may have several replicas. Clones share their values.
#[derive(Clone)]
pub struct Scrapes {
    begun: Instant,
    scrapers: watch::Sender<BTreeMap<Peer, Scraper>>,
}

impl Scrapes {
    pub fn new() -> Self {
        Self { begun: Instant::now(), scrapers: watch::Sender::default() }
    }

    /// Notes a scrape by `peer`, and sets those `counters` to 0 that the peer has not seen yet.
    pub fn note(&self, peer: Peer, counters: &mut [MetricFamily]) {
        self.scrapers.send_modify(|scrapers| {
            scrapers.retain(|_, scraper| scraper.last_scrape.elapsed() < MAX_WAIT);

            let earlier = scrapers.remove(&peer);
            let interval = earlier.as_ref().map(|scraper| scraper.last_scrape.elapsed());
            let mut known = match earlier {
                Some(scraper) => scraper.known,
                None if self.begun.elapsed() < MAX_WAIT => KnownSeries::default(),
                // The process is old and only the peer is new, so the peer gets the true values. If it first got 0, the
                // work of days would look like that of a moment.
                None => KnownSeries::of(counters),
            };

            let lacks_counts = known.start_at_zero(counters);
            scrapers.insert(peer, Scraper { last_scrape: Instant::now(), interval, known, lacks_counts });
        });
    }

    /// Whether nobody has fetched the metrics.
    pub fn is_empty(&self) -> bool {
        self.scrapers.borrow().is_empty()
    }

    /// Waits until each client that comes regularly has fetched the final values. With `is_patient`, this also waits
    /// for a Prometheus that has come only once, or not yet.
    pub async fn wait_for_next(&self, is_patient: bool) {
        let wait_begun = Instant::now();
        let patience = if is_patient { FIRST_SCRAPE_TIME } else { Duration::ZERO };
        let mut changes = self.scrapers.subscribe();
        let mut has_waited = false;

        loop {
            let Some(deadline) = last_deadline(&changes.borrow_and_update(), wait_begun, patience) else { break };
            if deadline <= Instant::now() {
                break;
            }

            if !has_waited {
                has_waited = true;
                let seconds = deadline.duration_since(wait_begun).as_secs() + 1;
                tracing::info!("waiting up to {seconds} s for Prometheus to fetch the final metrics");
            }
            let _ = tokio::time::timeout_at(deadline.into(), changes.changed()).await;
        }

        if has_waited {
            tokio::time::sleep(RESPONSE_TIME).await;
        }
    }
}

/// The time until which any client is awaited. `None` if all have got true values since `wait_begun`.
fn last_deadline(scrapers: &BTreeMap<Peer, Scraper>, wait_begun: Instant, patience: Duration) -> Option<Instant> {
    // No client has come yet, so the wait is for a first one.
    if scrapers.is_empty() {
        return Some(wait_begun + patience);
    }

    let awaited = scrapers.values().filter(|scraper| scraper.last_scrape < wait_begun || scraper.lacks_counts);
    awaited.map(|scraper| scraper.deadline(patience)).max()
}

#[cfg(test)]
mod tests {
    use prometheus::{Histogram, HistogramOpts, IntCounterVec, Opts, Registry, TextEncoder};

    use super::*;

    const PROMETHEUS: Peer = Peer { address: IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), is_prometheus: true };

    fn scrape(scrapes: &Scrapes, registry: &Registry) -> prometheus::Result<String> {
        let mut families = registry.gather();
        scrapes.note(PROMETHEUS, &mut families);
        TextEncoder::new().encode_to_string(&families)
    }

    #[test]
    fn a_new_series_starts_at_zero_unless_prometheus_is_what_is_new() -> anyhow::Result<()> {
        let done = IntCounterVec::new(Opts::new("done", "help"), &["stage"])?;
        let seconds = Histogram::with_opts(HistogramOpts::new("seconds", "help").buckets(vec![1.0]))?;
        let registry = Registry::new();
        crate::telemetry::register(&registry, vec![Box::new(done.clone()), Box::new(seconds.clone())])?;
        done.with_label_values(&["first"]).inc_by(7);
        seconds.observe(0.5);

        let scrapes = Scrapes::new();
        let first = scrape(&scrapes, &registry)?;
        assert!(first.lines().all(|line| line.starts_with('#') || line.ends_with(" 0")), "{first}");

        scrapes.note(Peer { is_prometheus: false, ..PROMETHEUS }, &mut []);
        done.with_label_values(&["second"]).inc_by(3);
        let second = scrape(&scrapes, &registry)?;
        for series in [r#"done{stage="first"} 7"#, r#"done{stage="second"} 0"#, r#"seconds_bucket{le="1"} 1"#] {
            assert!(second.contains(series), "{second}");
        }

        let Some(long_ago) = Instant::now().checked_sub(MAX_WAIT) else { return Ok(()) };
        let of_old_process = scrape(&Scrapes { begun: long_ago, ..Scrapes::new() }, &registry)?;
        assert!(of_old_process.contains(r#"done{stage="second"} 3"#), "{of_old_process}");
        Ok(())
    }
}
