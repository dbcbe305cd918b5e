//! Lets only one of the workers with the same `--run` take the review test. The worker stores its result in a queue,
//! and the other workers read it there.

use std::sync::Arc;

use lapin::{
    BasicProperties, Channel, Connection,
    options::{QueueDeclareOptions, QueueDeleteOptions},
    types::{AMQPValue, FieldTable},
};
use runtime::{attempt::StageError, error::Failure, timers};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::{
    QueueError,
    rabbitmq::{
        BrokerSettings, RabbitQueue,
        connection::{BrokerConnection, with_timeout},
        inspect::read_and_close,
        publisher::{IfUnroutable, Publisher},
        wire,
    },
};

/// The most results that are read. A run has one result for each reviewing model that it has tested.
const MAX_RESULTS: usize = 1_000;

fn queue_name(run: &str) -> String {
    format!("{run}.review-test")
}

/// The stored results of a run.
///
/// A worker reads them only while it holds a lock. Without the lock, the broker would hide the results that one worker
/// is reading from the others.
pub struct OncePerRun {
    queue: String,
    /// The lock is held for as long as the connection of this publisher is open.
    publisher: Publisher,
}

impl OncePerRun {
    /// Prepares the connection. It does not connect yet.
    pub fn new(broker: &BrokerSettings) -> Result<Self, Failure> {
        let queue = queue_name(broker.run_name()?);
        let lock = Some(format!("{queue}.lock"));
        let connection = BrokerConnection::new(&broker.amqp_url, "review test".into(), None, lock)?;

        Ok(Self { queue, publisher: Publisher::on_default_exchange(connection) })
    }

    /// Returns the result that is stored under `key`. If there is none, computes and stores the result while the other
    /// workers wait for the lock.
    pub async fn get_or_compute<T: Serialize + DeserializeOwned>(
        &self,
        key: &Value,
        compute: impl Future<Output = Result<T, StageError>>,
    ) -> Result<T, StageError> {
        let result = self.lock_and_get_or_compute(key, compute).await;

        // Closing the connection releases the lock. If closing fails, the connection is broken, which releases it too.
        self.publisher.connection().close_unchecked().await;
        result
    }

    async fn lock_and_get_or_compute<T: Serialize + DeserializeOwned>(
        &self,
        key: &Value,
        compute: impl Future<Output = Result<T, StageError>>,
    ) -> Result<T, StageError> {
        let unavailable = |error: QueueError| StageError::Unavailable(error.to_string());
        if let Some(stored) = self.read(key).await.map_err(unavailable)? {
            return Ok(stored);
        }

        let entry = json!([key, compute.await?]).to_string();
        self.store(entry.as_bytes()).await.map_err(unavailable)?;

        // If the connection broke meanwhile, the lock was lost, and another worker may have stored its result first.
        // All workers must use the same result, so the first one is read back.
        let first_stored = self.read(key).await.map_err(unavailable)?;
        first_stored.ok_or_else(|| StageError::Unavailable("the broker has lost the result of the review test".into()))
    }

    async fn store(&self, entry: &[u8]) -> Result<(), QueueError> {
        let properties = BasicProperties::default().with_delivery_mode(wire::PERSISTENT);
        self.publisher.publish(self.queue.as_str().into(), IfUnroutable::Drop, entry, properties).await
    }

    /// Waits for the lock, and returns the first result that is stored under `key`.
    async fn read<T: DeserializeOwned>(&self, key: &Value) -> Result<Option<T>, QueueError> {
        let connection = self.wait_for_lock().await?;
        let channel = with_timeout(connection.create_channel()).await?;
        self.declare_queue(&channel).await?;

        for message in read_and_close(channel, self.queue.as_str().into(), MAX_RESULTS).await? {
            if let Ok((stored_key, result)) = serde_json::from_slice::<(Value, T)>(&message.data)
                && stored_key == *key
            {
                return Ok(Some(result));
            }
        }
        Ok(None)
    }

    async fn wait_for_lock(&self) -> Result<Arc<Connection>, QueueError> {
        loop {
            match self.publisher.connection().get().await {
                Err(QueueError::Taken(_)) => tokio::time::sleep(timers::RETRY_PAUSE.get()).await,
                result => return result,
            }
        }
    }

    async fn declare_queue(&self, channel: &Channel) -> Result<(), QueueError> {
        let mut arguments = FieldTable::default();
        arguments.insert("x-queue-type".into(), AMQPValue::LongString("quorum".into()));
        // Each read counts as a delivery, so the number of deliveries must not be limited.
        arguments.insert("x-delivery-limit".into(), AMQPValue::LongInt(i32::MAX));

        let durable = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
        with_timeout(channel.queue_declare(self.queue.as_str().into(), durable, arguments)).await?;
        Ok(())
    }
}

/// Deletes the results of the run with this name, for all its parts.
pub async fn forget_review_test(queue: &RabbitQueue, run: &str) -> Result<(), QueueError> {
    let channel = queue.open_channel().await?;
    with_timeout(channel.queue_delete(queue_name(run).into(), QueueDeleteOptions::default())).await?;
    with_timeout(channel.close(200, "done".into())).await
}
