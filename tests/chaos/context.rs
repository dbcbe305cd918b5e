//! What every case needs: its settings, a fleet to disturb, and checks at the end.

use std::{fs, path::Path, time::Duration};

use super::{
    amqp_frames::BrokerEvent,
    fleet::{Fleet, FleetPlan, WORKERS},
    oracle::compare,
    proxy::Proxy,
    test_broker::TestBroker,
    work::Work,
};
use crate::process::{command, wait_until};

/// A case that waits longer than this for anything has failed.
pub const DEADLINE: Duration = Duration::from_secs(900);

#[derive(Clone, Copy)]
pub struct Case {
    /// Its name, which is also the name of its run.
    pub name: &'static str,
    /// Whether it belongs to the quick selection.
    pub is_quick: bool,
    pub broker: BrokerNeeds,
    /// Runs the case. Returns the reason if it fails.
    pub run: fn(&mut CaseContext) -> Result<CaseReport, String>,
}

#[derive(Clone, Copy)]
pub enum BrokerNeeds {
    /// Any broker. The case must leave it in working order for the next one.
    Any,
    /// A virtual host. The case does not disturb the broker itself, so other tests may use it meanwhile.
    VirtualHost,
    /// A broker of its own with these lines of configuration.
    Configured(&'static str),
    /// Three nodes of the pinned version.
    Cluster,
}

pub struct CaseContext<'a> {
    pub name: &'static str,
    pub broker: &'a mut TestBroker,
    pub proxy: Proxy,
    pub folder: &'a Path,
    pub seed: u64,
}

/// The results of a case: a row of the printed table.
pub struct CaseReport {
    pub faults: String,
    pub restarts: u32,
    pub reconnects: usize,
    pub redelivered: u64,
    /// Number of duplicate outcomes that the last sink dropped.
    pub duplicates: u64,
    pub items: u64,
    /// Number of requests that the LLM got more than once.
    pub repeated_requests: usize,
}

/// A trace that the fault must leave. Without it the case would prove nothing.
#[derive(Clone, Copy, Debug)]
pub enum Evidence {
    Restarts(u32),
    Reconnects(usize),
    BrokerSent(BrokerEvent),
    LogContains(&'static str, &'static str),
}

