//! `case2code sink` receives the outcomes of a run on the old fleet, and writes its samples.
//!
//! The seed and the shard size come with the run, which `submit` opens. The settings for assembling samples come
//! from the sink's own command line.

use std::path::{Path, PathBuf};

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use queue::{
    Consumer, Delivery, Queue, QueueError, QueueName,
    legacy::{claim, once::forget_review_test, settings_watch::SettingsWatch, statement::Statement},
    rabbitmq::{BrokerSettings, LockedRole, RabbitQueue},
};
use records::{SkippedRows, message::RunOpen};
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{Command, read_manifest},
    repeated_errors,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::Value;

use super::{comparison, inventory, lost_output, other_run};
use crate::{
    command::{Context, StayArgs},
    destination::{Destination, local_folder},
    identity,
    restart::Places,
    sink::{
        BATCH_SIZE,
        finish::{self, FinishedRun},
        monitor::RunMonitor,
        shards::{Shards, StageSettings},
    },
};

#[derive(Debug, Args)]
pub(crate) struct SinkArgs {
    /// Output folder, or an s3:// or gs:// URL. With a URL, each shard is uploaded as soon as it is complete
    #[arg(long, value_name = "DIR|URL")]
    out: PathBuf,
    /// With a URL as --out, or with --parts, the output is first written to DIR/RUN [default: ./.case2code-sink/URL]
    #[arg(long, value_name = "DIR")]
    work_dir: Option<PathBuf>,
    #[command(flatten)]
    stay: StayArgs,
    #[command(flatten)]
    broker: BrokerSettings,
    #[command(flatten)]
    pub assemble: AssembleSettings,
    #[command(flatten)]
    stages: StageSettings,
}

impl SinkArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let name = self.broker.part_name()?;
        let part = super::part_of(&self.broker)?;
        let folder = local_folder(&self.out, self.work_dir.as_deref(), &name, part);

        let places = Places::open(&self.out, folder.clone(), part, Command::Sink).await?;
        let result = self.receive(&places, context).await;
        places.destination.finish_after(result).await?;
        // Dropping `places` unlocks the work folder. With `--stay`, the process may live on for a long time.
        drop(places);

        let new_run = other_run::wait_until_one_follows_finished(&self.broker, &folder, &self.out);
        tokio::select! {
            () = self.stay.wait(context) => Ok(()),
            failure = new_run, if self.stay.stays() => Err(failure),
        }
    }

    /// Receives the outcomes of a run until all its samples are written.
    async fn receive(&self, places: &Places, context: &Context) -> Result<(), Failure> {
        let destination = &places.destination;

        // Creating an assembler reports invalid settings before any message is taken.
        Assembler::new(&self.assemble, 0)?;
        let sample_identity = identity::of_samples(&self.assemble)?;
        let Some(folder) = places.resume(Command::Sink, &sample_identity)? else {
            return self.show_finished_run(&destination.folder, context).await;
        };

        let connecting = RabbitQueue::connect_with_lock(&self.broker, LockedRole::Sink);
        let queue = unless_stopped(&context.stop, connecting).await?;
        let sink = ConnectedSink { args: self, queue, destination, context };

        let mut shards = Shards::open(folder, self.assemble.clone(), self.stages)?;
        sink.take_over(&mut shards).await?;
        let watch = sink.compare_settings(&shards, &sample_identity).await?;
        finish::begin(shards.folder(), &sample_identity)?;

        let monitor = RunMonitor::of_sink(&context.telemetry, sink.queue.metrics().collectors())?;
        sink.report_lost_run(&shards, &monitor).await;
        let shards = sink.write_all_shards(shards, &watch, &monitor).await?;

        // If the process ends before it has written `run.json`, the next process repeats these last steps.
        sink.announce_end(shards.run(), &watch, &monitor).await?;
        write_last_files(shards, sample_identity, &self.out)?;
        sink.queue.close().await;
        Ok(())
    }

    /// Serves the metrics of a run that an earlier process has finished in `folder`.
    async fn show_finished_run(&self, folder: &Path, context: &Context) -> Result<(), Failure> {
        let metrics = RunMonitor::of_sink(&context.telemetry, Vec::new())?.metrics;
        metrics.show_finished(read_manifest(folder)?);
        metrics.measure_disk(folder);

        unless_stopped(&context.stop, other_run::ensure_none_follows_finished(&self.broker, folder, &self.out)).await
    }
}

