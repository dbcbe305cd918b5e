//! `case2code status` without a name: every run that has queues on the broker.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use queue::rabbitmq::{
    self, BrokerSettings, RabbitQueue,
    announcements::{Announcements, LiveRuns},
    run_list::{self, ListedRun},
};
use runtime::error::Failure;
use tokio::sync::watch;

use super::fleet::FleetStatus;

/// A reader of announcements has those of the last seconds after this time.
const LISTENING_TIME: Duration = Duration::from_secs(1);
const READS_AT_ONCE: usize = 8;

/// A run or one of its parts.
pub struct FoundRun {
    /// The name of the whole run.
    pub run: String,
    /// What the names of its queues begin with.
    pub name: String,
    pub status: FleetStatus,
}

/// The parts of a run follow each other.
pub async fn all_runs(broker: &BrokerSettings) -> Result<Vec<FoundRun>, Failure> {
    rabbitmq::reach(broker).await?;
    let (listed, live) = tokio::join!(run_list::read(&broker.amqp_url), live_runs(broker));
    let mut runs = BTreeMap::new();
    // A running coordinator of 0.8.0 is not listed.
    for run in live?.into_values().map(|run| run.announcement).filter(|run| run.plan.is_some()) {
        runs.insert((run.run, run.name.clone()), ListedRun { run: run.name, parts: 1, part: 0 });
    }
    for run in listed? {
        runs.insert((run.run.clone(), run.on(&broker.amqp_url).part_name()?), run);
    }
    let read = async |((run, name), listed): ((String, String), ListedRun)| {
        let status = status_of(&listed.on(&broker.amqp_url)).await?;
        Ok::<_, Failure>(status.map(|status| FoundRun { run, name, status }))
    };
    let found: Vec<_> = stream::iter(runs).map(read).buffered(READS_AT_ONCE).try_collect().await?;
    Ok(found.into_iter().flatten().collect())
}

async fn live_runs(broker: &BrokerSettings) -> Result<LiveRuns, Failure> {
    let live = watch::Sender::new(LiveRuns::new());
    let stream = Announcements::new(&broker.amqp_url, "status")?;
    let _ = tokio::time::timeout(LISTENING_TIME, stream.keep_reading(&live)).await;
    stream.close().await;
    Ok(live.borrow().clone())
}

/// `None` if the run has no queues. It may just have finished.
async fn status_of(settings: &BrokerSettings) -> Result<Option<FleetStatus>, Failure> {
    let read = async {
        let queue = RabbitQueue::connect_to_existing(settings, "status").await?;
        let status = FleetStatus::read(&queue).await;
        queue.close().await;
        Ok(Some(status?))
    };
    match read.await {
        Err(failure) if rabbitmq::has_queues(settings).await? => Err(failure),
        Err(_) if rabbitmq::is_half_deleted(settings).await? => {
            Ok(Some(FleetStatus::half_deleted(&ListedRun::of(settings))))
        }
        Err(_) => Ok(None),
        status => status,
    }
}
