//! Makes worker-llm a standing worker.
//!
//! The worker follows the run's plan. It brings only its servers, and tells the run in an `Offer` which models they
//! have.

use std::sync::{
    Arc, OnceLock, Weak,
    atomic::{AtomicBool, Ordering},
};

use llm::{
    Client,
    budget::{Budget, Usage},
    is_same_model, other_model,
    settings::SpendingLimits,
};
use parking_lot::Mutex;
use prometheus::Registry;
use queue::{
    consume::Route,
    standing::{Follower, Resources, WorkOrder},
};
use records::{
    RecordType,
    fleet::{Report, ServerLoad, WorkerState},
};
use runtime::error::Failure;
use serde::Deserialize as _;
use serde_json::json;

use crate::{
    metrics::Metrics,
    model::ModelWriter,
    plan::{Offer, WorkerUsage, WritingPlan},
    role::Role,
    servers::SharedServers,
    settings::WriterSettings,
    task::LlmWorker,
    writer::Writer,
};

/// What a standing worker-llm brings to every run.
pub(crate) struct LlmResources {
    /// The settings from the worker's command line.
    settings: WriterSettings,
    servers: SharedServers,
    /// Only the metrics about servers are used here. Each run has its own copy of the others.
    metrics: llm::Metrics,
}

impl LlmResources {
    /// Checks the settings, and begins to watch the servers.
    pub fn new(mut settings: WriterSettings, metrics: llm::Metrics) -> Result<Self, Failure> {
        settings.check()?;
        for llm in settings.all_models_mut() {
            // This only checks that `--price` is valid.
            llm.price()?;
            // Each run decides how much may be spent on it.
            llm.limits = SpendingLimits::default();
        }

        let servers = SharedServers::start(&mut settings, &metrics)?;
        Ok(Self { settings, servers, metrics })
    }

    fn served_roles(&self) -> impl Iterator<Item = Role> {
        Role::ALL.into_iter().filter(|role| self.settings.serves(*role))
    }

    /// Returns the settings with which the worker follows a plan. Fails if the worker's flags specify a model other
    /// than the one in the plan.
    fn settings_for(&self, plan: &WritingPlan) -> Result<WriterSettings, Failure> {
        let mut settings = plan.applied_to(&self.settings);

        for role in self.served_roles() {
            let Some(planned_model) = plan.model_of(role) else { continue };
            let llm = settings.llm_of_mut(role);
            if let Some(workers_model) = llm.model.as_deref()
                && workers_model != planned_model
            {
                return Err(other_model(workers_model, planned_model, role.name()));
            }

            // If the model comes only from the plan, the servers might lack it. `planned_for` makes the client check.
            let is_named_in_flags = self
                .settings
                .models()
                .iter()
                .filter_map(|flags| flags.model.as_deref())
                .any(|own| is_same_model(own, planned_model));
            if !is_named_in_flags {
                llm.planned_for.get_or_insert(role.name());
            }
        }
        Ok(settings)
    }

    /// Finds out what the worker can tell the run about its models.
    async fn make_offer(&self, order: &WorkOrder<'_>, writer: &Writer) -> Result<Offer, Failure> {
        let mut offer = Offer::default();
        for role in self.served_roles() {
            let model_name = writer.model(role).map_or("builtin", ModelWriter::model);
            offer.models.insert(role, model_name.to_owned());
        }

        match self.add_findings(&mut offer, order, writer).await {
            // The worker's next report says that it has halted, and the run turns to another one.
            Err(failure) if reason_to_halt(writer).is_none() => Err(failure),
            _ => Ok(offer),
        }
    }

    /// Adds to an offer what only requests can show.
    async fn add_findings(&self, offer: &mut Offer, order: &WorkOrder<'_>, writer: &Writer) -> Result<(), Failure> {
        for role in self.served_roles() {
            if let Some(model) = writer.model(role) {
                offer.dialects.insert(role, model.dialect().await?);
            }
        }
        if order.is_examiner {
            offer.grade = Some(writer.take_test().await?);
        }
        Ok(())
    }
}

/// Says why further requests for a run would be useless, if they would.
fn reason_to_halt(writer: &Writer) -> Option<String> {
    writer.budget().why().or_else(|| writer.clients().find_map(Client::lack_of_usable_answers))
}

