//! How a standing worker-llm follows a plan.

use std::sync::Arc;

use llm::{
    budget::{Budget, Usage},
    other_model,
    settings::{AnswersPerRequest, Sampling, SpendingLimits},
};
use parking_lot::{Mutex, MutexGuard};
use prometheus::Registry;
use queue::{
    consume::Route,
    standing::{Follower, Resources, WorkOrder},
};
use records::{
    RecordType,
    fleet::{Report, WorkerState},
};
use runtime::{error::Failure, settings::flags_of};
use serde::Deserialize as _;
use serde_json::json;

use crate::{
    metrics::Metrics,
    model::ModelWriter,
    plan::{Offer, WorkerUsage, WritingPlan},
    role::Role,
    servers::SharedServers,
    settings::{WriterOutput, WriterSettings},
    task::LlmWorker,
    writer::Writer,
};

/// The flags that a run decides.
pub(crate) fn planned_flags() -> Vec<String> {
    [flags_of::<WriterOutput>(), flags_of::<Sampling>(), flags_of::<AnswersPerRequest>(), flags_of::<SpendingLimits>()]
        .concat()
}

/// The resources of a standing worker-llm.
pub(crate) struct Servers {
    settings: WriterSettings,
    servers: SharedServers,
    /// Only its metrics of the servers are used.
    metrics: llm::Metrics,
}

impl Servers {
    pub fn new(mut settings: WriterSettings, metrics: llm::Metrics) -> Result<Self, Failure> {
        settings.check()?;
        for llm in settings.own_models.iter_mut().map(|(_, llm)| llm).chain([&mut settings.llm]) {
            llm.price()?;
            llm.limits = SpendingLimits::default();
        }
        let servers = SharedServers::start(&mut settings, &metrics)?;
        Ok(Self { settings, servers, metrics })
    }

    fn roles(&self) -> impl Iterator<Item = Role> {
        Role::ALL.into_iter().filter(|role| self.settings.serves(*role))
    }

    /// The settings with which it follows a plan. Fails if its own flags name another model.
    fn settings_for(&self, plan: &WritingPlan) -> Result<WriterSettings, Failure> {
        let mut settings = plan.on(&self.settings);
        for role in self.roles() {
            let Some(wanted) = plan.model_of(role) else { continue };
            let of_role = settings.own_models.iter_mut().rfind(|(first_role, _)| *first_role <= role);
            let llm = of_role.map_or(&mut settings.llm, |(_, llm)| llm);
            if let Some(own) = llm.model.as_deref().filter(|own| *own != wanted) {
                return Err(other_model(own, wanted, role.name()));
            }

            let is_named = self.settings.models().iter().any(|own| own.model.as_deref() == Some(wanted));
            if !is_named {
                llm.planned_for.get_or_insert(role.name());
            }
        }
        Ok(settings)
    }
}

/// The budget of the latest attempt to follow a plan. It begins with the usage of the attempts before.
#[derive(Default)]
pub(crate) struct Account(Mutex<Option<Budget>>);

impl Account {
    fn budget(&self) -> MutexGuard<'_, Option<Budget>> {
        self.0.lock()
    }

    fn total(&self) -> Usage {
        self.budget().as_ref().map(Budget::total).unwrap_or_default()
    }
}

impl Resources for Servers {
    type Stage = LlmWorker;
    type Metrics = Metrics;
    type Account = Account;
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
        job: &WorkOrder<'_>,
        metrics: &Metrics,
        account: &Account,
    ) -> Result<Follower<LlmWorker>, Failure> {
        let plan = job.run.plan.as_ref().ok_or_else(|| Failure::Usage("the run has no plan".into()))?;
        let plan = WritingPlan::deserialize(&plan.writing)?;
        let settings = self.settings_for(&plan)?;
        let budget = settings.budget(account.total())?.with_permit(job.permit.clone());
        *account.budget() = Some(budget.clone());
        let servers = self.servers.for_run(&job.run.account);
        let writer = Writer::start_in_fleet(&settings, &servers, budget, metrics.clone()).await?;
        let mut offer = Offer::default();
        for role in self.roles() {
            let name = writer.model(role).map_or("builtin", ModelWriter::model);
            offer.models.insert(role, name.to_owned());
        }
        for client in writer.clients() {
            if plan.proven_models.contains(&client.model) {
                client.trust_model();
            } else if !job.run.is_fixed && client.solves_easy_task().await {
                offer.proven_models.insert(client.model.clone());
            }
        }
        if job.is_examiner {
            match writer.take_test().await {
                Ok(grade) => offer.grade = Some(grade),
                Err(_) if writer.budget().why().is_some() => {} // the report halts the run
                Err(failure) => return Err(failure),
            }
        }
        Ok(Follower {
            stage: Arc::new(LlmWorker::planned(writer, plan.grade, job.servers.clone())),
            route: settings.only_role.map_or(Route::WRITE_INPUTS, Role::route),
            // The next request is at hand when a server has answered one.
            concurrency: 2 * settings.concurrency(),
            offer: json!(offer),
        })
    }

    fn has_paid_requests(account: &Account) -> bool {
        account.budget().as_ref().is_some_and(Budget::has_requests_under_way)
    }

    fn complete(account: &Account, stage: Option<&LlmWorker>, report: &mut Report) {
        let adaptations = stage.map(|stage| stage.writer.adaptations()).unwrap_or_default();
        report.usage = json!(WorkerUsage { usage: account.total(), adaptations });
        report.server_groups = stage.map(LlmWorker::server_groups).unwrap_or_default();
        if let Some(reason) = stage.and_then(|stage| stage.writer.budget().why()) {
            report.state = WorkerState::Halted(reason);
        }
    }
}
