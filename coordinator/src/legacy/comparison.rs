//! Compares the settings of a sink with those of the other processes of its run.

use std::{convert::Infallible, path::Path, time::Duration};

use queue::{
    legacy::{
        claim,
        settings_watch::SettingsWatch,
        statement::{self, Statement, WorkerSettings},
    },
    rabbitmq::{BrokerSettings, RabbitQueue},
};
use records::message::{RunId, RunOpen};
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::saved_identity,
    saved_state::{advice_to_start_anew, with_advice},
};
use serde_json::json;

use crate::{part::Part, sink::monitor::RunMonitor};

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// What a finished part would say, if its sink still ran.
pub fn statement_of_finished(identity: &Identity) -> Statement {
    let Part { number, count } = Part::in_identity(identity);
    let run = RunOpen {
        run_id: RunId(String::new()),
        seed: identity.seed,
        shard_size: identity.shard_size,
        identity: json!(identity),
    };
    let (program, settings) = ("sink".to_owned(), identity.settings().clone());
    Statement { program, parts: count as u32, part: number as u32, settings, run: Some(run), ..Statement::default() }
}

/// Reads the settings of workers, which the sink keeps as JSON.
pub fn worker_settings(workers: &[String]) -> Vec<WorkerSettings> {
    workers.iter().filter_map(|worker| serde_json::from_str(worker).ok()).collect()
}

/// Tells the other processes what the sink has learned about its run.
pub async fn keep_telling(watch: &SettingsWatch, monitor: &RunMonitor) -> Infallible {
    let mut known = monitor.run.subscribe();
    loop {
        let run = known.borrow_and_update().clone();
        if let Some((run, workers)) = run {
            let workers = worker_settings(&workers);
            // The folder is bound to these settings now, so ending would not help.
            watch.update(|own| (own.run, own.workers, own.refuses) = (Some(run), workers, false));
            watch.publish().await;
        }
        let _ = known.changed().await; // `monitor` has the sender
    }
}

/// Waits until it shows that a sink without a run has wrong settings.
pub async fn refusal(watch: &SettingsWatch) -> Failure {
    let mut own = watch.subscribe();
    let problem =
        own.wait_for(|own| own.refuses && !own.differences.is_empty()).await.ok().and_then(|own| own.problem());
    watch.publish().await;
    Failure::Usage(problem.unwrap_or_default())
}

/// Fails if another run has been submitted under the name of the one that is finished in `folder`. Nothing would ever take
/// its outcomes. A broker that cannot be reached has no such run.
pub async fn ensure_no_new_run(broker: &BrokerSettings, folder: &Path, out: &Path) -> Result<(), Failure> {
    let Some(finished) = saved_identity(folder)? else { return Ok(()) };
    let at_once = BrokerSettings { startup_wait: 0, ..broker.clone() };
    let Ok(queue) = RabbitQueue::connect_to_existing(&at_once, "sink").await else { return Ok(()) };
    let holder = claim::holder(&queue).await;
    queue.close().await;
    let Some(new) = holder.ok().flatten().and_then(|run| run.identity.as_object().cloned()) else { return Ok(()) };
    let differences: Vec<String> =
        statement::differences(&new, finished.settings(), "the finished run").iter().map(ToString::to_string).collect();
    if differences.is_empty() {
        return Ok(());
    }
    Err(Failure::Usage(format!(
        "{} holds a finished run, but another one was submitted under the name `{}`: {}. Give the new run another --out, or \
         delete it with `case2code purge`. {}",
        out.display(),
        broker.run_name()?,
        differences.join("; "),
        advice_to_start_anew(out)
    )))
}

/// The same, again and again.
pub async fn wait_for_new_run(broker: &BrokerSettings, folder: &Path, out: &Path) -> Failure {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        if let Err(failure) = ensure_no_new_run(broker, folder, out).await {
            return failure;
        }
    }
}

/// Waits until another run takes the `--run` name. The unfinished run in `out` then gets no further outcome.
pub async fn wait_for_other_run(queue: &RabbitQueue, monitor: &RunMonitor, out: &Path) -> Failure {
    loop {
        let own = monitor.status.borrow().run_id.clone();
        if let Some(refusal) = other_run(queue, own.as_ref(), out).await {
            return refusal;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// The same, once.
pub async fn other_run(queue: &RabbitQueue, own: Option<&RunId>, out: &Path) -> Option<Failure> {
    let own = own?;
    let holder = claim::holder(queue).await.ok()??;
    let problem = format!(
        "--out {} holds an unfinished run, but another one was submitted under its name; choose another --out, and \
         then run `submit --again` if `case2code dead` lists messages",
        out.display()
    );
    (holder.run_id != *own).then(|| with_advice(&problem, out))
}
