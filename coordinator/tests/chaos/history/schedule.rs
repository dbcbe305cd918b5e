//! Draws the fleet and the faults of a history. All times here are in the fleet's seconds.

use std::{fmt, time::Duration};

use basics::random::Random;

use super::clock::fleet_seconds;
use crate::llm::Condition;

/// The worker that uses each LLM server. A fleet with one worker-llm lacks the last server.
const WORKER_OF_SERVER: [&str; 3] = ["llm-0", "llm-0", "llm-1"];

/// One history in this many has a fault that outlasts the broker's consumer timeout.
const LONG_HISTORY_PERIOD: u64 = 25;
const LONG_FAULT_S: u64 = 33 * 60;

const SERVER_CONDITIONS: [Condition; 7] = [
    Condition::Failing,
    Condition::Hanging,
    Condition::Nonsense,
    Condition::Loading,
    Condition::Limited,
    Condition::Overloaded { retry_after_s: None },
    Condition::Overloaded { retry_after_s: Some(2) },
];

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum FaultKind {
    /// The LLM server with this number is in this condition.
    Server(usize, Condition),
    /// The broker refuses connections.
    BrokerDown,
    /// No data passes, and no connection is closed.
    BlackHole,
    /// The process of a role is gone.
    Absent(&'static str),
    /// The process of a role gets no CPU time.
    Frozen(&'static str),
    /// Something happens at the start of the fault, and then at intervals of so many seconds.
    Repeated(Blow, u64),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Blow {
    /// All connections to the broker break.
    Cut,
    /// The process of a role gets SIGKILL, and is started again.
    Kill(&'static str),
    /// The same with SIGTERM.
    Restart(&'static str),
}

#[derive(Clone, Copy, Debug)]
pub struct Fault {
    pub kind: FaultKind,
    start_s: u64,
    end_s: u64,
}

impl Fault {
    pub fn start(&self) -> Duration {
        fleet_seconds(self.start_s)
    }

    pub fn end(&self) -> Duration {
        fleet_seconds(self.end_s)
    }

    pub fn is_active_at(&self, time: Duration) -> bool {
        (self.start()..self.end()).contains(&time)
    }

    pub fn is_active_between(&self, from: Duration, to: Duration) -> bool {
        self.start() <= to && from < self.end()
    }
}

pub struct Schedule {
    /// The worker that uses each LLM server.
    pub worker_of_server: &'static [&'static str],
    /// The `--requests-per-minute` of the worker `llm-0`.
    pub rate_limit: Option<usize>,
    pub faults: Vec<Fault>,
}

impl Schedule {
    pub fn draw(seed: u64) -> Self {
        let mut random = Random::new(seed, "history");
        let has_second_worker = random.chance(60);
        let worker_of_server = if has_second_worker { &WORKER_OF_SERVER[..] } else { &WORKER_OF_SERVER[..2] };
        let rate_limit = *random.pick(&[None, Some(30), if has_second_worker { Some(6) } else { None }]);

        let mut schedule = Self { worker_of_server, rate_limit, faults: Vec::new() };
        for _ in 0..random.between(1, 3) {
            schedule.add_overlapping_faults(&mut random);
        }

        if seed.is_multiple_of(LONG_HISTORY_PERIOD) {
            let start_s = random.between(30, 60) as u64;
            for server in 0..worker_of_server.len() {
                let kind = FaultKind::Server(server, *random.pick(&SERVER_CONDITIONS));
                schedule.faults.push(Fault { kind, start_s, end_s: start_s + LONG_FAULT_S });
            }
        }
        schedule
    }

    /// When the last fault ends.
    pub fn end(&self) -> Duration {
        self.faults.iter().map(Fault::end).max().unwrap_or_default()
    }

    /// Adds a fault, and one or two others that begin while it lasts. Faults at random times would seldom meet.
    fn add_overlapping_faults(&mut self, random: &mut Random) {
        let is_at_start = self.faults.is_empty() && random.chance(30);
        if is_at_start {
            return self.add_faults_of_starting_servers(random);
        }

        let start_s = random.between(10, 90) as u64;
        let first = self.add_fault(start_s, random);
        for _ in 0..random.between(1, 2) {
            let delay_s = random.below((first.end_s - start_s).min(40) as usize) as u64;
            self.add_fault(start_s + delay_s, random);
        }
    }

    /// Lets the run begin while no server works yet.
    fn add_faults_of_starting_servers(&mut self, random: &mut Random) {
        for server in 0..self.worker_of_server.len() {
            let conditions = [Condition::Loading, Condition::Nonsense, *random.pick(&SERVER_CONDITIONS)];
            let kind = FaultKind::Server(server, *random.pick(&conditions));
            self.faults.push(Fault { kind, start_s: 0, end_s: draw_length_s(random) });
        }
    }

    fn add_fault(&mut self, start_s: u64, random: &mut Random) -> Fault {
        let role =
            if random.chance(60) { *random.pick(self.worker_of_server) } else { random.pick(&["exec-0", "run"]) };
        let period_s = *random.pick(&[12, 20, 45]);

        let kind = match random.below(12) {
            0..=2 => FaultKind::Server(random.below(self.worker_of_server.len()), *random.pick(&SERVER_CONDITIONS)),
            3 | 4 => FaultKind::BrokerDown,
            5 => *random.pick(&[FaultKind::BlackHole, FaultKind::Frozen(role), FaultKind::Absent(role)]),
            6 | 7 => FaultKind::Repeated(Blow::Cut, period_s),
            8 | 9 => FaultKind::Repeated(Blow::Kill(role), period_s),
            _ => FaultKind::Repeated(Blow::Restart(role), period_s),
        };
        *self.faults.push_mut(Fault { kind, start_s, end_s: start_s + draw_length_s(random) })
    }
}

fn draw_length_s(random: &mut Random) -> u64 {
    *random.pick(&[10, 30, 70, 130, 220])
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "  the servers belong to {:?}, and llm-0 has the limit {:?}",
            self.worker_of_server, self.rate_limit
        )?;
        for Fault { kind, start_s, end_s } in &self.faults {
            write!(f, "\n  from {start_s} to {end_s} s: {kind:?}")?;
        }
        Ok(())
    }
}
