//! Deals with the queues that an older release has declared. They stay on the broker when a fleet is upgraded.

use lapin::{
    Channel, Connection,
    options::QueueDeclareOptions,
    types::{FieldTable, ShortString},
};

use crate::QueueName;

/// Whether a run may lack this queue, because some older release did not declare it.
pub(super) fn may_be_missing(name: QueueName) -> bool {
    name.is_of_role() || matches!(name, QueueName::Reports | QueueName::Owner)
}

/// Declares a queue that exists with the arguments of release 0.9.0 or older. The arguments of a queue cannot change,
/// so the broker has refused the current ones, and has closed the channel. Returns a new channel.
pub(super) async fn declare_older_queue(
    connection: &Connection,
    queue: &ShortString,
    options: QueueDeclareOptions,
    older_arguments: FieldTable,
) -> lapin::Result<Channel> {
    let channel = connection.create_channel().await?;
    channel.queue_declare(queue.clone(), options, older_arguments).await?;
    Ok(channel)
}
