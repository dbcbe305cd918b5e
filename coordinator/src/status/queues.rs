//! The commands that work on the queues of a run. `case2code dead` lists the dead letters, which belong to no item of
//! the run. `case2code purge` deletes the queues.
//!
//! Each part of a run has its own queues.

use clap::Args;
use futures_util::future::try_join_all;
use queue::{
    QueueError, QueueName,
    rabbitmq::{self, BrokerSettings, RabbitQueue},
};
use runtime::{command::print, error::Failure};
use serde_json::json;

use super::connect;

#[derive(Debug, Args)]
pub(crate) struct DeadArgs {
    /// Print one JSON array instead of JSON Lines
    #[arg(long)]
    json: bool,
    /// Maximum number of messages to show, oldest first
    #[arg(long, value_name = "N", default_value_t = 100)]
    limit: usize,
    #[command(flatten)]
    broker: BrokerSettings,
}

impl DeadArgs {
    /// Prints the dead letters of a run as JSON Lines. They stay in the queue.
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let mut letters = Vec::new();
        for queue in connect(&self.broker, "dead").await? {
            let room = self.limit - letters.len();
            letters.extend(queue.dead(room).await.map_err(anyhow::Error::from)?);
        }

        // The letters may come from anybody, so control codes are replaced before they reach the terminal.
        if self.json {
            let is_control_code = |character: char| character.is_control() && character != '\n';
            return print(&format!("{:#}\n", json!(letters)).replace(is_control_code, "\u{fffd}"));
        }

        if letters.is_empty() {
            runtime::print_note!("there are no dead letters");
        }
        for letter in letters {
            print(&(json!(letter).to_string().replace(char::is_control, "\u{fffd}") + "\n"))?;
        }
        Ok(())
    }
}

#[derive(Debug, Args)]
pub(crate) struct PurgeArgs {
    /// Confirm that the messages in the queues may be lost
    #[arg(long)]
    yes: bool,
    /// Delete the run even if processes still work on it
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    broker: BrokerSettings,
}

impl PurgeArgs {
    /// Deletes the queues of a run and all messages in them.
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let broker = self.broker;
        let parts = try_join_all(broker.each_part().iter().map(PartQueues::connect)).await?;
        let run = if broker.part.is_some() { broker.part_name()? } else { broker.run_name()?.to_owned() };

        let QueueActivity { messages, users } = activity_of(&parts).await.map_err(anyhow::Error::from)?;
        if users > 0 && !self.force {
            let message = format!(
                "processes still work on run {run}; stop its coordinator and wait for the requests under way, or use --force"
            );
            return Err(Failure::Usage(message));
        }
        if !self.yes {
            let message = format!("run {run} has {messages} messages in its queues; use --yes to delete them");
            return Err(Failure::Usage(message));
        }

        try_join_all(parts.iter().map(|part| part.queue.delete())).await.map_err(anyhow::Error::from)?;
        print(&format!("deleted run {run} with {messages} messages\n"))
    }
}

/// The queues of one part.
struct PartQueues {
    queue: RabbitQueue,
    /// Whether some are missing, as after a deletion that was interrupted.
    is_half_deleted: bool,
}

impl PartQueues {
    async fn connect(part: &BrokerSettings) -> Result<Self, Failure> {
        let failure = match RabbitQueue::connect_to_existing(part, "purge").await {
            Ok(queue) => return Ok(Self { queue, is_half_deleted: false }),
            Err(failure) => failure,
        };

        if !rabbitmq::is_half_deleted(part).await? {
            return Err(failure);
        }
        Ok(Self { queue: RabbitQueue::connect_to_remains(part, "purge").await?, is_half_deleted: true })
    }
}

/// What deleting the queues would disturb.
#[derive(Default)]
struct QueueActivity {
    /// The messages with work that would be lost.
    messages: u32,
    /// The consumers of the queues.
    users: u32,
}

async fn activity_of(parts: &[PartQueues]) -> Result<QueueActivity, QueueError> {
    let mut activity = QueueActivity::default();
    for PartQueues { queue, is_half_deleted } in parts {
        for name in QueueName::ALL {
            let depth = match queue.depth(name).await {
                Err(_missing) if *is_half_deleted => continue,
                depth => depth?,
            };
            if name.holds_work() {
                activity.messages += depth.ready;
            }
            activity.users += depth.consumers;
        }
    }
    Ok(activity)
}
