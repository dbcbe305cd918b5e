//! Declares and reads streams. Unlike a queue, a stream shows each message to every reader.

use lapin::{
    Channel, Connection, Consumer,
    options::{BasicConsumeOptions, BasicQosOptions, QueueDeclareOptions},
    types::{AMQPValue, FieldTable},
};

use super::{connection::with_timeout, error::reply_code};
use crate::QueueError;

/// The broker drops the oldest messages beyond `max_bytes`.
pub(super) async fn declare(connection: &Connection, name: &str, max_bytes: i32) -> Result<(), QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;
    let mut arguments = FieldTable::default();
    arguments.insert("x-queue-type".into(), AMQPValue::LongString("stream".into()));
    arguments.insert("x-max-length-bytes".into(), AMQPValue::LongInt(max_bytes));
    arguments.insert("x-stream-max-segment-size-bytes".into(), AMQPValue::LongInt(max_bytes / 8));
    let durable = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
    with_timeout(channel.queue_declare(name.into(), durable, arguments)).await?;
    with_timeout(channel.close(200, "declared".into())).await
}

pub(super) async fn exists(connection: &Connection, name: &str) -> Result<bool, QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;
    let passive = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
    let declaring = async {
        match channel.queue_declare(name.into(), passive, FieldTable::default()).await {
            Err(error) if reply_code(&error) == Some(404) => Ok(false),
            Err(error) => Err(error),
            Ok(_) => channel.close(200, "found".into()).await.map(|()| true),
        }
    };
    with_timeout(declaring).await
}

/// `offset` is `first`, `last`, `next`, or a time to look back, such as `10s`. The reader must acknowledge each message.
pub(super) async fn consume(
    connection: &Connection,
    name: &str,
    offset: &str,
) -> Result<(Channel, Consumer), QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;
    with_timeout(channel.basic_qos(1_000, BasicQosOptions::default())).await?;
    let mut arguments = FieldTable::default();
    arguments.insert("x-stream-offset".into(), AMQPValue::LongString(offset.into()));
    let consuming = channel.basic_consume(name.into(), "".into(), BasicConsumeOptions::default(), arguments);
    match with_timeout(async { Ok(consuming.await) }).await? {
        Ok(consumer) => Ok((channel, consumer)),
        Err(error) if reply_code(&error) == Some(406) => {
            Err(QueueError::NoReplica { stream: name.into(), virtual_host: connection.status().vhost().to_string() })
        }
        Err(error) => Err(QueueError::Unavailable(error.to_string())),
    }
}
