//! The workers that have answered the current announcement, and their LLM servers.
//!
//! A *server group* is the servers that one worker-llm has for one role, such as the writer or the reviewer.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Instant,
};

use llm::Dialect;
use records::{
    RecordType,
    fleet::{MAX_TRIED_GROUPS, Report, ServersByRole, WorkerState},
};
use runtime::timers;
use serde::Deserialize as _;
use worker_llm::{plan::Offer, roles::Role};

/// What the workers have last said about one plan.
#[derive(Default)]
pub struct Roster {
    plan_id: String,
    latest_reports: BTreeMap<AssignmentKey, ReceivedReport>,
    /// When each server group last worked.
    server_groups: BTreeMap<ServerGroupKey, Instant>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum WorkerProgram {
    Exec,
    Llm,
}

/// Identifies the work of one worker on the announcement.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct AssignmentKey {
    program: WorkerProgram,
    assignment: String,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ServerGroupKey {
    role: String,
    id: String,
}

struct ReceivedReport {
    report: Report,
    received_at: Instant,
}

impl ReceivedReport {
    fn is_recent(&self) -> bool {
        self.received_at.elapsed() < timers::WORKER_SILENCE.get()
    }
}

impl Roster {
    pub fn new(plan_id: String) -> Self {
        Self { plan_id, ..Self::default() }
    }

    /// Notes a report, unless it is about another plan. `record_type` says which program has sent it.
    pub fn enter(&mut self, record_type: RecordType, report: Report) {
        if report.plan_id != self.plan_id {
            return;
        }
        self.note_servers(&report);

        let program = if record_type == RecordType::LlmReport { WorkerProgram::Llm } else { WorkerProgram::Exec };
        let key = AssignmentKey { program, assignment: report.assignment.clone() };
        let previous = self.latest_reports.insert(key, ReceivedReport { report, received_at: Instant::now() });

        // Workers come and go for weeks. So whenever a new one comes, the roster forgets those that have gone.
        if previous.is_none() {
            self.latest_reports.retain(|_, received| received.is_recent());
            self.forget_gone_servers();
        }
    }

    fn note_servers(&mut self, report: &Report) {
        for group in &report.server_groups {
            let key = ServerGroupKey { role: group.role.clone(), id: group.id.clone() };
            match report.state {
                WorkerState::Halted(_) => {
                    self.server_groups.remove(&key);
                }
                WorkerState::Offers(_) if group.is_working => {
                    self.server_groups.insert(key, Instant::now());
                }
                // An unknown group counts as if it had just worked, because the coordinator may have started during an outage.
                _ => {
                    self.server_groups.entry(key).or_insert_with(Instant::now);
                }
            }
        }
    }

    fn forget_gone_servers(&mut self) {
        let reported_groups = self.latest_reports.values().flat_map(|received| &received.report.server_groups);
        let reported_ids: BTreeSet<&String> = reported_groups.map(|group| &group.id).collect();

        self.server_groups.retain(|group, worked_at| {
            reported_ids.contains(&group.id) || worked_at.elapsed() < timers::SERVER_MEMORY.get()
        });
    }

    /// The latest reports of those workers of `program` that have not gone.
    fn live_reports(&self, program: WorkerProgram) -> impl Iterator<Item = &Report> {
        self.latest_reports
            .iter()
            .filter(move |(key, received)| key.program == program && received.is_recent())
            .map(|(_, received)| &received.report)
            .filter(|report| report.state != WorkerState::Gone)
    }

    fn llm_reports(&self) -> impl Iterator<Item = &Report> {
        self.live_reports(WorkerProgram::Llm)
    }

    fn all_reports(&self) -> impl Iterator<Item = &Report> {
        self.llm_reports().chain(self.live_reports(WorkerProgram::Exec))
    }

    /// The server groups that work, or may be back soon.
    pub fn servers(&self) -> ServersByRole {
        let mut by_role = ServersByRole::new();
        for (group, worked_at) in &self.server_groups {
            if worked_at.elapsed() >= timers::SERVER_MEMORY.get() {
                continue;
            }
            let ids = by_role.entry(group.role.clone()).or_default();
            if ids.len() < MAX_TRIED_GROUPS {
                ids.insert(group.id.clone());
            }
        }
        by_role
    }

    /// The id of the server group that a worker-llm has for a role.
    pub fn server_group_of(&self, worker: &str, role: Role) -> Option<String> {
        let report = self.llm_reports().find(|report| report.worker == worker)?;
        let group = report.server_groups.iter().find(|group| group.role == role.name())?;
        Some(group.id.clone())
    }

    /// The offer of each worker-llm that can follow the plan, together with the worker's id.
    pub fn llm_offers(&self) -> impl Iterator<Item = (&String, Offer)> {
        self.llm_reports().filter_map(|report| match &report.state {
            WorkerState::Offers(offer) => Some((&report.worker, Offer::deserialize(offer).ok()?)),
            _ => None,
        })
    }

    /// The assignment of each worker-llm, also of those that do not work now.
    pub fn llm_assignments(&self) -> impl Iterator<Item = &String> {
        self.llm_reports().map(|report| &report.assignment)
    }

    /// The LLM servers that fail, each with the reason.
    pub fn failing_servers(&self) -> BTreeSet<String> {
        self.llm_reports().flat_map(|report| &report.failing_servers).map(|text| printable(text)).collect()
    }

