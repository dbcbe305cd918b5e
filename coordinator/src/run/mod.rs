//! `case2code run`: the coordinator of a run. The stages work in this process, or with `--fleet` on standing workers.

mod admission;
mod dry_run;
mod failures;
pub mod fleet;
mod flow;
mod forecast;
mod models;
pub mod part_job;
mod pipeline;
mod rounds;
mod setup;

use std::path::PathBuf;

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use collect::{CollectSettings, content_identity};
use dataset::output::Layout;
use llm::batch_mode::BatchArgs;
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{Command, read_manifest},
    print_note,
    shutdown::CancellationToken,
};
use sandbox::settings::{CheckArgs, ExecSettings};
use serde_json::json;
use worker_exec::plan::ExecutionPlan;
use worker_llm::{
    roles::RoleArgs,
    settings::{WriterKind, WriterSettings},
    task::NEEDS_MODEL,
};

use self::{
    failures::FailureRules,
    fleet::{Coordinator, args::FleetArgs, ledger::Ledger, name::RunName},
    forecast::Forecast,
    models::Models,
    part_job::{PartArgs, PartJob, work_name},
    pipeline::Pipeline,
    setup::Setup,
};
use crate::{
    command::{Context, InputArgs, StayArgs, print, run_blocking},
    destination::local_folder,
    identity::{self, SharedSettings},
    items::resume::Corpus,
    part::Part,
    progress::usage::{self, RunUsage},
    restart::{self, Places, advice, changed_input},
    sharding::Sharding,
    sink::{
        finish::FinishedRun,
        monitor::RunMonitor,
        shards::{Shards, StageSettings},
    },
    snapshot,
};

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    inputs: InputArgs,
    /// Output folder, or an s3:// or gs:// URL. To resume a stopped run, run the same command again
    #[arg(long, value_name = "DIR|URL")]
    out: PathBuf,
    /// With a URL as --out, or with --parts, the state and the unfinished shards are kept below DIR [default: ./.case2code-sink/URL]
    #[arg(long, value_name = "DIR")]
    work_dir: Option<PathBuf>,
    /// Only extract the functions, then print three prompts and an estimate of calls, tokens, cost, CPU time, files and disk.
    /// With --sample or --max-functions, it also estimates the whole input. No model is called and nothing is written
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    shared: SharedSettings,
    #[command(flatten)]
    collect: CollectSettings,
    #[command(flatten)]
    writer: WriterSettings,
    #[command(flatten)]
    roles: RoleArgs,
    #[command(flatten)]
    batch: BatchArgs,
    /// Do not wait for the results of a batch, but exit with 4. The same command goes on when they are there
    #[arg(long, help_heading = "Writing inputs")]
    no_wait: bool,
    #[command(flatten)]
    exec: ExecSettings,
    #[command(flatten)]
    checks: CheckArgs,
    #[command(flatten)]
    pub assemble: AssembleSettings,
    #[command(flatten)]
    stages: StageSettings,
    #[command(flatten)]
    parts: PartArgs,
    #[command(flatten)]
    fleet: FleetArgs,
    #[command(flatten)]
    stay: StayArgs,
}

impl RunArgs {
    /// The name of the run or its part on a fleet, if `--run` gives it.
    pub(crate) fn chosen_part_name(&self) -> Result<Option<String>, Failure> {
        self.fleet.chosen_part_name(self.parts.part()?)
    }

