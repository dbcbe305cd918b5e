//! The coordinator's link to the workers. An announcement sends the plan to the workers, and the ledger records how
//! many tokens they have used.
//!
//! The link has four duties, each in its own file:
//!
//! - `announcing` tells the workers the plan again and again. An announcement is also their permission to spend.
//! - `reports` reads what the workers answer, and saves their usage.
//! - `watching` ends the run if the fleet cannot serve it.
//! - `ending` tells the workers to stop, and deletes the queues.
//!
//! All of this runs in one task, so the state is in cells. No borrow of a cell may last across an `.await`.

mod announcing;
mod ending;
mod reports;
mod watching;

use std::{
    cell::{Cell, Ref, RefCell},
    sync::Arc,
    time::{Duration, Instant},
};

use llm::budget::Budget;
use queue::{
    Receipt,
    rabbitmq::{BrokerSettings, RabbitQueue, announcements::Announcements, ownership::Ownership},
};
use records::fleet::Announcement;
use runtime::error::Failure;
use store::destination::Destination;
use tokio::sync::watch;
use worker_llm::roles::Role;

pub use self::announcing::PlanStage;
use super::{ledger::Ledger, owner::RunOwner, roster::Roster};

const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The longest wait for the broker. A process that is told to stop must end soon, even if the broker is down.
const BROKER_TIMEOUT: Duration = Duration::from_secs(10);

/// What the coordinator tells the workers, and what it has heard from them.
pub struct FleetLink<'a> {
    pub queue: &'a RabbitQueue,
    pub ownership: &'a Arc<Ownership>,
    pub budget: &'a Budget,
    pub destination: &'a Destination,
    amqp_url: String,
    /// How long a run waits for workers at its start.
    startup_wait: Duration,
    started_at: Instant,
    /// When a starting worker last had a failing server, which may have been loading its model.
    last_loading: Cell<Option<Instant>>,

    /// The stream on the broker from which all workers read announcements.
    stream: Announcements,
    announcement: watch::Sender<Announcement>,
    /// When the current plan was first announced.
    announced_at: Cell<Instant>,
    /// The roles (uses of a model, such as writer or reviewer) that the announced plan needs. Empty while the run needs
    /// no worker.
    roles: RefCell<&'static [Role]>,

    roster: RefCell<Roster>,
    /// When the run last had all workers that it needs.
    last_served: Cell<Instant>,
    /// An error message if a node of the broker has no replica of the stream. The workers on that node might then miss
    /// the announcements.
    missing_replica: RefCell<Option<String>>,

    ledger: RefCell<Ledger>,
    /// The ledger as the output has it.
    saved_ledger: RefCell<Ledger>,
    /// The receipts of the reports whose usage is not saved yet.
    unsaved_receipts: RefCell<Vec<Box<dyn Receipt>>>,
    /// The id of the last marker that has come back. See [`Self::catch_up`].
    last_marker: watch::Sender<String>,
}

impl<'a> FleetLink<'a> {
    pub fn new(
        broker: &BrokerSettings,
        owner: &'a RunOwner,
        ledger: Ledger,
        budget: &'a Budget,
        destination: &'a Destination,
    ) -> Result<Self, Failure> {
        let announcement = Announcement {
            name: broker.part_name()?,
            run: broker.run_name()?.to_owned(),
            account: ledger.account.clone(),
            ..Announcement::default()
        };

        Ok(Self {
            queue: &owner.queue,
            ownership: &owner.ownership,
            budget,
            destination,
            amqp_url: broker.address.amqp_url.clone(),
            startup_wait: Duration::from_secs(broker.address.startup_wait),
            started_at: Instant::now(),
            last_loading: Cell::default(),
            stream: Announcements::new(&broker.address.amqp_url, "run")?,
            announcement: watch::Sender::new(announcement),
            announced_at: Cell::new(Instant::now()),
            roles: RefCell::default(),
            roster: RefCell::default(),
            last_served: Cell::new(Instant::now()),
            missing_replica: RefCell::default(),
            saved_ledger: RefCell::new(ledger.clone()),
            ledger: RefCell::new(ledger),
            unsaved_receipts: RefCell::default(),
            last_marker: watch::Sender::default(),
        })
    }

    /// Keeps the link working, so it must run beside all other work. It ends only if the fleet cannot serve the run.
    pub async fn keep_up(&self) -> Failure {
        tokio::select! {
            failure = self.watch_workers() => failure,
            never = self.keep_announcing() => match never {},
            never = self.keep_reading_reports() => match never {},
            never = self.keep_saving_usage() => match never {},
            never = self.queue.keep_reporting("run", || self.overdue_workers()) => match never {},
        }
    }

    /// The workers that have answered the current announcement. The result must be dropped before the next `.await`.
    pub fn roster(&self) -> Ref<'_, Roster> {
        self.roster.borrow()
    }

    /// How the workers have changed requests to suit their servers.
    pub fn adaptations(&self) -> Vec<String> {
        self.ledger.borrow().adaptations.iter().cloned().collect()
    }
}
