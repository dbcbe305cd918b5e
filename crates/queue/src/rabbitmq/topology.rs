//! The exchanges and the queues of a run. Every process declares them when it connects, always with the same arguments.
//!
//! `.dead` holds the messages that no process can use: unreadable ones, those of another version or run, and those that
//! the broker has delivered 1,000 times.
//!
//! worker-exec runs code from the internet, so it has a user and an exchange of its own. It can read only inputs and
//! settings, and cannot publish functions or control messages. Like every reader, it can purge its queues.

use lapin::{
    Channel, Connection, ExchangeKind,
    options::{
        ExchangeDeclareOptions, ExchangeDeleteOptions, QueueBindOptions, QueueDeclareOptions, QueueDeleteOptions,
    },
    types::{AMQPValue, FieldTable, ShortString},
};

use super::error::reply_code;
use crate::QueueName;

/// How long a record waits for another attempt. It is the same for all messages, because a message cannot leave the
/// queue before those in front of it.
const RETRY_AFTER_MS: i32 = 5_000;

/// How many times the broker delivers a message before it becomes a dead letter. The limit is high, because workers
/// count attempts themselves. The broker's count also includes lost connections.
const DELIVERY_LIMIT: i32 = 1_000;

/// The same for queues that are inspected without acknowledging their messages. Every look counts as a delivery.
const NO_LIMIT: i32 = i32::MAX;

/// How long the status of a process is kept. A process publishes it every five seconds.
const PROCESS_STATUS_TTL_MS: i32 = 15_000;

/// The broker refuses further messages when a queue is this long. `submit` keeps queues much shorter.
const MAX_LENGTH: i32 = 5_000_000;

/// How long the consumers of a lost node keep their messages, and the ownership of a run. RabbitMQ 4.3 would wait for a
/// minute. Older versions ignore the argument.
const LOST_NODE_TIMEOUT: (&str, i32) = ("x-consumer-disconnected-timeout", 1_000);

/// The queues to which worker-exec publishes.
const WORKER_EXEC_QUEUES: [QueueName; 8] = [
    QueueName::Outcomes,
    QueueName::Repairs,
    QueueName::Inputs,
    QueueName::InputsRetry,
    QueueName::InputsIsolated,
    QueueName::Dead,
    QueueName::Processes,
    QueueName::Reports,
];

/// The names of a run's exchanges, queues and locks.
#[derive(Clone, Debug)]
pub struct Topology {
    run: String,
    /// Whether to fail if the run does not exist, instead of declaring its queues. Commands that only look at a run set
    /// this, so that they never create one.
    pub must_exist: bool,
    /// Whether a coordinator has announced the run. Many workers connect at once then, and none checks the queues.
    pub is_announced: bool,
    /// Whether to go on if the broker does not say whether the run exists. Only worker-exec has so few rights.
    pub may_be_unseen: bool,
}

impl Topology {
    /// The topology of the run with this name.
    pub fn new(run: &str) -> Self {
        Self { run: run.to_owned(), must_exist: false, is_announced: false, may_be_unseen: false }
    }

    /// The exchange to which all processes except worker-exec publish. Each queue is bound to it with its own name as
    /// routing key.
    pub fn exchange(&self) -> ShortString {
        self.run.as_str().into()
    }

    /// The exchange to which worker-exec publishes. It leads only to the queues that worker-exec needs, and control
    /// messages from there are refused. The broker's user for worker-exec cannot use any other exchange, so code that
    /// breaks out of a sandbox cannot end a run.
    pub fn worker_exec_exchange(&self) -> ShortString {
        format!("{}.worker-exec", self.run).into()
    }

    /// The exchange to which the program `role` publishes.
    pub fn exchange_of(&self, role: &str) -> ShortString {
        if role == "worker-exec" { self.worker_exec_exchange() } else { self.exchange() }
    }

    /// The name of a queue: `{run}.functions`, …
    pub fn queue(&self, name: QueueName) -> ShortString {
        format!("{}.{name}", self.run).into()
    }

    /// The queue in which processes state their settings. All parts share it, so that a wrong `--parts` shows.
    pub fn settings_queue(&self) -> ShortString {
        let is_part =
            |(_, part): &(&str, &str)| part.split("-of-").map(str::parse::<u32>).filter(Result::is_ok).count() == 2;
        format!("{}.settings", self.run.rsplit_once(".part-").filter(is_part).map_or(&*self.run, |(run, _)| run)).into()
    }

    /// The name of a role's lock: `{run}.sink.lock` or `{run}.submit.lock`.
    pub fn lock(&self, role: &str) -> String {
        format!("{}.{role}.lock", self.run)
    }

    /// Declares the exchanges and all queues.
    pub async fn declare(&self, connection: &Connection) -> lapin::Result<()> {
        if self.is_announced {
            return Ok(());
        }
        match self.declare_all(connection, self.must_exist).await {
            // worker-exec may not declare queues (deploy/rabbitmq/definitions.template.json). It waits until they exist.
            Err(error) if reply_code(&error) == Some(403) => {}
            result => return result,
        }
        match self.declare_all(connection, true).await {
            // From RabbitMQ 4.2.6 on it may not look at them either. Consuming and publishing then fail until they exist.
            Err(error) if reply_code(&error) == Some(403) && self.may_be_unseen => Ok(()),
            result => result,
        }
    }

