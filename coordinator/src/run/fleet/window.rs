//! Keeps as many functions under way as the workers can use, and no more.
//!
//! The queues are first in, first out. With more functions, each step of a begun one would wait behind all new ones, and no
//! sample would be finished until nearly all are paid for.

use std::{collections::VecDeque, convert::Infallible, time::Duration};

use super::{link::Link, transport::Transport};
use crate::{run::admission::Admission, sink::monitor::RunMonitor};

const INTERVAL: Duration = Duration::from_millis(100);
/// Functions spend about this long on their way through the broker and to the disk, where they keep no worker busy.
const TRANSIT_TIME: Duration = Duration::from_secs(2);
const MIN_WINDOW: usize = 32;

/// Sizes the window, and shows in the status what it waits for.
pub async fn keep_sizing(
    link: &Link<'_>,
    admission: &Admission,
    transport: &Transport,
    monitor: &RunMonitor,
) -> Infallible {
    let mut finished_counts = VecDeque::from(vec![0; TRANSIT_TIME.div_duration_f64(INTERVAL) as usize]);
    loop {
        let finished = admission.finished();
        finished_counts.push_back(finished);
        let in_transit = finished.saturating_sub(finished_counts.pop_front().unwrap_or_default());

        // The half on top lets the limits of the LLM servers grow.
        let window = (link.roster().capacity() * 3 / 2 + in_transit).max(MIN_WINDOW);
        // No function begins while a kind of worker is missing, because it could not be finished.
        admission.set_window(if link.missing().is_some() { 0 } else { window });

        monitor.metrics.window_full.set(admission.is_full().into());
        let (state, oldest) = (admission.why_waiting(), transport.oldest());
        // The next update of the run's progress passes this on.
        monitor.status.send_if_modified(|status| {
            if let Some(run) = &mut status.fleet {
                run.admission = Some(state);
                run.oldest = oldest;
            }
            false
        });
        tokio::time::sleep(INTERVAL).await;
    }
}
