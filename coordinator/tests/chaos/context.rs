//! What every case needs: its settings, a fleet to disturb, and checks at the end.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use super::{
    amqp_frames::BrokerEvent,
    fleet::{Fleet, FleetPlan, ROLES, writer_flags},
    llm::Llm,
    oracle::{self, ExpectedOutput},
    proxy::Proxy,
    test_broker::{BrokerVersion, TestBroker},
};
use crate::process::{corpus, program, wait_until};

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
    /// A broker of its own with these lines of configuration.
    Configured(&'static str),
    Cluster,
}

pub struct CaseContext<'a> {
    pub name: &'static str,
    pub broker: &'a mut TestBroker,
    pub version: BrokerVersion,
    pub proxy: Proxy,
    pub folder: &'a Path,
    pub seed: u64,
    /// See [`FleetPlan::is_standing`].
    pub is_standing: bool,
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
    /// Number of requests that the LLM got more than once, if the case counts them.
    pub repeated_requests: Option<usize>,
}

/// A trace that the fault must leave. Without it the case would prove nothing.
#[derive(Clone, Copy, Debug)]
pub enum Evidence {
    Restarts(u32),
    Reconnects(usize),
    BrokerSent(BrokerEvent),
    LogContains(&'static str, &'static str),
}

/// What a fleet works on, and with what.
pub struct Work {
    pub input: PathBuf,
    /// The server of the LLM workers. Without one they use the builtin writer.
    pub llm: Option<Llm>,
    pub sandbox: Vec<String>,
}

impl Work {
    /// The usual functions and an LLM. It takes about `FUNCTION_COUNT / 16 * latency_s` seconds.
    pub fn with_llm(latency_s: f64) -> Self {
        Self { input: functions(), llm: Some(Llm::start(latency_s, 0.9, None)), sandbox: any_sandbox() }
    }

    /// Like [`Self::with_llm`], but the LLM soon pauses. Neither submit nor the run can end before
    /// [`Self::resume_llm`].
    pub fn with_paused_llm(latency_s: f64) -> Self {
        Self { llm: Some(Llm::start(latency_s, 0.9, Some(ANSWERS_BEFORE_PAUSE))), ..Self::with_llm(latency_s) }
    }

    pub fn resume_llm(&self) {
        self.llm.iter().for_each(Llm::resume);
    }

    pub fn with_builtin_writer(input: PathBuf) -> Self {
        Self { input, llm: None, sandbox: any_sandbox() }
    }
}

const FUNCTION_COUNT: usize = 300;

/// Answers before the LLM pauses. The other functions then fill the queues, so that submit must wait.
const ANSWERS_BEFORE_PAUSE: usize = 60;

/// The usual input. All cases share it, and so its expected output.
pub fn functions() -> PathBuf {
    testing::shared_folder("functions", |folder| _ = corpus(folder, FUNCTION_COUNT)).join("corpus.jsonl")
}

fn any_sandbox() -> Vec<String> {
    ["--sandbox", testing::sandbox(), "--slots", "1"].map(str::to_owned).into()
}

