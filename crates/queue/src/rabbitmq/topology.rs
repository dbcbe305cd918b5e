//! The exchanges and the queues of a run. Every process declares them when it connects, always with the same arguments.
//!
//! `.dead` holds the messages that no process can use: unreadable ones, those of another version or run, and those that
//! the broker has delivered 1,000 times.
//!
//! worker-exec runs code from the internet, so it has a user and an exchange of its own. It can read only inputs and
//! plans, and cannot publish functions or control messages. The broker does let it purge the queues that it reads.

use lapin::{
    Channel, Connection, ExchangeKind,
    options::{
        ExchangeDeclareOptions, ExchangeDeleteOptions, QueueBindOptions, QueueDeclareOptions, QueueDeleteOptions,
    },
    types::{AMQPValue, FieldTable, ShortString},
};
use runtime::timers::{self, Timer};

use super::error::{ACCESS_REFUSED, NOT_FOUND, reply_code};
use crate::QueueName;

/// How many times the broker delivers a message before it becomes a dead letter. The limit is high, because workers
/// count attempts themselves. The broker's count also includes lost connections.
const DELIVERY_LIMIT: i32 = 1_000;

/// The delivery limit of queues whose messages are only looked at, and never acknowledged. Every look counts as a
/// delivery.
const NO_DELIVERY_LIMIT: i32 = i32::MAX;

/// The broker refuses further messages when a queue is this long. A coordinator keeps queues much shorter.
const MAX_LENGTH: i32 = 5_000_000;

/// How long the consumers of a lost node keep their messages, and the ownership of a run. RabbitMQ 4.3 would wait for a
/// minute by default. Older versions of RabbitMQ ignore this setting.
const LOST_NODE_TIMEOUT_MS: i32 = 1_000;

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

/// The names of a run's exchanges and queues.
#[derive(Clone, Debug)]
pub struct Topology {
    /// The name of the run or of its part. All names begin with it.
    run: String,
    /// Whether to fail if the run does not exist, instead of declaring its queues. Commands that only look at a run set
    /// this, so that they never create one.
    pub must_exist: bool,
    /// Whether the queues are neither declared nor checked. Workers set this, because many of them connect at once.
    pub is_unchecked: bool,
    /// Whether to go on if the broker refuses to say whether the run exists. Only worker-exec has so few rights.
    pub may_be_unseen: bool,
}