/// A sink that has its connection to the broker.
struct ConnectedSink<'a> {
    args: &'a SinkArgs,
    queue: RabbitQueue,
    destination: &'a Destination,
    context: &'a Context,
}

impl ConnectedSink<'_> {
    /// Continues the run in the output folder, if there is one. Fails if another run has taken its name.
    async fn take_over(&self, shards: &mut Shards) -> Result<(), Failure> {
        if let Some(run) = shards.run()
            && !shards.is_run_finished()
        {
            other_run::ensure_none_replaces(&run.run_id, &self.queue, &self.args.out).await?;
        }
        Ok(shards.take_over(None)?)
    }

    /// Publishes the sink's settings, and compares them with those of the other processes and of the finished parts.
    async fn compare_settings(&self, shards: &Shards, sample_identity: &Identity) -> Result<SettingsWatch, Failure> {
        let mut settings = sample_identity.settings().clone();
        if let Some(text) = self.args.assemble.portable()?.wording_text {
            settings.insert("wording_text".into(), text.into());
        }
        let statement = Statement {
            program: "sink".into(),
            settings,
            run: shards.run().cloned(),
            workers: comparison::worker_settings(&shards.state().workers),
            // If the settings of the processes differ, this sink exits only if it has not begun a run. Once it has, the
            // settings are saved in its folder and cannot change.
            refuses: shards.run().is_none(),
            ..Statement::default()
        };

        let watch = SettingsWatch::new(self.queue.clone(), &self.args.broker, statement, &self.context.telemetry)?;
        let finished_parts = self.destination.finished_parts().await?;
        watch.remember(finished_parts.iter().map(comparison::statement_of_finished).collect());

        match watch.start().await {
            Some(problem) => Err(Failure::Usage(problem)),
            None => Ok(watch),
        }
    }

    /// Tells the user and `submit` if an earlier sink has worked on a run with this name, but this sink's output
    /// contains nothing of that run.
    async fn report_lost_run(&self, shards: &Shards, monitor: &RunMonitor) {
        if shards.run().is_some() {
            return;
        }
        let Some(lost_run) = lost_output::lost_run(&self.queue).await else { return };

        tracing::warn!(
            "{} has nothing of the last run of this name; to make that again, start its `submit` now",
            self.args.out.display()
        );
        monitor.status.send_modify(|status| status.lost_run = Some(lost_run));
        monitor.update(shards);
        monitor.publish(&self.queue).await;
    }

    /// Takes outcomes until the run is finished. Meanwhile it uploads shards, reports progress and watches the broker.
    async fn write_all_shards(
        &self,
        shards: Shards,
        watch: &SettingsWatch,
        monitor: &RunMonitor,
    ) -> Result<Shards, Failure> {
        let Self { args, queue, destination, context } = self;
        let mut consumer = self.start_consuming(&shards, monitor);

        let drained = tokio::select! {
            drained = inventory::drain_and_answer(shards, queue, &mut consumer, monitor, &context.stop) => drained,
            failure = comparison::wait_for_refusal(watch) => return Err(failure),
            never = watch.keep_comparing() => match never {},
            never = comparison::keep_statement_current(watch, monitor) => match never {},
            never = monitor.watch(&destination.folder, None, || None) => match never {},
            failure = destination.keep_uploading() => return Err(failure),
            failure = other_run::wait_until_replaced(queue, monitor, &args.out) => return Err(failure),
            never = monitor.keep_publishing(queue) => match never {},
            never = queue.keep_reporting("sink", || None) => match never {},
        };
        consumer.retire().await;

        let is_finished = drained.as_ref().is_ok_and(Shards::is_run_finished);
        if !is_finished {
            // After this, the broker delivers the unacknowledged messages again.
            queue.close().await;
        }
        match drained {
            Ok(shards) if is_finished => Ok(shards),
            Ok(_) => Err(Failure::Interrupted),
            Err(error) => Err(Failure::Other(error)),
        }
    }

    /// Subscribes to the outcomes. From now on, the process counts as ready while it is connected and works.
    fn start_consuming(&self, shards: &Shards, monitor: &RunMonitor) -> impl Consumer + use<> {
        let prefetch = u16::try_from(2 * BATCH_SIZE).unwrap_or(u16::MAX);
        let outcomes = self.queue.consume(QueueName::Outcomes, prefetch);

        let queue = self.queue.clone();
        self.context.telemetry.ready_while(move || queue.is_connected() && !repeated_errors::is_failing());

        SinkConsumer {
            outcomes,
            stop: self.context.stop.clone(),
            must_announce_run: shards.run().is_none(),
            queue: self.queue.clone(),
            monitor: monitor.clone(),
        }
    }

    /// Tells the other processes that the run is finished, and leaves the broker ready for the next run of its name.
    async fn announce_end(
        &self,
        run: Option<&RunOpen>,
        watch: &SettingsWatch,
        monitor: &RunMonitor,
    ) -> Result<(), Failure> {
        monitor.publish(&self.queue).await;
        watch.update(|statement| {
            statement.run = run.cloned();
            statement.is_finished = true;
        });
        watch.publish().await;

        if let Err(error) = release_name(&self.queue, run).await {
            tracing::warn!(%error, "could not release the name of the run; it stays in use on the broker");
        }

        let broker = &self.args.broker;
        if broker.parts == 1
            && let Err(error) = forget_review_test(&self.queue, broker.run_name()?).await
        {
            tracing::warn!(%error, "the result of the review test stays for the next run of this name");
        }
        Ok(())
    }
}

