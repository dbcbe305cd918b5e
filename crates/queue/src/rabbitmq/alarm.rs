//! Finds out whether the broker blocks publishers, as it does when it lacks memory or disk. Its queues then look idle.

use std::time::Duration;

use lapin::BasicProperties;
use runtime::error::Failure;
use tokio::time::{sleep, timeout};

use super::{
    connection::BrokerConnection,
    publisher::{IfUnroutable, Publisher},
};

/// How long to wait until the broker either confirms a message or says that it blocks the connection.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// How often to check meanwhile whether the connection is blocked.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Detects alarms by publishing an empty message, because the broker tells only connections that publish about an
/// alarm.
pub struct AlarmWatch {
    publisher: Publisher,
}

impl AlarmWatch {
    /// Prepares the watch. It does not connect yet.
    pub fn new(amqp_url: &str) -> Result<Self, Failure> {
        let connection = BrokerConnection::new(amqp_url, "status alarms".into(), None)?;
        Ok(Self { publisher: Publisher::on_default_exchange(connection) })
    }

    /// Whether the broker says that it blocks publishers. Returns false if the broker cannot be reached.
    pub async fn is_blocked(&self) -> bool {
        let Ok(connection) = self.publisher.connection().get_from_any_node().await else { return false };

        let until_blocked = async {
            while !connection.status().blocked() {
                sleep(CHECK_INTERVAL).await;
            }
        };
        // No queue has this name, so the message is dropped.
        let publishing = self.publisher.publish("_nowhere".into(), IfUnroutable::Drop, b"", BasicProperties::default());

        tokio::select! {
            biased;
            () = until_blocked => true,
            _ = timeout(ANSWER_TIMEOUT, publishing) => connection.status().blocked(),
        }
    }
}
