//! What a program must provide in order to be a standing worker. worker-llm provides its LLM servers, and worker-exec
//! its sandboxes.

use std::sync::Arc;

use prometheus::Registry;
use records::{
    RecordType,
    fleet::{Announcement, Report, ServerLoad, ServersByRole},
};
use runtime::{error::Failure, permit::Permit};
use serde_json::Value;
use tokio::sync::watch;

use crate::{consume::Route, stage::Stage};

/// The servers or sandboxes of a standing worker.
pub trait Resources: Send + Sync + 'static {
    /// The stage that works with these resources.
    type Stage: Stage;
    /// The metrics that this stage has for each run.
    type Metrics: Send + Sync;
    /// Records what an assignment has spent. An assignment can spend before it has a stage, such as on the review test.
    type Account: Default + Send + Sync;

    /// The name of the program.
    const PROGRAM: &str;
    /// The record type of the worker's reports to the coordinator.
    const REPORT: RecordType;
    /// Whether the worker serves announcements without a plan. These come from `eval`, `solve` and `serve`.
    const ANSWERS_REQUESTS: bool;

    /// Creates and registers the metrics of one run.
    fn run_metrics(&self, registry: &Registry) -> prometheus::Result<Self::Metrics>;

    /// Whether the resources could serve a run now, as far as is known.
    fn is_ready(&self) -> bool {
        true
    }

    /// Makes a stage that follows the plan of a run. The error says why that is not possible.
    fn follow(
        &self,
        order: &WorkOrder<'_>,
        metrics: &Self::Metrics,
        account: &Self::Account,
    ) -> impl Future<Output = Result<Follower<Self::Stage>, Failure>> + Send;

    /// Whether a server is answering a request that the run pays for.
    fn has_paid_requests(_account: &Self::Account) -> bool {
        false
    }

    /// Whether the assignment has paid for any answer.
    fn has_paid(_account: &Self::Account) -> bool {
        false
    }

    /// The servers on which the worker is taking the review test. Empty if it is not taking the test.
    fn servers_of_review_test(_account: &Self::Account) -> Vec<ServerLoad> {
        Vec::new()
    }

    /// Completes a report with the fields that only this kind of worker knows.
    fn complete(_account: &Self::Account, _stage: Option<&Self::Stage>, _report: &mut Report) {}
}

/// What a run asks of one worker.
pub struct WorkOrder<'a> {
    /// The run and its plan.
    pub run: &'a Announcement,
    /// Whether the coordinator has chosen this worker as the *examiner*, which takes the review test.
    pub is_examiner: bool,
    /// Says when the worker may begin a paid request.
    pub permit: &'a Permit,
    /// The latest value of [`Announcement::servers`].
    pub servers: watch::Receiver<Option<ServersByRole>>,
}

/// A stage that follows a plan, with all that is needed to run it.
pub struct Follower<S> {
    /// The stage.
    pub stage: Arc<S>,
    /// The queues of the stage.
    pub route: Route,
    /// The most records that the stage works on at once.
    pub concurrency: usize,
    /// What the worker offers to the coordinator. See [`records::fleet::WorkerState::Offers`].
    pub offer: Value,
}
