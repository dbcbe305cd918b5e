//! Reads the statements in which the processes of the old fleet describe their settings, and remembers them from read
//! to read.
//!
//! While one process reads the settings queue, the broker hides those messages from all other processes. So a single
//! read may miss statements.

use std::collections::BTreeMap;

use lapin::message::BasicGetMessage;

use super::statement::Statement;
use crate::{
    QueueError,
    rabbitmq::{RabbitQueue, processes::MAX_MESSAGES},
};

/// A statement is forgotten when this many reads in a row have missed it. One miss is not enough, because another
/// process might just have been reading the statement.
const MAX_MISSES: u32 = 2;

/// Returns the latest statement of each process that has made one in the last seconds.
pub async fn statements(queue: &RabbitQueue) -> Result<Vec<Statement>, QueueError> {
    Ok(read_statements(queue).await?.statements)
}

/// The result of reading the settings queue once.
pub(super) struct ReadStatements {
    /// The latest statement of each process.
    pub statements: Vec<Statement>,
    /// Whether another process has taken statements from the queue in the middle of the read.
    pub has_gaps: bool,
}

pub(super) async fn read_statements(queue: &RabbitQueue) -> Result<ReadStatements, QueueError> {
    let messages = queue.read_queue(queue.topology().settings_queue(), MAX_MESSAGES).await?;

    let mut latest = BTreeMap::new();
    for message in &messages {
        let Ok(statement) = serde_json::from_slice::<Statement>(&message.data) else { continue };
        if is_trustworthy(&statement, message) {
            let process = (statement.program.clone(), statement.host.clone(), statement.pid);
            latest.insert(process, statement);
        }
    }

    Ok(ReadStatements { statements: latest.into_values().collect(), has_gaps: has_gaps(&messages) })
}

/// Whether messages were skipped. Each message says how many are left in the queue behind it. Without another reader,
/// that number falls by at most one from message to message, and ends at 0.
fn has_gaps(messages: &[BasicGetMessage]) -> bool {
    let has_gap_between = messages.windows(2).any(|pair| pair[0].message_count > pair[1].message_count + 1);
    let has_gap_at_end = messages.last().is_some_and(|last| last.message_count > 0);

    has_gap_between || has_gap_at_end
}

/// Whether the sender may make this statement. The program worker-exec runs untrusted code, so its statements are
/// accepted only if they describe a worker-exec. Code that breaks out of a sandbox then cannot pose as a sink.
fn is_trustworthy(statement: &Statement, message: &BasicGetMessage) -> bool {
    let is_sent_by_worker_exec = message.exchange.as_str().ends_with(".worker-exec");
    let is_about_worker_exec =
        statement.program == "worker-exec" && statement.run.is_none() && statement.workers.is_empty();

    !is_sent_by_worker_exec || is_about_worker_exec
}

/// Whether one process has made both statements.
pub(super) fn is_same_process(one: &Statement, other: &Statement) -> bool {
    one.program == other.program && one.host == other.host && one.pid == other.pid
}

/// The statements of other processes, which are remembered from read to read.
#[derive(Default)]
pub(super) struct HeardStatements {
    recent: Vec<RecentStatement>,
    /// The latest statement of each sink, however old it is. The key has the sink's `--parts` and `--part`.
    sinks: BTreeMap<(u32, u32), Statement>,
    /// Statements that stand for finished parts. No process publishes them any more.
    pub of_finished_parts: Vec<Statement>,
}

struct RecentStatement {
    statement: Statement,
    /// How many reads in a row have missed it.
    misses: u32,
}

/// The statements with which a process compares its own.
pub(super) struct KnownStatements {
    /// The recent statements of other processes, and those that stand for finished parts.
    pub others: Vec<Statement>,
    /// The latest statement of each sink.
    pub sinks: Vec<Statement>,
}

impl HeardStatements {
    /// Adds the statements of one read, except the one that this process has made.
    pub fn add(&mut self, mut statements: Vec<Statement>, own_statement: &Statement) -> KnownStatements {
        statements.retain(|statement| !is_same_process(statement, own_statement));
        for sink in statements.iter().filter(|statement| statement.is_sink()) {
            self.remember_sink(sink);
        }
        self.update_recent(statements);

        KnownStatements {
            others: self.recent_statements().chain(&self.of_finished_parts).cloned().collect(),
            sinks: self.sinks.values().cloned().collect(),
        }
    }

    /// Keeps the statement of a sink, unless a later one is known. A read may find only an older statement while
    /// another process is reading the latest one.
    fn remember_sink(&mut self, sink: &Statement) {
        // Statements do not say when they were made, so their order is inferred. A restarted sink has a later start.
        // And a running sink only moves forward: it opens its run, gains workers, and finishes.
        let recency = |sink: &Statement| (sink.since_unix_ms, sink.is_finished, sink.run.is_some(), sink.workers.len());

        let key = (sink.parts, sink.part);
        if self.sinks.get(&key).is_none_or(|known| recency(known) <= recency(sink)) {
            self.sinks.insert(key, sink.clone());
        }
    }

    fn update_recent(&mut self, new_statements: Vec<Statement>) {
        for old in &mut self.recent {
            old.misses += 1;
        }
        self.recent.retain(|old| {
            let is_replaced = new_statements.iter().any(|new| is_same_process(new, &old.statement));
            old.misses < MAX_MISSES && !is_replaced
        });

        self.recent.extend(new_statements.into_iter().map(|statement| RecentStatement { statement, misses: 0 }));
    }

    pub fn recent_statements(&self) -> impl Iterator<Item = &Statement> {
        self.recent.iter().map(|recent| &recent.statement)
    }

    /// Whether a sink has said which settings this worker should have.
    pub fn has_settings_for(&self, worker: &Statement) -> bool {
        worker.settings_known_to(self.sinks.values()).is_some()
    }
}
