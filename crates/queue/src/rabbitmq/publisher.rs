//! Publishes messages and waits until the broker confirms them.
//!
//! Each channel publishes one message at a time. With two, a lost message could look confirmed: lapin assigns a
//! returned message to whichever confirmation comes next on the channel (`acknowledgement.rs` of version 4.12).

use std::{sync::Arc, time::Duration};

use deadpool::managed::{Manager, Metrics, Object, Pool, PoolError, RecycleError, RecycleResult};
use lapin::{
    BasicProperties, Channel, Confirmation, Connection,
    options::{BasicPublishOptions, ConfirmSelectOptions},
    types::ShortString,
};
use runtime::failpoint;

use super::{
    connection::{BrokerConnection, abandon, with_timeout},
    error::reply_code,
};
use crate::{BoxFuture, QueueError};

/// Number of messages that a process can publish at the same time.
const MAX_CHANNELS: usize = 256;

/// How long to wait for the confirmation of a message.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(30);

/// Publishes to an exchange of a run.
pub struct Publisher {
    channels: Pool<ChannelOpener>,
    exchange: ShortString,
}

/// Opens the channels of the pool.
struct ChannelOpener(BrokerConnection);

impl Manager for ChannelOpener {
    type Type = (Arc<Connection>, Channel);
    type Error = QueueError;

    async fn create(&self) -> Result<Self::Type, QueueError> {
        let connection = self.0.get().await?;
        let open = async {
            let channel = connection.create_channel().await?;
            channel.confirm_select(ConfirmSelectOptions::default()).await?;
            Ok(channel)
        };
        let channel = with_timeout(open).await?;
        Ok((connection, channel))
    }

    async fn recycle(&self, (_, channel): &mut Self::Type, _: &Metrics) -> RecycleResult<QueueError> {
        if channel.status().connected() { Ok(()) } else { Err(RecycleError::message("closed")) }
    }
}

impl Publisher {
    pub fn new(connection: BrokerConnection, exchange: ShortString) -> Self {
        let builder = Pool::builder(ChannelOpener(connection)).max_size(MAX_CHANNELS);
        // Building fails only if a timeout is set without a runtime, and none is set.
        let channels = builder.build().expect("the pool has no timeouts");
        Self { channels, exchange }
    }

    /// The connection on which messages are published.
    pub fn connection(&self) -> &BrokerConnection {
        &self.channels.manager().0
    }

    /// Publishes a message and waits until the broker confirms it. If no queue takes the message, a `mandatory` one
    /// causes an error, and any other is dropped. The future is boxed for the same reason as that of
    /// [`BrokerConnection::get`].
    pub fn publish<'a>(
        &'a self,
        to: ShortString,
        mandatory: bool,
        body: &'a [u8],
        properties: BasicProperties,
    ) -> BoxFuture<'a, Result<(), QueueError>> {
        Box::pin(async move {
            let pooled = self.channels.get().await.map_err(|error| match error {
                PoolError::Backend(error) => error,
                other => QueueError::Unavailable(other.to_string()),
            })?;
            let channel = &pooled.1;
            let options = BasicPublishOptions { mandatory, ..BasicPublishOptions::default() };
            // Tests count these points. Reports, which are not mandatory, come at any time and would shift the count.
            let pass = |point: &str| {
                if mandatory {
                    failpoint::pass(point);
                }
            };
            pass("publish.before");
            let publish = async {
                let confirm = channel.basic_publish(self.exchange.clone(), to, options, body, properties).await?;
                pass("publish.sent");
                confirm.await
            };
            let (problem, is_undeclared) = match tokio::time::timeout(CONFIRM_TIMEOUT, publish).await {
                Ok(Ok(Confirmation::Ack(None))) => {
                    pass("publish.confirmed");
                    return Ok(());
                }
                Ok(Ok(Confirmation::Ack(Some(_)) | Confirmation::Nack(Some(_)))) => {
                    ("the broker has no queue for the message".to_owned(), true)
                }
                Ok(Ok(_)) => ("the broker did not accept the message".to_owned(), false),
                Ok(Err(error)) => (error.to_string(), reply_code(&error) == Some(404)),
                Err(_) => ("the broker did not confirm the message in time".to_owned(), false),
            };
            // A late answer must not be mistaken for the answer to the next publish.
            let (connection, channel) = Object::take(pooled);
            if is_undeclared {
                abandon(&connection).await;
                return Err(QueueError::Unknown(problem));
            }
            tokio::spawn(async move { channel.close(200, "discarded".into()).await });
            Err(QueueError::Unavailable(problem))
        })
    }
}
