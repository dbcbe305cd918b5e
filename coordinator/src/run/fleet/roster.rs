//! The workers that have answered the current announcement.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use records::{
    RecordType,
    fleet::{MAX_TRIED_GROUPS, Report, ServersByRole, WorkerState},
};
use serde::Deserialize as _;
use worker_llm::{plan::Offer, roles::Role};

/// A worker that has not reported for so long is gone. The broker has requeued its messages by then.
const MAX_SILENCE: Duration = Duration::from_secs(45);

/// Servers that were working this recently may be back soon, as after a restart of their worker. So a request that no
/// other server can answer waits for them.
pub const SERVER_MEMORY: Duration = Duration::from_secs(5 * 60);

#[derive(Default)]
pub struct Roster {
    plan_id: String,
    /// By whether it is a worker-llm, and by its assignment.
    latest: BTreeMap<(bool, String), (Report, Instant)>,
    /// When each server group last worked, by its role and its id.
    server_groups: BTreeMap<(String, String), Instant>,
}

impl Roster {
    pub fn new(plan_id: String) -> Self {
        Self { plan_id, ..Self::default() }
    }

    pub fn enter(&mut self, record_type: RecordType, report: Report) {
        if report.plan_id == self.plan_id {
            self.note_servers(&report);
            let key = (record_type == RecordType::LlmReport, report.assignment.clone());
            if self.latest.insert(key, (report, Instant::now())).is_none() {
                // Workers come and go for weeks.
                self.latest.retain(|_, (_, heard_at)| heard_at.elapsed() < MAX_SILENCE);
                self.forget_gone_servers();
            }
        }
    }

    fn forget_gone_servers(&mut self) {
        let present = BTreeSet::from_iter(
            self.latest.values().flat_map(|(report, _)| &report.server_groups).map(|group| &group.id),
        );
        self.server_groups.retain(|(_, id), worked_at| present.contains(id) || worked_at.elapsed() < SERVER_MEMORY);
    }

    fn note_servers(&mut self, report: &Report) {
        for group in &report.server_groups {
            let key = (group.role.clone(), group.id.clone());
            match report.state {
                WorkerState::Halted(_) => _ = self.server_groups.remove(&key),
                WorkerState::Offers(_) if group.is_working => _ = self.server_groups.insert(key, Instant::now()),
                // The coordinator may have started during an outage of these servers.
                _ => _ = self.server_groups.entry(key).or_insert_with(Instant::now),
            }
        }
    }

    /// The server groups that work, or may be back soon.
    pub fn servers(&self) -> ServersByRole {
        let mut by_role = ServersByRole::new();
        let recent = self.server_groups.iter().filter(|(_, worked_at)| worked_at.elapsed() < SERVER_MEMORY);
        for ((role, id), _) in recent {
            let ids = by_role.entry(role.clone()).or_default();
            if ids.len() < MAX_TRIED_GROUPS {
                ids.insert(id.clone());
            }
        }
        by_role
    }

    /// The id of the servers that a worker-llm has for a role.
    pub fn servers_of(&self, worker: &str, role: Role) -> Option<String> {
        let report = self.live(true).find(|report| report.worker == worker)?;
        report.server_groups.iter().find(|group| group.role == role.name()).map(|group| group.id.clone())
    }

    fn live(&self, is_llm: bool) -> impl Iterator<Item = &Report> {
        let of_program = self.latest.iter().filter(move |(key, _)| key.0 == is_llm).map(|(_, entry)| entry);
        let recent = of_program.filter(|(_, heard_at)| heard_at.elapsed() < MAX_SILENCE).map(|(report, _)| report);
        recent.filter(|report| report.state != WorkerState::Gone)
    }

    fn all(&self) -> impl Iterator<Item = &Report> {
        self.live(true).chain(self.live(false))
    }

    /// The offers of worker-llm, each with the worker's id.
    pub fn llm_offers(&self) -> impl Iterator<Item = (&String, Offer)> {
        self.live(true).filter_map(|report| match &report.state {
            WorkerState::Offers(offer) => Some((&report.worker, Offer::deserialize(offer).ok()?)),
            _ => None,
        })
    }

