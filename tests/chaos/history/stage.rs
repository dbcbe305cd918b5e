//! The processes and the LLM servers of a history, and how its faults strike them.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use super::{
    clock::fleet_seconds,
    schedule::{Blow, FaultKind, Schedule},
};
use crate::{
    context::{CaseContext, DEADLINE},
    fleet::{Fleet, FleetPlan},
    llm::{BilledAnswer, Condition, Llm},
    process::wait_until,
    proxy::{ConnectionFault, NetworkCondition},
    work::Work,
};

/// The exit code of a coordinator that has got a signal.
const STOPPED: i32 = 130;
/// The exit code of a coordinator whose servers all answer with nonsense or refuse its requests.
const NO_SERVICE: i32 = 3;

pub struct Stage<'a> {
    pub context: &'a CaseContext<'a>,
    pub schedule: &'a Schedule,
    pub fleet: Fleet,
    pub servers: Vec<Llm>,
    pub begun: Instant,
    /// The roles that were killed, each with the time.
    pub kills: Vec<(&'static str, Duration)>,
    /// How many blows each fault has dealt.
    blows: Vec<u32>,
    absent: BTreeSet<&'static str>,
    /// For each role, the number of the start that has last got SIGTERM. A second signal would end it at once.
    terminated: BTreeMap<&'static str, u32>,
}

impl<'a> Stage<'a> {
    pub fn start(context: &'a CaseContext<'a>, schedule: &'a Schedule, work: &Work) -> Self {
        let latency = fleet_seconds(schedule.latency_s);
        let servers =
            Vec::from_iter(schedule.worker_of_server.iter().map(|_| Llm::with_model(schedule.model, latency)));
        if schedule.begins_with_faults {
            set_conditions(&servers, schedule, Duration::ZERO);
        }

        let mut roles = vec![
            ("run", "case2code", format!("run {} --fleet --out out --run {}", work.job.arguments(), context.name)),
            ("exec-0", "worker-exec", work.sandbox_flags()),
        ];
        for worker in BTreeSet::from_iter(schedule.worker_of_server) {
            roles.push((worker, "worker-llm", flags_of(worker, &servers, schedule)));
        }
        let plan = FleetPlan::of_roles(roles, &context.proxy.url(), context.folder).with_fast_timers();
        let fleet = Fleet::start(plan, &[]);

        fleet.allow_exit_code(STOPPED);
        if schedule.has_condition(Condition::Nonsense) || schedule.has_condition(Condition::Flapping) {
            fleet.allow_exit_code(NO_SERVICE);
        }

        if !schedule.begins_with_faults {
            let has_answered = |server: &Llm| server.bill().iter().any(|answer| answer.function.is_some());
            wait_until("a function has an answer", DEADLINE, || servers.iter().any(has_answered));
        }

        Self {
            context,
            schedule,
            fleet,
            servers,
            begun: Instant::now(),
            kills: Vec::new(),
            blows: vec![0; schedule.faults.len()],
            absent: BTreeSet::new(),
            terminated: BTreeMap::new(),
        }
    }

    /// Brings about the faults that are due now, and ends the others.
    pub fn apply_faults(&mut self) {
        let now = self.begun.elapsed();
        self.apply_lasting_faults(now);

        for (position, fault) in self.schedule.faults.iter().enumerate() {
            if let FaultKind::Repeated(blow, period_s) = fault.kind
                && fault.is_active_at(now)
                && now >= fault.start() + self.blows[position] * fleet_seconds(period_s)
            {
                self.blows[position] += 1;
                self.deal(blow, now);
            }
        }
    }

    pub fn end_faults(&mut self) {
        self.apply_lasting_faults(Duration::MAX);
    }

    fn apply_lasting_faults(&mut self, now: Duration) {
        let faults = &self.schedule.faults;
        let is_active = |kind| faults.iter().any(|fault| fault.kind == kind && fault.is_active_at(now));

        set_conditions(&self.servers, self.schedule, now);
        self.context.proxy.set_condition(if is_active(FaultKind::BrokerDown) {
            NetworkCondition::Refusing
        } else if is_active(FaultKind::BlackHole) {
            NetworkCondition::BlackHole
        } else {
            NetworkCondition::Normal
        });

        for role in self.fleet.roles() {
            let must_be_absent = is_active(FaultKind::Absent(role));
            let has_drained = role != "run" && self.fleet.is_done(role);

            if must_be_absent && self.absent.insert(role) {
                self.fleet.kill_and_hold(role);
                self.kills.push((role, now));
            } else if !must_be_absent && (self.absent.remove(role) || has_drained) {
                self.fleet.start_again(role);
            }
            self.fleet.signal(role, if is_active(FaultKind::Frozen(role)) { libc::SIGSTOP } else { libc::SIGCONT });
        }
    }

    fn deal(&mut self, blow: Blow, now: Duration) {
        match blow {
            Blow::Cut => self.context.proxy.cause(ConnectionFault::Cut),
            Blow::Kill(role) => {
                self.fleet.kill(role);
                self.kills.push((role, now));
            }
            Blow::Restart(role) => {
                let start = self.fleet.starts(role);
                if self.terminated.insert(role, start) != Some(start) {
                    self.fleet.signal(role, libc::SIGTERM);
                }
            }
        }
    }

    /// The sound answers about functions that all servers have given so far.
    pub fn answers(&self) -> Vec<BilledAnswer> {
        self.servers.iter().flat_map(Llm::bill).filter(|answer| answer.function.is_some() && answer.is_sound).collect()
    }

    /// How many different requests have got such an answer.
    pub fn distinct_answers(&self) -> usize {
        BTreeSet::from_iter(self.answers().iter().map(|answer| *answer.request.as_bytes())).len()
    }

    /// The servers of one worker.
    pub fn servers_of(&self, worker: &str) -> Vec<&Llm> {
        servers_of(worker, &self.servers, self.schedule)
    }
}

fn servers_of<'s>(worker: &str, servers: &'s [Llm], schedule: &Schedule) -> Vec<&'s Llm> {
    let with_workers = servers.iter().zip(schedule.worker_of_server);
    with_workers.filter(|(_, user)| **user == worker).map(|(server, _)| server).collect()
}

fn flags_of(worker: &str, servers: &[Llm], schedule: &Schedule) -> String {
    let urls = Vec::from_iter(servers_of(worker, servers, schedule).into_iter().map(Llm::url));
    // Slower servers take more requests at once, so that all runs last about as long.
    let concurrency = schedule.latency_s / 5;
    let mut flags = format!("--llm-url {} --model scripted --concurrency {concurrency}", urls.join(","));

    if let Some(limit) = schedule.rate_limit
        && worker == "llm-0"
    {
        flags += &format!(" --requests-per-minute {limit}");
    }
    flags
}

fn set_conditions(servers: &[Llm], schedule: &Schedule, now: Duration) {
    let mut conditions = vec![Condition::Sound; servers.len()];
    for fault in schedule.faults.iter().filter(|fault| fault.is_active_at(now)) {
        if let FaultKind::Server(server, condition) = fault.kind {
            conditions[server] = condition;
        }
    }

    for (server, condition) in servers.iter().zip(conditions) {
        server.set_condition(condition);
    }
}
