//! `case2code run --fleet`: standing workers do the stages, and this process owns the run.
//!
//! - [`args`]: its flags, and the name of the run
//! - `link`: announces the run and reads the reports. `roster` has the workers, and [`ledger`] their usage
//! - `planning`: fixes the plan
//! - `transport`: carries functions and outcomes. `cursor` remembers which are published
//!
//! The output holds the plan and the usage, so the broker may lose both. A report has all that its worker has used for
//! the run so far, so a lost or repeated one changes no total. The coordinator keeps each begun function until its
//! outcome is on disk. If no queue and no worker has any of them, it publishes them again.

pub mod args;
mod cursor;
pub mod ledger;
mod link;
mod planning;
mod roster;
mod transport;

use std::{
    cell::{Cell, RefCell},
    convert::Infallible,
    path::Path,
    sync::Arc,
    time::Duration,
};

use queue::rabbitmq::BrokerSettings;
use records::message::RunOpen;
use runtime::{
    error::Failure, failpoint, format::VERSION, manifest::Identity, print_note, shutdown::unless_stopped,
    telemetry::register,
};
use serde_json::json;
use worker_exec::plan::ExecutionPlan;
use worker_llm::{Grade, plan::WritingPlan, settings::WriterSettings};

pub use self::planning::RunPlan;
use self::{cursor::Cursor, ledger::Ledger, link::Link, transport::Transport};
use super::{
    admission::Admission,
    flow::{self, ItemFlow},
    part_job::PartJob,
    setup::Setup,
};
use crate::{
    command::Context,
    items::resume::Corpus,
    progress::{run_status::last_status, usage::RunUsage},
    restart::Places,
    sink::{monitor::RunMonitor, shards::Shards},
};

/// The functions under way are at most this multiple of what the workers can use at once, or else [`MIN_WINDOW`].
const WINDOW_FACTOR: usize = 8;
const MIN_WINDOW: usize = 1_000;

/// The plan as far as the flags give it.
pub fn draft(writer: &WriterSettings, execution: ExecutionPlan) -> Result<RunPlan, Failure> {
    if writer.models().iter().any(|model| model.batch.is_some()) {
        return Err(Failure::Usage("batches do not work with --fleet".into()));
    }
    Ok(RunPlan { version: VERSION.into(), writing: WritingPlan::draft(writer)?, execution })
}

pub struct Coordinator<'a> {
    pub broker: &'a BrokerSettings,
    pub out: &'a Path,
    pub writer: &'a WriterSettings,
    pub setup: &'a Setup,
    pub places: &'a Places,
    pub job: &'a PartJob,
    pub corpus: &'a Corpus,
    pub context: &'a Context,
    /// Whether the queues may hold begun functions.
    pub has_queued: Cell<bool>,
}

