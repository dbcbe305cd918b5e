//! Declares and reads streams. Unlike a queue, a stream shows each message to every reader.

use lapin::{
    Channel, Connection, Consumer,
    options::{BasicConsumeOptions, BasicQosOptions, QueueDeclareOptions},
    types::{AMQPValue, FieldTable},
};

use super::{
    connection::{answer_in_time, with_timeout},
    error::{NOT_FOUND, PRECONDITION_FAILED, reply_code},
};
use crate::QueueError;

/// How many messages the broker sends to a reader before it waits for acknowledgements.
const PREFETCH: u16 = 1_000;

/// Creates a stream unless it exists. When it grows beyond `max_bytes`, the broker drops its oldest messages.
pub(super) async fn declare(connection: &Connection, name: &str, max_bytes: i32) -> Result<(), QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;

    let mut arguments = FieldTable::default();
    arguments.insert("x-queue-type".into(), AMQPValue::LongString("stream".into()));
    arguments.insert("x-max-length-bytes".into(), AMQPValue::LongInt(max_bytes));
    // The broker drops only whole segments, so a segment must be much smaller than the stream.
    arguments.insert("x-stream-max-segment-size-bytes".into(), AMQPValue::LongInt(max_bytes / 8));

    let durable = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
    with_timeout(channel.queue_declare(name.into(), durable, arguments)).await?;
    with_timeout(channel.close(200, "declared".into())).await
}

/// Whether a stream with this name exists.
pub(super) async fn exists(connection: &Connection, name: &str) -> Result<bool, QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;

    // A passive declaration creates nothing. If it fails, the broker closes the channel.
    let passive = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
    let checking = async {
        match channel.queue_declare(name.into(), passive, FieldTable::default()).await {
            Ok(_) => channel.close(200, "found".into()).await.map(|()| true),
            Err(error) if reply_code(&error) == Some(NOT_FOUND) => Ok(false),
            Err(error) => Err(error),
        }
    };
    with_timeout(checking).await
}

/// Starts to read a stream. `offset` says where: `first`, `last`, `next`, or a time to look back, such as `10s`. The
/// reader must acknowledge each message.
pub(super) async fn consume(
    connection: &Connection,
    name: &str,
    offset: &str,
) -> Result<(Channel, Consumer), QueueError> {
    let channel = with_timeout(connection.create_channel()).await?;
    with_timeout(channel.basic_qos(PREFETCH, BasicQosOptions::default())).await?;

    let mut arguments = FieldTable::default();
    arguments.insert("x-stream-offset".into(), AMQPValue::LongString(offset.into()));
    let consuming = channel.basic_consume(name.into(), "".into(), BasicConsumeOptions::default(), arguments);

    match answer_in_time(consuming).await? {
        Ok(consumer) => Ok((channel, consumer)),
        // This is how a node answers if it has no replica of the stream.
        Err(error) if reply_code(&error) == Some(PRECONDITION_FAILED) => {
            Err(QueueError::NoReplica { stream: name.into(), virtual_host: connection.status().vhost().to_string() })
        }
        Err(error) => Err(QueueError::Unavailable(error.to_string())),
    }
}
