//! What coordinators and standing workers tell each other.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    RecordType,
    message::{Address, Message, RetryHistory, RunId},
};

/// All that a worker must know to give the results that a run wants. It has no key and no address.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan<Writing = Value, Execution = Value> {
    /// The version of the program, which stands for its built-in templates and rules.
    pub version: String,
    /// The part for worker-llm.
    pub writing: Writing,
    /// The part for worker-exec.
    pub execution: Execution,
}

/// What a coordinator says again and again while it runs. It is also the permission to spend.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Announcement {
    /// What the names of its queues begin with. Each part has its own.
    pub name: String,
    /// The name of the whole run.
    pub run: String,
    /// Identifies the output that pays. A deleted output may have had the same name.
    pub account: String,
    /// `None` for `serve`, `eval` and `solve`, whose programs run with the workers' own limits.
    pub plan: Option<Plan>,
    /// Tells this plan and its numbering of the items from earlier ones. Each message has it in place of the run's id.
    pub plan_id: String,
    /// Whether the plan is fixed, and its work may begin. Until then, workers only make offers.
    pub is_fixed: bool,
    /// The worker that is asked to take the review test.
    pub examiner: Option<String>,
    /// Whether the coordinator has stopped.
    pub has_ended: bool,
    /// If set, an assignment begins no request once it has used this many tokens. One that is not listed must wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allowances: Option<BTreeMap<String, u64>>,
    /// The server groups that may still answer a request. `None` until all workers have had the time to report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub servers: Option<ServersByRole>,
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
    /// Its address, without secrets.
    pub url: String,
    /// The requests that it is answering.
    pub in_flight: usize,
    /// The most requests that it gets at once.
    pub limit: usize,
    /// The requests that it has answered in the last minute or two.
    pub answered: u64,
    /// The requests that it has refused with HTTP 429 in that time.
    pub rate_limited: u64,
    /// Whether requests wait for `--requests-per-minute` or `--tokens-per-minute`.
    pub is_throttled: bool,
    /// Its last error in that time.
    pub error: Option<String>,
    /// What it has said when it last limited the rate in that time.
    pub rate_limit: Option<String>,
}

impl Announcement {
    /// Whether both ask for the same work.
    pub fn is_same_job(&self, other: &Self) -> bool {
        let job = |run: &Self| Self { allowances: None, servers: None, ..run.clone() };
        job(self) == job(other)
    }
}

/// Whether a worker can follow a plan.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WorkerState {
    /// It does not know yet.
    #[default]
    Starting,
    /// It can. The value has what the plan may have left open, such as the model's name.
    Offers(Value),
    /// It cannot, for this reason.
    Refuses(String),
    /// Further requests to its servers would be useless, for this reason. The run ends if no other worker can serve it.
    Halted(String),
    /// It has stopped.
    Gone,
}

/// What a worker says about one announcement. A later report replaces the earlier ones, so none counts twice.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// Identifies the process.
    pub worker: String,
    /// Identifies its work on this announcement.
    pub assignment: String,
    /// See [`Announcement::account`].
    pub account: String,
    /// See [`Announcement::plan_id`].
    pub plan_id: String,
    /// Whether it can follow the plan.
    pub state: WorkerState,
    /// How many records it can use at once.
    pub capacity: usize,
    /// Whether it has unacknowledged messages of the run.
    pub is_busy: bool,
    /// The LLM servers that fail, each with the reason.
    pub failing_servers: Vec<String>,
    /// Its servers for each role that it serves.
    pub server_groups: Vec<ServerGroup>,
    /// All that the assignment has used so far. Null without a model.
    pub usage: Value,
}

impl Report {
    /// `record_type` says which program reports.
    pub fn message(&self, record_type: RecordType) -> Message {
        let run_id = RunId(self.plan_id.clone());
        let address = Address { run_id, seed: 0, shard: 0, index: 0, reply_to: None, workers: Vec::new() };
        let body = json!(self).to_string().into();
        Message { record_type, address, attempt: 0, history: RetryHistory::default(), body }
    }
}
