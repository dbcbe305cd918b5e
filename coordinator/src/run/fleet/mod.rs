//! `case2code run --fleet`: standing workers process the functions. This process coordinates the run and writes its
//! output.
//!
//! - [`args`] has the flags, [`name`] the run's id and name, and `command_line` the command that `status` shows.
//! - `owner` makes this process the run's only coordinator.
//! - `link` announces the run to the workers and reads their reports. `roster` lists the workers, and [`ledger`] their usage.
//! - `planning` fixes the plan, with all that a worker must know to give the results that the run wants.
//! - `transport` carries functions and outcomes, and `cursor` remembers which functions are published.
//! - `window` keeps as many functions under way as the workers can use.
//!
//! The output holds the plan and the usage, so the broker may lose both. Each report from a worker states that worker's
//! total usage for the run so far, so a lost or repeated report changes no total. The coordinator keeps each begun
//! function until its outcome is on disk. It publishes a function again if all queues and workers are idle, or if
//! thousands of later functions have finished before it.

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
    path::Path,
    sync::{Arc, atomic::Ordering},
};

use llm::usage::{self, RunUsage};
use queue::rabbitmq::{BrokerSettings, processes::host};
use records::message::RunOpen;
use runtime::{
    command::Context,
    error::Failure,
    failpoint,
    format::VERSION,
    manifest::Identity,
    print_note,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::json;
use store::{
    items::resume::{Corpus, Remaining},
    restart::Places,
    run_status::{FleetRun, RunPhase},
    sink::shards::Shards,
};
use worker_exec::plan::ExecutionPlan;
use worker_llm::{Grade, plan::WritingPlan, settings::WriterSettings};

pub use self::planning::RunPlan;
use self::{
    cursor::Cursor,
    ledger::Ledger,
    link::{FleetLink, PlanStage},
    name::RunName,
    owner::RunOwner,
    transport::FleetTransport,
};
use super::{
    admission::Admission,
    failures::FailurePolicy,
    flow::{self, ItemFlow},
    models::has_batches,
    part_job::PartJob,
    setup::{CompletedWork, RunSetup},
};
use crate::progress::monitor::RunMonitor;

/// Returns a draft of the plan, with only those values that the flags determine.
pub fn draft(writer: &WriterSettings, execution: ExecutionPlan) -> Result<RunPlan, Failure> {
    if has_batches(writer) {
        return Err(Failure::Usage("batches do not work with --fleet".into()));
    }
    Ok(RunPlan { version: VERSION.into(), writing: WritingPlan::draft(writer)?, execution })
}

/// Leads one part of a run on a fleet.
pub struct FleetCoordinator<'a> {
    pub broker: &'a BrokerSettings,
    pub name: &'a RunName,
    pub writer: &'a WriterSettings,
    pub setup: &'a RunSetup,
    pub places: &'a Places,
    pub job: &'a PartJob,
    pub corpus: &'a Corpus,
    pub monitor: &'a RunMonitor,
    pub context: &'a Context,
    pub failure_rules: FailurePolicy,
    /// Whether the queues may hold begun functions. If so, the queues stay on the broker when this process ends.
    pub may_have_queued_functions: Cell<bool>,
}

