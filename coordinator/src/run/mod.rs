//! `case2code run`: all stages of a fleet in one process, with queues in memory.

mod dry_run;
pub mod part_job;
mod rounds;

use std::{path::PathBuf, sync::Arc};

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use collect::{CollectSettings, Listing, content_identity};
use llm::{batch::BatchArgs, budget::Budget};
use queue::{
    Queue, QueueName,
    consume::{Route, StageMetrics, consume},
    memory::MemoryQueue,
};
use records::message::RunOpen;
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{Command, OutputFolder, saved_identity},
    shutdown::{CancellationToken, unless_stopped},
};
use sandbox::{Executor, settings::ExecSettings};
use serde_json::json;
use worker_exec::{samples::SampleSettings, task::ExecWorker};
use worker_llm::{
    Writer,
    roles::RoleArgs,
    settings::{WriterKind, WriterSettings},
    task::{LlmWorker, NEEDS_MODEL},
};

use self::{
    part_job::{PartArgs, PartJob, work_name},
    rounds::Rounds,
};
use crate::{
    command::{Context, InputArgs, print},
    destination::{Destination, board::Stage, local_folder, recall_finished_part},
    feed,
    finish::{self, FinishedRun},
    identity::{self, SharedSettings},
    resume::Corpus,
    sink::{
        BATCH_SIZE, drain,
        monitor::RunMonitor,
        shards::{Shards, StageSettings},
    },
    usage::{self, RunUsage},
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
    /// Only extract the functions, then print three prompts and an estimate of calls, tokens, cost, CPU time and disk.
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
    pub assemble: AssembleSettings,
    #[command(flatten)]
    stages: StageSettings,
    #[command(flatten)]
    parts: PartArgs,
}

