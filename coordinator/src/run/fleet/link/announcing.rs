//! Announces the run to the workers: its plan, the servers that may answer its requests, and each worker's allowance,
//! which is the total of tokens at which the worker stops sending requests.

use std::{collections::BTreeMap, time::Instant};

use queue::unique_id;
use records::fleet::{Announcement, Plan, ServersByRole};
use runtime::timers;
use tokio::time::{sleep, timeout};
use worker_llm::roles::Role;

use super::{CHECK_INTERVAL, FleetLink};
use crate::run::{admission::headroom, fleet::roster::Roster};

/// While a run has at least this many tokens left, its announcements contain no allowances, so the workers are not
/// limited. That keeps its announcements small, because allowances list all workers. It is safe: no fleet spends so
/// much on one part before it hears the next announcement, or notices that none comes.
const AMPLE_TOKENS: u64 = 1_000_000_000;

/// The allowance of each worker-llm, by its assignment.
type Allowances = BTreeMap<String, u64>;

/// What the workers are to do with an announced plan.
pub enum PlanStage {
    /// The workers only make offers. The worker with the id `examiner` also takes the review test.
    Draft { examiner: Option<String> },
    /// The workers process the messages that have this `plan_id`.
    Fixed { plan_id: String },
}

impl FleetLink<'_> {
    /// Replaces the announcement. The roster begins anew, because all workers must answer the new one.
    pub fn announce(&self, plan: Plan, roles: &'static [Role], stage: PlanStage) {
        self.roles.replace(roles);
        self.announced_at.set(Instant::now());

        self.announcement.send_modify(|announcement| {
            announcement.plan = Some(plan);
            match stage {
                PlanStage::Draft { examiner } => {
                    announcement.is_fixed = false;
                    announcement.plan_id = unique_id();
                    announcement.examiner = examiner;
                }
                PlanStage::Fixed { plan_id } => {
                    announcement.is_fixed = true;
                    announcement.plan_id = plan_id;
                    announcement.examiner = None;
                }
            }
            self.roster.replace(Roster::new(announcement.plan_id.clone()));
        });
    }

    /// Sends the announcement at intervals, and also when it changes or a worker needs a new allowance.
    pub(super) async fn keep_announcing(&self) -> ! {
        let mut changes = self.announcement.subscribe();
        loop {
            self.ownership.held().await;

            let servers = self.servers();
            let allowances = self.allowances();
            let announcement = Announcement { allowances, servers, ..changes.borrow_and_update().clone() };
            if announcement.plan.is_some() {
                self.stream.announce(&announcement).await;
            }

            tokio::select! {
                _ = timeout(timers::ANNOUNCE_INTERVAL.get(), changes.changed()) => {}
                () = self.wait_until_running_low(announcement.allowances.as_ref()) => {}
            }
        }
    }

    /// The server groups that may answer a request. `None` while the first workers may have yet to name their servers.
    fn servers(&self) -> Option<ServersByRole> {
        let roster = self.roster();
        // If a worker is still starting, wait for `timers::SERVER_MEMORY`, the same time that a restarting worker gets to come
        // back.
        let time_to_answer =
            if roster.has_starting_worker() { timers::SERVER_MEMORY.get() } else { timers::ANSWER_TIME.get() };
        if self.announced_at.get().elapsed() < time_to_answer {
            return None;
        }
        Some(roster.servers())
    }

    /// Gives each worker-llm an equal share of what may still be spent, so that the workers stop without having to be told.
    /// `None` if the run has no limit, or is far from it.
    fn allowances(&self) -> Option<Allowances> {
        let headroom = headroom(self.budget, &self.budget.total())?;
        if headroom >= AMPLE_TOKENS {
            return None;
        }

        let ledger = self.ledger.borrow();
        let roster = self.roster();
        let workers = roster.llm_assignments().count().max(1);
        let share = headroom.div_ceil(workers as u64);

        let mut allowances = Allowances::new();
        for assignment in roster.llm_assignments() {
            allowances.insert(assignment.clone(), ledger.tokens_of(assignment).saturating_add(share));
        }
        Some(allowances)
    }

    /// Waits until the `announced` allowances are no longer enough. Without allowances, it waits for ever.
    async fn wait_until_running_low(&self, announced: Option<&Allowances>) {
        loop {
            sleep(CHECK_INTERVAL).await;
            if announced.is_some_and(|allowances| !self.are_enough(allowances)) {
                return;
            }
        }
    }

    /// Whether each worker has at least half as many tokens left as a new allowance would give it.
    fn are_enough(&self, announced: &Allowances) -> bool {
        for (assignment, new_allowance) in self.allowances().unwrap_or_default() {
            let Some(old_allowance) = announced.get(&assignment) else { return false };

            let used = self.ledger.borrow().tokens_of(&assignment);
            let left_now = old_allowance.saturating_sub(used);
            let left_after_renewal = new_allowance - used;
            if left_now < left_after_renewal.div_ceil(2) {
                return false;
            }
        }
        true
    }
}
