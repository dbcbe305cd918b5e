//! Shows how far a run is while its sink works: in the progress line, the metrics and `case2code status`.

use std::{convert::Infallible, path::Path, time::Duration};

use llm::budget::Budget;
use queue::rabbitmq::RabbitQueue;
use records::message::RunOpen;
use runtime::{
    error::Failure,
    progress::Progress,
    telemetry::{Collectors, Telemetry, register},
};
use tokio::sync::watch;

use super::shards::Shards;
use crate::progress::{
    metrics::CoordinatorMetrics,
    run_status::{RunStatus, UsageStatus},
    usage,
};

pub const PUBLISH_INTERVAL: Duration = Duration::from_secs(2);
const REDRAW_INTERVAL: Duration = Duration::from_secs(1);

/// The current status and the metrics of a run. The sink updates them. All clones share their values.
#[derive(Clone)]
pub struct RunMonitor {
    pub status: watch::Sender<RunStatus>,
    pub metrics: CoordinatorMetrics,
    /// The open run, and the settings of its workers as JSON.
    pub run: watch::Sender<Option<(RunOpen, Vec<String>)>>,
}

impl RunMonitor {
    /// Registers the metrics of the sink and `others`.
    pub fn new(telemetry: &Telemetry, others: Collectors) -> Result<Self, Failure> {
        let metrics = CoordinatorMetrics::unregistered().map_err(anyhow::Error::from)?;
        for collectors in [metrics.sink_collectors(), others] {
            register(&telemetry.registry, collectors).map_err(anyhow::Error::from)?;
        }
        Ok(Self { status: watch::Sender::default(), metrics, run: watch::Sender::default() })
    }

    pub fn update(&self, shards: &Shards) {
        self.status.send_modify(|status| *status = shards.run_status().after(status));
        self.metrics.update(&self.status.borrow(), || shards.total().to_counts());
        let workers = &shards.state().workers;
        if let Some(run) =
            shards.run().filter(|_| self.run.borrow().as_ref().is_none_or(|(_, known)| known.len() != workers.len()))
        {
            self.run.send_replace(Some((run.clone(), workers.clone())));
        }
    }

    pub fn show_usage(&self, budget: &Budget) {
        let total = budget.total();
        let usage =
            UsageStatus { tokens: total.tokens(), cost: budget.cost(), share_of_limit: budget.share_of(&total) };
        self.metrics.show_usage(usage);
        self.status.send_modify(|status| status.usage = Some(usage));
    }

    /// Publishes the status for `case2code status`.
    pub async fn publish(&self, queue: &RabbitQueue) {
        let status = serde_json::json!(*self.status.borrow()).to_string();
        if let Err(error) = queue.tell(status.as_bytes()).await {
            tracing::debug!(%error, "could not publish the status of the run");
        }
    }

    pub async fn keep_publishing(&self, queue: &RabbitQueue) -> Infallible {
        loop {
            tokio::time::sleep(PUBLISH_INTERVAL).await;
            self.publish(queue).await;
        }
    }

    /// Shows the progress of the run in the folder `out`, and measures the free space there. If the run uses a model,
    /// also saves what it has cost, so that limits apply to all processes of a run together.
    pub async fn watch(&self, out: &Path, budget: Option<&Budget>, waits_for_model: impl Fn() -> bool) -> Infallible {
        let mut progress = Progress::start("outcomes");
        loop {
            tokio::time::sleep(REDRAW_INTERVAL).await;
            self.metrics.measure_disk(out);
            let RunStatus { items, outcomes, written, .. } = *self.status.borrow();
            // A narrow terminal cuts off the end of the line.
            let mut notes = Vec::new();
            if let Some(budget) = budget {
                progress.waits_for(waits_for_model().then_some("the model"));
                usage::save(out, budget);
                self.show_usage(budget);
                notes.extend(budget.cost().map(|cost| format!("cost {cost:.2}")));
                let usage = budget.total();
                notes.push(format!("{} tokens in, {} out", usage.prompt_tokens, usage.completion_tokens));
            }
            notes.push(format!("{written} shards written"));
            let note = notes.join(", ");
            progress.estimate(self.metrics.expected_items.get() as u64);
            progress.update(outcomes, items, note);
        }
    }
}
