//! Tells `submit` that the output of its run is lost. `submit` cannot see the output itself.
//!
//! Each sink publishes the id of its run in its status on the broker. If a later sink has no run in its output, it
//! publishes that id as `lost_run`. `submit` looks for its own id there when it starts.

use std::{fs, os::unix::process::CommandExt as _, path::Path, process::Command};

use queue::{
    legacy::claim,
    rabbitmq::{BrokerSettings, RabbitQueue},
};
use records::message::RunId;
use runtime::{error::Failure, print_note};
use tokio::sync::watch;

use crate::progress::run_status::{RunStatus, last_status};

/// What `submit` does with the submission in its `--state` folder.
#[derive(Debug, PartialEq, Eq)]
pub enum SubmitDecision {
    /// No sink reports the output as lost.
    Continue,
    /// The output is lost, but the run is still on the broker. Its items are published again under the same id.
    PublishAgain,
    /// The output is lost, and the broker does not know the run any more.
    StartAnew,
}

/// Publishes the id of the run that holds the name on the broker as the sink's run.
///
/// A sink does this before it takes its first message. So the next sink knows the run, however soon this one is killed.
pub async fn announce_run(queue: &RabbitQueue, status: &watch::Sender<RunStatus>) {
    let holder = claim::holder(queue).await.ok().flatten();
    let run_id = holder.map(|run| run.run_id);

    // The id goes into the shared `status`, because the sink publishes that regularly. A later status without the id
    // would replace this announcement.
    status.send_modify(|status| status.run_id = run_id);

    let text = serde_json::json!(*status.borrow()).to_string();
    if let Err(error) = queue.tell(text.as_bytes()).await {
        tracing::debug!(%error, "could not announce the run");
    }
}

/// Returns the run that an earlier sink had. For a sink whose output has no run, that run is lost.
pub async fn lost_run(queue: &RabbitQueue) -> Option<RunId> {
    let status = last_status(queue).await?;
    status.run_id.or(status.lost_run)
}

/// Decides how `submit` goes on with the run `run_id`. If the broker cannot be reached, the submission continues.
pub async fn decide(broker: &BrokerSettings, run_id: &RunId) -> Result<SubmitDecision, Failure> {
    let without_waiting = BrokerSettings { startup_wait: 0, ..broker.clone() };
    let Ok(queue) = RabbitQueue::connect_to_existing(&without_waiting, "submit").await else {
        return Ok(SubmitDecision::Continue);
    };

    // The report counts only while a sink is running, which its lock shows.
    let status = last_status(&queue).await.unwrap_or_default();
    let is_output_lost = status.lost_run.as_ref() == Some(run_id) && queue.is_locked("sink").await?;

    let decision = if !is_output_lost {
        SubmitDecision::Continue
    } else if claim::is_held_by(&queue, run_id).await? {
        SubmitDecision::PublishAgain
    } else {
        SubmitDecision::StartAnew
    };
    queue.close().await;
    Ok(decision)
}

/// Deletes the cursor, and replaces this process by the same command. Returns only if that fails.
///
/// A new process is needed, because this one has already taken settings from the cursor.
pub fn start_anew(cursor: &Path) -> Failure {
    print_note!("the sink's output has nothing of the earlier run, so the submission starts from scratch");
    if let Err(error) = fs::remove_file(cursor) {
        return error.into();
    }

    match std::env::current_exe() {
        Ok(program) => Command::new(program).args(std::env::args_os().skip(1)).exec().into(),
        Err(error) => error.into(),
    }
}
