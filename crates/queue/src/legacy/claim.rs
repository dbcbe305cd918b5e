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
    if let Some(holder) = queue.peek(QueueName::Run).await? {
        return Ok(is_run(&holder, &run.run_id));
    }
    let properties = BasicProperties::default().with_delivery_mode(wire::PERSISTENT);
    // Plain data with string keys, so writing it as JSON cannot fail.
    queue.publish_bytes(QueueName::Run, &serde_json::to_vec(run).unwrap_or_default(), properties).await?;
    Ok(true)
}

/// Whether the name belongs to this run.
pub async fn is_held_by(queue: &RabbitQueue, run_id: &RunId) -> Result<bool, QueueError> {
    Ok(queue.peek(QueueName::Run).await?.is_some_and(|holder| is_run(&holder, run_id)))
}

/// The run that the name belongs to.
pub async fn holder(queue: &RabbitQueue) -> Result<Option<RunOpen>, QueueError> {
    Ok(queue.peek(QueueName::Run).await?.and_then(|holder| serde_json::from_slice(&holder).ok()))
}

/// Whether the name belongs to any run. Unlike [`holder`], this does not hide the claim from other readers.
pub async fn is_claimed(queue: &RabbitQueue) -> Result<bool, QueueError> {
    Ok(queue.depth(QueueName::Run).await?.ready > 0)
}

fn is_run(holder: &[u8], run_id: &RunId) -> bool {
    serde_json::from_slice::<RunOpen>(holder).is_ok_and(|holder| holder.run_id == *run_id)
}

/// Releases the name after the run is done.
pub async fn release(queue: &RabbitQueue) -> Result<(), QueueError> {
    let channel = queue.open_channel().await?;
    with_timeout(channel.queue_purge(queue.topology().queue(QueueName::Run), QueuePurgeOptions::default())).await?;
    with_timeout(channel.close(200, "done".into())).await
}
