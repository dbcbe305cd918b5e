//! Sizes the window, which keeps as many functions under way as the workers can use, and no more.
//!
//! The queues are first in, first out. With more functions under way, each step of a begun function would wait behind all
//! new functions, and no sample would be finished until nearly all are paid for.

use std::{collections::VecDeque, time::Duration};

use super::{link::FleetLink, transport::FleetTransport};
use crate::{progress::monitor::RunMonitor, run::admission::Admission};

const INTERVAL: Duration = Duration::from_millis(100);
/// Functions spend about this long on their way through the broker and to the disk, where they keep no worker busy.
const TRANSIT_TIME: Duration = Duration::from_secs(2);
const MIN_WINDOW: usize = 32;

/// Keeps fitting the window to the workers, and shows in the status why no further function begins.
pub async fn keep_sizing(
    link: &FleetLink<'_>,
    admission: &Admission,
    transport: &FleetTransport,
    monitor: &RunMonitor,
) -> ! {
    // The history has the number of finished functions at each tick of the last `TRANSIT_TIME`, oldest first.
    let ticks_in_transit = TRANSIT_TIME.div_duration_f64(INTERVAL) as usize;
    let mut finished_history = VecDeque::from(vec![0; ticks_in_transit]);

    loop {
        // About as many functions are in transit as have finished during the last `TRANSIT_TIME`.
        let finished_now = admission.finished();
        finished_history.push_back(finished_now);
        let finished_before = finished_history.pop_front().unwrap_or_default();
        let in_transit = finished_now.saturating_sub(finished_before);

        // The workers get half as much again as they can use, so that the limits of their LLM servers can grow.
        let window = (link.roster().capacity() * 3 / 2 + in_transit).max(MIN_WINDOW);
        // No function begins while a kind of worker is missing, because it could not be finished.
        let lacks_workers = link.missing_workers().is_some();
        admission.set_window(if lacks_workers { 0 } else { window });

        show_admission(admission, transport, monitor);
        tokio::time::sleep(INTERVAL).await;
    }
}

fn show_admission(admission: &Admission, transport: &FleetTransport, monitor: &RunMonitor) {
    monitor.metrics.window_full.set(admission.is_full().into());

    let why_waiting = admission.why_waiting();
    let oldest = transport.oldest();
    monitor.status.send_if_modified(|status| {
        if let Some(fleet_run) = &mut status.fleet {
            fleet_run.admission = Some(why_waiting);
            fleet_run.oldest = oldest;
        }
        // Returning false wakes no reader of the status. The next update of the run's progress passes the change on.
        false
    });
}
