//! Removes what an older release has left on the broker.

use lapin::{Channel, options::QueueDeleteOptions};

/// Deletes the three further queues that releases up to 0.11.0 declared for each run. `part_name` is what the names of
/// the run's queues begin with. All parts of `run` shared the last one.
pub(super) async fn delete_further_queues(channel: &Channel, part_name: &str, run: &str) -> lapin::Result<()> {
    for name in [format!("{part_name}.functions.retry"), format!("{part_name}.run"), format!("{run}.settings")] {
        channel.queue_delete(name.into(), QueueDeleteOptions::default()).await?;
    }
    Ok(())
}
