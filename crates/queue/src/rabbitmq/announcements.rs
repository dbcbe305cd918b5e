//! The stream in which coordinators announce their runs, and from which standing workers learn of them.
//!
//! Workers cannot find runs by themselves, because AMQP cannot list queues. A stream is used because it shows each
//! message to every reader. A run is *live* while its coordinator keeps announcing it.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use futures_util::StreamExt as _;
use lapin::{BasicProperties, Consumer, options::BasicAckOptions};
use records::fleet::Announcement;
use runtime::{error::Failure, log_throttle::LogThrottle, timers};
use tokio::{sync::watch, time::timeout};

use super::{
    connection::{BrokerConnection, with_timeout},
    publisher::{IfUnroutable, Publisher},
    stream,
};
use crate::QueueError;

/// The name of the stream. It cannot clash with the queue of a run, because no run's name begins with `_`. It ends in
/// `.settings`, because worker-exec has the permission to read such names, but not to write to them.
const STREAM: &str = "_plans.settings";
const MAX_STREAM_BYTES: i32 = 32 << 20;

/// A reader acts on announcements only after no further one has come for this long, because a later announcement may
/// say that a run has ended.
const SETTLING_TIME: Duration = Duration::from_millis(100);

/// If announcements keep coming without such a pause, the reader acts on them after this time.
const MAX_BATCH_TIME: Duration = Duration::from_millis(500);

/// The latest announcement of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct LiveRun {
    /// The announcement.
    pub announcement: Announcement,
    /// When this process received it.
    pub heard_at: Instant,
}

/// The live runs, by the name with which their queues begin.
pub type LiveRuns = BTreeMap<String, LiveRun>;

/// A connection to the stream.
pub struct Announcements {
    publisher: Publisher,
    /// Whether a reader may create the stream. worker-exec lacks that permission.
    may_declare: bool,
    log_throttle: LogThrottle,
}

impl Announcements {
    /// Prepares the connection for the program with this name. It does not connect yet.
    pub fn new(amqp_url: &str, program: &str) -> Result<Self, Failure> {
        let connection = BrokerConnection::new(amqp_url, format!("{program} plans"), None)?;

        Ok(Self {
            publisher: Publisher::on_default_exchange(connection),
            may_declare: program != "worker-exec",
            log_throttle: LogThrottle::default(),
        })
    }

    /// Whether the connection is open now.
    pub fn is_connected(&self) -> bool {
        self.publisher.connection().is_connected()
    }

    /// Closes the connection. The next use opens it again.
    pub async fn close(&self) {
        self.publisher.connection().close_unchecked().await;
    }

    /// Announces a run once. A failure is at most logged, because the next announcement follows soon.
    pub async fn announce(&self, announcement: &Announcement) {
        let Err(error) = self.publish(announcement).await else { return };

        // Only a coordinator announces a plan. A command such as `eval` announces its queues without a plan, and logs
        // no warning.
        if announcement.plan.is_some() && self.log_throttle.allows("announce") {
            tracing::warn!(%error, "cannot announce the run to the workers; trying again");
        }
    }

    async fn publish(&self, announcement: &Announcement) -> Result<(), QueueError> {
        let body = serde_json::json!(announcement).to_string();
        let connection = self.publisher.connection().get_from_any_node().await?;

        // The stream is declared each time, because the broker may have lost it.
        stream::declare(&connection, STREAM, MAX_STREAM_BYTES).await?;
        self.publisher.publish(STREAM.into(), IfUnroutable::Drop, body.as_bytes(), BasicProperties::default()).await
    }

    /// Reads the stream for ever, and keeps `live_runs` up to date.
    pub async fn keep_reading(&self, live_runs: &watch::Sender<LiveRuns>) -> ! {
        let mut heard = HeardRuns::default();
        loop {
            let Err(error) = self.read_until_silent(&mut heard, live_runs).await else { continue };
            self.warn_of_failed_read(&error);
            tokio::time::sleep(timers::RETRY_PAUSE.get()).await;

            // After a request for a missing stream, the connection can never use that channel's number again. So the
            // next try gets a new connection.
            self.close().await;
            // During an outage of the broker, silence says nothing about a coordinator. So the timer of each run is
            // restarted, and the run is forgotten only after a further `timers::RUN_SILENCE`.
            heard.restart_silence();
        }
    }

    fn warn_of_failed_read(&self, error: &QueueError) {
        if matches!(error, QueueError::NoReplica { .. }) {
            if self.log_throttle.allows("replica") {
                tracing::warn!(%error, "cannot read the plans of runs on this node; trying the others, if any");
            }
        } else if self.log_throttle.allows("read") {
            tracing::warn!(%error, "cannot read the plans of runs; waiting for the broker, or for its first run");
        }
    }