impl RunArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        self.collect = self.shared.for_collecting(self.collect);
        // The first release had this rule among the filters of `assemble`.
        let moved = "context_too_long".to_owned();
        if self.assemble.skip_filters.contains(&moved) && !self.collect.without_screens.contains(&moved) {
            self.collect.without_screens.push(moved);
        }
        self.writer.llm.batch = self.batch.mode();
        self.writer = self.writer.under(self.assemble.profile).with_roles(&self.roles)?;
        self.exec = self.exec.under(self.assemble.profile).with_imports(&self.collect.imports);
        if self.shared.derive > 0 && self.writer.writer == WriterKind::Builtin {
            return Err(Failure::Usage(NEEDS_MODEL.into()));
        }
        self.shared.check()?;
        if self.no_wait && self.writer.models().iter().all(|model| model.batch.is_none()) {
            return Err(Failure::Usage("--no-wait needs --batch-dir or --batch".into()));
        }
        let part = self.parts.part()?;
        if self.dry_run {
            let estimate =
                move || dry_run::estimate(&self.inputs.paths, &self.collect, &self.writer, self.shared.variants);
            let text = tokio::task::spawn_blocking(estimate).await.map_err(anyhow::Error::from)??;
            return print(&text);
        }
        let (name, work_dir) = (work_name(part), self.work_dir.clone());
        let work_folder = local_folder(&self.out, work_dir.as_deref(), &name, part);
        let job = PartJob::begin(&self.parts, &self.out, &work_folder).await?;
        if job.is_some() {
            recall_finished_part(&self.out, &work_folder, part).await?;
        }
        let destination = Destination::open(&self.out, work_dir.as_deref(), &name, part).await?;
        let mut result = self.run_all(&destination, job.as_ref(), context).await;
        if !self.parts.collect_only {
            result = destination.finish_after(result).await;
        }
        match (&job, &result) {
            (Some(job), Err(failure)) => job.board.tell_stopped(failure).await,
            (Some(job), Ok(())) if !self.parts.collect_only => job.finish(&work_folder).await?,
            _ => {}
        }
        result
    }

    /// Runs all stages until everything is written, or until the process is stopped.
    async fn run_all(
        &mut self,
        destination: &Destination,
        job: Option<&PartJob>,
        context: &Context,
    ) -> Result<(), Failure> {
        let (out, stop) = (&destination.folder, &context.stop);
        Assembler::new(&self.assemble, self.shared.seed)?; // reports invalid settings before anything is paid for
        // A part that begins late reads the same commits of the Hub as the others.
        let saved = saved_identity(out)?.or_else(|| job?.board.earlier.clone());
        let (Listing { inputs, skipped }, mut collected) =
            identity::list_inputs(&self.inputs.paths, &mut self.collect, &self.shared, saved, stop).await?;
        if let Some(job) = job {
            collected = job.identity(collected)?;
        }
        let identity = collected
            .with(self.writer.identity())?
            .with(self.exec.identity())?
            .with(json!({ "prompts_dir": self.writer.prompts_dir }))?
            .with(identity::of_samples(&self.assemble)?)?;
        let folder = OutputFolder::open(out, Command::Run)?;
        let identity = identity.continuing(folder.saved_identity())?;
        let comparable = tokio::task::block_in_place(|| {
            content_identity::comparable(&identity, folder.saved_identity(), &self.inputs.paths, &self.collect)
        })?;
        let Some(folder) = folder.resume(&comparable)? else { return Ok(()) };
        let mut share = None;
        if let Some(job) = job {
            job.board.join(&collected, Stage::Collecting).await?;
            if self.parts.collect_only {
                return job.collect(&inputs, &self.collect, &collected, stop).await;
            }
            share = job.share(&inputs, &self.collect, &collected, stop).await?;
            job.board.tell(Stage::Running).await;
        }
        let budget = self.writer.budget(usage::saved(out)?)?;
        let mut shards = Shards::open(folder, self.assemble.clone(), self.stages)?;
        // Earlier processes may have spent the whole budget. The run can then be finished only without the model.
        let has_budget = !budget.exhausted().is_cancelled();
        let status = shards.run_status();
        if !has_budget && status.items != Some(status.outcomes) {
            return Err(budget_spent(&budget));
        }
        let registry = &context.telemetry.registry;
        let state = shards.folder().state_file("");
        self.writer.set_state(&state, !self.no_wait);
        let writer = unless_stopped(stop, Writer::start(&self.writer, budget.clone())).await?;
        let llm_worker = Arc::new(LlmWorker::resume(Arc::clone(&writer), &state)?);
        let rounds = Rounds::new(&writer, &llm_worker, self.shared.derive > 0, &state);
        let prepared = unless_stopped(stop, rounds.prepare()).await;
        usage::save(out, &budget);
        prepared?;
        if self.shared.derive > 0 && has_budget {
            let tested = unless_stopped(&budget.stops(stop), llm_worker.ensure_derives()).await;
            usage::save(out, &budget);
            tested.map_err(|failure| budget.failure().unwrap_or(failure))?;
        }
        let executor = Arc::new(Executor::start(&self.exec).await?);
        let services = service_identity(&writer, &executor)?;
        let identity = identity.with(&services)?;
        if let Some(job) = job {
            job.board.join(&identity, Stage::Running).await?;
        }
        finish::begin(shards.folder(), &comparable.with(services)?)?;
        let run = RunOpen {
            run_id: shards.run().map_or_else(|| identity::derive_run_id(&identity), |run| run.run_id.clone()),
            seed: self.shared.seed,
            shard_size: self.shared.shard_size.get(),
            identity: json!(identity),
        };
        shards.take_over(Some(&identity))?;
        shards.open_run(&run)?;

        let exec_worker = Arc::new(ExecWorker::new(&executor, SampleSettings::Own(self.assemble.clone()))?);
        let others = [writer.metrics().collectors(), exec_worker.collectors()];
        let monitor = RunMonitor::new(&context.telemetry, others.into_iter().flatten().collect())?;
        let metrics = StageMetrics::register(registry).map_err(anyhow::Error::from)?;
        context.telemetry.ready_while(|| true);
        let stop_or_limit = if has_budget { budget.stops(stop) } else { stop.child_token() };
        let queue = self.start_workers(Arc::clone(&llm_worker), (exec_worker, &executor), metrics, &stop_or_limit);
        monitor.update(&shards);
        job.inspect(|job| job.board.follow(monitor.status.subscribe()));
        let corpus = match share {
            Some(share) => share,
            None => Corpus::open(inputs, self.collect.clone(), &identity, &shards.folder().state_file("index"))?,
        };
        let result = tokio::select! {
            result = process_items(&queue, (&run, &rounds), corpus.clone(), shards, &monitor, &stop_or_limit) => result,
            Err(error) = rounds.keep_deferred(&queue) => Err(error.context("saving a record for the next batch").into()),
            never = monitor.watch(out, Some((&budget, &writer.metrics().client))) => match never {},
            never = corpus.keep_estimating(&monitor.metrics.expected_items) => match never {},
            never = destination.keep_uploading() => match never {},
        };
        executor.shutdown().await;
        usage::save(out, &budget);
        if result.is_err() {
            llm_worker.save_replies();
        }
        let shards = match result {
            Err(Failure::Interrupted) if has_budget && !stop.is_cancelled() => return Err(budget_spent(&budget)),
            result => result?,
        };
        let (versions, total, status) = (shards.state().versions.clone(), shards.total(), shards.run_status());
        let model = identity.model.clone().unwrap_or_default();
        let adaptations = writer.adaptations().into_iter().chain(llm_worker.failed_test()).collect();
        let usage = json!(RunUsage::new(&budget, model, total.accepted, adaptations));
        skipped.print();
        let skipped_rows = corpus.skipped_rows();
        corpus.index.remove()?;
        FinishedRun { identity, versions, total, skipped_rows, workers: Vec::new(), usage, status }
            .write(shards.into_folder(), &self.out)
    }

    /// Starts the stages between collecting and the sink. Returns the queues that connect them.
    fn start_workers(
        &self,
        writer: Arc<LlmWorker>,
        (exec_worker, executor): (Arc<ExecWorker>, &Executor),
        metrics: StageMetrics,
        stop: &CancellationToken,
    ) -> MemoryQueue {
        let (writing, executing) = (self.writer.concurrency(), executor.concurrency());
        // A crash loses what is in these queues, and the model's answers cost money. So the queues are short.
        let queue = MemoryQueue::with_capacities(|name| match name {
            QueueName::Inputs => 4 * executor.slots(),
            QueueName::Outcomes => 2 * BATCH_SIZE,
            _ => (4 * writing).max(feed::CHUNK_SIZE),
        });
        // Only the first stage is stopped by `stop`. The others first empty their queues, so that no answer is lost.
        let writer = consume(writer, queue.clone(), Route::WRITE_INPUTS, writing, metrics.clone(), stop.clone());
        let executor =
            consume(exec_worker, queue.clone(), Route::EXECUTE, executing, metrics, CancellationToken::new());
        let (writer, executor) = (tokio::spawn(writer), tokio::spawn(executor));
        let stages = queue.clone();
        tokio::spawn(async move {
            // The stages end in the order of the data, because each needs the next one to take its results.
            let _ = writer.await;
            stages.close(QueueName::Inputs);
            let _ = executor.await;
            stages.close(QueueName::Outcomes);
        });
        queue
    }
}

