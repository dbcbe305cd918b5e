//! The queues of all parts of a run, for a worker that serves them together.

use std::{
    borrow::Cow,
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

use futures_util::future::{join_all, select_all};
use records::message::{Message, RunId};
use runtime::{error::Failure, telemetry::Collectors};
use tokio_util::sync::CancellationToken;

use super::{BrokerSettings, RabbitQueue, consumer::RabbitConsumer, metrics::BrokerMetrics, topology::Topology};
use crate::{Consumer, Delivery, Queue, QueueError, QueueName};

/// Takes messages from every part, and publishes a result where its message came from. Clones share the connections.
#[derive(Clone)]
pub struct AllParts {
    /// At least one.
    queues: Arc<[RabbitQueue]>,
    /// The part from which the messages with an id come. Each part has an id of its own, and so has each caller.
    origins: Arc<Mutex<HashMap<RunId, usize>>>,
    /// The settings of this worker.
    stamp: Option<Arc<str>>,
}

impl AllParts {
    /// Connects to the parts that the settings name. See [`RabbitQueue::connect`].
    pub async fn connect(settings: &BrokerSettings, role: &str) -> Result<Self, Failure> {
        let (mut queues, metrics) = (Vec::new(), BrokerMetrics::unregistered()?);
        for part in settings.each_part() {
            let topology = Topology::new(&part.part_name()?);
            queues.push(RabbitQueue::connect_with(&part, role, topology, None, metrics.clone()).await?);
        }
        Ok(Self { queues: queues.into(), origins: Arc::default(), stamp: None })
    }

    /// The queues of each part.
    pub fn parts(&self) -> &[RabbitQueue] {
        &self.queues
    }

    /// The metrics of all parts together. The caller has to register them.
    pub fn collectors(&self) -> Collectors {
        self.queues[0].metrics().collectors()
    }

    /// The same queues, on which the results for items name these settings.
    pub fn with_stamp(&self, stamp: &str) -> Self {
        Self { stamp: Some(stamp.into()), ..self.clone() }
    }

    fn stamped<'a>(&self, to: QueueName, message: &'a Message) -> Cow<'a, Message> {
        let is_passed_on = to.is_of_role() || to == QueueName::Functions;
        let is_result = !is_passed_on && message.attempt == 0 && message.address.reply_to.is_none();
        let mut message = Cow::Borrowed(message);
        if let Some(stamp) =
            self.stamp.as_deref().filter(|stamp| is_result && !message.address.workers.iter().any(|it| it == stamp))
        {
            message.to_mut().address.workers.push(stamp.to_owned());
        }
        message
    }

    fn origin(&self, message: &Message) -> &RabbitQueue {
        let origins = self.origins.lock().unwrap_or_else(PoisonError::into_inner);
        &self.queues[origins.get(&message.address.run_id).copied().unwrap_or(0)]
    }
}

impl Queue for AllParts {
    type Consumer = PartsConsumer;

    async fn publish(&self, to: QueueName, message: &Message) -> Result<(), QueueError> {
        self.origin(message).publish(to, &self.stamped(to, message)).await
    }

    async fn publish_with_retry(
        &self,
        to: QueueName,
        message: &Message,
        stop: &CancellationToken,
    ) -> Result<(), QueueError> {
        self.origin(message).publish_with_retry(to, &self.stamped(to, message), stop).await
    }

    fn consume(&self, from: QueueName, prefetch: u16) -> PartsConsumer {
        let share = prefetch.div_ceil(self.queues.len() as u16);
        let consumers = self.queues.iter().map(|queue| queue.consume(from, share)).enumerate().collect();
        PartsConsumer { consumers, parts: self.clone() }
    }
}

/// Receives from the same queue of each part, in turn.
pub struct PartsConsumer {
    consumers: Vec<(usize, RabbitConsumer)>,
    parts: AllParts,
}

impl Consumer for PartsConsumer {
    async fn next(&mut self) -> Option<Delivery> {
        let (delivery, position, _) = select_all(self.consumers.iter_mut().map(|(_, it)| Box::pin(it.next()))).await;
        let (delivery, part) = (delivery?, self.consumers[position].0);
        if self.consumers.len() > 1 {
            let mut origins = self.parts.origins.lock().unwrap_or_else(PoisonError::into_inner);
            origins.insert(delivery.message.address.run_id.clone(), part);
            self.consumers.rotate_left(position + 1);
        }
        Some(delivery)
    }

    async fn retire(self) {
        join_all(self.consumers.into_iter().map(|(_, consumer)| consumer.retire())).await;
    }
}