    /// Subscribes to the stream and reads it. Returns after a long silence, because the broker may have forgotten this
    /// reader.
    async fn read_until_silent(
        &self,
        heard: &mut HeardRuns,
        live_runs: &watch::Sender<LiveRuns>,
    ) -> Result<(), QueueError> {
        let connection = self.publisher.connection().get_from_any_node().await?;
        if self.may_declare {
            stream::declare(&connection, STREAM, MAX_STREAM_BYTES).await?;
        }
        let look_back = format!("{}s", timers::ANNOUNCEMENT_LOOK_BACK.get().as_secs().max(1));
        let (channel, mut deliveries) = stream::consume(&connection, STREAM, &look_back).await?;

        let mut last_delivery = Instant::now();
        while last_delivery.elapsed() < timers::RUN_SILENCE.get() / 2 {
            if let Some(received_at) = read_batch(&mut deliveries, heard).await? {
                last_delivery = received_at;
            }

            heard.forget_ended_and_silent();
            let runs = heard.live_runs();
            if *live_runs.borrow() != runs {
                live_runs.send_replace(runs);
            }
        }

        with_timeout(channel.close(200, "idle".into())).await
    }
}

/// Adds the announcements that come in quick succession to `heard`. Returns the time at which the last message arrived,
/// or `None` if no message arrived.
async fn read_batch(deliveries: &mut Consumer, heard: &mut HeardRuns) -> Result<Option<Instant>, QueueError> {
    let started = Instant::now();
    let mut last_delivery = None;

    while started.elapsed() < MAX_BATCH_TIME {
        let Ok(next) = timeout(SETTLING_TIME, deliveries.next()).await else { break };
        let Some(Ok(delivery)) = next else {
            return Err(QueueError::Unavailable("the broker has ended the stream".into()));
        };
        let heard_at = Instant::now();
        last_delivery = Some(heard_at);
        with_timeout(delivery.acker.ack(BasicAckOptions::default())).await?;

        match serde_json::from_slice(&delivery.data) {
            Ok(announcement) => heard.add(LiveRun { announcement, heard_at }),
            Err(error) => tracing::warn!(%error, "cannot read the announcement of a run"),
        }
    }
    Ok(last_delivery)
}

/// The latest announcement from each source.
#[derive(Default)]
struct HeardRuns {
    by_source: BTreeMap<AnnouncementSource, HeardRun>,
}

/// One name can be announced twice: by a coordinator with a plan, and by a command such as `eval` without one.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct AnnouncementSource {
    name: String,
    has_plan: bool,
}

struct HeardRun {
    run: LiveRun,
    /// When the announcement came, or when reading last failed if that is later.
    silent_since: Instant,
}

impl HeardRuns {
    fn add(&mut self, run: LiveRun) {
        let source =
            AnnouncementSource { name: run.announcement.name.clone(), has_plan: run.announcement.plan.is_some() };
        self.by_source.insert(source, HeardRun { silent_since: run.heard_at, run });
    }

    fn restart_silence(&mut self) {
        for heard in self.by_source.values_mut() {
            heard.silent_since = Instant::now();
        }
    }

    fn forget_ended_and_silent(&mut self) {
        self.by_source.retain(|_, heard| {
            !heard.run.announcement.has_ended && heard.silent_since.elapsed() < timers::RUN_SILENCE.get()
        });
    }

    fn live_runs(&self) -> LiveRuns {
        // If a name is announced twice, the announcement with a plan is sorted last, and so replaces the other one.
        self.by_source.iter().map(|(source, heard)| (source.name.clone(), heard.run.clone())).collect()
    }
}

/// Checks whether each node at these URLs can read the stream. Returns [`QueueError::NoReplica`] if one cannot, because
/// workers that know only that node see no run. Returns `None` if all nodes can, or if the broker cannot be reached.
pub async fn missing_replica(amqp_url: &str) -> Option<QueueError> {
    let broker = BrokerConnection::new(amqp_url, "check of replicas".into(), None).ok()?;

    for _ in 0..broker.tries_for_all_nodes() {
        let connection = broker.get_from_any_node().await.ok()?;
        let error = stream::consume(&connection, STREAM, "next").await.err();
        // After this, the next connection goes to the next node.
        broker.close_unchecked().await;

        if matches!(error, Some(QueueError::NoReplica { .. })) {
            return error;
        }
    }
    None
}