impl CaseContext<'_> {
    /// Starts all processes but those of the `held` roles.
    pub fn start_fleet(&self, work: &Work, held: &[&str]) -> Fleet {
        Fleet::start(FleetPlan::new(work, self.name, &self.proxy.url(), self.folder), held)
    }

    /// Runs a fleet on the usual work, causes a fault while it is working, and compares the output.
    pub fn run_with_fault(
        &mut self,
        description: &str,
        evidence: &[Evidence],
        cause_fault: impl FnOnce(&mut Self, &Fleet, &mut Work),
    ) -> Result<CaseReport, String> {
        self.disturb(Work::usual(), description, evidence, cause_fault)
    }

    /// The same with other work.
    pub fn disturb(
        &mut self,
        mut work: Work,
        description: &str,
        evidence: &[Evidence],
        cause_fault: impl FnOnce(&mut Self, &Fleet, &mut Work),
    ) -> Result<CaseReport, String> {
        let mut fleet = self.start_fleet(&work, &[]);
        wait_until_working(&fleet);
        cause_fault(self, &fleet, &mut work);
        self.finish(&mut fleet, &work, description, evidence)
    }

    /// Lets the runs finish, then checks the evidence and compares the output.
    pub fn finish(
        &self,
        fleet: &mut Fleet,
        work: &Work,
        description: &str,
        evidence: &[Evidence],
    ) -> Result<CaseReport, String> {
        let report = self.finish_without_comparison(fleet, work, description, evidence)?;
        compare(work, &work.job, &fleet.out())?;
        Ok(report)
    }

    /// The same, but only the neighbour's output is compared.
    pub fn finish_without_comparison(
        &self,
        fleet: &mut Fleet,
        work: &Work,
        description: &str,
        evidence: &[Evidence],
    ) -> Result<CaseReport, String> {
        work.llm.release();
        let exit_codes = fleet.finish(DEADLINE);
        let unexpected = fleet.unexpected_exit_codes();
        if let Some((role, _)) = unexpected.first() {
            return Err(format!("unexpected exit codes {unexpected:?}: {}", tail(&fleet.log(role))));
        }
        if let Some((role, code)) = exit_codes.into_iter().find(|(_, code)| *code != Some(0)) {
            return Err(format!("{role} ended with {code:?} on SIGTERM: {}", tail(&fleet.log(role))));
        }
        if let Some(neighbour) = &work.neighbour {
            compare(work, neighbour, &self.folder.join("neighbour"))?;
            if self.case2code("status").status.success() && !fleet.log("run").contains("may be left") {
                return Err("the finished run has left its queues without saying so".into());
            }
        }
        for evidence in evidence {
            let is_found = match evidence {
                Evidence::Restarts(min) => fleet.restarts() >= *min,
                Evidence::Reconnects(min) => fleet.reconnects() >= *min,
                Evidence::BrokerSent(event) => self.proxy.broker_events().count(*event) > 0,
                Evidence::LogContains(role, text) => fleet.log(role).contains(text),
            };
            if !is_found {
                return Err(format!("the fault left no trace: {evidence:?}"));
            }
        }
        let run = fs::read(fleet.out().join("run.json")).map_err(|error| error.to_string())?;
        let run: serde_json::Value = serde_json::from_slice(&run).map_err(|error| error.to_string())?;
        Ok(CaseReport {
            faults: description.to_owned(),
            restarts: fleet.restarts(),
            reconnects: fleet.reconnects(),
            redelivered: self.proxy.broker_events().count(BrokerEvent::Redelivered),
            duplicates: run["last_process"]["duplicates_dropped"].as_u64().unwrap_or(0),
            items: run["counts"]["items"].as_u64().unwrap_or(0),
            repeated_requests: work.llm.repeated_requests(),
        })
    }

    /// The ends of all logs and the status of the run.
    pub fn diagnostics(&self) -> String {
        let log_tail = |role: &&str| {
            let log = fs::read_to_string(self.folder.join(format!("{role}.log")));
            log.map(|log| format!("--- {role}\n{}\n", tail(&log))).unwrap_or_default()
        };
        let status = self.case2code("status --json --startup-wait 2");
        let status = [status.stdout, status.stderr].concat();
        let roles = [&["run", "neighbour"][..], &WORKERS].concat();
        roles.iter().map(log_tail).collect::<String>() + "--- status\n" + &String::from_utf8_lossy(&status)
    }

    /// A number from the status of a queue: `ready` messages, or `consumers`.
    pub fn queue_status(&self, queue: &str, field: &str) -> Option<u64> {
        let status = self.case2code("status --json");
        let status: serde_json::Value = serde_json::from_slice(&status.stdout).ok()?;
        let queues = status["queues"].as_array()?;
        queues.iter().find(|known| known["queue"] == queue)?[field].as_u64()
    }

    /// A command about the case's run, in the case's folder.
    pub fn command(&self, line: &str) -> std::process::Command {
        command(self.folder, &format!("{line} --run {} --amqp-url {}", self.name, self.proxy.url()))
    }

    /// Runs such a command.
    pub fn case2code(&self, line: &str) -> std::process::Output {
        self.command(line).output().expect("case2code starts")
    }

    /// The same for a command that must be refused. Returns its message.
    pub fn refusal_of(&self, line: &str) -> String {
        let refused = self.case2code(line);
        let message = String::from_utf8_lossy(&refused.stderr).into_owned();
        assert_eq!(refused.status.code(), Some(2), "{line}: {message}");
        message
    }
}

/// Waits until every worker is working, and the outcome of an executed function is on disk.
pub fn wait_until_working(fleet: &Fleet) {
    wait_until("all workers are working", DEADLINE, || WORKERS.iter().all(|role| assignments(fleet, role) > 0));
    wait_for_outcome(fleet);
}

/// How often a worker has begun to work for a run. A restarted worker adds to its old log.
pub fn assignments(fleet: &Fleet, role: &str) -> usize {
    fleet.log(role).matches(r#""message":"working""#).count()
}

/// Waits until a journal or a written shard has an executed function.
pub fn wait_for_outcome(fleet: &Fleet) {
    wait_until("an outcome is on disk", DEADLINE, || {
        let files = fs::read_dir(fleet.out().join(".state")).into_iter().flatten().flatten();
        let mut texts = files.flat_map(|file| fs::read_to_string(file.path()));
        texts.any(|text| text.contains(r#""executions""#) || text.contains(r#""made_by":{""#))
    });
}

pub fn sleep_s(seconds: u64) {
    std::thread::sleep(Duration::from_secs(seconds));
}

pub fn tail(log: &str) -> String {
    let lines: Vec<&str> = log.lines().collect();
    lines[lines.len().saturating_sub(8)..].join("\n")
}
