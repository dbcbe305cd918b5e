//! `case2code sink`: writes the samples of a fleet's run.
//!
//! The seed and the shard size come with the run, which `submit` opens. The settings of `assemble` are the sink's own.

use std::{convert::Infallible, path::PathBuf, time::Duration};

use clap::Args;
use dataset::assemble::{AssembleSettings, Assembler};
use queue::{
    Consumer, Delivery, Queue, QueueError, QueueName,
    rabbitmq::{BrokerSettings, RabbitQueue, Role, claim},
};
use records::message::RunOpen;
use runtime::{
    error::Failure,
    saved_state,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::{Map, Value};

use super::{
    BATCH_SIZE, drain,
    monitor::RunMonitor,
    output_folder::OutputFolder,
    shards::{Shards, StageSettings},
};
use crate::{
    command::{Context, StayArgs},
    destination::Destination,
    finish,
    identity::{self, to_map},
    part::Part,
};

/// How often the status is published for `case2code status`.
const PUBLISH_INTERVAL: Duration = Duration::from_secs(2);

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
        let (name, part) = (self.broker.part_name()?, Part::of(&self.broker)?);
        let destination = Destination::open(&self.out, self.work_dir.as_deref(), &name, part).await?;
        self.receive(&destination, context).await?;
        destination.finish().await?;
        self.stay.wait(context).await;
        Ok(())
    }

    /// Receives the outcomes of a run until all its samples are written.
    async fn receive(&self, destination: &Destination, context: &Context) -> Result<(), Failure> {
        let (Self { broker, assemble, .. }, out) = (self, &destination.folder);
        Assembler::new(assemble, 0)?; // reports invalid settings before any message is taken
        let folder = OutputFolder::open(out)?;
        let own_identity = identity::of_samples(assemble);
        if folder.is_finished(&own_identity, None)? {
            return Ok(folder.remove_state().map_err(anyhow::Error::from)?);
        }
        let queue = unless_stopped(&context.stop, RabbitQueue::connect_with_lock(broker, Role::Sink)).await?;
        let mut shards = Shards::open(folder, assemble.clone(), self.stages)?;
        let settings_file = shards.folder().state_file("sink.json");
        // Until something has been received, the settings may still change.
        if let Some(run) = shards.run() {
            if let Some(before) = saved_state::read_json(&settings_file)? {
                shards.folder().ensure_continues(&before, &own_identity, None)?;
            }
            shards.take_over(run.identity.clone())?;
        }
        saved_state::replace(&settings_file, &serde_json::to_vec(&own_identity)?)?;
        finish::write_initial_card(out)?;

        let monitor = RunMonitor::new(&context.telemetry, queue.metrics().collectors())?;
        let prefetch = u16::try_from(2 * BATCH_SIZE).unwrap_or(u16::MAX);
        let outcomes = queue.consume(QueueName::Outcomes, prefetch);
        let watched = queue.clone();
        context.telemetry.ready_while(move || watched.is_connected());
        let mut consumer = SinkConsumer { outcomes, stop: context.stop.clone() };
        let result = tokio::select! {
            result = drain(shards, &queue, &mut consumer, &monitor, &context.stop) => result,
            never = monitor.watch(out, None) => match never {},
            never = destination.keep_uploading() => match never {},
            never = publish_periodically(&queue, &monitor) => match never {},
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
        publish_status(&queue, &monitor).await;
        let run = shards.run();
        if let Err(error) = release_name(&queue, run).await {
            tracing::warn!(%error, "could not release the name of the run; it stays in use on the broker");
        }
        let mut identity = run.map_or_else(Map::new, |run| to_map(run.identity.clone()));
        identity.extend(own_identity);
        // Each worker counts only its own usage.
        finish::write_results(
            out,
            &self.out,
            &Value::Object(identity),
            &shards.state().versions,
            None,
            &shards.total(),
            &shards.run_status(),
        )?;
        shards.into_folder().remove_state().map_err(anyhow::Error::from)?;
        queue.close().await;
        Ok(())
    }
}

/// Publishes the status of the run for `case2code status`.
async fn publish_periodically(queue: &RabbitQueue, monitor: &RunMonitor) -> Infallible {
    loop {
        tokio::time::sleep(PUBLISH_INTERVAL).await;
        publish_status(queue, monitor).await;
    }
}

async fn publish_status(queue: &RabbitQueue, monitor: &RunMonitor) {
    let status = serde_json::json!(*monitor.status.borrow()).to_string();
    if let Err(error) = queue.tell(status.as_bytes()).await {
        tracing::debug!(%error, "could not publish the status of the run");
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
}

impl<C: Consumer> Consumer for SinkConsumer<C> {
    async fn next(&mut self) -> Option<Delivery> {
        self.stop.run_until_cancelled(self.outcomes.next()).await.flatten()
    }

    async fn retire(self) {
        self.outcomes.retire().await;
    }
}
