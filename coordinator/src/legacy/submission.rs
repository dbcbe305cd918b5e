//! `submit` cannot see the output. So a sink tells it over the broker if the output of its run is lost.

use std::{fs, os::unix::process::CommandExt as _, path::Path, process::Command};

use queue::{
    legacy::claim,
    rabbitmq::{BrokerSettings, RabbitQueue},
};
use records::message::RunId;
use runtime::{error::Failure, print_note};
use tokio::sync::watch;

use crate::progress::run_status::{RunStatus, last_status};

/// What `submit` does with its `--state`.
#[derive(Debug, PartialEq, Eq)]
pub enum SubmitDecision {
    Continue,
    /// The run is still on the broker, so its items are published again under its id.
    PublishAgain,
    StartAnew,
}

/// `is_output_lost` says that a sink waits whose output has nothing of the run, although an earlier sink had it.
fn for_submission(is_output_lost: bool, is_on_broker: bool) -> SubmitDecision {
    match (is_output_lost, is_on_broker) {
        (false, _) => SubmitDecision::Continue,
        (true, true) => SubmitDecision::PublishAgain,
        (true, false) => SubmitDecision::StartAnew,
    }
}

/// A sink does this before it takes its first message. So the next one knows the run, however soon this one is killed.
pub async fn announce_run(queue: &RabbitQueue, status: &watch::Sender<RunStatus>) {
    let run_id = claim::holder(queue).await.ok().flatten().map(|run| run.run_id);
    // The sink also publishes this status regularly, which must not take the announcement back.
    status.send_modify(|status| status.run_id = run_id);
    let text = serde_json::json!(*status.borrow()).to_string();
    if let Err(error) = queue.tell(text.as_bytes()).await {
        tracing::debug!(%error, "could not announce the run");
    }
}

/// For a sink whose output has no run: the run that an earlier sink had.
pub async fn lost_run(queue: &RabbitQueue) -> Option<RunId> {
    let status = last_status(queue).await?;
    status.run_id.or(status.lost_run)
}

/// Decides about the state of a submission. A broker that cannot be reached has no waiting sink.
pub async fn decide(broker: &BrokerSettings, run_id: &RunId) -> Result<SubmitDecision, Failure> {
    let at_once = BrokerSettings { startup_wait: 0, ..broker.clone() };
    let Ok(queue) = RabbitQueue::connect_to_existing(&at_once, "submit").await else {
        return Ok(SubmitDecision::Continue);
    };
    let status = last_status(&queue).await.unwrap_or_default();
    let is_lost = status.lost_run.as_ref() == Some(run_id) && queue.is_locked("sink").await?;
    let decision = for_submission(is_lost, is_lost && claim::is_held_by(&queue, run_id).await?);
    queue.close().await;
    Ok(decision)
}

/// Deletes the cursor, and replaces this process by the same command. This one has taken settings from the cursor.
pub fn start_anew(cursor: &Path) -> Failure {
    print_note!("the sink's output has nothing of the earlier run, so the submission starts anew");
    match fs::remove_file(cursor).and_then(|()| std::env::current_exe()) {
        Ok(program) => Command::new(program).args(std::env::args_os().skip(1)).exec().into(),
        Err(error) => error.into(),
    }
}

/// Those of these parts whose `submit` has begun and ended, so that it will send nothing more to the shared index.
pub async fn absent_parts(broker: &BrokerSettings, parts: &[u32]) -> Vec<u32> {
    let mut absent = Vec::new();
    for part in parts {
        let other = BrokerSettings { startup_wait: 0, part: Some(*part), ..broker.clone() };
        let Ok(queue) = RabbitQueue::connect_to_existing(&other, "submit").await else { continue };
        // A sink gets its run only after the comparison.
        let has_compared = last_status(&queue).await.is_some_and(|status| status.run_id.is_some());
        let has_begun = claim::holder(&queue).await.is_ok_and(|run| run.is_some());
        if has_compared || has_begun && queue.is_locked("submit").await.is_ok_and(|is_locked| !is_locked) {
            absent.push(*part);
        }
        queue.close().await;
    }
    absent
}
