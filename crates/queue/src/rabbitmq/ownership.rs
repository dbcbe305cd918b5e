//! Ensures that a run has only one coordinator at a time. That process is the *owner* of the run.
//!
//! The queue `.owner` gives all its messages to a single consumer, and that consumer owns the run. But AMQP 0-9-1 does
//! not tell a consumer whether it is the chosen one. So each *candidate* consumes from the queue and publishes pings to
//! it. The candidate that receives its own pings is the owner.
//!
//! An exclusive queue would be a simpler lock. But it lives on one node, and nobody can take it while that node is
//! down. The queue `.owner` is replicated.

use std::time::{Duration, Instant};

use futures_util::StreamExt as _;
use lapin::{
    BasicProperties, Channel, Consumer,
    options::{BasicAckOptions, BasicConsumeOptions, BasicQosOptions},
    types::FieldTable,
};
use runtime::timers;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::watch,
    time::{sleep, timeout, timeout_at},
};
use tokio_util::task::AbortOnDropHandle;

use super::{
    RabbitQueue,
    connection::{abandon, with_timeout},
    publisher::IfUnroutable,
};
use crate::{QueueError, QueueName, unique_id};

/// How many pings the broker sends before it waits for acknowledgements.
const PING_PREFETCH: u16 = 100;

#[derive(Serialize, Deserialize)]
struct Ping {
    /// Identifies the candidate that has sent the ping.
    token: String,
    /// When the ping was sent, as the time since that candidate started.
    sent: Duration,
}

/// Makes this process a candidate for a run's ownership. The candidacy ends when this is dropped and the connection is
/// closed.
pub struct Ownership {
    token: String,
    /// The end of the lease of the latest ping that has come back.
    held_until: watch::Receiver<Instant>,
    /// The end of the lease of the latest ping that the broker has confirmed, whoever has received it.
    confirmed_until: watch::Receiver<Instant>,
    task: AbortOnDropHandle<!>,
}

impl Ownership {
    /// Begins to ask for the ownership, and keeps it from then on.
    pub fn seek(queue: RabbitQueue) -> Self {
        let token = unique_id();
        let started = Instant::now();
        let (held_sender, held_until) = watch::channel(started);
        let (confirmed_sender, confirmed_until) = watch::channel(started);

        let candidate = OwnerCandidate {
            queue,
            token: token.clone(),
            started,
            held_until: held_sender,
            confirmed_until: confirmed_sender,
        };
        let task = AbortOnDropHandle::new(tokio::spawn(candidate.keep_seeking()));

        Self { token, held_until, confirmed_until, task }
    }

    /// Stops asking for the ownership, which then ends with the connection. Call this before the run's queues are
    /// deleted, because a candidate would declare them again.
    pub fn stop_seeking(&self) {
        self.task.abort();
    }

    /// The random id of this candidate.
    pub fn token(&self) -> &str {
        &self.token
    }

    /// Whether this process is known to own the run now. It cannot know that while the broker is down or blocked.
    pub fn is_held(&self) -> bool {
        Instant::now() < *self.held_until.borrow()
    }

    /// Whether another process owns the run. That is the case if the broker confirms our pings, but they do not come
    /// back. The number of consumers would not show a rival, because RabbitMQ 4 does not count those that wait.
    pub fn has_rival(&self) -> bool {
        !self.is_held() && Instant::now() < *self.confirmed_until.borrow()
    }

    /// Waits until this process owns the run. After [`Self::stop_seeking`], that may be for ever.
    pub async fn held(&self) {
        let has_stopped_seeking = self.held_until.clone().wait_for(|until| Instant::now() < *until).await.is_err();
        if has_stopped_seeking {
            std::future::pending().await
        }
    }
}

/// The background work of an [`Ownership`]: it sends and receives pings, and updates the two leases.
#[derive(Clone)]
struct OwnerCandidate {
    queue: RabbitQueue,
    token: String,
    started: Instant,
    held_until: watch::Sender<Instant>,
    confirmed_until: watch::Sender<Instant>,
}

impl OwnerCandidate {
    async fn keep_seeking(self) -> ! {
        let mut is_resubscribing = false;
        loop {
            if let Err(error) = self.subscribe_once(is_resubscribing).await {
                tracing::debug!(%error, "cannot ask for the ownership of the run; trying again");
                sleep(timers::RETRY_PAUSE.get()).await;
            }
            is_resubscribing = true;
        }
    }

