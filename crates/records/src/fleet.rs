//! What coordinators and standing workers tell each other.
//!
//! The coordinator of a run repeats an [`Announcement`] with the run's [`Plan`], and each worker answers with a
//! [`Report`]. One worker's work on one announcement is an *assignment*.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    RecordType,
    message::{Address, Message, RetryHistory, RunId},
};

/// Everything that a worker must know to give the results that a run wants. A plan holds no API key and no server
/// address, because each worker brings its own.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan<Writing = Value, Execution = Value> {
    /// The version of the program, which stands for its built-in templates and logic.
    pub version: String,
    /// The part for worker-llm.
    pub writing: Writing,
    /// The part for worker-exec.
    pub execution: Execution,
}

/// The message that a coordinator repeats while its run is active. It also permits workers to send paid requests to a
/// model.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Announcement {
    /// The prefix of the names of the run's queues. If a run is split into parts, each part has its own.
    pub name: String,
    /// The name of the whole run.
    pub run: String,
    /// Identifies the output whose budget pays for the requests. The name is not enough for that, because a deleted
    /// output may have had the same one.
    pub account: String,
    /// The run's plan. `None` for `serve`, `eval` and `solve`, whose programs run with the workers' own limits.
    pub plan: Option<Plan>,
    /// Distinguishes this plan, and its numbering of the items, from earlier plans. Each message carries this id in
    /// place of the run's id.
    pub plan_id: String,
    /// Whether the plan is fixed, and its work may begin. Until then, workers only make offers.
    pub is_fixed: bool,
    /// The worker that is asked to let its model take the test of `--review auto`.
    pub examiner: Option<String>,
    /// Whether the coordinator has stopped.
    pub has_ended: bool,
    /// The number of tokens that each assignment may use, by its id. An assignment begins no request beyond that, and
    /// must wait if it is not listed. `None` sets no limits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allowances: Option<BTreeMap<String, u64>>,
    /// The server groups that may still answer a request. `None` until all workers have had the time to report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub servers: Option<ServersByRole>,
}

impl Announcement {
    /// Whether both announcements ask for the same work. They may differ in the fields that change while a run goes on.
    pub fn is_same_job(&self, other: &Self) -> bool {
        let fixed_part = |announcement: &Self| Self { allowances: None, servers: None, ..announcement.clone() };
        fixed_part(self) == fixed_part(other)
    }
}

/// A function has failed once this many server groups could not answer it.
pub const MAX_TRIED_GROUPS: usize = 32;

/// For each role, the ids of its [`ServerGroup`]s. A role lists at most [`MAX_TRIED_GROUPS`].
pub type ServersByRole = BTreeMap<String, BTreeSet<String>>;

/// The servers that one worker has for one role. The worker tries them all before it gives a request up.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerGroup {
    /// The name of the role.
    pub role: String,
    /// Workers with the same servers have the same id. It is a hash, so messages hold no address.
    pub id: String,
    /// Whether at least one of the servers works for the run.
    pub is_working: bool,
}

/// How one worker uses one LLM server.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerLoad {
    /// The server's address, without secrets.
    pub url: String,
    /// The number of requests that the server is answering.
    pub in_flight: usize,
    /// The most requests that the worker sends to the server at once.
    pub limit: usize,
    /// The number of requests that the server has answered in the last minute or two.
    pub answered: u64,
    /// The number of requests that the server has refused with HTTP 429 in the last minute or two.
    pub rate_limited: u64,
    /// Whether requests wait for `--requests-per-minute` or `--tokens-per-minute`.
    pub is_throttled: bool,
    /// The server's last error, if it had one in the last minute or two.
    pub error: Option<String>,
    /// What the server has said when it last limited the rate, if it did so in the last minute or two.
    pub rate_limit: Option<String>,
}

/// Whether a worker can follow a plan.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WorkerState {
    /// The worker does not know yet.
    #[default]
    Starting,
    /// The worker can follow the plan. The value is the worker's offer for the settings that the plan may have left
    /// open, such as the model's name.
    Offers(Value),
    /// The worker cannot follow the plan, for this reason.
    Refuses(String),
    /// Further requests to the worker's servers would be useless, for this reason. The run ends if no other worker can
    /// serve it.
    Halted(String),
    /// The worker has ended its work on this announcement.
    Gone,
}

/// What a worker says about one announcement. A later report replaces the earlier ones, so none counts twice.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// Identifies the process.
    pub worker: String,
    /// Identifies the worker's work on this announcement.
    pub assignment: String,
    /// See [`Announcement::account`].
    pub account: String,
    /// See [`Announcement::plan_id`].
    pub plan_id: String,
    /// Whether the worker can follow the plan.
    pub state: WorkerState,
    /// Whether the worker refuses the plan only because it cannot reach a service. Its LLM server may be loading.
    pub awaits_service: bool,
    /// How many records the worker can use at once.
    pub capacity: usize,
    /// Whether the worker has unacknowledged messages of the run.
    pub is_busy: bool,
    /// The LLM servers that fail, each with the reason.
    pub failing_servers: Vec<String>,
    /// The worker's servers for each role that it serves.
    pub server_groups: Vec<ServerGroup>,
    /// The calls and tokens that the assignment has used so far. Null without a model.
    pub usage: Value,
}

impl Report {
    /// Wraps the report in a message. `record_type` says which program reports.
    pub fn message(&self, record_type: RecordType) -> Message {
        let run_id = RunId(self.plan_id.clone());
        let address = Address { run_id, seed: 0, shard: 0, index: 0, reply_to: None };
        let body = json!(self).to_string().into();
        Message { record_type, address, attempt: 0, history: RetryHistory::default(), body }
    }
}
