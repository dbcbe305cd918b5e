//! Answers questions about a broker or a run, with a short connection that creates no queues.

use runtime::error::Failure;

use super::{
    connection::{BrokerConnection, reach_any_node, with_timeout},
    error::connection_failure,
    settings::{BrokerAddress, BrokerSettings},
    topology::Topology,
    urls::{parse_urls, without_passwords},
};
use crate::QueueError;

/// Checks whether the broker accepts a connection. Returns its URL without the password.
pub async fn reach(broker: &BrokerAddress) -> Result<String, Failure> {
    let nodes = parse_urls(&broker.amqp_url)?;
    reach_any_node(nodes).await.map_err(|error| connection_failure(broker, error))?;

    Ok(without_passwords(&broker.amqp_url))
}

/// Whether the run or its part has queues.
pub async fn has_queues(settings: &BrokerSettings) -> Result<bool, Failure> {
    let mut topology = Topology::new(&settings.part_name()?);
    topology.must_exist = true;
    let broker = BrokerConnection::new(&settings.address.amqp_url, "status".into(), Some(topology))?;

    match broker.get_from_any_node().await {
        Ok(_) => {
            broker.close().await?;
            Ok(true)
        }
        Err(QueueError::Unknown(_)) => Ok(false),
        Err(error) => Err(connection_failure(&settings.address, error)),
    }
}

/// Whether the deletion of the run or its part was cut short. Then it lacks queues, but still has its exchange, which
/// is deleted last.
pub async fn is_half_deleted(settings: &BrokerSettings) -> Result<bool, Failure> {
    if has_queues(settings).await? {
        return Ok(false);
    }

    let broker = BrokerConnection::new(&settings.address.amqp_url, "status".into(), None)?;
    let connection = broker.get_from_any_node().await?;
    let has_exchange = with_timeout(Topology::new(&settings.part_name()?).has_exchange(&connection)).await;

    broker.close_unchecked().await;
    Ok(has_exchange?)
}