impl FleetCoordinator<'_> {
    /// Becomes the owner of the run, and works until all shards are written.
    pub async fn run(&self, draft: RunPlan, shards: Shards) -> Result<CompletedWork, Failure> {
        let Context { telemetry, stop } = self.context;
        let destination = &self.places.destination;

        let ledger = Ledger::open(destination).await?;
        let budget = self.writer.budget(ledger.total())?.divided(destination.part.count);
        usage::note_prices(&destination.folder, &budget)?;

        telemetry.name_run(&self.broker.part_name()?);
        let owner = unless_stopped(stop, RunOwner::take(self.broker, self.name)).await?;
        let link = FleetLink::new(self.broker, &owner, ledger, &budget, destination)?;
        self.show_start(&link, &owner, &shards).await?;

        let cursor_file = Cursor::file(&shards);
        self.may_have_queued_functions.set(cursor_file.exists());

        let work = async {
            let note_leftovers = stop.run_until_cancelled(self.name.note_leftovers(&self.broker.address.amqp_url));
            let (result, _) = tokio::join!(self.plan_and_process(&link, draft, shards), note_leftovers);
            result
        };
        let result = tokio::select! {
            result = work => result,
            failure = link.keep_up() => Err(failure),
            // The queues belong to another process now, so this one leaves them as they are.
            failure = owner.replaced() => return Err(failure),
            never = owner.keep_publishing(self.monitor) => match never {},
        };

        self.monitor.show_usage(&budget);
        self.leave_fleet(link, phase_after(&result), &cursor_file).await;
        result
    }

    /// Shows the run in the terminal, in the metrics, and on the broker, where `case2code status` finds it.
    async fn show_start(&self, link: &FleetLink<'_>, owner: &RunOwner, shards: &Shards) -> Result<(), Failure> {
        let Self { monitor, context, name, .. } = *self;
        print_note!("the run's name on the fleet is {}", name.name);
        monitor.register(&context.telemetry, &link.destination.folder, link.queue.metrics().collectors())?;

        let fleet_run = FleetRun {
            id: name.id.clone(),
            place: name.place.clone(),
            owner: owner.ownership.token().to_owned(),
            state: RunPhase::Running,
            host: host(),
            command: command_line::of_process(),
            admission: None,
            oldest: None,
        };
        monitor.status.send_modify(|status| status.fleet = Some(fleet_run));
        monitor.update(shards);
        monitor.show_usage(link.budget);

        context.stop.run_until_cancelled(monitor.publish(link.queue)).await;
        Ok(())
    }

    /// Finalizes the plan, opens the run, and lets the workers process its functions.
    async fn plan_and_process(
        &self,
        link: &FleetLink<'_>,
        draft: RunPlan,
        mut shards: Shards,
    ) -> Result<CompletedWork, Failure> {
        let stop = &self.context.stop;

        // The broker may hold reports of usage that an earlier process has not saved.
        stop.run_until_cancelled(link.catch_up()).await;
        if !shards.run_status().has_all_outcomes()
            && let Some(failure) = link.budget.failure()
        {
            return Err(failure);
        }

        let saved = self.places.saved_identity()?;
        let derives = self.setup.identity.derive > 0;
        let plan = unless_stopped(stop, planning::fix(link, draft, saved.as_ref(), derives)).await?;
        let (run, identity) = self.open_run(link, &plan, &mut shards).await?;

        let result = self.process(link, &plan, &run, shards).await;
        let shards = self.settle_usage(link, result).await?;
        failpoint::pass("shards.all_written");

        let model = identity.model.clone().unwrap_or_default();
        let mut usage = RunUsage::new(link.budget, model, shards.total().accepted, link.adaptations());
        usage.review_test = json!(plan.writing.grade);
        Ok(CompletedWork { shards, identity, usage })
    }

    /// Opens the run with the models and the version of Python that the plan names. Returns the run and its whole identity.
    async fn open_run(
        &self,
        link: &FleetLink<'_>,
        plan: &RunPlan,
        shards: &mut Shards,
    ) -> Result<(RunOpen, Identity), Failure> {
        let models = Identity::new(plan.writing.identity(self.writer)?)?;
        let services = models.with(json!({ "python": plan.execution.python() }))?;
        let (run, identity) = self.job.open_run(self.setup, services, self.places, shards).await?;

        let failed_test = plan.writing.grade.as_ref().and_then(Grade::failure);
        self.monitor.status.send_modify(|status| status.reviews_off = failed_test);
        self.monitor.update(shards);
        self.job.follow(self.monitor.status.subscribe());

        let queue = link.queue.clone();
        let disk_failure = Arc::clone(&self.monitor.has_disk_failure);
        self.context.telemetry.ready_while(move || queue.is_connected() && !disk_failure.load(Ordering::Relaxed));
        Ok((run, identity))
    }

    /// Announces the fixed plan, publishes the remaining functions, and saves their outcomes.
    async fn process(
        &self,
        link: &FleetLink<'_>,
        plan: &RunPlan,
        run: &RunOpen,
        shards: Shards,
    ) -> Result<Shards, Failure> {
        let Self { monitor, failure_rules, .. } = *self;
        let stop = &self.context.stop.child_token();

        let (cursor, remaining, shards) = self.find_remaining(shards, stop).await?;
        self.may_have_queued_functions.set(true);
        planning::announce(link, plan, PlanStage::Fixed { plan_id: cursor.plan_id.clone() });

        // No new function begins until `window::keep_sizing` has seen the workers.
        let admission = &Arc::new(Admission::new(link.budget.clone(), cursor.next));
        admission.set_window(0);

        let queue = &FleetTransport::new(link, run.run_id.clone(), &cursor, Arc::clone(admission), stop.clone());
        let cursor = RefCell::new(cursor);
        let advance_cursor = |published: &[_]| cursor.borrow_mut().advance(published, admission.first_unfinished());
        let flow = ItemFlow {
            queue,
            run,
            admission,
            monitor,
            failure_rules,
            alarm: Arc::default(),
            on_published: Some(&advance_cursor),
            stop,
        };

        let result = tokio::select! {
            result = flow.process(remaining, shards, async || Ok(())) => result,
            failure = link.destination.keep_uploading() => Err(failure),
            never = queue.keep_replacing_lost(link) => match never {},
            never = window::keep_sizing(link, admission, queue, monitor) => match never {},
            never = monitor.watch(&link.destination.folder, link.budget, || None) => match never {},
            never = self.corpus.keep_estimating(|items| monitor.metrics.expected_items.set(items as f64)) => match never {},
        };

        let is_idle_at_limit = matches!(result, Err(Failure::Limit(_))) && admission.is_idle();
        // If the run stops because most functions have failed, the failed functions have no saved outcome and are in no
        // queue. The queues are then deleted, so that the next start publishes every function without an outcome again.
        let have_most_failed = flow.alarm.initialized();
        if have_most_failed {
            self.context.stop.run_until_cancelled(link.wait_for_last_requests()).await;
        }
        // The queues are empty after a success, and at a limit that has let all begun functions finish.
        self.may_have_queued_functions.set(result.is_err() && !is_idle_at_limit && !have_most_failed);
        result
    }

    /// Finds the items without an outcome, and opens the cursor, which says how many of them are in the queues already.
    async fn find_remaining(
        &self,
        shards: Shards,
        stop: &CancellationToken,
    ) -> Result<(Cursor, Remaining, Shards), Failure> {
        let (mut remaining, shards) = flow::remaining(self.corpus, shards, stop).await?;

        let name = self.name.name.clone();
        let opening = tokio::task::spawn_blocking(move || {
            let cursor = Cursor::open(&shards, &mut remaining, &name)?;
            Ok((cursor, remaining, shards))
        });
        unless_stopped(stop, async { opening.await? }).await
    }

    /// Reads the workers' last reports. If a limit has stopped the run, the returned failure has the final usage.
    async fn settle_usage(&self, link: &FleetLink<'_>, result: Result<Shards, Failure>) -> Result<Shards, Failure> {
        let stop = &self.context.stop;
        let is_at_limit = matches!(result, Err(Failure::Limit(_)));

        if is_at_limit && self.may_have_queued_functions.get() {
            stop.run_until_cancelled(link.wait_for_last_requests()).await;
        }
        stop.run_until_cancelled(link.catch_up()).await;

        if is_at_limit && let Some(failure) = link.budget.failure() {
            return Err(failure);
        }
        result
    }

    /// Tells the workers that the run has ended in `phase`, and deletes its queues unless they may hold begun functions.
    async fn leave_fleet(&self, link: FleetLink<'_>, phase: RunPhase, cursor_file: &Path) {
        self.monitor.status.send_modify(|status| {
            if let Some(fleet_run) = &mut status.fleet {
                fleet_run.state = phase;
            }
        });

        let keeps_queues = self.may_have_queued_functions.get();
        if keeps_queues {
            let command = link.queue.listed().purge_command();
            print_note!(
                "begun functions stay on the broker; if you give the run up, run `{command}`{}",
                command_line::broker_hint()
            );
        } else {
            // The error is ignored because a run that has published nothing has no cursor.
            let _ = std::fs::remove_file(cursor_file);
        }

        let publish_last_status = self.monitor.publish(link.queue);
        link.end(keeps_queues, publish_last_status).await;
    }
}

fn phase_after(result: &Result<CompletedWork, Failure>) -> RunPhase {
    match result {
        Ok(_) => RunPhase::Finished,
        Err(Failure::Limit(_)) => RunPhase::OutOfBudget,
        Err(_) => RunPhase::Stopped,
    }
}
