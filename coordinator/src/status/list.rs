//! `case2code status` without a name: every run that has queues on the broker.

use std::collections::BTreeMap;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use queue::rabbitmq::{
    self, BrokerAddress, BrokerSettings, RabbitQueue,
    run_list::{self, ListedRun},
};
use runtime::error::Failure;

use super::fleet::FleetStatus;

const READS_AT_ONCE: usize = 8;

/// A run or one of its parts.
pub struct FoundRun {
    /// The name of the whole run.
    pub run: String,
    /// What the names of its queues begin with.
    pub name: String,
    pub status: FleetStatus,
}

/// The names of a [`FoundRun`], by which the runs are sorted.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RunNames {
    run: String,
    name: String,
}

/// Reads the status of each run, or of each of its parts. The parts of a run follow each other.
pub async fn all_runs(broker: &BrokerAddress) -> Result<Vec<FoundRun>, Failure> {
    rabbitmq::reach(broker).await?;
    let runs = find_runs(&broker.amqp_url).await?;

    let read = async |(RunNames { run, name }, listed): (RunNames, ListedRun)| {
        let status = status_of(&listed.on(&broker.amqp_url)).await?;
        Ok::<_, Failure>(status.map(|status| FoundRun { run, name, status }))
    };
    let found: Vec<Option<FoundRun>> = stream::iter(runs).map(read).buffered(READS_AT_ONCE).try_collect().await?;
    Ok(found.into_iter().flatten().collect())
}

/// The runs in the broker's list, in the order of their names.
async fn find_runs(amqp_url: &str) -> Result<BTreeMap<RunNames, ListedRun>, Failure> {
    let mut runs = BTreeMap::new();
    for listed_run in run_list::read(amqp_url).await? {
        let names = RunNames { run: listed_run.run.clone(), name: listed_run.on(amqp_url).part_name()? };
        runs.insert(names, listed_run);
    }
    Ok(runs)
}

/// Returns `None` if the run has no queues. It may just have finished.
async fn status_of(settings: &BrokerSettings) -> Result<Option<FleetStatus>, Failure> {
    let failure = match read_status(settings).await {
        Ok(status) => return Ok(Some(status)),
        Err(failure) => failure,
    };

    // Reading fails if queues are missing. That is only an error if the queues turn out to be there.
    if rabbitmq::has_queues(settings).await? {
        return Err(failure);
    }
    if rabbitmq::is_half_deleted(settings).await? {
        return Ok(Some(FleetStatus::half_deleted(&ListedRun::of(settings))));
    }
    Ok(None)
}

async fn read_status(settings: &BrokerSettings) -> Result<FleetStatus, Failure> {
    let queue = RabbitQueue::connect_to_existing(settings, "status").await?;
    let status = FleetStatus::read(&queue).await;
    queue.close().await;
    Ok(status?)
}
