//! Decides which slow script runs next.
//!
//! Nobody can tell an endless loop from a slow script. So scripts get more time in rounds, and earlier rounds go first.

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
/// When this many slow scripts are known, all are forgotten.
const MAX_KNOWN_SCRIPTS: usize = 1 << 16;

/// The scripts that need more than a quick run.
pub struct ScriptQueue {
    counts: watch::Sender<Counts>,
    /// The script that holds the lock of a round is the next to start in it.
    next: [AsyncMutex<()>; ROUNDS],
    /// A request holds the lock of its code while it waits. So a script with many tests has one place in the queue, and
    /// different scripts take turns. A hash chooses the lock.
    turns: [[AsyncMutex<()>; 256]; ROUNDS],
    /// The limit that a script has exceeded, by a hash of its code and stdin.
    exceeded: Mutex<HashMap<u64, Duration>>,
    hasher: RandomState,
}

/// The number of scripts in each round.
#[derive(Default)]
struct Counts {
    /// Those of the pool.
    slots: usize,
    /// Waiting or running.
    present: [usize; ROUNDS],
    running: [usize; ROUNDS],
}

impl Counts {
    /// Every round can always run one script, so none starves. More must leave room for quick runs and earlier rounds.
    fn has_room(&self, round: usize) -> bool {
        let is_crowded = self.running.iter().sum::<usize>() >= self.slots * 3 / 4;
        let has_half = self.running[round] >= self.slots.div_ceil(2);
        let must_yield = (0..round).any(|earlier| self.present[earlier] > self.running[earlier]);
        match round {
            0 => !has_half || !is_crowded,
            _ => self.running[round] == 0 || !(has_half || is_crowded || must_yield),
        }
    }
}

/// A script's place in a round. Dropping it frees the place.
pub struct Ticket {
    counts: watch::Sender<Counts>,
    round: usize,
    is_running: bool,
    key: u64,
    limit: Duration,
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.counts.send_modify(|counts| {
            counts.present[self.round] -= 1;
            counts.running[self.round] -= usize::from(self.is_running);
        });
    }
}

impl ScriptQueue {
    /// Creates the queue for a pool with this many slots.
    pub fn new(slots: usize) -> Self {
        Self {
            counts: watch::Sender::new(Counts { slots, ..Counts::default() }),
            next: Default::default(),
            turns: std::array::from_fn(|_| std::array::from_fn(|_| AsyncMutex::new(()))),
            exceeded: Mutex::default(),
            hasher: RandomState::new(),
        }
    }

    /// Notes that the pool has another number of slots.
    pub fn set_slots(&self, slots: usize) {
        self.counts.send_modify(|counts| counts.slots = slots);
    }

    /// Waits until the script may run. Its time limit decides the round.
    pub async fn admit(&self, job: &Job<'_>) -> Ticket {
        let round = ROUND_LIMITS.iter().filter(|limit| **limit < job.cpu_limit).count();
        self.counts.send_modify(|counts| counts.present[round] += 1);
        let mut ticket =
            Ticket { counts: self.counts.clone(), round, is_running: false, key: self.key(job), limit: job.cpu_limit };
        let _turn = self.turns[round][usize::from(self.hasher.hash_one(job.program) as u8)].lock().await;
        let _next = self.next[round].lock().await;
        drop(self.counts.subscribe().wait_for(|counts| counts.has_room(round)).await);
        self.counts.send_modify(|counts| counts.running[round] += 1);
        ticket.is_running = true;
        ticket
    }

    /// The limit that was too short for this script before. A repeated request skips the rounds up to it.
    pub fn exceeded_limit(&self, job: &Job<'_>) -> Duration {
        let key = self.key(job);
        self.exceeded.lock().get(&key).copied().unwrap_or_default()
    }

    fn key(&self, job: &Job<'_>) -> u64 {
        self.hasher.hash_one((job.program, job.examples, job.script().map(|script| script.stdin)))
    }

    /// Remembers that a script has used up its round. Its client may have stopped waiting, and will ask again.
    pub fn record_timeout(&self, ticket: &Ticket) {
        let mut exceeded = self.exceeded.lock();
        if exceeded.len() >= MAX_KNOWN_SCRIPTS {
            exceeded.clear();
        }
        exceeded.insert(ticket.key, ticket.limit);
    }
}