/// What the worker has spent on one run.
#[derive(Default)]
pub(crate) struct RunSpending {
    /// The budget of the latest attempt to follow the plan. It includes the usage of all earlier attempts.
    budget: Mutex<Option<Budget>>,
    /// The servers on which it is spent.
    servers: OnceLock<SharedServers>,
    /// The writer of that attempt. While the worker is starting, `status` shows its servers.
    writer: Mutex<Weak<Writer>>,
    /// Whether this worker sends the requests of the review test. One worker does that for the whole fleet.
    is_examiner: AtomicBool,
}

impl RunSpending {
    fn total(&self) -> Usage {
        self.budget.lock().as_ref().map(Budget::total).unwrap_or_default()
    }
}

impl Resources for LlmResources {
    type Stage = LlmWorker;
    type Metrics = Metrics;
    type Account = RunSpending;
    const PROGRAM: &str = "worker-llm";
    const REPORT: RecordType = RecordType::LlmReport;
    const ANSWERS_REQUESTS: bool = false;

    fn run_metrics(&self, registry: &Registry) -> prometheus::Result<Metrics> {
        let mut metrics = Metrics::unregistered()?;
        runtime::telemetry::register(registry, metrics.collectors())?;
        metrics.client.share_servers_with(&self.metrics);
        Ok(metrics)
    }

    fn is_ready(&self) -> bool {
        !self.servers.are_down()
    }

    async fn follow(
        &self,
        order: &WorkOrder<'_>,
        metrics: &Metrics,
        spending: &RunSpending,
    ) -> Result<Follower<LlmWorker>, Failure> {
        let whole_plan = order.run.plan.as_ref().ok_or_else(|| Failure::Usage("the run has no plan".into()))?;
        let plan = WritingPlan::deserialize(&whole_plan.writing)?;
        let settings = self.settings_for(&plan)?;

        let budget = settings.budget(spending.total())?.with_permit(order.permit.clone());
        *spending.budget.lock() = Some(budget.clone());

        let servers = spending.servers.get_or_init(|| self.servers.for_run(&order.run.account));
        let writer = Writer::start_in_fleet(&settings, servers, budget, metrics.clone()).await?;
        *spending.writer.lock() = Arc::downgrade(&writer);
        spending.is_examiner.store(order.is_examiner, Ordering::SeqCst);
        let offer = self.make_offer(order, &writer).await?;

        Ok(Follower {
            stage: Arc::new(LlmWorker::planned(writer, plan.grade, order.servers.clone())),
            route: settings.only_role.map_or(Route::WRITE_INPUTS, Role::route),
            // With twice as many tasks as the servers take, the next request is at hand as soon as one is answered.
            concurrency: 2 * settings.concurrency(),
            offer: json!(offer),
        })
    }

    fn has_paid_requests(spending: &RunSpending) -> bool {
        spending.budget.lock().as_ref().is_some_and(Budget::has_requests_under_way)
    }

    fn has_paid(spending: &RunSpending) -> bool {
        spending.total().tokens() > 0
    }

    fn servers_of_review_test(spending: &RunSpending) -> Vec<ServerLoad> {
        let writer = spending.writer.lock().upgrade().filter(|_| spending.is_examiner.load(Ordering::SeqCst));
        let reviewer = writer.as_ref().and_then(|writer| writer.model(Role::Reviewer));
        reviewer.map(|reviewer| reviewer.client().server_loads()).unwrap_or_default()
    }

    fn complete(spending: &RunSpending, stage: Option<&LlmWorker>, report: &mut Report) {
        let adaptations = stage.map(|stage| stage.writer.adaptations()).unwrap_or_default();
        report.usage = json!(WorkerUsage { usage: spending.total(), adaptations });
        report.server_groups = stage.map(LlmWorker::server_groups).unwrap_or_default();

        // A worker may be starting for minutes, while its server loads, hangs or refuses the first requests.
        if report.state == WorkerState::Starting
            && let Some(servers) = spending.servers.get()
        {
            report.failing_servers = match spending.writer.lock().upgrade() {
                Some(writer) => writer.clients().flat_map(Client::failing_servers).collect(),
                None => servers.failing(),
            };
        }
        if let Some(reason) = stage.and_then(|stage| reason_to_halt(&stage.writer)) {
            report.state = WorkerState::Halted(reason);
        }
    }
}