    /// The model that most workers offer for a role.
    pub fn model(&self, role: Role) -> Option<String> {
        most_common(self.llm_offers().filter_map(|(_, mut offer)| offer.models.remove(&role)))
    }

    /// The fullest dialect that the workers with this model offer for a role.
    pub fn dialect(&self, role: Role, model: &str) -> Option<Dialect> {
        let with_model =
            self.llm_offers().filter(|(_, offer)| offer.models.get(&role).is_some_and(|name| name == model));
        Dialect::fullest(with_model.filter_map(|(_, mut offer)| offer.dialects.remove(&role)))
    }

    /// The version of Python that most workers offer.
    pub fn python(&self) -> Option<String> {
        most_common(self.live_reports(WorkerProgram::Exec).filter_map(|report| match &report.state {
            WorkerState::Offers(python) => python.as_str().map(str::to_owned),
            _ => None,
        }))
    }

    /// The state of a worker-llm. `None` if it has gone, or has not reported yet.
    pub fn state_of(&self, worker: &str) -> Option<&WorkerState> {
        self.llm_reports().find(|report| report.worker == worker).map(|report| &report.state)
    }

    /// Whether the roster has a report of this worker, even if the worker has gone since.
    pub fn has_heard_from(&self, worker: &str) -> bool {
        self.latest_reports.values().any(|received| received.report.worker == worker)
    }

    /// How many records a worker-llm can use at once. A rate limit lowers this.
    pub fn capacity_of(&self, worker: &str) -> usize {
        self.llm_reports().find(|report| report.worker == worker).map_or(0, |report| report.capacity)
    }

    /// Whether some worker does not know yet if it can serve the run. Its server may be loading a model.
    pub fn has_starting_worker(&self) -> bool {
        self.all_reports().any(|report| report.state == WorkerState::Starting)
    }

    /// Whether some worker-llm cannot reach its servers yet. vLLM refuses connections while it loads its model.
    pub fn has_worker_without_servers(&self) -> bool {
        self.llm_reports().any(|report| report.awaits_service)
    }

    /// Whether some worker is processing messages of this run.
    pub fn is_busy(&self) -> bool {
        self.all_reports().any(|report| report.is_busy)
    }

    /// How many records all workers can use at once.
    pub fn capacity(&self) -> usize {
        let serving = self.all_reports().filter(|report| matches!(report.state, WorkerState::Offers(_)));
        serving.map(|report| report.capacity.min(u16::MAX.into())).sum()
    }

    /// Returns the reason to end the run, if there is one. The run must end when a worker-llm has halted and one of the
    /// `roles` has no other servers. A worker halts when further requests to its servers would be useless.
    pub fn reason_to_halt(&self, roles: &[Role]) -> Option<String> {
        let recent_servers = self.servers();
        let has_servers =
            |role: &Role| recent_servers.contains_key(role.name()) || self.has_unhalted_worker_for(role.name());
        if self.has_starting_worker() || roles.iter().all(has_servers) {
            return None;
        }

        self.llm_reports().find_map(|report| match &report.state {
            WorkerState::Halted(reason) => Some(reason.clone()),
            _ => None,
        })
    }

    /// Whether a worker that has not halted has servers for `role`. Those need not work now, because the run waits for the end
    /// of an outage, however long that takes.
    fn has_unhalted_worker_for(&self, role: &str) -> bool {
        let unhalted = self.llm_reports().filter(|report| !matches!(report.state, WorkerState::Halted(_)));
        unhalted.flat_map(|report| &report.server_groups).any(|group| group.role == role)
    }

    /// Says which workers are missing for `roles` and for the sandboxes. The text has `advice` where no worker gives a reason.
    pub fn missing_workers(&self, roles: &[Role], advice: &str) -> Option<String> {
        let mut problems = Vec::new();

        if let Some(role) = roles.iter().find(|role| self.model(**role).is_none()) {
            let serves_other_roles = self.llm_offers().next().is_some();
            let wanted = if serves_other_roles {
                format!("worker-llm for the role `{}`", role.name())
            } else {
                "worker-llm".to_owned()
            };
            problems.push(self.explain_lack(WorkerProgram::Llm, &wanted, advice));
        }
        if self.python().is_none() {
            problems.push(self.explain_lack(WorkerProgram::Exec, "worker-exec", advice));
        }

        if problems.is_empty() { None } else { Some(problems.join("; ")) }
    }

    /// Says that the `wanted` worker is missing, with the reason that most workers of `program` give.
    fn explain_lack(&self, program: WorkerProgram, wanted: &str, advice: &str) -> String {
        let reason = most_common(self.live_reports(program).filter_map(|report| match &report.state {
            WorkerState::Refuses(reason) | WorkerState::Halted(reason) => {
                Some(format!("one says: {}", printable(reason)))
            }
            WorkerState::Starting => Some("one is still starting, or checking its servers".into()),
            _ => None,
        }));
        format!("no {wanted} serves this run ({})", reason.as_deref().unwrap_or(advice))
    }
}

/// Replaces control codes, because those of an LLM server must not reach the terminal.
fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

fn most_common(values: impl Iterator<Item = String>) -> Option<String> {
    let mut counts = BTreeMap::<String, usize>::new();
    for value in values {
        *counts.entry(value).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(value, _)| value)
}