/// Makes the name of the run free for another run, unless an earlier process has done so already.
async fn release_name(queue: &RabbitQueue, run: Option<&RunOpen>) -> Result<(), QueueError> {
    let Some(run) = run else { return Ok(()) };
    if claim::is_held_by(queue, &run.run_id).await? {
        claim::release(queue).await?;
    }
    Ok(())
}

/// Writes `run.json`, the report and the dataset card. `out` is the value of `--out`.
fn write_last_files(shards: Shards, sample_identity: Identity, out: &Path) -> Result<(), Failure> {
    let finished = FinishedRun {
        unread_items: 0,
        identity: shards.identity()?.with(sample_identity)?,
        versions: shards.state().versions.clone(),
        total: shards.total(),
        status: shards.run_status(),
        workers: shards.state().worker_counts(),
        // Only `submit` knows the skipped rows, and each worker counts only its own usage.
        skipped_rows: SkippedRows::default(),
        usage: Value::Null,
    };
    finished.write(shards.into_folder()?, out)
}

/// Receives the outcomes, and ends when the process is stopped.
struct SinkConsumer<C> {
    outcomes: C,
    stop: CancellationToken,
    /// Whether the sink has no run and no message yet. It then announces the run before it takes the first message.
    must_announce_run: bool,
    queue: RabbitQueue,
    monitor: RunMonitor,
}

impl<C: Consumer> Consumer for SinkConsumer<C> {
    async fn next(&mut self) -> Option<Delivery> {
        let delivery = self.stop.run_until_cancelled(self.outcomes.next()).await.flatten()?;

        if self.must_announce_run {
            self.must_announce_run = false;
            lost_output::announce_run(&self.queue, &self.monitor.status).await;
        }
        Some(delivery)
    }

    async fn retire(self) {
        self.outcomes.retire().await;
    }
}