impl Coordinator<'_> {
    /// Works until all shards are written.
    pub async fn run(&self, draft: RunPlan, shards: Shards) -> Result<(Shards, Identity, RunUsage), Failure> {
        let Context { telemetry, stop } = self.context;
        let destination = &self.places.destination;
        let ledger = Ledger::open(destination).await?;
        let budget = self.writer.budget(ledger.total())?.divided(destination.part.count);
        let run_id = shards.run().map(|run| &run.run_id);
        let link = unless_stopped(stop, Link::connect(self.broker, run_id, ledger, &budget, destination)).await?;
        let name = self.broker.run_name()?;
        let output = args::name_of(self.out)?;
        let last_output = last_status(&link.queue).await.and_then(|status| status.output);
        let has_used_name = Cursor::saved_name(&destination.folder).as_deref() == Some(name);
        if !has_used_name && last_output.is_some_and(|last| last != output) {
            return Err(Failure::Usage(format!(
                "a stopped run with another output has the name `{name}`; choose another --run, or give that run up with `{}`",
                self.purge_command(name)
            )));
        }
        print_note!("the run's name on the fleet is {name}");
        let monitor = RunMonitor::new(telemetry, link.queue.metrics().collectors())?;
        register(&telemetry.registry, monitor.metrics.submit_collectors())?;
        monitor.status.send_modify(|status| status.output = Some(output));
        monitor.update(&shards);
        monitor.show_usage(&budget);
        monitor.publish(&link.queue).await;
        let cursor_file = Cursor::file(&shards);
        self.has_queued.set(cursor_file.exists());
        let result = tokio::select! {
            result = self.plan_and_process(&link, draft, shards, &monitor) => result,
            failure = link.keep_up() => Err(failure),
            never = monitor.keep_publishing(&link.queue) => match never {},
        };
        monitor.show_usage(&budget);
        if self.has_queued.get() {
            print_note!(
                "begun functions stay on the broker; if you give the run up, run `{}`",
                self.purge_command(name)
            );
        } else {
            let _ = std::fs::remove_file(cursor_file); // a run that has published nothing has none
        }
        link.end(self.has_queued.get()).await;
        result.map_err(|failure| match (failure, destination.part.count) {
            (Failure::Limit(reason), parts @ 2..) => {
                Failure::Limit(format!("this part has 1/{parts} of the run's budget, and {reason}"))
            }
            (failure, _) => failure,
        })
    }

    fn purge_command(&self, name: &str) -> String {
        let part = self.places.destination.part;
        match part.count {
            1 => format!("case2code purge --run {name} --yes"),
            count => format!("case2code purge --run {name} --parts {count} --part {} --yes", part.number),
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
            Identity::new(plan.writing.identity(self.writer)?)?.with(json!({ "python": plan.execution.python }))?;
        let (run, identity) = self.job.open_run(self.setup, services, self.places, &mut shards).await?;
        self.job.follow(monitor.status.subscribe());
        let watched = link.queue.clone();
        self.context.telemetry.ready_while(move || watched.is_connected());
        let result = self.process(link, &plan, &run, shards, monitor).await;
        stop.run_until_cancelled(link.catch_up()).await;
        let shards = result?;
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
        let (remaining, shards) = flow::remaining(self.corpus, shards, stop).await?;
        let cursor = Cursor::open(&shards, plan, self.broker.run_name()?)?;
        self.has_queued.set(true);
        planning::announce(link, plan, Some(cursor.plan_id.clone()), None);
        let admission = &Arc::new(Admission::new(link.budget.clone(), cursor.next));
        admission.set_window(0);
        let queue =
            &Transport::new(link.queue.clone(), run.run_id.clone(), &cursor, Arc::clone(admission), stop.clone());
        let cursor = RefCell::new(cursor);
        let flow =
            ItemFlow { queue, run, admission, monitor, on_published: &|next| cursor.borrow_mut().advance(next), stop };
        let destination = link.destination;
        let result = tokio::select! {
            result = flow.process(remaining, shards, async { Ok(()) }) => result,
            failure = queue.intrusion() => Err(failure),
            failure = destination.keep_uploading() => Err(failure),
            never = queue.keep_replacing_lost(link) => match never {},
            never = keep_sizing_window(link, admission, monitor) => match never {},
            never = monitor.watch(&destination.folder, Some(link.budget), || false) => match never {},
            never = self.corpus.keep_estimating(&monitor.metrics.expected_items) => match never {},
        };
        let has_stopped_idle = matches!(result, Err(Failure::Limit(_))) && admission.is_idle();
        self.has_queued.set(result.is_err() && !has_stopped_idle);
        result
    }
}

/// No function begins while a kind of worker is missing, because it could not be finished.
async fn keep_sizing_window(link: &Link<'_>, admission: &Admission, monitor: &RunMonitor) -> Infallible {
    loop {
        let window = (WINDOW_FACTOR * link.roster().capacity()).max(MIN_WINDOW);
        admission.set_window(if link.missing().is_some() { 0 } else { window });
        monitor.metrics.window_full.set(admission.is_full().into());
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
