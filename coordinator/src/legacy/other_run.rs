//! Notices that another run was submitted under the `--run` name of a sink.
//!
//! The sink must then end with an error, because its output folder belongs to the earlier run.

use std::{path::Path, time::Duration};

use queue::{
    legacy::{claim, statement},
    rabbitmq::{BrokerSettings, RabbitQueue},
};
use records::message::{RunId, RunOpen};
use runtime::{
    error::Failure,
    output_folder::saved_identity,
    saved_state::{advice_to_start_anew, with_advice},
};

use crate::sink::monitor::RunMonitor;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Fails if the run in `folder` is finished, and a run with other settings has been submitted under its name.
///
/// No sink would ever take the outcomes of that new run. `out` is the value of `--out`.
pub async fn ensure_none_follows_finished(broker: &BrokerSettings, folder: &Path, out: &Path) -> Result<(), Failure> {
    let Some(finished) = saved_identity(folder)? else { return Ok(()) };
    let Some(submitted) = submitted_run(broker).await else { return Ok(()) };
    let Some(submitted_settings) = submitted.identity.as_object() else { return Ok(()) };

    let differences = statement::differences(submitted_settings, finished.settings(), "the finished run");
    if differences.is_empty() {
        return Ok(());
    }

    let differences: Vec<String> = differences.iter().map(ToString::to_string).collect();
    Err(Failure::Usage(format!(
        "{} holds a finished run, but another one was submitted under the name `{}`: {}. Give the new run another --out, or \
         delete it with `case2code purge`. {}",
        out.display(),
        broker.run_name()?,
        differences.join("; "),
        advice_to_start_anew(out)
    )))
}

/// Returns the run that holds the name on the broker. A broker that cannot be reached counts as having none.
async fn submitted_run(broker: &BrokerSettings) -> Option<RunOpen> {
    let without_waiting = BrokerSettings { startup_wait: 0, ..broker.clone() };
    let queue = RabbitQueue::connect_to_existing(&without_waiting, "sink").await.ok()?;

    let holder = claim::holder(&queue).await;
    queue.close().await;
    holder.ok().flatten()
}

/// Repeats [`ensure_none_follows_finished`] until it fails.
pub async fn wait_until_one_follows_finished(broker: &BrokerSettings, folder: &Path, out: &Path) -> Failure {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        if let Err(failure) = ensure_none_follows_finished(broker, folder, out).await {
            return failure;
        }
    }
}

/// Fails if another run has taken the name of the `unfinished` run in `out`, which then gets no more outcomes.
pub async fn ensure_none_replaces(unfinished: &RunId, queue: &RabbitQueue, out: &Path) -> Result<(), Failure> {
    let Ok(Some(holder)) = claim::holder(queue).await else { return Ok(()) };
    if holder.run_id == *unfinished {
        return Ok(());
    }

    let problem = format!(
        "--out {} holds an unfinished run, but another one was submitted under its name; choose another --out, and \
         then run `submit --again` if `case2code dead` lists messages",
        out.display()
    );
    Err(with_advice(&problem, out))
}

/// Repeats [`ensure_none_replaces`] for the run of `monitor` until it fails.
pub async fn wait_until_replaced(queue: &RabbitQueue, monitor: &RunMonitor, out: &Path) -> Failure {
    loop {
        let run_id = monitor.status.borrow().run_id.clone();
        if let Some(run_id) = run_id
            && let Err(failure) = ensure_none_replaces(&run_id, queue, out).await
        {
            return failure;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}