    /// If `passive` is set, only checks that everything exists.
    async fn declare_all(&self, connection: &Connection, passive: bool) -> lapin::Result<()> {
        let mut channel = connection.create_channel().await?; // the broker closes it if it refuses
        let exchange = ExchangeDeclareOptions { durable: true, passive, ..ExchangeDeclareOptions::default() };
        for name in [self.exchange(), self.worker_exec_exchange()] {
            channel.exchange_declare(name, ExchangeKind::Direct, exchange, FieldTable::default()).await?;
        }

        if passive {
            // A run of an older release lacks some queues, and also that of the settings.
            let options = QueueDeclareOptions { passive, ..QueueDeclareOptions::default() };
            for name in QueueName::ALL.into_iter().filter(|name| !name.may_be_missing()) {
                channel.queue_declare(self.queue(name), options, FieldTable::default()).await?;
            }
        } else {
            let own_queues = QueueName::ALL.map(|name| (self.queue(name), name));
            for (queue, kind) in own_queues.into_iter().chain([(self.settings_queue(), QueueName::Processes)]) {
                declare_queue(connection, &mut channel, &queue, self.arguments(kind)).await?;
                self.bind(&channel, &queue, kind).await?;
            }
        }
        channel.close(200, "declared".into()).await
    }

    async fn bind(&self, channel: &Channel, queue: &ShortString, kind: QueueName) -> lapin::Result<()> {
        let of_worker_exec = WORKER_EXEC_QUEUES.contains(&kind).then(|| self.worker_exec_exchange());
        for exchange in [self.exchange()].into_iter().chain(of_worker_exec) {
            let options = QueueBindOptions::default();
            channel.queue_bind(queue.clone(), exchange, queue.clone(), options, FieldTable::default()).await?;
        }
        Ok(())
    }

    /// Whether the run's exchange exists.
    pub async fn has_exchange(&self, connection: &Connection) -> lapin::Result<bool> {
        let channel = connection.create_channel().await?;
        let passive = ExchangeDeclareOptions { passive: true, ..ExchangeDeclareOptions::default() };
        match channel.exchange_declare(self.exchange(), ExchangeKind::Direct, passive, FieldTable::default()).await {
            Err(error) if reply_code(&error) == Some(404) => Ok(false),
            result => result.map(|()| true),
        }
    }

    /// Deletes the exchanges and all queues with their messages.
    pub async fn delete(&self, channel: &Channel) -> lapin::Result<()> {
        for name in QueueName::ALL {
            channel.queue_delete(self.queue(name), QueueDeleteOptions::default()).await?;
        }
        channel.queue_delete(self.settings_queue(), QueueDeleteOptions::default()).await?;
        channel.exchange_delete(self.worker_exec_exchange(), ExchangeDeleteOptions::default()).await?;
        channel.exchange_delete(self.exchange(), ExchangeDeleteOptions::default()).await
    }

    fn arguments(&self, name: QueueName) -> FieldTable {
        let text = |text: &str| AMQPValue::LongString(text.into());
        let mut arguments = FieldTable::default();
        let is_inspected =
            matches!(name, QueueName::Dead | QueueName::Run | QueueName::Progress | QueueName::Processes);
        let delivery_limit = if is_inspected { NO_LIMIT } else { DELIVERY_LIMIT };
        // A classic queue would not be available while its node is down.
        arguments.insert("x-queue-type".into(), text("quorum"));
        arguments.insert("x-delivery-limit".into(), AMQPValue::LongInt(delivery_limit));
        if name == QueueName::Progress {
            // Only the latest message is kept.
            arguments.insert("x-max-length".into(), AMQPValue::LongInt(1));
            arguments.insert("x-overflow".into(), text("drop-head"));
            return arguments;
        }
        if name == QueueName::Owner {
            arguments.insert("x-single-active-consumer".into(), AMQPValue::Boolean(true));
        }
        if matches!(name, QueueName::Processes | QueueName::Owner) {
            arguments.insert("x-message-ttl".into(), AMQPValue::LongInt(PROCESS_STATUS_TTL_MS));
            return arguments;
        }
        // A full queue refuses new messages instead of dropping old ones. At-least-once dead-lettering needs this, too.
        arguments.insert("x-overflow".into(), text("reject-publish"));
        if name != QueueName::Repairs && !name.is_of_role() {
            // Repairs go back to an earlier stage. If their queue could be full, the stages might block each other.
            arguments.insert("x-max-length".into(), AMQPValue::LongInt(MAX_LENGTH));
        }
        let back_to = match name {
            QueueName::FunctionsRetry => QueueName::Functions,
            QueueName::InputsRetry => QueueName::Inputs,
            QueueName::Dead => return arguments,
            _ => QueueName::Dead,
        };
        arguments.insert("x-dead-letter-exchange".into(), text(&self.run));
        arguments.insert("x-dead-letter-routing-key".into(), text(self.queue(back_to).as_str()));
        arguments.insert("x-dead-letter-strategy".into(), text("at-least-once"));
        if back_to != QueueName::Dead {
            arguments.insert("x-message-ttl".into(), AMQPValue::LongInt(RETRY_AFTER_MS));
        }
        arguments
    }
}

/// The arguments of a queue cannot change. So a queue of 0.9.0 or older stays without [`LOST_NODE_TIMEOUT`].
async fn declare_queue(
    connection: &Connection,
    channel: &mut Channel,
    queue: &ShortString,
    arguments: FieldTable,
) -> lapin::Result<()> {
    let options = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
    let mut with_timeout = arguments.clone();
    with_timeout.insert(LOST_NODE_TIMEOUT.0.into(), AMQPValue::LongInt(LOST_NODE_TIMEOUT.1));

    match channel.queue_declare(queue.clone(), options, with_timeout).await {
        Err(error) if reply_code(&error) == Some(406) => {
            *channel = connection.create_channel().await?;
            channel.queue_declare(queue.clone(), options, arguments).await.map(drop)
        }
        declared => declared.map(drop),
    }
}
