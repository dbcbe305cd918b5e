//! Publishes and reads the status of each process of a fleet, for `case2code status`.
//!
//! The broker does not tell its clients which process holds messages, or why. So each process publishes its status to
//! the queue `.processes`, where it expires soon.

use std::collections::BTreeMap;

use lapin::BasicProperties;
use records::fleet::ServerLoad;
use runtime::timers;
use serde::{Deserialize, Serialize};

use super::{RabbitQueue, publisher::IfUnroutable};
use crate::{QueueError, QueueName};

/// The most statuses that are read from the queue. The queue has up to three from each process.
pub(crate) const MAX_MESSAGES: usize = 3_000;

/// What a process says about itself.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ProcessStatus {
    /// The program, such as `worker-llm`.
    pub program: String,
    /// The name of the machine or container.
    pub host: String,
    /// The id of the process on that host.
    pub pid: u32,
    /// How many messages it has received and not yet acknowledged, by queue.
    pub unacknowledged: BTreeMap<String, u64>,
    /// The service that it waits for, and the reason. `None` while it can work.
    pub problem: Option<String>,
    /// The errors that it keeps logging.
    #[serde(default)]
    pub errors: Vec<String>,
    /// The LLM servers that fail, each with the reason.
    #[serde(default)]
    pub failing_servers: Vec<String>,
    /// The resources with which a standing worker serves the run.
    #[serde(flatten)]
    pub resources: WorkerResources,
    /// Set in the last status of a process.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_ended: bool,
}

/// The resources that a standing worker uses for one run. All fields are empty while it does not serve that run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkerResources {
    /// How many records it can use at once.
    pub capacity: usize,
    /// The roles for which it has a model.
    pub roles: Vec<String>,
    /// Its LLM servers.
    pub servers: Vec<ServerLoad>,
    /// Whether the worker is taking the review test. If so, `servers` lists the test's servers, and `roles` is empty.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_examiner: bool,
}

/// Returns the name of this machine or container.
pub fn host() -> String {
    // The name of the pod is preferred, because the host name does not tell the pods of worker-exec apart. These pods
    // are all given the same host name, because the programs in their sandboxes can read that name.
    let host = std::env::var("POD_NAME").or_else(|_| std::fs::read_to_string("/proc/sys/kernel/hostname"));
    host.unwrap_or_default().trim().to_owned()
}

impl RabbitQueue {
    /// Publishes the status of this process every few seconds. `problem` says why the process cannot work, if it
    /// cannot.
    pub async fn keep_reporting(&self, program: &str, problem: impl Fn() -> Option<String>) -> ! {
        self.keep_reporting_servers(program, problem, Vec::new, WorkerResources::default).await
    }

    /// Like [`Self::keep_reporting`], and the status also has the worker's failing LLM servers and its resources.
    pub(crate) async fn keep_reporting_servers(
        &self,
        program: &str,
        problem: impl Fn() -> Option<String>,
        failing_servers: impl Fn() -> Vec<String>,
        resources: impl Fn() -> WorkerResources,
    ) -> ! {
        loop {
            let status = ProcessStatus {
                problem: problem(),
                failing_servers: failing_servers(),
                resources: resources(),
                ..self.basic_status(program)
            };

            if let Err(error) = self.publish_status(&status).await {
                tracing::debug!(%error, "could not publish the status of this process");
            }
            tokio::time::sleep(timers::REPORT_INTERVAL.get()).await;
        }
    }

    /// Publishes a last status, so that [`Self::processes`] stops listing this process at once.
    pub(crate) async fn report_end(&self, program: &str) -> Result<(), QueueError> {
        self.publish_status(&ProcessStatus { has_ended: true, ..self.basic_status(program) }).await
    }

    /// Returns the part of the status that every kind of process has.
    fn basic_status(&self, program: &str) -> ProcessStatus {
        ProcessStatus {
            program: program.to_owned(),
            host: host(),
            pid: std::process::id(),
            unacknowledged: self.held(),
            problem: None,
            failing_servers: Vec::new(),
            errors: runtime::repeated_errors::current(),
            resources: WorkerResources::default(),
            has_ended: false,
        }
    }

    async fn publish_status(&self, status: &ProcessStatus) -> Result<(), QueueError> {
        // A status is plain data with string keys, so writing it as JSON cannot fail.
        let body = serde_json::to_vec(status).unwrap_or_default();
        let to = self.topology().queue(QueueName::Processes);
        self.publisher().publish(to, IfUnroutable::Drop, &body, BasicProperties::default()).await
    }

    /// Returns the latest status of each process that has published one in the last seconds.
    pub async fn processes(&self) -> Result<Vec<ProcessStatus>, QueueError> {
        let mut latest = BTreeMap::new();
        for message in self.read(QueueName::Processes, MAX_MESSAGES).await? {
            // A process of another version may publish something else. That is ignored.
            if let Ok(status) = serde_json::from_slice::<ProcessStatus>(&message.data) {
                let process = (status.program.clone(), status.host.clone(), status.pid);
                latest.insert(process, status);
            }
        }

        Ok(latest.into_values().filter(|status| !status.has_ended).collect())
    }
}
