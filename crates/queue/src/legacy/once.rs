//! Lets one of the workers with the same `--run` take the review test. The others read its result.

use lapin::{
    BasicProperties,
    options::{QueueDeclareOptions, QueueDeleteOptions},
    types::{AMQPValue, FieldTable},
};
use runtime::{attempt::StageError, error::Failure};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::{
    QueueError, RETRY_PAUSE,
    rabbitmq::{
        BrokerSettings, RabbitQueue,
        connection::{BrokerConnection, with_timeout},
        inspect::read_and_close,
        publisher::Publisher,
        wire,
    },
};

/// A run has one result for each reviewer that it has tried.
const MAX_RESULTS: usize = 1_000;

fn queue_name(run: &str) -> String {
    format!("{run}.review-test")
}

/// The results of a run. Only the holder of a lock reads them, so no reader hides them from another.
pub struct OncePerRun {
    queue: String,
    publisher: Publisher,
}

impl OncePerRun {
    /// Does not connect yet.
    pub fn new(broker: &BrokerSettings) -> Result<Self, Failure> {
        let queue = queue_name(broker.run_name()?);
        let lock = Some(format!("{queue}.lock"));
        let connection = BrokerConnection::new(&broker.amqp_url, "review test".into(), None, lock)?;
        Ok(Self { queue, publisher: Publisher::new(connection, "".into()) })
    }

    /// Returns the result that is stored under `key`. If there is none, computes and stores it while the others wait.
    pub async fn get_or_compute<T: Serialize + DeserializeOwned>(
        &self,
        key: &Value,
        compute: impl Future<Output = Result<T, StageError>>,
    ) -> Result<T, StageError> {
        let unavailable = |error: QueueError| StageError::Unavailable(error.to_string());
        let result = async {
            if let Some(stored) = self.read(key).await.map_err(unavailable)? {
                return Ok(stored);
            }
            let body = json!([key, compute.await?]).to_string();
            let properties = BasicProperties::default().with_delivery_mode(wire::PERSISTENT);
            let publishing = self.publisher.publish(self.queue.as_str().into(), false, body.as_bytes(), properties);
            publishing.await.map_err(unavailable)?;
            // If the connection broke meanwhile, another worker may have stored its result first.
            let first = self.read(key).await.map_err(unavailable)?;
            first.ok_or_else(|| StageError::Unavailable("the broker has lost the result of the review test".into()))
        };
        let result = result.await;
        let _ = self.publisher.connection().close().await; // a broken connection releases the lock too
        result
    }

    async fn read<T: DeserializeOwned>(&self, key: &Value) -> Result<Option<T>, QueueError> {
        let connection = loop {
            match self.publisher.connection().get().await {
                Err(QueueError::Taken(_)) => tokio::time::sleep(RETRY_PAUSE).await,
                connection => break connection?,
            }
        };
        let channel = with_timeout(connection.create_channel()).await?;
        let mut arguments = FieldTable::default();
        arguments.insert("x-queue-type".into(), AMQPValue::LongString("quorum".into()));
        arguments.insert("x-delivery-limit".into(), AMQPValue::LongInt(i32::MAX));
        let durable = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
        with_timeout(channel.queue_declare(self.queue.as_str().into(), durable, arguments)).await?;
        let messages = read_and_close(channel, self.queue.as_str().into(), MAX_RESULTS).await?;
        let mut results = messages.iter().flat_map(|message| serde_json::from_slice::<(Value, T)>(&message.data));
        Ok(results.find(|(stored, _)| stored == key).map(|(_, result)| result))
    }
}

/// Deletes the results of the run with this name, for all its parts.
pub async fn forget_review_test(queue: &RabbitQueue, run: &str) -> Result<(), QueueError> {
    let channel = queue.open_channel().await?;
    with_timeout(channel.queue_delete(queue_name(run).into(), QueueDeleteOptions::default())).await?;
    with_timeout(channel.close(200, "done".into())).await
}