    /// Opens a new channel, and competes for the ownership on that channel. Ends once none of our pings has come back
    /// for the length of `timers::OWNER_LEASE`.
    async fn subscribe_once(&self, is_resubscribing: bool) -> Result<(), QueueError> {
        // The owner reads outcomes on the same connection, so it loses the ownership and the outcomes together.
        let connection = self.queue.shared.consume_connection.get().await?;
        let channel = with_timeout(connection.create_channel()).await?;

        let result = self.exchange_pings(&channel, is_resubscribing).await;

        let has_ended_cleanly = result.is_ok() && with_timeout(channel.close(200, "idle".into())).await.is_ok();
        if !has_ended_cleanly {
            // The queue may have been deleted. So the connection is given up, and the next one declares it again.
            abandon(&connection).await;
        }
        result
    }

    /// Sends pings, and extends the ownership with each one that comes back.
    async fn exchange_pings(&self, channel: &Channel, is_resubscribing: bool) -> Result<(), QueueError> {
        let mut pings = self.consume_pings(channel).await?;
        let _pinging = AbortOnDropHandle::new(tokio::spawn(self.clone().keep_pinging()));

        // Since the last subscription, the broker may have lost its data, and with it the list of runs.
        let mut must_list_run_again = is_resubscribing;
        let mut deadline = Instant::now() + timers::OWNER_LEASE.get();

        while let Ok(next) = timeout_at(deadline.into(), pings.next()).await {
            let Some(Ok(delivery)) = next else {
                return Err(QueueError::Unavailable("the broker has ended the consumer".into()));
            };
            with_timeout(delivery.acker.ack(BasicAckOptions::default())).await?;
            let Some(ping) = self.read_own_ping(&delivery.data) else { continue };

            let lease_end = self.started + ping.sent + timers::OWNER_LEASE.get();
            self.held_until.send_modify(|until| *until = lease_end.max(*until));
            deadline = Instant::now() + timers::OWNER_LEASE.get();

            if must_list_run_again {
                must_list_run_again = false;
                self.queue.add_to_list().await;
            }
        }
        Ok(())
    }

    async fn consume_pings(&self, channel: &Channel) -> Result<Consumer, QueueError> {
        with_timeout(channel.basic_qos(PING_PREFETCH, BasicQosOptions::default())).await?;

        let name = self.queue.topology().queue(QueueName::Owner);
        with_timeout(channel.basic_consume(name, "".into(), BasicConsumeOptions::default(), FieldTable::default()))
            .await
    }

    /// Returns `None` if the message is not a ping of this candidate.
    fn read_own_ping(&self, body: &[u8]) -> Option<Ping> {
        let ping: Ping = serde_json::from_slice(body).ok()?;
        if ping.token == self.token { Some(ping) } else { None }
    }

    async fn keep_pinging(self) -> ! {
        loop {
            let sent_at = Instant::now();
            // `confirmed_until` is updated only after the pause. By then our own ping has come back if we own the run,
            // so the owner does not seem to have a rival.
            let (is_confirmed, ()) = tokio::join!(self.publish_ping(), sleep(timers::OWNER_PING_INTERVAL.get()));
            if is_confirmed {
                self.confirmed_until.send_replace(sent_at + timers::OWNER_LEASE.get());
            }
        }
    }

    /// Returns whether the broker has confirmed the ping within a lease.
    async fn publish_ping(&self) -> bool {
        let body = serde_json::json!(Ping { token: self.token.clone(), sent: self.started.elapsed() }).to_string();

        // Publishing has a task of its own, so that it is never cancelled. If it were, its confirmation would be
        // mistaken for that of the next message on the channel.
        let queue = self.queue.clone();
        let publishing = tokio::spawn(async move {
            let to = queue.topology().queue(QueueName::Owner);
            queue.publisher().publish(to, IfUnroutable::Drop, body.as_bytes(), BasicProperties::default()).await
        });

        let Ok(task_result) = timeout(timers::OWNER_LEASE.get(), publishing).await else { return false };
        task_result.is_ok_and(|published| published.is_ok())
    }
}
