//! `case2code run`: the coordinator of a run. The stages work in this process, or with `--fleet` on standing workers.
//!
//! A process makes one part of a run, which without `--parts` is the whole run. It takes these steps:
//!
//! 1. `args` completes the flags. With `--dry-run`, `dry_run` and `forecast` print an estimate, and the process ends.
//! 2. `part_run` leads through all further steps. [`part_job`] keeps the other parts informed.
//! 3. `setup` has the input files and the settings that the run must keep.
//! 4. `models` and `pipeline` start the stages in this process, or [`fleet`] finds workers for them.
//! 5. `flow` lets `feed` publish the functions to the stages, and `draining` pass their outcomes to the sink. Meanwhile, `admission`
//!    decides when a function may begin, `failures` stops a run in which most functions fail, and `rounds` sends batches.
//!
//! `retry` makes such a run of the failed functions of another one.

mod admission;
mod args;
mod draining;
mod dry_run;
mod failures;
mod feed;
pub mod fleet;
mod flow;
mod forecast;
mod models;
pub mod part_job;
mod part_run;
mod pipeline;
mod retry;
pub mod retry_args;
mod rounds;
mod setup;

use assemble::AssembleSettings;
use dataset::output::Layout;
use runtime::{
    command::{Context, print},
    error::Failure,
};
use store::{
    destination::folder_of_run,
    part::Part,
    restart::{self, Places},
    sharding::Sharding,
    snapshot,
};
use worker_llm::estimate::WantedSamples;

pub(crate) use self::args::RunArgs;
use self::{forecast::Forecast, part_job::PartJob, part_run::PartRun};
use crate::{command::run_blocking, compat, progress::monitor::RunMonitor};

impl RunArgs {
    /// Carries out the command.
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut args = self.completed()?;
        args.check()?;
        let part = args.parts.part()?;

        // `--exclude` reads unfinished runs through temporary snapshots, which exist until this value is dropped.
        let _snapshots = snapshot::of_excluded(&mut args.collect)?;
        if args.dry_run {
            args.fit_to_tasks();
            return args.print_estimate(context).await;
        }

        let monitor = RunMonitor::new(part)?;
        if args.chosen_part_name()?.is_some() {
            // The metric for the run's state is registered this early so that Prometheus also sees a Kubernetes Job
            // that fails at its start.
            monitor.register_state(&context.telemetry)?;
        }

        let result = args.run_part(part, &monitor, context).await;
        monitor.end(&result);

        let stays_alive = args.fleet.fleet && args.stay.stays() && result.is_ok();
        if stays_alive {
            args.stay.wait(context).await;
        } else if monitor.shows_state() && context.telemetry.is_served() {
            args.wait_for_last_scrape(&result, context).await;
        }
        result
    }

    async fn print_estimate(self, context: &Context) -> Result<(), Failure> {
        let has_begun = false;
        self.check_abductions(has_begun)?;

        let sharding = Sharding::of(&self.shared.identity(None)?);
        let keeps_stages = !self.no_stages;
        let forecast =
            Forecast::new(sharding, Layout::of(&self.assemble), keeps_stages, self.exec.output.checks.mutants > 0);
        let AssembleSettings { task, renderings, .. } = self.assemble.clone();
        let wanted = WantedSamples { tasks: task.into_iter().collect(), renderings, variants: self.shared.variants };

        let estimate = move || {
            dry_run::estimate(&self.inputs.paths, &self.collect, &self.writer, wanted, self.max_samples, forecast)
        };
        print(&run_blocking(estimate, &context.stop).await?)
    }

    /// Opens the work folder and the output, makes the part, and uploads what is left in the work folder.
    async fn run_part(&mut self, part: Part, monitor: &RunMonitor, context: &Context) -> Result<(), Failure> {
        let work_folder = match &self.retry {
            Some(retry) => retry.work_folder.clone(),
            None => folder_of_run(&self.out, self.work_dir.as_deref(), part),
        };
        if self.fleet.fleet {
            let waiting = restart::wait_until_free(&work_folder, self.fleet.startup_wait);
            context.stop.run_until_cancelled(waiting).await.ok_or(Failure::Interrupted)?;
        }

        let job = PartJob::begin(&self.parts, &self.out, &work_folder).await?;
        let places = Places::open(&self.out, work_folder, part).await?;

        // `PartRun` reports it if the saved identity cannot be read.
        let earlier = places.saved_identity().ok().flatten().or_else(|| job.earlier_identity());
        if let Some(run) = &earlier
            && self.retry.is_none()
        {
            compat::retired_flags::restore_run(run, &mut self.collect, &mut self.assemble);
        }

        let earlier = earlier.or_else(|| self.retry.as_ref().map(|retry| retry.identity.clone()));
        self.check_abductions(earlier.is_some())?;
        if !earlier.is_some_and(|run| compat::run_settings::treats_all_tasks_alike(&run)) {
            self.fit_to_tasks();
        }

        let part_run = PartRun { args: self, places: &places, job: &job, monitor, context };
        let result = part_run.run().await;
        job.end(result, &places.destination).await
    }

    /// Lets Prometheus see how the run has ended. A short Kubernetes Job may end before it was ever scraped.
    async fn wait_for_last_scrape(&self, result: &Result<(), Failure>, context: &Context) {
        let Context { telemetry, stop } = context;
        if let Err(failure) = result {
            tracing::info!(reason = %failure, "the run ends");
        }

        // Only a run on a fleet also waits for a Prometheus that has not found the process yet.
        let waits_for_first_scrape = self.fleet.fleet;
        let last_scrape = telemetry.wait_for_last_scrape(waits_for_first_scrape);
        if !stop.is_cancelled() {
            stop.run_until_cancelled(last_scrape).await;
        } else if telemetry.was_scraped() {
            // A signal has stopped the run already. A second signal ends the process during this wait.
            last_scrape.await;
        }
    }
}
