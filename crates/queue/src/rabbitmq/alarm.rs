//! Finds out whether the broker blocks publishers, as it does when it lacks memory or disk. Its queues then look idle.

use std::time::Duration;

use lapin::BasicProperties;
use runtime::error::Failure;
use tokio::time::{sleep, timeout};

use super::{connection::BrokerConnection, publisher::Publisher};

const TIMEOUT: Duration = Duration::from_secs(10);
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// A connection that publishes, because the broker tells only those.
pub struct AlarmWatch(Publisher);

impl AlarmWatch {
    /// Does not connect yet.
    pub fn new(amqp_url: &str) -> Result<Self, Failure> {
        Ok(Self(Publisher::new(BrokerConnection::new(amqp_url, "status alarms".into(), None, None)?, "".into())))
    }

    /// Whether the broker says that it is blocked.
    pub async fn is_blocked(&self) -> bool {
        let Ok(connection) = self.0.connection().get_from_any_node().await else { return false };
        let blocked = async {
            while !connection.status().blocked() {
                sleep(CHECK_INTERVAL).await;
            }
        };
        // No queue has this name, so the message is dropped.
        let publishing = self.0.publish("_nowhere".into(), false, b"", BasicProperties::default());
        tokio::select! {
            biased;
            () = blocked => true,
            _ = timeout(TIMEOUT, publishing) => connection.status().blocked(),
        }
    }
}
