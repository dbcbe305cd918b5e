//! Decides which slow script runs next.
//!
//! Nobody can tell an endless loop from a slow script. So each script first gets a quick run, which has a very short
//! time limit. A script that needs more time starts again in rounds, each with a longer time limit than the one before.
//! Scripts in earlier rounds go first.

use std::{
    collections::HashMap,
    hash::{BuildHasher as _, RandomState},
    time::Duration,
};

use parking_lot::Mutex;
use tokio::sync::{Mutex as AsyncMutex, watch};

use crate::job::Job;

/// The time limits of the rounds between the quick run and the last round, which has the script's own limit.
pub const ROUND_LIMITS: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(5)];
const ROUNDS: usize = ROUND_LIMITS.len() + 1;
/// When the queue remembers the exceeded limits of this many scripts, it forgets them all.
const MAX_KNOWN_SCRIPTS: usize = 1 << 16;
/// Each round has this many locks in `code_locks`. A hash of a script's code chooses one of them.
const CODE_LOCKS: usize = 256;

/// The scripts that need more than a quick run.
pub struct ScriptQueue {
    counts: watch::Sender<RoundCounts>,
    /// The script that holds the lock of a round is the next to start in that round.
    next_locks: [AsyncMutex<()>; ROUNDS],
    /// A request must hold the lock for its code before it may wait for `next_locks`. So a script that is sent with many
    /// tests has only one place in the queue, and different scripts take turns.
    code_locks: [[AsyncMutex<()>; CODE_LOCKS]; ROUNDS],
    /// The time limit that a script has last exceeded, by [`Self::key`].
    exceeded_limits: Mutex<HashMap<u64, Duration>>,
    hasher: RandomState,
}

/// The number of scripts in each round.
#[derive(Default)]
struct RoundCounts {
    /// The number of slots in the pool of sandboxes.
    slots: usize,
    /// The scripts that are waiting or running.
    present: [usize; ROUNDS],
    running: [usize; ROUNDS],
}

impl RoundCounts {
    /// Whether another script may start in this round. Scripts must leave slots for quick runs and for earlier rounds.
    fn has_room(&self, round: usize) -> bool {
        let pool_has_room = self.running.iter().sum::<usize>() < self.slots * 3 / 4;
        let round_has_room = self.running[round] < self.slots.div_ceil(2);
        // A script in the first round may start if either the round or the pool has room. Later rounds need room in
        // both.
        if round == 0 {
            return round_has_room || pool_has_room;
        }

        // Every round can always run one script, so that none starves.
        if self.running[round] == 0 {
            return true;
        }

        let is_earlier_round_waiting = (0..round).any(|earlier| self.present[earlier] > self.running[earlier]);
        round_has_room && pool_has_room && !is_earlier_round_waiting
    }
}

/// A script's place in a round. Dropping the ticket frees the place.
pub struct ScriptTicket {
    counts: watch::Sender<RoundCounts>,
    round: usize,
    is_running: bool,
    /// See [`ScriptQueue::key`].
    key: u64,
    /// The time limit of the script in this round.
    limit: Duration,
}

impl Drop for ScriptTicket {
    fn drop(&mut self) {
        self.counts.send_modify(|counts| {
            counts.present[self.round] -= 1;
            if self.is_running {
                counts.running[self.round] -= 1;
            }
        });
    }
}

impl ScriptQueue {
    /// Creates the queue for a pool with this many slots.
    pub fn new(slots: usize) -> Self {
        Self {
            counts: watch::Sender::new(RoundCounts { slots, ..RoundCounts::default() }),
            next_locks: Default::default(),
            code_locks: std::array::from_fn(|_| std::array::from_fn(|_| AsyncMutex::new(()))),
            exceeded_limits: Mutex::default(),
            hasher: RandomState::new(),
        }
    }

    /// Notes that the pool has another number of slots.
    pub fn set_slots(&self, slots: usize) {
        self.counts.send_modify(|counts| counts.slots = slots);
    }

    /// Waits until the script may run. Its time limit decides the round.
    pub async fn admit(&self, job: &Job<'_>) -> ScriptTicket {
        let round = ROUND_LIMITS.iter().filter(|limit| **limit < job.cpu_limit).count();

        // The ticket exists during the wait, so that dropping it corrects the counts if the caller stops waiting.
        self.counts.send_modify(|counts| counts.present[round] += 1);
        let mut ticket = ScriptTicket {
            counts: self.counts.clone(),
            round,
            is_running: false,
            key: self.key(job),
            limit: job.cpu_limit,
        };

        let lock_index = self.hasher.hash_one(job.program) as usize % CODE_LOCKS;
        let _code_lock = self.code_locks[round][lock_index].lock().await;
        let _next_lock = self.next_locks[round].lock().await;
        // The result of the wait borrows the counts, so it must be dropped before they are changed.
        drop(self.counts.subscribe().wait_for(|counts| counts.has_room(round)).await);

        self.counts.send_modify(|counts| counts.running[round] += 1);
        ticket.is_running = true;
        ticket
    }

    /// Returns the limit that was too short for this script before, or zero. A repeated request skips the rounds up to
    /// that limit.
    pub fn exceeded_limit(&self, job: &Job<'_>) -> Duration {
        let key = self.key(job);
        self.exceeded_limits.lock().get(&key).copied().unwrap_or_default()
    }

    /// Returns a hash that is equal for jobs with the same code and the same input.
    fn key(&self, job: &Job<'_>) -> u64 {
        self.hasher.hash_one((job.program, job.examples, job.script().map(|script| script.stdin)))
    }

    /// Remembers that a script has used up the time of its round. Its client may have stopped waiting, and will ask again.
    pub fn record_timeout(&self, ticket: &ScriptTicket) {
        let mut exceeded_limits = self.exceeded_limits.lock();
        if exceeded_limits.len() >= MAX_KNOWN_SCRIPTS {
            exceeded_limits.clear();
        }
        exceeded_limits.insert(ticket.key, ticket.limit);
    }
}
