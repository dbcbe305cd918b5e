//! The coordinator's link to the workers: it announces the run, and reads their reports.

use std::{
    cell::{Cell, Ref, RefCell},
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    sync::Arc,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use llm::budget::Budget;
use queue::{
    Consumer as _, Delivery, Queue as _, QueueName, Receipt,
    rabbitmq::{
        BrokerSettings, RabbitQueue,
        announcements::{self, Announcements},
        ownership::Ownership,
    },
    standing::REPORT_INTERVAL,
    unique_id,
};
use records::{
    RecordType,
    fleet::{Announcement, Plan, Report, ServersByRole},
};
use runtime::{error::Failure, failpoint, log_throttle::LogThrottle};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use super::{
    ledger::Ledger,
    owner::Owner,
    roster::{Roster, SERVER_MEMORY},
};
use crate::{destination::Destination, run::admission::headroom};

const SAVE_INTERVAL: Duration = Duration::from_secs(2);
/// A bucket may keep every version of a file, so it gets the usage less often. The broker holds the reports meanwhile.
const UPLOAD_INTERVAL: Duration = Duration::from_secs(28);
/// The broker sends no further reports when twice as many are not acknowledged.
const MAX_UNSAVED_REPORTS: usize = u16::MAX as usize / 2;
/// While workers are missing, the coordinator looks this often whether the broker is to blame.
const REPLICA_CHECK_INTERVAL: Duration = Duration::from_secs(30);
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// A running worker answers an announcement within this time.
const ANSWER_TIME: Duration = REPORT_INTERVAL.saturating_add(Duration::from_secs(1));
/// A process that is told to stop must end soon, even if the broker is down.
const END_TIMEOUT: Duration = Duration::from_secs(10);
/// A busy broker that answers needs longer to delete all queues.
const DELETE_TIMEOUT: Duration = Duration::from_secs(60);
/// No fleet spends so much on one part before it hears again, or notices a silence. Far from its limit, a large run thus
/// need not send each worker a list of all workers.
const AMPLE_TOKENS: u64 = 1_000_000_000;

pub struct Link<'a> {
    pub queue: &'a RabbitQueue,
    pub ownership: &'a Arc<Ownership>,
    pub budget: &'a Budget,
    pub destination: &'a Destination,
    amqp_url: String,
    startup_wait: Duration,
    stream: Announcements,
    announcement: watch::Sender<Announcement>,
    roster: RefCell<Roster>,
    /// The roles that the announced plan needs. Empty while the run needs no worker.
    roles: RefCell<&'static [worker_llm::roles::Role]>,
    /// When the run last had all workers that it needs.
    last_served: Cell<Instant>,
    announced_at: Cell<Instant>,
    /// Says why workers may not hear the announcements.
    missing_replica: RefCell<Option<String>>,
    ledger: RefCell<Ledger>,
    /// The ledger as the output has it.
    saved_ledger: RefCell<Ledger>,
    /// The reports that are not saved yet.
    receipts: RefCell<Vec<Box<dyn Receipt>>>,
    /// The last of its own marks that the coordinator has read among the reports.
    mark: watch::Sender<String>,
}

impl<'a> Link<'a> {
    pub fn new(
        broker: &BrokerSettings,
        owner: &'a Owner,
        ledger: Ledger,
        budget: &'a Budget,
        destination: &'a Destination,
    ) -> Result<Self, Failure> {
        let name = broker.part_name()?;
        let run = broker.run_name()?.to_owned();
        Ok(Self {
            queue: &owner.queue,
            ownership: &owner.ownership,
            budget,
            destination,
            amqp_url: broker.amqp_url.clone(),
            startup_wait: Duration::from_secs(broker.startup_wait),
            stream: Announcements::new(&broker.amqp_url, "run")?,
            announcement: watch::Sender::new(Announcement {
                name,
                run,
                account: ledger.account.clone(),
                ..Announcement::default()
            }),
            roster: RefCell::default(),
            roles: RefCell::default(),
            last_served: Cell::new(Instant::now()),
            announced_at: Cell::new(Instant::now()),
            missing_replica: RefCell::default(),
            saved_ledger: RefCell::new(ledger.clone()),
            ledger: RefCell::new(ledger),
            receipts: RefCell::default(),
            mark: watch::Sender::default(),
        })
    }

