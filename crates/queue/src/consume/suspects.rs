//! The rules for *suspects*, which are records that may crash the worker that processes them.
//!
//! 1. If a worker dies, the broker delivers all its messages again. A record with which three workers have died
//!    becomes a suspect, and moves to the *isolated* queue of its stage.
//! 2. A loop takes one suspect at a time from that queue, and processes it beside other records.
//! 3. If the worker dies with the suspect, the next worker processes the suspect alone.
//! 4. If the suspect crashes two more workers while it is alone, it is rejected as `poison`.
//!
//! A worker takes a suspect only after it has been running for a while. So a worker that dies soon after each start,
//! whatever it holds, does not get innocent records rejected.

use std::time::Duration;

use runtime::{
    attempt::MAX_ATTEMPTS,
    timers::{self, Timer},
};

use crate::Delivery;

/// How long a worker must have been running to take a suspect. The index is the number of workers that have died with
/// that suspect.
const MIN_UPTIMES: [Timer; MAX_ATTEMPTS as usize] = timers::SUSPECT_UPTIMES;

/// How long a worker must have been running to take any suspect.
pub(super) const SHORTEST_MIN_UPTIME: Timer = MIN_UPTIMES[0];

/// Returns how many workers have died with this suspect since it was isolated.
pub(super) fn crashes_of(suspect: &Delivery) -> u32 {
    // The broker's count begins again whenever the message is published. The history has the crashes before that.
    let crashes_since_published = u32::try_from(suspect.crashes).unwrap_or(u32::MAX);
    suspect.message.history.crashes.saturating_add(crashes_since_published)
}

/// Returns how long a worker must have been running to take this suspect. The time is zero for a suspect that has no
/// attempt left, because the worker only has to reject it.
pub(super) fn min_uptime_for(suspect: &Delivery) -> Duration {
    MIN_UPTIMES.get(crashes_of(suspect) as usize).map(|timer| timer.get()).unwrap_or_default()
}