/// Publishes all items that have no outcome yet, and saves all outcomes. Returns [`Failure::Interrupted`] if it was
/// stopped before the run was finished.
async fn process_items(
    queue: &MemoryQueue,
    (run, rounds): (&RunOpen, &Rounds<'_>),
    corpus: Corpus,
    mut shards: Shards,
    monitor: &RunMonitor,
    stop: &CancellationToken,
) -> Result<Shards, Failure> {
    let resumed = tokio::task::spawn_blocking(move || Ok((corpus.remaining(&mut shards)?, shards)));
    let (remaining, shards) = unless_stopped(stop, async { resumed.await? }).await?;
    let first_index = shards.state().first_index();
    let mut outcomes = queue.consume(QueueName::Outcomes, u16::MAX);
    let (sink_queue, sink_monitor, give_up) = (queue.clone(), monitor.clone(), stop.clone());
    let mut sink =
        tokio::spawn(async move { drain(shards, &sink_queue, &mut outcomes, &sink_monitor, &give_up).await });
    let feed = async {
        let (mut chunks, mut end) = (feed::collect_chunks(remaining.items), remaining.end);
        feed::close_shards(queue, run, first_index..end, stop).await?;
        while let Some(chunk) = chunks.recv().await {
            let (chunk, start) = (chunk?, end);
            end = chunk.last().map_or(end, |last| end.max(last.index + 1));
            feed::publish_chunk(queue, run, chunk, stop).await?;
            feed::close_shards(queue, run, start..end, stop).await?;
        }
        feed::close_run(queue, run, end, stop).await
    };
    let feed = async {
        let fed = feed.await;
        fed.inspect_err(
            |failure| tracing::error!(%failure, "cannot read the rest of the input; finishing what is in flight"),
        )?;
        rounds.play(queue, run).await
    };
    let fed = tokio::select! {
        fed = feed => fed,
        () = stop.cancelled() => Ok(()),
        // The sink ends before the feed if it fails, if nothing was left to do, or if `stop` has just ended all stages.
        sink_result = &mut sink => {
            let shards = sink_result.map_err(anyhow::Error::from)??;
            return if shards.is_run_finished() { Ok(shards) } else { Err(Failure::Interrupted) };
        }
    };
    if fed.is_err() {
        stop.cancel();
    }
    let shards = sink.await.map_err(anyhow::Error::from)??;
    stop.cancel(); // ends the other stages
    fed?;
    if shards.is_run_finished() { Ok(shards) } else { Err(Failure::Interrupted) }
}

fn budget_spent(budget: &Budget) -> Failure {
    budget.failure().unwrap_or(Failure::Interrupted)
}

/// The part of the identity that is known only after the services have started, such as the Python version.
fn service_identity(writer: &Writer, executor: &Executor) -> anyhow::Result<Identity> {
    let info = executor.info();
    let sandbox = json!({ "sandbox": info.backend, "python": info.python, "sandbox_image_digest": info.image_digest });
    Identity::new(writer.identity())?.with(sandbox)
}
