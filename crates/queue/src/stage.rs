//! Defines stages. A stage takes a record and returns a new record or a rejection. It knows neither queues nor files.

use std::collections::BTreeSet;

pub use records::StageDecision;
use records::{
    Function, Record,
    fleet::ServerLoad,
    message::{Address, Message},
    reason::StageName,
};
pub use runtime::attempt::StageError;

use crate::QueueName;

/// The input of a stage: a record, or an enum of several types of records.
pub trait Input: Clone + Send + Sync + 'static {
    /// Reads the record from a message.
    fn read(message: &Message) -> serde_json::Result<Self>;

    /// The function that the record is about.
    fn function(&self) -> &Function;
}

impl<T: Record> Input for T {
    fn read(message: &Message) -> serde_json::Result<Self> {
        message.decode()
    }

    fn function(&self) -> &Function {
        Record::function(self)
    }
}

/// The output of a stage: a record, or an enum of several types of records.
pub trait Output: Send + 'static {
    /// Creates the message for the next stage.
    fn message(&self, address: Address) -> Message;

    /// Whether the record goes back to the previous stage.
    fn goes_back(&self) -> bool {
        false
    }

    /// The label under which the metrics count the record. It is one of [`Stage::OUTCOMES`].
    fn outcome(&self) -> &'static str {
        "pass"
    }
}

impl<T: Record> Output for T {
    fn message(&self, address: Address) -> Message {
        Message::new(address, self)
    }
}

/// The LLM servers that could answer a record. The servers of one worker form a
/// [`records::fleet::ServerGroup`], which is named here by its id.
#[derive(Clone, Debug, Default)]
pub struct ServerChoice {
    /// The id of this worker's server group.
    pub own: String,
    /// Whether this worker's servers have lately timed out on all records of this kind.
    pub is_too_slow: bool,
    /// The ids of the server groups of all workers. `None` while they are not known yet.
    pub of_fleet: Option<BTreeSet<String>>,
}

impl ServerChoice {
    /// Whether another worker may have servers that are not among the `tried` ones.
    pub fn has_others(&self, tried: &BTreeSet<String>) -> bool {
        match &self.of_fleet {
            Some(group_ids) => group_ids.iter().any(|id| *id != self.own && !tried.contains(id)),
            // While the groups of the fleet are not known, there may be others.
            None => true,
        }
    }
}

/// A stage of the pipeline. [`crate::consume`] runs it on messages, [`crate::filter`] on lines.
pub trait Stage: Send + Sync + 'static {
    /// The record that the stage takes.
    type Input: Input;
    /// The record that the stage returns.
    type Output: Output;
    /// The name of the stage in rejections, metrics and logs.
    const NAME: StageName;
    /// The values of [`Output::outcome`].
    const OUTCOMES: &[&str] = &["pass"];

    /// Processes one record. The same record, settings and `seed` always give the same decision. Many calls run at the
    /// same time.
    ///
    /// A bad program or a bad answer of a model leads to a [`StageDecision`]. Only a failing service is an [`Err`].
    fn process(
        &self,
        input: Self::Input,
        seed: u64,
    ) -> impl Future<Output = Result<StageDecision<Self::Output>, StageError>> + Send;

    /// Waits for what the record needs before its attempt begins. This time does not count towards the attempt's
    /// deadline.
    fn prepare(&self, _input: &Self::Input) -> impl Future<Output = Result<(), StageError>> + Send {
        async { Ok(()) }
    }

    /// The servers that could answer a record. `None` if the record can be sent only to the servers of this process.
    fn servers_for(&self, _input: &Self::Input) -> Option<ServerChoice> {
        None
    }

    /// The queue for a record that this worker must leave to others. `None` if this worker processes the record itself.
    fn belongs_in(&self, _input: &Self::Input) -> Option<QueueName> {
        None
    }

    /// The most records that the stage works on at once, if that changes while it runs.
    fn concurrency(&self) -> usize {
        usize::MAX
    }

    /// How many records the stage can use at this moment. A worker takes about that many from its queues, and leaves
    /// the rest to other workers. The default is [`Self::concurrency`].
    fn capacity(&self) -> usize {
        self.concurrency()
    }

    /// If no record can be processed because a service is down, returns a text that names the service.
    /// `case2code status` shows that text.
    fn outage(&self) -> Option<String> {
        None
    }

    /// The LLM servers that fail, each with the reason. Others may still work.
    fn failing_servers(&self) -> Vec<String> {
        Vec::new()
    }

    /// The load of each LLM server.
    fn server_loads(&self) -> Vec<ServerLoad> {
        Vec::new()
    }

    /// The names of the roles for which the worker has a model.
    fn roles(&self) -> Vec<String> {
        Vec::new()
    }

    /// Whether the worker should leave all records to other workers for now. The stage gets no records meanwhile, so it
    /// must find out by itself when it works again.
    fn is_down(&self) -> bool {
        false
    }
}