    /// The folder with the state of the run.
    fn folder(&self, part: Part) -> PathBuf {
        local_folder(&self.out, self.work_dir.as_deref(), &work_name(part), part)
    }

    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        self.collect = self.shared.for_collecting(self.collect);
        // The first release had this rule among the filters of `assemble`.
        let moved = "context_too_long".to_owned();
        if self.assemble.skip_filters.contains(&moved) && !self.collect.without_screens.contains(&moved) {
            self.collect.without_screens.push(moved);
        }
        self.writer.llm.batch = self.batch.mode();
        self.writer = self.writer.under(self.assemble.profile).with_roles(&self.roles)?;
        self.writer.output.packages.clone_from(&self.collect.imports);
        self.exec = self.exec.with_checks(self.checks).under(self.assemble.profile).with_imports(&self.collect.imports);
        if self.shared.derive > 0 && self.writer.output.writer == WriterKind::Builtin {
            return Err(Failure::Usage(NEEDS_MODEL.into()));
        }
        self.shared.check()?;
        if self.no_wait && self.writer.models().iter().all(|model| model.batch.is_none()) {
            return Err(Failure::Usage("--no-wait needs --batch-dir or --batch".into()));
        }
        let part = self.parts.part()?;
        let _snapshots = snapshot::of_excluded(&mut self.collect)?;
        if self.dry_run {
            let sharding = Sharding::of(&self.shared.identity(None)?);
            let forecast = Forecast::new(sharding, Layout::of(&self.assemble), !self.stages.no_stages);
            let estimate = move || {
                dry_run::estimate(&self.inputs.paths, &self.collect, &self.writer, self.shared.variants, forecast)
            };
            return print(&run_blocking(estimate, &context.stop).await?);
        }
        let monitor = RunMonitor::of_run(part)?;
        if self.chosen_part_name()?.is_some() {
            monitor.register_state(&context.telemetry)?; // so that a Job that fails at its start shows
        }
        let result = self.run_part(part, &monitor, context).await;
        monitor.end(&result);
        if self.fleet.fleet && self.stay.stays() && result.is_ok() {
            self.stay.wait(context).await;
        } else if monitor.shows_state() && context.telemetry.is_served() {
            self.wait_for_last_scrape(&result, context).await;
        }
        result
    }

    async fn run_part(&self, part: Part, monitor: &RunMonitor, context: &Context) -> Result<(), Failure> {
        let folder = self.folder(part);
        if self.fleet.fleet {
            let waiting = restart::wait_until_free(&folder, self.fleet.startup_wait);
            context.stop.run_until_cancelled(waiting).await.ok_or(Failure::Interrupted)?;
        }
        let job = PartJob::begin(&self.parts, &self.out, &folder).await?;
        let places = Places::open(&self.out, folder, part, Command::Run).await?;
        let result = self.run_all(&places, &job, monitor, context).await;
        job.end(result, &places.destination).await
    }

    /// Lets Prometheus see how the run has ended. A short Job may end before it was ever scraped.
    async fn wait_for_last_scrape(&self, result: &Result<(), Failure>, Context { telemetry, stop }: &Context) {
        if let Err(failure) = result {
            tracing::info!(reason = %failure, "the run ends");
        }
        let waiting = telemetry.wait_for_last_scrape(self.fleet.fleet);
        if !stop.is_cancelled() {
            stop.run_until_cancelled(waiting).await;
        } else if telemetry.was_scraped() {
            waiting.await; // a second signal ends the process
        }
    }

    /// Runs all stages until everything is written, or until the process is stopped.
    async fn run_all(
        &self,
        places: &Places,
        job: &PartJob,
        monitor: &RunMonitor,
        context: &Context,
    ) -> Result<(), Failure> {
        let stop = &context.stop;
        let setup = self.setup(places, job, stop).await?;
        let resumed = places.resume(Command::Run, &setup.comparable);
        let Some(folder) = resumed.map_err(|refusal| self.with_cheapest_way(refusal, &setup, places))? else {
            if self.fleet.fleet {
                let name = RunName::of_finished(&self.out, &places.destination).await?;
                context.telemetry.name_run(&self.fleet.broker(&name, places.destination.part).part_name()?);
            }
            monitor.register(&context.telemetry, &places.destination.folder, Vec::new())?;
            monitor.show_finished(read_manifest(&places.destination.folder)?);
            return Ok(());
        };
        let Some(corpus) = job.collect(&setup, places, stop).await? else { return Ok(()) };
        let mut shards = Shards::open(folder, self.assemble.clone(), self.stages)?;
        changed_input::remember(&places.destination.folder, &setup.listing)?;
        usage::note_limits(&places.destination.folder, &self.writer.llm)?;
        let failure_rules = FailureRules {
            expected: snapshot::failed_in_excluded(&self.collect),
            needs_verdicts: Assembler::new(&self.assemble, self.shared.seed)?.needs_verdicts(),
        };
        let samples = self.assemble.with_names_of_run(&json!(setup.identity));
        if self.fleet.fleet {
            let writer = &self.writer;
            let draft = fleet::draft(writer, ExecutionPlan::draft(&self.exec, &samples)?)?;
            let name = RunName::open(self.fleet.name.as_deref(), &self.out, &places.destination).await?;
            let coordinator = Coordinator {
                broker: &self.fleet.broker(&name.name, places.destination.part),
                name: &name,
                writer,
                setup: &setup,
                places,
                job,
                corpus: &corpus,
                context,
                failure_rules,
                has_queued: false.into(),
            };
            let (shards, identity, usage) = coordinator.run(draft, shards, monitor).await?;
            return self.finish(&setup, identity, &corpus, usage, shards);
        }
        Ledger::close(&places.destination).await?;
        let derives = self.shared.derive > 0;
        let models =
            Models::start(self.writer.clone(), derives, !self.no_wait, &shards, &places.destination, stop).await?;
        let pipeline =
            Pipeline::start(&models, &self.exec, &samples, monitor, &places.destination.folder, context).await?;
        let (run, identity) = job.open_run(&setup, pipeline.identity()?, places, &mut shards).await?;
        job.follow(pipeline.progress(&shards));
        let shards = pipeline.process(&run, &corpus, shards, &places.destination, failure_rules).await?;
        let usage = models.usage(identity.model.clone().unwrap_or_default(), shards.total().accepted);
        self.finish(&setup, identity, &corpus, usage, shards)
    }

    /// Puts the way that keeps paid work before the advice to start anew.
    fn with_cheapest_way(&self, refusal: Failure, setup: &Setup, places: &Places) -> Failure {
        let (Failure::Conflict { problem, advice: start_anew }, Ok(Some(saved))) = (&refusal, places.saved_identity())
        else {
            return refusal;
        };
        let excluded = &self.collect.exclude;
        let way = match changed_input::describe(&places.destination.folder, &setup.listing, &saved, &setup.identity) {
            Some(files) => Some(files + &advice::for_new_functions(&self.out, excluded)),
            None => advice::for_settings(&saved, &setup.comparable, &self.assemble, &self.out, excluded),
        };
        match way {
            Some(way) => Failure::Usage(format!("{problem}.{way}\n{start_anew}")),
            None => refusal,
        }
    }

    /// Lists the input, and puts the identity together.
    async fn setup(&self, places: &Places, job: &PartJob, stop: &CancellationToken) -> Result<Setup, Failure> {
        Assembler::new(&self.assemble, self.shared.seed)?; // reports invalid settings before anything is paid for
        let paths = &self.inputs.paths;
        // A part that begins late reads the same commits of the Hub as the others.
        let saved = places.saved_identity()?;
        let earlier = saved.clone().or_else(|| job.earlier_identity());
        let mut collect = self.collect.clone();
        let (listing, collected) =
            identity::list_inputs(paths, &mut collect, &self.shared, earlier.clone(), stop).await?;
        let collected = job.identity(collected)?;
        // All parts need the same columns. One that is still collecting has not fixed them yet.
        let begun = earlier.filter(|run| saved.is_some() || run.settings().contains_key("first_format"));
        let mut identity = collected
            .with(self.writer.identity())?
            .with(&self.exec.output)?
            .with(json!({ "prompts_dir": self.writer.output.prompts_dir }))?
            .with(identity::of_samples(&self.assemble)?)?
            .continuing(begun.as_ref())?;
        if saved.is_none() && collect.is_older() {
            // The other parts are of 0.6.0 or 0.7.0, and all need the same columns.
            identity = identity.with(json!({ "first_format": 7 }))?;
        }
        let comparable =
            tokio::task::block_in_place(|| content_identity::comparable(&identity, saved.as_ref(), paths, &collect))?;
        Ok(Setup { listing, collect, collected, identity, comparable })
    }

    fn finish(
        &self,
        setup: &Setup,
        identity: Identity,
        corpus: &Corpus,
        usage: RunUsage,
        shards: Shards,
    ) -> Result<(), Failure> {
        setup.listing.skipped.print();
        let total = shards.total();
        let retry = advice::for_failed(total.failed(), identity.parts, &self.out, &self.collect.exclude);
        let finished = FinishedRun {
            usage: json!(usage),
            identity,
            versions: shards.state().versions.clone(),
            total,
            skipped_rows: corpus.skipped_rows(),
            workers: Vec::new(),
            status: shards.run_status(),
        };
        corpus.index.remove()?;
        finished.write(shards.into_folder()?, &self.out)?;
        retry.iter().for_each(|commands| print_note!("{commands}"));
        Ok(())
    }
}
