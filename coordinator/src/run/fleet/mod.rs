//! `case2code run --fleet`: standing workers do the stages, and this process owns the run.
//!
//! - [`args`]: its flags. [`name`] has the run's id and name, and `command_line` the command that `status` shows
//! - `owner`: makes this process the run's only coordinator
//! - `link`: announces the run and reads the reports. `roster` has the workers, and [`ledger`] their usage
//! - `planning`: fixes the plan
//! - `transport`: carries functions and outcomes. `cursor` remembers which are published
//! - `window`: keeps as many functions under way as the workers can use
//!
//! The output holds the plan and the usage, so the broker may lose both. A report has all that its worker has used for
//! the run so far, so a lost or repeated one changes no total. The coordinator keeps each begun function until its
//! outcome is on disk. It publishes one again if no queue and no worker has any, or if thousands have overtaken it.

pub mod args;
pub(crate) mod command_line;
mod cursor;
pub mod ledger;
mod link;
pub mod name;
mod owner;
mod planning;
mod roster;
mod transport;
mod window;

use std::{
    cell::{Cell, RefCell},
    sync::Arc,
};

use queue::rabbitmq::{BrokerSettings, processes::host};
use records::message::RunOpen;
use runtime::{error::Failure, failpoint, format::VERSION, manifest::Identity, print_note, shutdown::unless_stopped};
use serde_json::json;
use worker_exec::plan::ExecutionPlan;
use worker_llm::{Grade, plan::WritingPlan, settings::WriterSettings};

pub use self::planning::RunPlan;
use self::{cursor::Cursor, ledger::Ledger, link::Link, name::RunName, owner::Owner, transport::Transport};
use super::{
    admission::Admission,
    failures::FailureRules,
    flow::{self, ItemFlow},
    part_job::PartJob,
    setup::Setup,
};
use crate::{
    command::Context,
    items::resume::Corpus,
    progress::{
        run_status::{FleetRun, RunPhase},
        usage::{self, RunUsage},
    },
    restart::Places,
    sink::{monitor::RunMonitor, shards::Shards},
};

/// The plan as far as the flags give it.
pub fn draft(writer: &WriterSettings, execution: ExecutionPlan) -> Result<RunPlan, Failure> {
    if writer.models().iter().any(|model| model.batch.is_some()) {
        return Err(Failure::Usage("batches do not work with --fleet".into()));
    }
    Ok(RunPlan { version: VERSION.into(), writing: WritingPlan::draft(writer)?, execution })
}

pub struct Coordinator<'a> {
    pub broker: &'a BrokerSettings,
    pub name: &'a RunName,
    pub writer: &'a WriterSettings,
    pub setup: &'a Setup,
    pub places: &'a Places,
    pub job: &'a PartJob,
    pub corpus: &'a Corpus,
    pub context: &'a Context,
    pub failure_rules: FailureRules,
    /// Whether the queues may hold begun functions.
    pub has_queued: Cell<bool>,
}