impl CaseContext<'_> {
    /// Starts a fleet. `environment` gives the additional environment variables of each role.
    pub fn start_fleet(&self, work: &Work, environment: impl Fn(&str) -> Vec<(String, String)>) -> Fleet {
        let plan = FleetPlan {
            run: self.name.to_owned(),
            input: work.input.clone(),
            amqp_url: self.proxy.url(),
            writer: writer_flags(work.llm.as_ref()),
            sandbox: work.sandbox.clone(),
            folder: self.folder.to_owned(),
            is_standing: self.is_standing,
        };
        Fleet::start(plan, environment)
    }

    pub fn expected_output(&self, work: &Work) -> ExpectedOutput {
        oracle::expected_output(&work.input, work.llm.as_ref().map(|llm| llm.reviews), &work.sandbox)
    }

    /// Runs a fleet on the usual functions, causes a fault while it is working, and compares the output.
    pub fn run_with_fault(
        &mut self,
        latency_s: f64,
        description: &str,
        evidence: &[Evidence],
        cause_fault: impl FnOnce(&mut Self, &Fleet, &mut Work),
    ) -> Result<CaseReport, String> {
        let mut work = Work::with_paused_llm(latency_s);
        let expected = self.expected_output(&work);
        let mut fleet = self.start_fleet(&work, |_| Vec::new());
        wait_until_working(&fleet, OUTCOMES_WHEN_WORKING);
        cause_fault(self, &fleet, &mut work);
        work.resume_llm();
        let report = self.finish(&mut fleet, &expected, description, evidence)?;
        Ok(CaseReport { repeated_requests: work.llm.as_ref().map(Llm::repeated_requests), ..report })
    }

    /// Waits until the run is finished, then checks the evidence and compares the output.
    pub fn finish(
        &self,
        fleet: &mut Fleet,
        expected: &ExpectedOutput,
        description: &str,
        evidence: &[Evidence],
    ) -> Result<CaseReport, String> {
        let report = self.finish_without_comparison(fleet, description, evidence)?;
        expected.compare(&fleet.out())?;
        if self.is_standing {
            expected.compare(&self.folder.join("second"))?;
        }
        Ok(report)
    }

    pub fn finish_without_comparison(
        &self,
        fleet: &mut Fleet,
        description: &str,
        evidence: &[Evidence],
    ) -> Result<CaseReport, String> {
        let exit_codes = fleet.finish(DEADLINE);
        let unexpected = fleet.unexpected_exit_codes();
        if let Some((role, code)) = exit_codes.into_iter().find(|(_, code)| *code != Some(0)) {
            return Err(format!("{role} ended with {code:?} on SIGTERM: {}", tail(&fleet.log(role))));
        }
        if let Some((role, _)) = unexpected.first() {
            return Err(format!("unexpected exit codes {unexpected:?}: {}", tail(&fleet.log(role))));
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
        let run = std::fs::read(fleet.out().join("run.json")).map_err(|error| error.to_string())?;
        let run: serde_json::Value = serde_json::from_slice(&run).map_err(|error| error.to_string())?;
        Ok(CaseReport {
            faults: description.to_owned(),
            restarts: fleet.restarts(),
            reconnects: fleet.reconnects(),
            redelivered: self.proxy.broker_events().count(BrokerEvent::Redelivered),
            duplicates: run["last_process"]["duplicates_dropped"].as_u64().unwrap_or(0),
            items: run["counts"]["items"].as_u64().unwrap_or(0),
            repeated_requests: None,
        })
    }

    /// The ends of all logs and the status of the run.
    pub fn diagnostics(&self) -> String {
        let log_tail = |role: &&str| {
            let log = std::fs::read_to_string(self.folder.join(format!("{role}.log"))).unwrap_or_default();
            format!("--- {role}\n{}\n", tail(&log))
        };
        let status = self.case2code(&["status", "--json", "--startup-wait", "2"]);
        let status = [status.stdout, status.stderr].concat();
        ROLES.iter().map(log_tail).collect::<String>() + "--- status\n" + &String::from_utf8_lossy(&status)
    }

    /// A number from the status of a queue: `ready` messages, or `consumers`.
    pub fn queue_status(&self, queue: &str, field: &str) -> Option<u64> {
        let status = self.case2code(&["status", "--json"]);
        let status: serde_json::Value = serde_json::from_slice(&status.stdout).ok()?;
        let queues = status["queues"].as_array()?;
        queues.iter().find(|known| known["queue"] == queue)?[field].as_u64()
    }

    pub fn case2code(&self, arguments: &[&str]) -> std::process::Output {
        let mut command = program("case2code");
        command.args(arguments).args(["--run", self.name, "--amqp-url", &self.proxy.url()]);
        command.output().expect("case2code starts")
    }
}

/// Outcomes on disk in the middle of the work. At least 17 of them come from workers, as `collect` rejects only 73
/// items.
pub const OUTCOMES_WHEN_WORKING: usize = 90;

/// Waits until every worker is working and this many outcomes are on disk.
pub fn wait_until_working(fleet: &Fleet, outcomes: usize) {
    wait_for_workers(fleet, 1);
    wait_until("enough outcomes are on disk", DEADLINE, || outcomes_on_disk(&fleet.out()) >= outcomes);
}

/// Waits until each worker has logged the start of its work `times` times. A restarted worker adds to its old log.
pub fn wait_for_workers(fleet: &Fleet, times: usize) {
    let is_working = |role: &&str| fleet.log(role).matches(r#""message":"working""#).count() >= times;
    wait_until("all workers are working", DEADLINE, || ["llm-0", "llm-1", "exec-0", "exec-1"].iter().all(is_working));
}

/// Counts the outcomes in journals and in written shards.
pub fn outcomes_on_disk(out: &Path) -> usize {
    let events = std::fs::read_to_string(out.join(".state/run.jsonl")).unwrap_or_default();
    crate::process::journaled_outcomes(out) + 25 * events.matches("{\"done\"").count()
}

pub fn sleep_s(seconds: u64) {
    std::thread::sleep(Duration::from_secs(seconds));
}

pub fn tail(log: &str) -> String {
    let lines: Vec<&str> = log.lines().collect();
    lines[lines.len().saturating_sub(8)..].join("\n")
}
