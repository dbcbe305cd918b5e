//! Draws the fleet and the faults of a history. All times here are in the fleet's seconds.

use std::{fmt, time::Duration};

use basics::random::Random;

use super::clock::fleet_seconds;
use crate::{llm::Condition, model::Model};

/// The worker that uses each LLM server. A fleet with one worker-llm lacks the last server.
const WORKER_OF_SERVER: [&str; 3] = ["llm-0", "llm-0", "llm-1"];

/// One history in this many has a fault that outlasts the broker's consumer timeout.
const LONG_HISTORY_PERIOD: u64 = 25;
const LONG_FAULT_S: u64 = 33 * 60;

/// The end of a fault that the run must do without.
const NEVER_S: u64 = 1_000_000;

const MODELS: [Model; 5] = [Model::Scripted, Model::Scripted, Model::Weak, Model::Looping, Model::Thinking];

const FAMILIES: [Family; 6] =
    [Family::Server, Family::Outage, Family::Cut, Family::Kill, Family::Restart, Family::Pause];

const SERVER_CONDITIONS: [Condition; 8] = [
    Condition::Flapping,
    Condition::Failing,
    Condition::Hanging,
    Condition::Nonsense,
    Condition::Loading,
    Condition::Limited,
    Condition::Overloaded { retry_after_s: None },
    Condition::Overloaded { retry_after_s: Some(2) },
];

/// A history draws its faults from two families only. A mix of all would seldom repeat a fault, and one fault would
/// often hide what another does.
#[derive(Clone, Copy)]
enum Family {
    Server,
    Outage,
    Cut,
    Kill,
    Restart,
    Pause,
}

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
    /// The model of all LLM servers.
    pub model: Model,
    /// The worker that uses each LLM server.
    pub worker_of_server: &'static [&'static str],
    /// The `--requests-per-minute` of the worker `llm-0`.
    pub rate_limit: Option<usize>,
    /// The mean time for an answer about a function.
    pub latency_s: u64,
    /// Whether the faults' times count from the start of the processes. Otherwise they count from the first answer.
    pub begins_with_faults: bool,
    pub faults: Vec<Fault>,
}

impl Schedule {
    pub fn draw(seed: u64) -> Self {
        let mut random = Random::new(seed, "history");
        let has_second_worker = random.chance(45);
        let worker_of_server = if has_second_worker { &WORKER_OF_SERVER[..] } else { &WORKER_OF_SERVER[..2] };
        let rate_limit = *random.pick(&[None, Some(30), if has_second_worker { Some(6) } else { None }]);

        let latency_s = *random.pick(&[10, 10, 45]);
        let begins_with_faults = random.chance(25);
        let model = *random.pick(&MODELS);

        let mut schedule =
            Self { model, worker_of_server, rate_limit, latency_s, begins_with_faults, faults: Vec::new() };
        if begins_with_faults {
            schedule.add_faults_of_starting_servers(&mut random);
        }
        let families = [*random.pick(&FAMILIES), *random.pick(&FAMILIES)];
        for _ in usize::from(begins_with_faults)..random.between(1, 2) as usize {
            schedule.add_overlapping_faults(families, &mut random);
        }
        if random.chance(25) {
            let kind = FaultKind::Server(0, *random.pick(&SERVER_CONDITIONS));
            schedule.faults.push(Fault { kind, start_s: 0, end_s: NEVER_S });
        }

        if seed.is_multiple_of(LONG_HISTORY_PERIOD) {
            let start_s = random.between(30, 60) as u64;
            for server in 0..worker_of_server.len() {
                let kind = FaultKind::Server(server, *random.pick(&SERVER_CONDITIONS));
                schedule.faults.push(Fault { kind, start_s, end_s: start_s + LONG_FAULT_S });
            }
        }

        // The plan has schemas by then, and the first worker is fast enough to send them all. Later faults take priority.
        if has_second_worker && !begins_with_faults && rate_limit != Some(6) && random.chance(60) {
            let kind = FaultKind::Server(2, Condition::WithoutSchemas);
            schedule.faults.insert(0, Fault { kind, start_s: 0, end_s: NEVER_S });
        }
        schedule
    }

    /// Whether some server is in this condition at some time.
    pub fn has_condition(&self, wanted: Condition) -> bool {
        self.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Server(_, condition) if condition == wanted))
    }

    /// When the last temporary fault ends. From then on, a sound server can be reached.
    pub fn end(&self) -> Duration {
        self.faults.iter().filter(|fault| fault.end_s < NEVER_S).map(Fault::end).max().unwrap_or_default()
    }

    /// Adds a fault of each family, the second while the first lasts. Faults at random times would seldom meet.
    fn add_overlapping_faults(&mut self, families: [Family; 2], random: &mut Random) {
        let start_s = random.between(0, 30) as u64;
        let first = self.add_fault(families[0], start_s, random);

        let delay_s = random.below((first.end_s - start_s).min(20) as usize) as u64;
        self.add_fault(families[1], start_s + delay_s, random);
    }

    /// Lets the run begin while no server works yet.
    fn add_faults_of_starting_servers(&mut self, random: &mut Random) {
        for server in 0..self.worker_of_server.len() {
            let conditions = [Condition::Loading, Condition::Nonsense, *random.pick(&SERVER_CONDITIONS)];
            let kind = FaultKind::Server(server, *random.pick(&conditions));
            self.faults.push(Fault { kind, start_s: 0, end_s: draw_length_s(random) });
        }
    }

    fn add_fault(&mut self, family: Family, start_s: u64, random: &mut Random) -> Fault {
        let role =
            if random.chance(80) { *random.pick(self.worker_of_server) } else { random.pick(&["exec-0", "run"]) };
        let period_s = *random.pick(&[12, 20, 45]);

        let kind = match family {
            Family::Server => {
                FaultKind::Server(random.below(self.worker_of_server.len()), *random.pick(&SERVER_CONDITIONS))
            }
            Family::Outage => *random.pick(&[FaultKind::BrokerDown, FaultKind::BrokerDown, FaultKind::BlackHole]),
            Family::Cut => FaultKind::Repeated(Blow::Cut, period_s),
            Family::Kill => FaultKind::Repeated(Blow::Kill(role), period_s),
            Family::Restart => FaultKind::Repeated(Blow::Restart(role), period_s),
            Family::Pause => *random.pick(&[FaultKind::Frozen(role), FaultKind::Absent(role)]),
        };
        *self.faults.push_mut(Fault { kind, start_s, end_s: start_s + draw_length_s(random) })
    }
}

fn draw_length_s(random: &mut Random) -> u64 {
    *random.pick(&[10, 70, 130, 130, 220])
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { model, worker_of_server, rate_limit, latency_s, .. } = self;
        writeln!(f, "  the model is {model:?}")?;
        write!(f, "  servers of {worker_of_server:?} answer in {latency_s} s, and llm-0 has the limit {rate_limit:?}")?;
        for Fault { kind, start_s, end_s } in &self.faults {
            write!(f, "\n  from {start_s} to {end_s} s: {kind:?}")?;
        }
        Ok(())
    }
}