impl Topology {
    /// Creates the topology of the run or part with this name.
    pub fn new(run: &str) -> Self {
        Self { run: run.to_owned(), must_exist: false, is_unchecked: false, may_be_unseen: false }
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

    /// Declares the exchanges and all queues. If `must_exist` is set, or if the process lacks the permission to create
    /// them, this only checks that they exist.
    pub async fn declare(&self, connection: &Connection) -> lapin::Result<()> {
        if self.is_unchecked {
            return Ok(());
        }

        let declared =
            if self.must_exist { self.check_all(connection).await } else { self.create_all(connection).await };
        if !is_access_refused(&declared) {
            return declared;
        }

        // worker-exec may not declare queues (deploy/rabbitmq/definitions.template.json). It waits until they exist.
        let checked = self.check_all(connection).await;
        if is_access_refused(&checked) && self.may_be_unseen {
            // From RabbitMQ 4.2.6 on, worker-exec is not even permitted to check that the queues exist. It goes on
            // without the check, and its consuming and publishing fail until the queues exist.
            return Ok(());
        }
        checked
    }

    /// Creates the exchanges, queues and bindings that do not exist yet.
    async fn create_all(&self, connection: &Connection) -> lapin::Result<()> {
        let channel = connection.create_channel().await?;
        let durable = ExchangeDeclareOptions { durable: true, ..ExchangeDeclareOptions::default() };
        self.declare_exchanges(&channel, durable).await?;

        for name in QueueName::ALL {
            self.create_queue(&channel, name).await?;
        }

        channel.close(200, "declared".into()).await
    }

    /// Checks that the exchanges and queues exist. In AMQP, such a check is a passive declaration.
    async fn check_all(&self, connection: &Connection) -> lapin::Result<()> {
        let channel = connection.create_channel().await?;
        let passive_exchange =
            ExchangeDeclareOptions { durable: true, passive: true, ..ExchangeDeclareOptions::default() };
        self.declare_exchanges(&channel, passive_exchange).await?;

        let passive_queue = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
        for name in QueueName::ALL {
            channel.queue_declare(self.queue(name), passive_queue, FieldTable::default()).await?;
        }

        channel.close(200, "declared".into()).await
    }

    async fn declare_exchanges(&self, channel: &Channel, options: ExchangeDeclareOptions) -> lapin::Result<()> {
        for name in [self.exchange(), self.worker_exec_exchange()] {
            channel.exchange_declare(name, ExchangeKind::Direct, options, FieldTable::default()).await?;
        }
        Ok(())
    }

    /// Declares and binds a queue.
    async fn create_queue(&self, channel: &Channel, name: QueueName) -> lapin::Result<()> {
        let queue = self.queue(name);
        let durable = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
        channel.queue_declare(queue.clone(), durable, self.arguments(name)).await?;

        bind(channel, &queue, self.exchange()).await?;
        if WORKER_EXEC_QUEUES.contains(&name) {
            bind(channel, &queue, self.worker_exec_exchange()).await?;
        }
        Ok(())
    }

    /// Whether the run's exchange exists.
    pub async fn has_exchange(&self, connection: &Connection) -> lapin::Result<bool> {
        let channel = connection.create_channel().await?;
        let passive = ExchangeDeclareOptions { passive: true, ..ExchangeDeclareOptions::default() };

        match channel.exchange_declare(self.exchange(), ExchangeKind::Direct, passive, FieldTable::default()).await {
            Ok(()) => Ok(true),
            Err(error) if reply_code(&error) == Some(NOT_FOUND) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Deletes the exchanges and all queues with their messages.
    pub async fn delete(&self, channel: &Channel) -> lapin::Result<()> {
        for name in QueueName::ALL {
            channel.queue_delete(self.queue(name), QueueDeleteOptions::default()).await?;
        }

        channel.exchange_delete(self.worker_exec_exchange(), ExchangeDeleteOptions::default()).await?;
        channel.exchange_delete(self.exchange(), ExchangeDeleteOptions::default()).await
    }

    /// Returns the arguments of a queue. They cannot change once the queue exists.
    fn arguments(&self, name: QueueName) -> FieldTable {
        let mut arguments = FieldTable::default();
        // A classic queue would not be available while its node is down.
        set_text(&mut arguments, "x-queue-type", "quorum");
        set_number(&mut arguments, "x-consumer-disconnected-timeout", LOST_NODE_TIMEOUT_MS);

        let is_only_looked_at = matches!(name, QueueName::Dead | QueueName::Progress | QueueName::Processes);
        set_number(
            &mut arguments,
            "x-delivery-limit",
            if is_only_looked_at { NO_DELIVERY_LIMIT } else { DELIVERY_LIMIT },
        );

        match name {
            QueueName::Progress => {
                // Only the latest message is kept.
                set_number(&mut arguments, "x-max-length", 1);
                set_text(&mut arguments, "x-overflow", "drop-head");
            }
            QueueName::Owner => {
                arguments.insert("x-single-active-consumer".into(), AMQPValue::Boolean(true));
                set_time_to_live(&mut arguments, timers::SIGN_OF_LIFE_TTL);
            }
            QueueName::Processes => set_time_to_live(&mut arguments, timers::SIGN_OF_LIFE_TTL),
            _ => {
                set_length_limit(&mut arguments, name);
                self.set_dead_lettering(&mut arguments, name);
            }
        }
        arguments
    }

    /// Says where the broker moves a message that has expired, or that it has delivered too often.
    ///
    /// The retry queue uses this for its delay: its messages expire soon, and so return to the original queue.
    fn set_dead_lettering(&self, arguments: &mut FieldTable, name: QueueName) {
        let destination = match name {
            // Dead letters have no further queue to go to.
            QueueName::Dead => return,
            QueueName::InputsRetry => QueueName::Inputs,
            _ => QueueName::Dead,
        };
        set_text(arguments, "x-dead-letter-exchange", &self.run);
        set_text(arguments, "x-dead-letter-routing-key", self.queue(destination).as_str());
        set_text(arguments, "x-dead-letter-strategy", "at-least-once");

        if name == QueueName::InputsRetry {
            // All messages have the same delay, because none can leave the queue before those in front of it.
            set_time_to_live(arguments, timers::RETRY_DELAY);
        }
    }
}

fn set_length_limit(arguments: &mut FieldTable, name: QueueName) {
    // A full queue refuses new messages instead of dropping old ones. At-least-once dead-lettering needs this, too.
    set_text(arguments, "x-overflow", "reject-publish");

    // If a queue that leads back to an earlier stage could be full, the stages might block each other.
    let leads_back = name == QueueName::Repairs || name.is_of_role();
    if !leads_back {
        set_number(arguments, "x-max-length", MAX_LENGTH);
    }
}

fn set_time_to_live(arguments: &mut FieldTable, timer: Timer) {
    set_number(arguments, "x-message-ttl", timer.get().as_millis() as i32);
}

fn set_text(arguments: &mut FieldTable, key: &str, value: &str) {
    arguments.insert(key.into(), AMQPValue::LongString(value.into()));
}

fn set_number(arguments: &mut FieldTable, key: &str, value: i32) {
    arguments.insert(key.into(), AMQPValue::LongInt(value));
}

/// Binds a queue to an exchange, with the queue's name as the routing key.
async fn bind(channel: &Channel, queue: &ShortString, exchange: ShortString) -> lapin::Result<()> {
    channel.queue_bind(queue.clone(), exchange, queue.clone(), QueueBindOptions::default(), FieldTable::default()).await
}

fn is_access_refused(result: &lapin::Result<()>) -> bool {
    result.as_ref().is_err_and(|error| reply_code(error) == Some(ACCESS_REFUSED))
}