    pub fn roster(&self) -> Ref<'_, Roster> {
        self.roster.borrow()
    }

    pub fn adaptations(&self) -> Vec<String> {
        self.ledger.borrow().adaptations.iter().cloned().collect()
    }

    /// Replaces the announcement. A plan without an `id` is a draft.
    pub fn announce(
        &self,
        plan: Plan,
        roles: &'static [worker_llm::roles::Role],
        id: Option<String>,
        examiner: Option<String>,
    ) {
        self.roles.replace(roles);
        self.announced_at.set(Instant::now());
        self.announcement.send_modify(|announcement| {
            announcement.is_fixed = id.is_some();
            announcement.plan_id = id.unwrap_or_else(unique_id);
            announcement.plan = Some(plan);
            announcement.examiner = examiner;
            self.roster.replace(Roster::new(announcement.plan_id.clone()));
        });
    }

    /// Says which workers the run lacks.
    pub fn missing(&self) -> Option<String> {
        let roles = *self.roles.borrow();
        if roles.is_empty() {
            return None;
        }
        match &*self.missing_replica.borrow() {
            None => self.roster().missing(roles, "start one without --run"),
            Some(cause) => Some(format!("{}; {cause}", self.roster().missing(roles, "none has answered")?)),
        }
    }

    /// The missing workers, once they have had the time to answer.
    fn problem(&self) -> Option<String> {
        self.missing().filter(|_| self.last_served.get().elapsed() >= ANSWER_TIME && !self.roster().has_starting())
    }

    /// Must run beside all other work. Ends if the fleet cannot serve the run.
    pub async fn keep_up(&self) -> Failure {
        tokio::select! {
            failure = self.watch_workers() => failure,
            never = self.keep_announcing() => match never {},
            never = self.keep_reading() => match never {},
            never = self.keep_saving() => match never {},
            never = self.queue.keep_reporting("run", || self.problem()) => match never {},
        }
    }

    async fn keep_announcing(&self) -> Infallible {
        let mut changes = self.announcement.subscribe();
        loop {
            self.ownership.held().await;
            let servers = self.servers();
            let announcement =
                Announcement { allowances: self.allowances(), servers, ..changes.borrow_and_update().clone() };
            if announcement.plan.is_some() {
                self.stream.announce(&announcement).await;
            }
            let outdated = async {
                sleep(CHECK_INTERVAL).await;
                while announcement.allowances.as_ref().is_none_or(|given| self.are_enough(given)) {
                    sleep(CHECK_INTERVAL).await;
                }
            };
            tokio::select! {
                _ = timeout(announcements::INTERVAL, changes.changed()) => {}
                () = outdated => {}
            }
        }
    }

    /// `None` while the first workers may have yet to name their servers.
    fn servers(&self) -> Option<ServersByRole> {
        let roster = self.roster();
        let time_to_answer = if roster.has_starting() { SERVER_MEMORY } else { ANSWER_TIME };
        (self.announced_at.get().elapsed() >= time_to_answer).then(|| roster.servers())
    }

    /// Each worker-llm gets an equal share of what may still be spent. So they stop without having to be told.
    fn allowances(&self) -> Option<BTreeMap<String, u64>> {
        let (ledger, roster) = (self.ledger.borrow(), self.roster());
        let headroom = headroom(self.budget, &self.budget.total()).filter(|headroom| *headroom < AMPLE_TOKENS)?;
        let share = headroom.div_ceil(roster.llm_assignments().count().max(1) as u64);
        Some(roster.llm_assignments().map(|id| (id.clone(), ledger.tokens_of(id).saturating_add(share))).collect())
    }

    /// Whether each worker has at least half as many tokens left as a new allowance would give it.
    fn are_enough(&self, given: &BTreeMap<String, u64>) -> bool {
        let is_enough = |(id, due): (String, u64)| {
            let used = self.ledger.borrow().tokens_of(&id);
            given.get(&id).is_some_and(|given| given.saturating_sub(used) >= (due - used).div_ceil(2))
        };
        self.allowances().unwrap_or_default().into_iter().all(is_enough)
    }

    /// Missing workers end a run at its start. Once it was served, it waits for them.
    async fn watch_workers(&self) -> Failure {
        let log_throttle = LogThrottle::default();
        let mut was_served = false;
        let mut failing = BTreeSet::new();
        let mut next_replica_check = Instant::now();
        loop {
            sleep(CHECK_INTERVAL).await;
            let earlier = std::mem::replace(&mut failing, self.roster().failing_servers());
            if failing.len() > earlier.len() {
                failing.difference(&earlier).for_each(|server| tracing::warn!("an LLM server fails: {server}"));
            }
            let Some(missing) = self.missing() else {
                self.last_served.set(Instant::now());
                was_served |= self.announcement.borrow().is_fixed;
                continue;
            };
            let waited = self.last_served.get().elapsed();
            if waited.min(self.announced_at.get().elapsed()) < ANSWER_TIME {
                continue;
            }
            if let Some(reason) = self.roster().halt(&self.roles.borrow()) {
                return Failure::Unavailable(reason);
            }
            if Instant::now() >= next_replica_check {
                self.check_replicas().await;
                next_replica_check = Instant::now() + REPLICA_CHECK_INTERVAL;
                continue;
            }
            if !was_served && waited > self.startup_wait && !self.roster().has_starting() {
                return Failure::Unavailable(format!("{missing}. To wait longer, raise --startup-wait"));
            }
            if log_throttle.allows(&missing) {
                tracing::warn!("waiting, because {missing}");
            }
        }
    }

    async fn check_replicas(&self) {
        let missing = timeout(END_TIMEOUT, announcements::missing_replica(&self.amqp_url)).await.ok().flatten();
        self.missing_replica.replace(missing.map(|error| error.to_string()));
    }

    async fn keep_reading(&self) -> Infallible {
        let mut reports = self.queue.consume(QueueName::Reports, u16::MAX);
        while let Some(Delivery { message, receipt, .. }) = reports.next().await {
            self.receipts.borrow_mut().push(receipt);
            match serde_json::from_slice::<Report>(&message.body) {
                Ok(report) => self.enter(message.record_type, report),
                Err(error) => tracing::warn!(%error, "cannot read the report of a worker"),
            }
        }
        std::future::pending().await
    }

    fn enter(&self, record_type: RecordType, report: Report) {
        if record_type == RecordType::LlmReport {
            if report.worker.is_empty() {
                self.mark.send_replace(report.assignment);
                return;
            }
            let mut ledger = self.ledger.borrow_mut();
            ledger.enter(&report);
            self.budget.set_total(ledger.total());
        }
        self.roster.borrow_mut().enter(record_type, report);
    }

    /// Waits until all reports are read that the broker has now.
    pub async fn catch_up(&self) {
        let mark = Report { assignment: unique_id(), ..Report::default() };
        let mut marks = self.mark.subscribe();
        loop {
            let _ = self.queue.publish(QueueName::Reports, &mark.message(RecordType::LlmReport)).await;
            if timeout(REPORT_INTERVAL, marks.wait_for(|read| *read == mark.assignment)).await.is_ok() {
                return;
            }
        }
    }

    async fn keep_saving(&self) -> Infallible {
        let log_throttle = LogThrottle::default();
        let mut next_upload = Instant::now();
        loop {
            sleep(SAVE_INTERVAL).await;
            let may_wait = self.destination.remote.is_some() && self.receipts.borrow().len() < MAX_UNSAVED_REPORTS;
            if may_wait && Instant::now() < next_upload {
                continue;
            }

            self.ownership.held().await;
            let has_changed = self.ledger != self.saved_ledger;
            match self.save().await {
                Ok(()) if has_changed => next_upload = Instant::now() + UPLOAD_INTERVAL,
                Err(error) if log_throttle.allows("usage") => {
                    tracing::warn!(%error, "cannot save the usage; trying again");
                }
                _ => {}
            }
        }
    }

    /// Reports are acknowledged only once they are saved, so a crash loses no usage.
    async fn save(&self) -> Result<(), Failure> {
        let count = self.receipts.borrow().len();
        if self.ledger != self.saved_ledger {
            let ledger = self.ledger.borrow().clone();
            failpoint::pass("usage.before_write");
            ledger.save(self.destination).await?;
            failpoint::pass("usage.written");
            self.saved_ledger.replace(ledger);
        }

        let saved: Vec<_> = self.receipts.borrow_mut().drain(..count).collect();
        join_all(saved.into_iter().map(Receipt::ack)).await;
        Ok(())
    }

    /// Tells the workers to stop, and waits until they have reported the requests that were under way.
    pub async fn wait_for_last_requests(&self) {
        self.roles.take();
        self.announcement.send_modify(|announcement| announcement.has_ended = true);
        while self.roster().llm_assignments().next().is_some() {
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Tells the workers to stop. The queues stay if they may hold begun functions.
    pub async fn end(self, keeps_queues: bool, last_status: impl Future<Output = ()>) {
        let mut announcement = self.announcement.borrow().clone();
        announcement.has_ended = true;
        let telling = async {
            self.ownership.held().await; // another process may have taken the run
            tokio::join!(self.save(), self.stream.announce(&announcement), last_status).0
        };
        let deleting = async {
            self.wait_until_unused().await;
            self.ownership.stop_seeking();
            failpoint::pass("queues.before_delete");
            self.queue.delete().await.inspect(|()| failpoint::pass("queues.deleted"))
        };
        let is_told = matches!(timeout(END_TIMEOUT, telling).await, Ok(Ok(())));
        let is_deleted = is_told && !keeps_queues && matches!(timeout(DELETE_TIMEOUT, deleting).await, Ok(Ok(())));
        self.ownership.stop_seeking();
        if is_told {
            // An outcome or a report that comes again changes nothing.
            let _ = timeout(END_TIMEOUT, async { tokio::join!(self.queue.try_close(), self.stream.close()) }).await;
        }
        if !is_deleted && !keeps_queues {
            let command = self.queue.listed().purge_command();
            tracing::warn!("the queues of {} may be left; `{command}` deletes them", announcement.name);
        }
    }

    /// A worker whose queue is deleted would log an outage.
    async fn wait_until_unused(&self) {
        let waiting = async {
            for name in QueueName::ALL.into_iter().filter(|name| name.holds_work() || *name == QueueName::Reports) {
                while self.queue.depth(name).await.is_ok_and(|depth| depth.consumers > 0) {
                    sleep(CHECK_INTERVAL).await;
                }
            }
        };
        let _ = timeout(END_TIMEOUT / 4, waiting).await;
    }
}
