//! `case2code sink`: writes the samples of a fleet's run.
//!
//! The seed and the shard size come with the run, which `submit` opens. The settings of `assemble` are the sink's own.

use std::path::PathBuf;

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use queue::{
    Consumer, Delivery, Queue, QueueError, QueueName,
    legacy::{claim, once::forget_review_test, settings_watch::SettingsWatch, statement::Statement},
    rabbitmq::{BrokerSettings, LockedRole, RabbitQueue},
};
use records::message::RunOpen;
use runtime::{
    error::Failure,
    output_folder::{Command, read_manifest},
    repeated_errors,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::Value;

use super::{comparison, submission};
use crate::{
    command::{Context, StayArgs},
    destination::local_folder,
    identity,
    progress::run_status::RunStatus,
    restart::Places,
    sink::{
        BATCH_SIZE, drain,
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
        let (name, part) = (self.broker.part_name()?, super::part_of(&self.broker)?);
        let folder = local_folder(&self.out, self.work_dir.as_deref(), &name, part);
        let places = Places::open(&self.out, folder.clone(), part, Command::Sink).await?;
        places.destination.finish_after(self.receive(&places, context).await).await?;
        drop(places);
        tokio::select! {
            () = self.stay.wait(context) => Ok(()),
            failure = comparison::wait_for_new_run(&self.broker, &folder, &self.out), if self.stay.stays() => Err(failure),
        }
    }

    /// Receives the outcomes of a run until all its samples are written.
    async fn receive(&self, places: &Places, context: &Context) -> Result<(), Failure> {
        let destination = &places.destination;
        let (Self { broker, assemble, .. }, out) = (self, &destination.folder);
        Assembler::new(assemble, 0)?; // reports invalid settings before any message is taken
        let own_identity = identity::of_samples(assemble)?;
        let Some(folder) = places.resume(Command::Sink, &own_identity)? else {
            let metrics = RunMonitor::of_sink(&context.telemetry, Vec::new())?.metrics;
            metrics.show_finished(read_manifest(out)?);
            metrics.measure_disk(out);
            return unless_stopped(&context.stop, comparison::ensure_no_new_run(broker, out, &self.out)).await;
        };
        let queue = unless_stopped(&context.stop, RabbitQueue::connect_with_lock(broker, LockedRole::Sink)).await?;
        let mut shards = Shards::open(folder, assemble.clone(), self.stages)?;
        let unfinished = shards.run().filter(|_| !shards.is_run_finished()).map(|run| &run.run_id);
        if let Some(refusal) = comparison::other_run(&queue, unfinished, &self.out).await {
            return Err(refusal);
        }
        shards.take_over(None)?;
        let mut settings = own_identity.settings().clone();
        settings.extend(assemble.portable()?.wording_text.map(|text| ("wording_text".into(), text.into())));
        let own = Statement {
            program: "sink".into(),
            settings,
            run: shards.run().cloned(),
            workers: comparison::worker_settings(&shards.state().workers),
            refuses: shards.run().is_none(),
            ..Statement::default()
        };
        let watch = SettingsWatch::new(queue.clone(), broker, own, &context.telemetry)?;
        watch.remember(destination.finished_parts().await?.iter().map(comparison::statement_of_finished).collect());
        if let Some(problem) = watch.start().await {
            return Err(Failure::Usage(problem));
        }
        finish::begin(shards.folder(), &own_identity)?;

        let monitor = RunMonitor::of_sink(&context.telemetry, queue.metrics().collectors())?;
        if shards.run().is_none()
            && let Some(lost) = submission::lost_run(&queue).await
        {
            tracing::warn!(
                "{} has nothing of the last run of this name; to make that again, start its `submit` now",
                self.out.display()
            );
            monitor.status.send_modify(|status| status.lost_run = Some(lost));
            monitor.update(&shards);
            monitor.publish(&queue).await;
        }
        let prefetch = u16::try_from(2 * BATCH_SIZE).unwrap_or(u16::MAX);
        let outcomes = queue.consume(QueueName::Outcomes, prefetch);
        let watched = queue.clone();
        context.telemetry.ready_while(move || watched.is_connected() && !repeated_errors::is_failing());
        let unannounced = shards.run().is_none().then(|| (queue.clone(), monitor.status.clone()));
        let mut consumer = SinkConsumer { outcomes, stop: context.stop.clone(), unannounced };
        let result = tokio::select! {
            result = drain(shards, &queue, &mut consumer, &monitor, drop, &context.stop) => result,
            failure = comparison::refusal(&watch) => return Err(failure),
            never = watch.keep_comparing() => match never {},
            never = comparison::keep_telling(&watch, &monitor) => match never {},
            never = monitor.watch(out, None, || None) => match never {},
            failure = destination.keep_uploading() => return Err(failure),
            failure = comparison::wait_for_other_run(&queue, &monitor, &self.out) => return Err(failure),
            never = monitor.keep_publishing(&queue) => match never {},
            never = queue.keep_reporting("sink", || None) => match never {},
        };
        consumer.retire().await;
        let shards = match result {
            Ok(shards) if shards.is_run_finished() => shards,
            unfinished => {
                queue.close().await; // the broker delivers unacknowledged messages again
                return Err(unfinished.map_or_else(Failure::Other, |_| Failure::Interrupted));
            }
        };

        // If the process ends before it has written run.json, the next one does all of this again.
        monitor.publish(&queue).await;
        let run = shards.run();
        watch.update(|own| (own.run, own.is_finished) = (run.cloned(), true));
        watch.publish().await;
        if let Err(error) = release_name(&queue, run).await {
            tracing::warn!(%error, "could not release the name of the run; it stays in use on the broker");
        }
        if broker.parts == 1
            && let Err(error) = forget_review_test(&queue, broker.run_name()?).await
        {
            tracing::warn!(%error, "the result of the review test stays for the next run of this name");
        }
        let identity = shards.identity()?.with(own_identity)?;
        let (versions, total, status) = (shards.state().versions.clone(), shards.total(), shards.run_status());
        let workers = shards.state().worker_counts();
        // Each worker counts only its own usage.
        FinishedRun {
            identity,
            versions,
            total,
            skipped_rows: Default::default(),
            workers,
            usage: Value::Null,
            status,
        }
        .write(shards.into_folder()?, &self.out)?;
        queue.close().await;
        Ok(())
    }
}

/// Makes the name of the run free for another one. It may be that an earlier process has already done so.
async fn release_name(queue: &RabbitQueue, run: Option<&RunOpen>) -> Result<(), QueueError> {
    match run {
        Some(run) if claim::is_held_by(queue, &run.run_id).await? => claim::release(queue).await,
        _ => Ok(()),
    }
}

/// Receives the outcomes. Ends when the process is stopped.
struct SinkConsumer<C> {
    outcomes: C,
    stop: CancellationToken,
    /// Set in a sink without a run, until its first message comes.
    unannounced: Option<(RabbitQueue, tokio::sync::watch::Sender<RunStatus>)>,
}

impl<C: Consumer> Consumer for SinkConsumer<C> {
    async fn next(&mut self) -> Option<Delivery> {
        let delivery = self.stop.run_until_cancelled(self.outcomes.next()).await.flatten()?;
        if let Some((queue, status)) = self.unannounced.take() {
            submission::announce_run(&queue, &status).await;
        }
        Some(delivery)
    }

    async fn retire(self) {
        self.outcomes.retire().await;
    }
}