impl Coordinator<'_> {
    /// Works until all shards are written.
    pub async fn run(
        &self,
        draft: RunPlan,
        shards: Shards,
        monitor: &RunMonitor,
    ) -> Result<(Shards, Identity, RunUsage), Failure> {
        let Context { telemetry, stop } = self.context;
        let destination = &self.places.destination;
        let ledger = Ledger::open(destination).await?;
        let budget = self.writer.budget(ledger.total())?.divided(destination.part.count);
        usage::note_prices(&destination.folder, &budget)?;
        let run_id = shards.run().map(|run| &run.run_id);
        telemetry.name_run(&self.broker.part_name()?);
        let owner = unless_stopped(stop, Owner::take(self.broker, self.name, run_id)).await?;
        let link = Link::new(self.broker, &owner, ledger, &budget, destination)?;
        print_note!("the run's name on the fleet is {}", self.name.name);
        monitor.register(telemetry, &destination.folder, link.queue.metrics().collectors())?;
        monitor.status.send_modify(|status| {
            status.output = Some(self.name.name_by_path.clone());
            status.fleet = Some(self.description(&owner));
        });
        monitor.update(&shards);
        monitor.show_usage(&budget);
        stop.run_until_cancelled(monitor.publish(link.queue)).await;
        let cursor_file = Cursor::file(&shards);
        self.has_queued.set(cursor_file.exists());
        let work = async {
            let leftovers = self.name.note_leftovers(&self.broker.amqp_url);
            tokio::join!(self.plan_and_process(&link, draft, shards, monitor), stop.run_until_cancelled(leftovers)).0
        };
        let result = tokio::select! {
            result = work => result,
            failure = link.keep_up() => Err(failure),
            // The queues are no longer this process's own, so it leaves them as they are.
            failure = owner.replaced() => return Err(failure),
            never = owner.keep_publishing(monitor) => match never {},
        };
        monitor.show_usage(&budget);
        let state = match &result {
            Ok(_) => RunPhase::Finished,
            Err(Failure::Limit(_)) => RunPhase::OutOfBudget,
            Err(_) => RunPhase::Stopped,
        };
        monitor.status.send_modify(|status| status.fleet.iter_mut().for_each(|run| run.state = state));
        if self.has_queued.get() {
            let command = link.queue.listed().purge_command();
            print_note!(
                "begun functions stay on the broker; if you give the run up, run `{command}`{}",
                command_line::broker_hint()
            );
        } else {
            let _ = std::fs::remove_file(cursor_file); // a run that has published nothing has none
        }
        link.end(self.has_queued.get(), monitor.publish(&owner.queue)).await;
        result.map_err(|failure| match (failure, destination.part.count) {
            (Failure::Limit(reason), parts @ 2..) => {
                Failure::Limit(format!("this part has 1/{parts} of the run's budget, and {reason}"))
            }
            (failure, _) => failure,
        })
    }

    fn description(&self, owner: &Owner) -> FleetRun {
        FleetRun {
            id: self.name.id.clone(),
            place: self.name.place.clone(),
            owner: owner.ownership.token().to_owned(),
            state: RunPhase::Running,
            host: host(),
            command: command_line::of_process(),
            admission: None,
            oldest: None,
        }
    }

    async fn plan_and_process(
        &self,
        link: &Link<'_>,
        draft: RunPlan,
        mut shards: Shards,
        monitor: &RunMonitor,
    ) -> Result<(Shards, Identity, RunUsage), Failure> {
        let stop = &self.context.stop;
        stop.run_until_cancelled(link.catch_up()).await;
        let status = shards.run_status();
        if status.items != Some(status.outcomes)
            && let Some(failure) = link.budget.failure()
        {
            return Err(failure);
        }
        let saved = self.places.saved_identity()?;
        let plan =
            unless_stopped(stop, planning::fix(link, draft, saved.as_ref(), self.setup.identity.derive > 0)).await?;
        let services =
            Identity::new(plan.writing.identity(self.writer)?)?.with(json!({ "python": plan.execution.python() }))?;
        let (run, identity) = self.job.open_run(self.setup, services, self.places, &mut shards).await?;
        monitor.status.send_modify(|status| status.reviews_off = plan.writing.grade.as_ref().and_then(Grade::failure));
        monitor.update(&shards);
        self.job.follow(monitor.status.subscribe());
        let watched = link.queue.clone();
        self.context.telemetry.ready_while(move || watched.is_connected());
        let result = self.process(link, &plan, &run, shards, monitor).await;
        if matches!(result, Err(Failure::Limit(_))) && self.has_queued.get() {
            stop.run_until_cancelled(link.wait_for_last_requests()).await;
        }
        stop.run_until_cancelled(link.catch_up()).await;
        let shards = match result {
            Err(Failure::Limit(reason)) => return Err(link.budget.failure().unwrap_or(Failure::Limit(reason))),
            result => result?,
        };
        failpoint::pass("shards.all_written");
        let mut adaptations = link.adaptations();
        adaptations.extend(plan.writing.grade.as_ref().and_then(Grade::failure));
        let model = identity.model.clone().unwrap_or_default();
        let usage = RunUsage::new(link.budget, model, shards.total().accepted, adaptations);
        Ok((shards, identity, usage))
    }

    async fn process(
        &self,
        link: &Link<'_>,
        plan: &RunPlan,
        run: &RunOpen,
        shards: Shards,
        monitor: &RunMonitor,
    ) -> Result<Shards, Failure> {
        let stop = &self.context.stop.child_token();
        let (mut remaining, shards) = flow::remaining(self.corpus, shards, stop).await?;
        let name = self.name.name.clone();
        let opening =
            tokio::task::spawn_blocking(move || Ok((Cursor::open(&shards, &mut remaining, &name)?, remaining, shards)));
        let (cursor, remaining, shards) = unless_stopped(stop, async { opening.await? }).await?;
        self.has_queued.set(true);
        planning::announce(link, plan, Some(cursor.plan_id.clone()), None);
        let admission = &Arc::new(Admission::new(link.budget.clone(), cursor.next));
        admission.set_window(0);
        let queue = &Transport::new(link, run.run_id.clone(), &cursor, Arc::clone(admission), stop.clone());
        let cursor = RefCell::new(cursor);
        let advance = |published: &[_]| cursor.borrow_mut().advance(published, admission.first_unfinished());
        let failure_rules = self.failure_rules;
        let flow = ItemFlow {
            queue,
            run,
            admission,
            monitor,
            failure_rules,
            alarm: Arc::default(),
            on_published: Some(&advance),
            stop,
        };
        let destination = link.destination;
        let result = tokio::select! {
            result = flow.process(remaining, shards, async { Ok(()) }) => result,
            failure = queue.intrusion() => Err(failure),
            failure = destination.keep_uploading() => Err(failure),
            never = queue.keep_replacing_lost(link) => match never {},
            never = window::keep_sizing(link, admission, queue, monitor) => match never {},
            never = monitor.watch(&destination.folder, Some(link.budget), || None) => match never {},
            never = self.corpus.keep_estimating(&monitor.metrics.expected_items) => match never {},
        };
        let has_stopped_idle = matches!(result, Err(Failure::Limit(_))) && admission.is_idle();
        // The failed functions are in no queue any more. So the next start publishes all open ones again.
        let have_most_failed = flow.alarm.initialized();
        if have_most_failed {
            self.context.stop.run_until_cancelled(link.wait_for_last_requests()).await;
        }
        self.has_queued.set(result.is_err() && !has_stopped_idle && !have_most_failed);
        result
    }
}
