//! Reads from the queues of the other parts of a run. Each part has its own queues.

use std::sync::atomic::{AtomicUsize, Ordering};

use lapin::Channel;

use super::{
    RabbitQueue,
    connection::{BrokerConnection, with_timeout},
    inspect::read_and_close,
    topology::Topology,
};
use crate::{QueueError, QueueName};

/// The connection is renewed after this many channels. A connection has 2,047 channel numbers, which lapin uses in
/// turn. If a channel has asked for a missing queue, its number never works again. So no number may come up a second
/// time.
const CHANNELS_PER_CONNECTION: usize = 1_000;

/// The connection for the queues of other parts. These queues may not exist, so the connection is used for nothing
/// else. It is opened only in a run with parts.
pub(super) struct OtherParts {
    connection: BrokerConnection,
    opened_channels: AtomicUsize,
}

impl OtherParts {
    pub fn new(connection: BrokerConnection) -> Self {
        Self { connection, opened_channels: AtomicUsize::new(0) }
    }

    pub async fn close(&self) -> Result<(), QueueError> {
        self.connection.close().await
    }

    async fn open_channel(&self) -> Result<Channel, QueueError> {
        let opened_before = self.opened_channels.fetch_add(1, Ordering::Relaxed);
        // After closing, `get` below opens a new connection. On the very first call, there is nothing to close.
        if opened_before.is_multiple_of(CHANNELS_PER_CONNECTION) {
            self.connection.close().await?;
        }

        with_timeout(self.connection.get().await?.create_channel()).await
    }
}

impl RabbitQueue {
    /// Returns the message with which `submit` has claimed this name of a run or part. `None` if it has not done so
    /// yet.
    ///
    /// # Errors
    /// Fails if that part has no queues, because it has not begun or is finished. The failure does not disturb the work
    /// of this process.
    pub async fn claim_of(&self, part_name: &str) -> Result<Option<Vec<u8>>, QueueError> {
        let channel = self.shared.other_parts.open_channel().await?;
        let mut messages = read_and_close(channel, Topology::new(part_name).queue(QueueName::Run), 1).await?;

        Ok(messages.pop().map(|message| message.delivery.data))
    }
}
