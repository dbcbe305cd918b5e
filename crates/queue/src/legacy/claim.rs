//! Remembers which run a name belongs to, so that two runs with the same name are not mixed.
//!
//! The queue `{name}.run` contains the run's [`RunOpen`] record from the first `submit` until the sink is done.

use lapin::{BasicProperties, options::QueuePurgeOptions};
use records::message::{RunId, RunOpen};

use crate::{
    QueueError, QueueName,
    rabbitmq::{RabbitQueue, connection::with_timeout, wire},
};

/// Claims the name for a run. Returns false if it belongs to another run. The caller must hold the lock of `submit`.
pub async fn claim(queue: &RabbitQueue, run: &RunOpen) -> Result<bool, QueueError> {
    if let Some(existing_claim) = queue.peek(QueueName::Run).await? {
        return Ok(is_claim_of(&existing_claim, &run.run_id));
    }

    // The record is plain data with string keys, so writing it as JSON cannot fail.
    let body = serde_json::to_vec(run).unwrap_or_default();
    let properties = BasicProperties::default().with_delivery_mode(wire::PERSISTENT);
    queue.publish_bytes(QueueName::Run, &body, properties).await?;
    Ok(true)
}

/// Whether the name belongs to this run.
pub async fn is_held_by(queue: &RabbitQueue, run_id: &RunId) -> Result<bool, QueueError> {
    let claim = queue.peek(QueueName::Run).await?;
    Ok(claim.is_some_and(|claim| is_claim_of(&claim, run_id)))
}

/// Returns the run that the name belongs to.
pub async fn holder(queue: &RabbitQueue) -> Result<Option<RunOpen>, QueueError> {
    let claim = queue.peek(QueueName::Run).await?;
    Ok(claim.and_then(|claim| serde_json::from_slice(&claim).ok()))
}

/// Whether the name belongs to any run. This only counts the messages in the queue, so it disturbs nobody. In
/// contrast, [`holder`] reads the claim, and the broker hides it from other readers meanwhile.
pub async fn is_claimed(queue: &RabbitQueue) -> Result<bool, QueueError> {
    Ok(queue.depth(QueueName::Run).await?.ready > 0)
}

fn is_claim_of(claim: &[u8], run_id: &RunId) -> bool {
    serde_json::from_slice::<RunOpen>(claim).is_ok_and(|holder| holder.run_id == *run_id)
}

/// Releases the name after the run is done.
pub async fn release(queue: &RabbitQueue) -> Result<(), QueueError> {
    let channel = queue.open_channel().await?;
    with_timeout(channel.queue_purge(queue.topology().queue(QueueName::Run), QueuePurgeOptions::default())).await?;
    with_timeout(channel.close(200, "done".into())).await
}
