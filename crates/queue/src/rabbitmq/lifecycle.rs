//! Declares and deletes the queues of a run, and records in the broker's list of runs whether they exist.

use super::{
    RabbitQueue, compat,
    connection::with_timeout,
    run_list::{self, ListedRun},
};
use crate::QueueError;

impl RabbitQueue {
    /// Declares the run's exchanges, queues and bindings again. Those that exist stay as they are.
    pub async fn declare(&self) -> Result<(), QueueError> {
        let connection = self.shared.consume_connection.get().await?;
        with_timeout(self.topology().declare(&connection)).await
    }

    /// Deletes the run's exchanges and queues with all messages.
    pub async fn delete(&self) -> Result<(), QueueError> {
        let channel = self.open_channel().await?;
        with_timeout(compat::delete_further_queues(&channel, self.topology().exchange().as_str(), &self.listed().run))
            .await?;
        with_timeout(self.topology().delete(&channel)).await?;

        run_list::remove(&self.shared.amqp_url, self.listed()).await;
        Ok(())
    }

    /// The name of the run and the number of its part.
    pub fn listed(&self) -> &ListedRun {
        &self.shared.listed
    }

    /// Adds the run to the list of runs, so that `case2code status` finds it.
    pub async fn add_to_list(&self) {
        run_list::add(&self.shared.amqp_url, self.listed()).await;
    }
}
