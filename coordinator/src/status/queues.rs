//! `case2code dead` and `case2code purge`.

use clap::Args;
use futures_util::future::try_join_all;
use queue::{
    QueueName,
    legacy::once::forget_review_test,
    rabbitmq::{self, BrokerSettings, RabbitQueue},
};
use runtime::error::Failure;
use serde_json::json;

use super::connect;
use crate::command::print;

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
            letters.extend(queue.dead(self.limit - letters.len()).await.map_err(anyhow::Error::from)?);
        }
        if self.json {
            let is_control_code = |c: char| c.is_control() && c != '\n';
            return print(&format!("{:#}\n", json!(letters)).replace(is_control_code, "\u{fffd}"));
        }
        if letters.is_empty() {
            runtime::print_note!("there are no dead letters");
        }
        for letter in letters {
            // These texts may come from anybody, so control codes must not reach the terminal.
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
        let queues = match connect(&broker, "purge").await {
            Err(_) if restore_half_deleted(&broker).await => connect(&broker, "purge").await?,
            queues => queues?,
        };
        let run = if broker.part.is_some() { broker.part_name()? } else { broker.run_name()?.to_owned() };
        let (mut messages, mut users) = (0, 0);
        for queue in &queues {
            for name in QueueName::ALL {
                let depth = queue.depth(name).await.map_err(anyhow::Error::from)?;
                if name.holds_work() {
                    messages += depth.ready;
                }
                users += depth.consumers;
            }
            for role in ["submit", "sink"] {
                users += u32::from(queue.is_locked(role).await.map_err(anyhow::Error::from)?);
            }
        }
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
        if broker.part.is_none() {
            forget_review_test(&queues[0], &run).await?;
        }
        try_join_all(queues.iter().map(RabbitQueue::delete)).await.map_err(anyhow::Error::from)?;
        print(&format!("deleted run {run} with {messages} messages\n"))
    }
}

/// Declares the queues that an interrupted deletion has removed, so that the run can be deleted as a whole. Returns whether
/// there were any.
async fn restore_half_deleted(broker: &BrokerSettings) -> bool {
    let mut has_restored = false;
    for part in broker.each_part() {
        if rabbitmq::is_half_deleted(&part).await.unwrap_or(false)
            && let Ok(queue) = RabbitQueue::connect(&part, "purge").await
        {
            queue.close().await;
            has_restored = true;
        }
    }
    has_restored
}
