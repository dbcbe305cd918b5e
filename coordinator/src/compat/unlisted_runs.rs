//! Finds the runs of 0.8.0 for `case2code status`. A coordinator of that release does not add its run to the broker's
//! list of runs. So the run is known only by the announcements that its coordinator sends to the workers while it runs.

use std::time::Duration;

use queue::rabbitmq::{
    BrokerSettings,
    announcements::{Announcements, LiveRuns},
};
use runtime::error::Failure;
use tokio::sync::watch;

/// This time is enough to read the announcements of the last seconds.
const LISTENING_TIME: Duration = Duration::from_secs(1);

/// The runs that have been announced lately.
pub async fn announced_runs(broker: &BrokerSettings) -> Result<LiveRuns, Failure> {
    let live_runs = watch::Sender::new(LiveRuns::new());
    let announcements = Announcements::new(&broker.amqp_url, "status")?;

    let _ = tokio::time::timeout(LISTENING_TIME, announcements.keep_reading(&live_runs)).await;
    announcements.close().await;
    Ok(live_runs.borrow().clone())
}
