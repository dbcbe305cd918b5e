//! Makes one coordinator at a time the owner of a run.
//!
//! The queue `.owner` is replicated, and gives its messages to a single active consumer. AMQP 0-9-1 does not tell a
//! consumer whether it is that one. So each candidate publishes pings, and the owner is who receives its own. An exclusive
//! queue would not do: it lives on one node, and cannot be had again while that node is down.

use std::{
    convert::Infallible,
    time::{Duration, Instant},
};

use futures_util::StreamExt as _;
use lapin::{
    BasicProperties, Channel,
    options::{BasicAckOptions, BasicConsumeOptions, BasicQosOptions},
    types::FieldTable,
};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::watch,
    time::{sleep, timeout_at},
};
use tokio_util::task::AbortOnDropHandle;

use super::{
    RabbitQueue,
    connection::{abandon, with_timeout},
};
use crate::{QueueError, QueueName, RETRY_PAUSE, unique_id};

const PING_INTERVAL: Duration = Duration::from_secs(2);
/// A ping shows ownership for so long after it was sent. Then the candidate subscribes again, because the broker may have
/// forgotten it.
const LEASE: Duration = Duration::from_secs(10);

#[derive(Serialize, Deserialize)]
struct Ping {
    token: String,
    /// The time since the candidate began.
    sent: Duration,
}

/// A candidate for a run's ownership, until it is dropped and its connection is closed.
pub struct Ownership {
    token: String,
    held_until: watch::Receiver<Instant>,
    confirmed_until: watch::Receiver<Instant>,
    task: AbortOnDropHandle<Infallible>,
}

struct Candidate {
    queue: RabbitQueue,
    token: String,
    begun: Instant,
    held_until: watch::Sender<Instant>,
    /// Until when the last ping that the broker has confirmed counts.
    confirmed_until: watch::Sender<Instant>,
}

impl Ownership {
    /// Begins to ask for the ownership, and keeps it from then on.
    pub fn seek(queue: RabbitQueue) -> Self {
        let (token, begun) = (unique_id(), Instant::now());
        let [held_until, confirmed_until] = [begun; 2].map(watch::Sender::new);
        let candidate = Candidate { queue, token: token.clone(), begun, held_until, confirmed_until };
        Self {
            token,
            held_until: candidate.held_until.subscribe(),
            confirmed_until: candidate.confirmed_until.subscribe(),
            task: AbortOnDropHandle::new(tokio::spawn(candidate.keep_seeking())),
        }
    }

    /// Lets the ownership end with the connection. Otherwise a candidate would declare deleted queues again.
    pub fn stop_seeking(&self) {
        self.task.abort();
    }

    /// Tells this candidate from all others.
    pub fn token(&self) -> &str {
        &self.token
    }

    /// Whether this process owns the run now. That is not known while the broker is down or blocked.
    pub fn is_held(&self) -> bool {
        Instant::now() < *self.held_until.borrow()
    }

    /// Whether the broker takes the pings, and gives them to another process. RabbitMQ 4 does not count waiting consumers.
    pub fn has_rival(&self) -> bool {
        !self.is_held() && Instant::now() < *self.confirmed_until.borrow()
    }

    /// Waits until this process owns the run.
    pub async fn held(&self) {
        if self.held_until.clone().wait_for(|until| Instant::now() < *until).await.is_err() {
            std::future::pending().await
        }
    }
}

impl Candidate {
    async fn keep_seeking(self) -> Infallible {
        let mut is_first = true;
        loop {
            if let Err(error) = self.seek(!std::mem::take(&mut is_first)).await {
                tracing::debug!(%error, "cannot ask for the ownership of the run; trying again");
                sleep(RETRY_PAUSE).await;
            }
        }
    }

    /// Returns when no own ping has come for too long.
    async fn seek(&self, may_be_unlisted: bool) -> Result<(), QueueError> {
        // The owner reads outcomes on the same connection, so it loses both together.
        let connection = self.queue.inner.consume.get().await?;
        let channel = with_timeout(connection.create_channel()).await?;
        let listened = self.listen(&channel, may_be_unlisted).await;
        if listened.is_err() || with_timeout(channel.close(200, "idle".into())).await.is_err() {
            abandon(&connection).await; // the next one declares a deleted queue again
        }
        listened
    }

    async fn listen(&self, channel: &Channel, mut may_be_unlisted: bool) -> Result<(), QueueError> {
        with_timeout(channel.basic_qos(100, BasicQosOptions::default())).await?;
        let name = self.queue.topology().queue(QueueName::Owner);
        let consuming = channel.basic_consume(name, "".into(), BasicConsumeOptions::default(), FieldTable::default());
        let mut pings = with_timeout(consuming).await?;
        let pinging = keep_pinging(self.queue.clone(), self.token.clone(), self.begun, self.confirmed_until.clone());
        let _pinging = AbortOnDropHandle::new(tokio::spawn(pinging));
        let mut deadline = Instant::now() + LEASE;
        while let Ok(delivery) = timeout_at(deadline.into(), pings.next()).await {
            let Some(Ok(delivery)) = delivery else {
                return Err(QueueError::Unavailable("the broker has ended the consumer".into()));
            };
            with_timeout(delivery.acker.ack(BasicAckOptions::default())).await?;
            if let Some(ping) = serde_json::from_slice::<Ping>(&delivery.data).ok().filter(|it| it.token == self.token)
            {
                self.held_until.send_modify(|until| *until = (self.begun + ping.sent + LEASE).max(*until));
                deadline = Instant::now() + LEASE;
                // The broker may have lost its data meanwhile.
                if std::mem::take(&mut may_be_unlisted) {
                    self.queue.add_to_list().await;
                }
            }
        }
        Ok(())
    }
}

async fn keep_pinging(
    queue: RabbitQueue,
    token: String,
    begun: Instant,
    confirmed_until: watch::Sender<Instant>,
) -> Infallible {
    loop {
        let sent = Instant::now();
        let ping = serde_json::json!(Ping { token: token.clone(), sent: begun.elapsed() }).to_string();
        let queue = queue.clone();
        // A publish that is cancelled would leave its confirmation to the next one.
        let publishing = tokio::spawn(async move {
            let to = queue.topology().queue(QueueName::Owner);
            queue.publisher().publish(to, false, ping.as_bytes(), BasicProperties::default()).await
        });
        // A ping that comes back does so within the pause.
        let (published, ()) = tokio::join!(tokio::time::timeout(LEASE, publishing), sleep(PING_INTERVAL));
        if matches!(published, Ok(Ok(Ok(())))) {
            confirmed_until.send_replace(sent + LEASE);
        }
    }
}