    /// The assignments of all worker-llm, also of those that do not work now.
    pub fn llm_assignments(&self) -> impl Iterator<Item = &String> {
        self.live(true).map(|report| &report.assignment)
    }

    /// The LLM servers that fail, each with the reason.
    pub fn failing_servers(&self) -> BTreeSet<String> {
        self.live(true).flat_map(|report| &report.failing_servers).map(|text| printable(text)).collect()
    }

    /// The model that most workers offer for a role.
    pub fn model(&self, role: Role) -> Option<String> {
        most_common(self.llm_offers().filter_map(|(_, mut offer)| offer.models.remove(&role)))
    }

    /// The version of Python that most workers offer.
    pub fn python(&self) -> Option<String> {
        most_common(self.live(false).filter_map(|report| match &report.state {
            WorkerState::Offers(python) => python.as_str().map(str::to_owned),
            _ => None,
        }))
    }

    /// The state of a worker-llm.
    pub fn state_of(&self, worker: &str) -> Option<&WorkerState> {
        self.live(true).find(|report| report.worker == worker).map(|report| &report.state)
    }

    /// Whether a worker does not know yet if it can serve the run. Its server may be loading a model.
    pub fn has_starting(&self) -> bool {
        self.all().any(|report| report.state == WorkerState::Starting)
    }

    pub fn is_busy(&self) -> bool {
        self.all().any(|report| report.is_busy)
    }

    /// How many records all workers can use at once.
    pub fn capacity(&self) -> usize {
        let able = self.all().filter(|report| matches!(report.state, WorkerState::Offers(_)));
        able.map(|report| report.capacity.min(u16::MAX.into())).sum()
    }

    /// Why further requests would be useless, if a worker-llm has found that, and no other servers are left for a role.
    pub fn halt(&self, roles: &[Role]) -> Option<String> {
        let servers = self.servers();
        // An outage of the other servers is waited for, however long it takes.
        let others = || self.live(true).filter(|report| !matches!(report.state, WorkerState::Halted(_)));
        let has_servers = |role: &str| {
            servers.contains_key(role)
                || others().flat_map(|report| &report.server_groups).any(|group| group.role == role)
        };
        if self.has_starting() || roles.iter().all(|role| has_servers(role.name())) {
            return None;
        }
        self.live(true).find_map(|report| match &report.state {
            WorkerState::Halted(reason) => Some(reason.clone()),
            _ => None,
        })
    }

    /// Says which workers are missing for these roles and for the sandboxes. `advice` is for those that say nothing.
    pub fn missing(&self, roles: &[Role], advice: &str) -> Option<String> {
        let llm = roles.iter().find(|role| self.model(**role).is_none()).map(|role| match self.llm_offers().next() {
            Some(_) => self.explain(true, &format!("worker-llm for the role `{}`", role.name()), advice),
            None => self.explain(true, "worker-llm", advice),
        });
        let exec = self.python().is_none().then(|| self.explain(false, "worker-exec", advice));
        llm.into_iter().chain(exec).reduce(|first, second| format!("{first}; {second}"))
    }

    fn explain(&self, is_llm: bool, worker: &str, advice: &str) -> String {
        let reason = most_common(self.live(is_llm).filter_map(|report| match &report.state {
            WorkerState::Refuses(reason) | WorkerState::Halted(reason) => {
                Some(format!("one says: {}", printable(reason)))
            }
            WorkerState::Starting => Some("one is still starting".into()),
            _ => None,
        }));
        format!("no {worker} serves this run ({})", reason.as_deref().unwrap_or(advice))
    }
}

/// Control codes of an LLM server must not reach the terminal.
fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

fn most_common(values: impl Iterator<Item = String>) -> Option<String> {
    let mut counts = BTreeMap::<String, usize>::new();
    values.for_each(|value| *counts.entry(value).or_default() += 1);
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(value, _)| value)
}
