//! The roles that only one process of a run can have at a time.
//!
//! The lock of a role is an exclusive queue. It belongs to the connection with which its holder works, so the lock and
//! the work end together.

use std::time::Duration;

use lapin::{Channel, options::QueueDeclareOptions, types::FieldTable};

use super::{
    RabbitQueue,
    connection::{BrokerConnection, with_timeout},
    error::{NOT_FOUND, RESOURCE_LOCKED, reply_code},
};
use crate::QueueError;

/// How long to wait for a lock that another connection holds. The broker needs a moment to notice that a process was
/// killed.
pub const LOCK_TIMEOUT: Duration = Duration::from_secs(8);

/// A role that only one process of a run can have at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockedRole {
    /// The process that publishes the items.
    Submit,
    /// The process that receives the outcomes.
    Sink,
}

impl LockedRole {
    /// The role's part of the lock's name.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Submit => "submit",
            Self::Sink => "sink",
        }
    }
}

impl RabbitQueue {
    /// Whether a process holds the lock of `role`, which is `submit` or `sink`. A `run --fleet` of release 0.8.0 holds
    /// the lock of the sink.
    pub async fn is_locked(&self, role: &str) -> Result<bool, QueueError> {
        // The queue of the lock may be missing. After a request for a missing queue, a connection can never use that
        // channel's number again. So the check has a connection of its own.
        let broker = BrokerConnection::new(&self.shared.amqp_url, "locks".into(), None, None)
            .map_err(|error| QueueError::Refused(error.to_string()))?;
        let channel = with_timeout(broker.get_from_any_node().await?.create_channel()).await?;

        let is_locked = lock_exists(&channel, self.topology().lock(role)).await;
        broker.close_unchecked().await;
        is_locked
    }
}

async fn lock_exists(channel: &Channel, lock: String) -> Result<bool, QueueError> {
    let passive = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
    let Err(error) = channel.queue_declare(lock.into(), passive, FieldTable::default()).await else { return Ok(true) };

    match reply_code(&error) {
        Some(NOT_FOUND) => Ok(false),
        // The queue exists, and is exclusive to another connection.
        Some(RESOURCE_LOCKED) => Ok(true),
        _ => Err(QueueError::Unavailable(error.to_string())),
    }
}
