//! Publishes messages and waits until the broker confirms them.
//!
//! Each channel publishes one message at a time. With two messages at once, a lost message could look confirmed. The
//! broker returns a message that no queue takes, and the AMQP library lapin attaches the returned message to whichever
//! confirmation comes next on the channel (`acknowledgement.rs` of version 4.12).

use std::sync::Arc;

use deadpool::managed::{Manager, Metrics, Object, Pool, PoolError, RecycleError, RecycleResult};
use lapin::{
    BasicProperties, Channel, Confirmation, Connection,
    options::{BasicPublishOptions, ConfirmSelectOptions},
    types::ShortString,
};
use runtime::{failpoint, timers};

use super::{
    connection::{BrokerConnection, abandon, with_timeout},
    error::{NOT_FOUND, reply_code},
};
use crate::{BoxFuture, QueueError};

/// Number of messages that a process can publish at the same time.
const MAX_CHANNELS: usize = 256;

/// What happens to a message that no queue takes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum IfUnroutable {
    /// Publishing fails. AMQP calls such a message mandatory.
    Fail,
    /// The broker drops the message, and confirms it.
    Drop,
}

/// Publishes to one exchange.
pub struct Publisher {
    channels: Pool<ChannelOpener>,
    exchange: ShortString,
}

/// Opens the channels of the pool.
struct ChannelOpener {
    connection: BrokerConnection,
}

/// A channel on which the broker confirms each message, and the connection that it belongs to.
struct ConfirmingChannel {
    connection: Arc<Connection>,
    channel: Channel,
}

/// Why the broker has not confirmed a message.
enum PublishProblem {
    /// The queue or the exchange does not exist.
    Undeclared(String),
    Other(String),
}

impl Manager for ChannelOpener {
    type Type = ConfirmingChannel;
    type Error = QueueError;

    async fn create(&self) -> Result<ConfirmingChannel, QueueError> {
        let connection = self.connection.get().await?;

        let opening = async {
            let channel = connection.create_channel().await?;
            channel.confirm_select(ConfirmSelectOptions::default()).await?;
            Ok(channel)
        };
        let channel = with_timeout(opening).await?;

        Ok(ConfirmingChannel { connection, channel })
    }

    async fn recycle(&self, pooled: &mut ConfirmingChannel, _: &Metrics) -> RecycleResult<QueueError> {
        if pooled.channel.status().connected() { Ok(()) } else { Err(RecycleError::message("closed")) }
    }
}

impl Publisher {
    pub fn new(connection: BrokerConnection, exchange: ShortString) -> Self {
        let builder = Pool::builder(ChannelOpener { connection }).max_size(MAX_CHANNELS);
        // Building fails only if a timeout is set without a runtime, and none is set.
        let channels = builder.build().expect("the pool has no timeouts");
        Self { channels, exchange }
    }

    /// Creates a publisher for AMQP's default exchange, which leads to every queue by its name.
    pub fn on_default_exchange(connection: BrokerConnection) -> Self {
        Self::new(connection, "".into())
    }

    /// The connection on which messages are published.
    pub fn connection(&self) -> &BrokerConnection {
        &self.channels.manager().connection
    }

    /// Publishes a message to the queue `to`, and waits until the broker confirms it.
    ///
    /// The future is boxed so that lapin is not compiled again in each crate that awaits it.
    pub fn publish<'a>(
        &'a self,
        to: ShortString,
        if_unroutable: IfUnroutable,
        body: &'a [u8],
        properties: BasicProperties,
    ) -> BoxFuture<'a, Result<(), QueueError>> {
        Box::pin(async move {
            let pooled = self.channels.get().await.map_err(|error| match error {
                PoolError::Backend(error) => error,
                other => QueueError::Unavailable(other.to_string()),
            })?;

            let published = self.publish_on(&pooled.channel, to, if_unroutable, body, properties).await;
            match published {
                Ok(()) => Ok(()),
                // The channel leaves the pool, so that a late answer is not mistaken for the answer to the next
                // message.
                Err(problem) => Err(discard(Object::take(pooled), problem).await),
            }
        })
    }

    async fn publish_on(
        &self,
        channel: &Channel,
        to: ShortString,
        if_unroutable: IfUnroutable,
        body: &[u8],
        properties: BasicProperties,
    ) -> Result<(), PublishProblem> {
        let mandatory = if_unroutable == IfUnroutable::Fail;
        let options = BasicPublishOptions { mandatory, ..BasicPublishOptions::default() };
        // Tests count how often a failpoint is reached. Only mandatory messages reach these failpoints. Statuses and
        // other messages are published at any time, and would shift the count.
        let pass_failpoint = |name: &str| {
            if mandatory {
                failpoint::pass(name);
            }
        };

        pass_failpoint("publish.before");
        let publishing = async {
            let confirmation = channel.basic_publish(self.exchange.clone(), to, options, body, properties).await?;
            pass_failpoint("publish.sent");
            confirmation.await
        };
        let Ok(answer) = tokio::time::timeout(timers::BROKER_TIMEOUT.get(), publishing).await else {
            return Err(PublishProblem::Other("the broker did not confirm the message in time".to_owned()));
        };

        check_confirmation(answer)?;
        pass_failpoint("publish.confirmed");
        Ok(())
    }
}

/// Checks the broker's answer to a message. If no queue has taken a mandatory message, the answer contains that
/// message.
fn check_confirmation(answer: lapin::Result<Confirmation>) -> Result<(), PublishProblem> {
    match answer {
        Ok(Confirmation::Ack(None)) => Ok(()),
        Ok(Confirmation::Ack(Some(_returned)) | Confirmation::Nack(Some(_returned))) => {
            Err(PublishProblem::Undeclared("the broker has no queue for the message".to_owned()))
        }
        Ok(_) => Err(PublishProblem::Other("the broker did not accept the message".to_owned())),
        Err(error) if reply_code(&error) == Some(NOT_FOUND) => Err(PublishProblem::Undeclared(error.to_string())),
        Err(error) => Err(PublishProblem::Other(error.to_string())),
    }
}

/// Gets rid of a channel on which publishing has failed. Returns the error for the caller.
async fn discard(failed: ConfirmingChannel, problem: PublishProblem) -> QueueError {
    let ConfirmingChannel { connection, channel } = failed;
    match problem {
        PublishProblem::Undeclared(reason) => {
            // The next connection declares the missing queues again.
            abandon(&connection).await;
            QueueError::Unknown(reason)
        }
        PublishProblem::Other(reason) => {
            tokio::spawn(async move { channel.close(200, "discarded".into()).await });
            QueueError::Unavailable(reason)
        }
    }
}
