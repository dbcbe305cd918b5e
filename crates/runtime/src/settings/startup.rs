//! Carries out `--startup-wait`: a process waits for services that start later than it does.

use std::time::{Duration, Instant};

use crate::{error::Failure, log_throttle::LogThrottle};

/// Calls `start` again for up to `timeout_s`, as long as it returns [`Failure::Unavailable`]. Workers may start before
/// the services that they need.
pub async fn retry_while_unavailable<T, F>(timeout_s: u64, mut start: impl FnMut() -> F) -> Result<T, Failure>
where
    F: Future<Output = Result<T, Failure>>,
{
    let begun = Instant::now();
    let log_throttle = LogThrottle::default();

    loop {
        match start().await {
            Err(Failure::Unavailable(reason)) if begun.elapsed().as_secs() < timeout_s => {
                if log_throttle.allows(&reason) {
                    tracing::warn!(reason, "a service is not available yet; trying again");
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            result => return result,
        }
    }
}
