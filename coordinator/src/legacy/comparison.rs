//! Compares the settings of a sink with those of the other processes of its run.
//!
//! Each process publishes a [`Statement`] with its settings on the broker. A [`SettingsWatch`] compares the statements.

use queue::legacy::{
    settings_watch::SettingsWatch,
    statement::{Statement, WorkerSettings},
};
use records::message::{RunId, RunOpen};
use runtime::{error::Failure, manifest::Identity};
use serde_json::json;

use crate::{
    part::Part,
    sink::monitor::{RunMonitor, RunWithWorkers},
};

/// Returns the statement that the sink of a finished part would publish if it still ran.
pub fn statement_of_finished(identity: &Identity) -> Statement {
    let part = Part::in_identity(identity);
    let run = RunOpen {
        run_id: RunId(String::new()),
        seed: identity.seed,
        shard_size: identity.shard_size,
        identity: json!(identity),
    };

    Statement {
        program: "sink".to_owned(),
        parts: part.count as u32,
        part: part.number as u32,
        settings: identity.settings().clone(),
        run: Some(run),
        ..Statement::default()
    }
}

/// Parses the settings of workers, which the sink keeps as JSON.
pub fn worker_settings(workers: &[String]) -> Vec<WorkerSettings> {
    workers.iter().filter_map(|worker| serde_json::from_str(worker).ok()).collect()
}

/// Publishes the sink's statement again when its run opens, and whenever the run has a new worker.
pub async fn keep_statement_current(watch: &SettingsWatch, monitor: &RunMonitor) -> ! {
    let mut updates = monitor.run.subscribe();
    loop {
        let latest = updates.borrow_and_update().clone();
        if let Some(RunWithWorkers { run, workers }) = latest {
            let workers = worker_settings(&workers);
            watch.update(|statement| {
                statement.run = Some(run);
                statement.workers = workers;
                // `refuses` makes a process end if its settings differ from the others'. With a run, the output folder
                // is bound to the sink's settings, so starting the sink again with others would not help.
                statement.refuses = false;
            });
            watch.publish().await;
        }

        // This cannot fail, because `monitor` holds the sender.
        let _ = updates.changed().await;
    }
}

/// Waits until a sink that has no run yet turns out to have wrong settings. Returns the error with which it must end.
pub async fn wait_for_refusal(watch: &SettingsWatch) -> Failure {
    let mut statements = watch.subscribe();
    let must_end = |statement: &Statement| statement.refuses && !statement.differences.is_empty();
    let problem = statements.wait_for(must_end).await.ok().and_then(|statement| statement.problem());

    watch.publish().await;
    Failure::Usage(problem.unwrap_or_default())
}
