//! Compares the settings of a process with those of its run, at its start and from then on.
//!
//! The [`Statement`]s are in the queue `{run}.settings`, which all parts share, and expire soon. A worker speaks only while
//! it differs or while others depend on it, so that the queue stays short however large the fleet is.
//!
//! While one process reads the queue, the broker withholds those messages from all others. So a process that must see
//! all statements repeats its read until no other overlaps it, for about 8 seconds at most.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    time::{Duration, Instant, UNIX_EPOCH},
};

use lapin::BasicProperties;
use parking_lot::{Mutex, MutexGuard};
use prometheus::{IntGaugeVec, Opts};
use runtime::{error::Failure, format::VERSION, log_throttle::LogThrottle, telemetry::Telemetry};
use tokio::sync::watch;

use super::statement::{Settings, Statement};
use crate::{
    QueueError,
    rabbitmq::{
        BrokerSettings, RabbitQueue,
        processes::{INTERVAL, MAX_MESSAGES, host},
    },
};

/// After this time, a worker that agrees with its run reads only in every third turn.
const START: Duration = Duration::from_secs(60);
/// A statement is hidden while another process reads it. So it counts until it was missing this often.
const MAX_MISSES: u32 = 2;
/// The pauses between the reads at the start of a process that may have to refuse its work.
const PAUSES_MS: [u64; 12] = [40, 80, 160, 320, 500, 500, 1000, 1000, 1000, 1000, 1000, 1000];
/// It starts after this many of them, if no other process has disturbed its last two reads.
const MIN_PAUSES: usize = 4;

/// What the sink has stated last. `None` while no unfinished sink was heard. Clones share it.
pub type SinkSettings = watch::Sender<Option<Settings>>;

/// Creates the metric of the differences.
pub fn settings_metric() -> prometheus::Result<IntGaugeVec> {
    let help = "1 for each setting in which a process differs from its run. A sink also reports other processes. `case2code \
                status` names the values.";
    IntGaugeVec::new(Opts::new("case2code_settings_differ", help), &["program", "host", "setting"])
}

/// The comparison of one process.
pub struct SettingsWatch {
    queue: RabbitQueue,
    own: watch::Sender<Statement>,
    heard: Mutex<Heard>,
    /// For a `submit` or a sink: the other parts, each with its name.
    claims: Vec<(u32, String)>,
    metric: IntGaugeVec,
    log_throttle: LogThrottle,
    /// Gets the settings of an unfinished sink after each read.
    pub(crate) sink_settings: SinkSettings,
}

#[derive(Default)]
struct Heard {
    /// Each with the number of reads in a row that have missed it.
    lately: Vec<(Statement, u32)>,
    /// By `--parts` and `--part`.
    sinks: BTreeMap<(u32, u32), Statement>,
    /// Those that no process makes any more.
    lasting: Vec<Statement>,
    has_failed: bool,
}

/// The latest statement of each process that has made one in the last seconds.
pub async fn statements(queue: &RabbitQueue) -> Result<Vec<Statement>, QueueError> {
    Ok(read_statements(queue).await?.0)
}

/// Also returns whether another process has taken a statement in the middle of the reading.
async fn read_statements(queue: &RabbitQueue) -> Result<(Vec<Statement>, bool), QueueError> {
    let messages = queue.read_queue(queue.topology().settings_queue(), MAX_MESSAGES).await?;
    // Each message says how many are left.
    let left = || messages.iter().map(|message| message.message_count);
    let has_gaps = left().zip(left().skip(1).map(|it| it + 1).chain([0])).any(|(before, after)| after < before);
    let mut latest = BTreeMap::new();
    for message in &messages {
        let Ok(statement) = serde_json::from_slice::<Statement>(&message.data) else { continue };
        // Code that breaks out of a sandbox must not speak for a sink.
        let is_own_matter =
            statement.program == "worker-exec" && statement.run.is_none() && statement.workers.is_empty();
        if is_own_matter || !message.exchange.as_str().ends_with(".worker-exec") {
            latest.insert((statement.program.clone(), statement.host.clone(), statement.pid), statement);
        }
    }
    Ok((latest.into_values().collect(), has_gaps))
}

impl SettingsWatch {
    /// `own` says the program and what it knows. With [`Statement::refuses`], a difference will keep it from working.
    pub fn new(
        queue: RabbitQueue,
        broker: &BrokerSettings,
        own: Statement,
        telemetry: &Telemetry,
    ) -> Result<Self, Failure> {
        let metric = settings_metric()?;
        telemetry.registry.register(Box::new(metric.clone()))?;
        let own = Statement {
            version: VERSION.into(),
            host: host(),
            pid: std::process::id(),
            since_unix_ms: UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64,
            parts: broker.parts,
            part: broker.part.unwrap_or(0),
            ..own
        };
        let mut claims = Vec::new();
        for part in (0..own.parts).filter(|part| *part != own.part && !own.is_worker()) {
            let name = BrokerSettings { part: Some(part), ..broker.clone() }.part_name()?;
            claims.push((part, name));
        }
        Ok(Self {
            queue,
            claims,
            own: watch::Sender::new(own),
            heard: Mutex::default(),
            metric,
            log_throttle: LogThrottle::default(),
            sink_settings: SinkSettings::default(),
        })
    }

    fn heard(&self) -> MutexGuard<'_, Heard> {
        self.heard.lock()
    }

    /// Also compares with these, which stand for parts that are finished.
    pub fn remember(&self, statements: Vec<Statement>) {
        self.heard().lasting = statements;
    }

    /// Changes what the process says from now on.
    pub fn update(&self, change: impl FnOnce(&mut Statement)) {
        self.own.send_modify(change);
    }

    /// The statement of this process, with its differences.
    pub fn subscribe(&self) -> watch::Receiver<Statement> {
        self.own.subscribe()
    }

    /// Makes the statement once.
    pub async fn publish(&self) {
        let mut own = self.own.borrow().clone();
        own.refuses &= !own.differences.is_empty();
        // Plain data with string keys, so writing it as JSON cannot fail.
        let (body, to) = (serde_json::to_vec(&own).unwrap_or_default(), self.queue.topology().settings_queue());
        if let Err(error) = self.queue.publisher().publish(to, false, &body, BasicProperties::default()).await {
            tracing::debug!(%error, "could not publish the settings of this process");
        }
    }

    /// The first comparison. Returns the problem if the process must not work. Of two that start together, the later one
    /// sees the other, because each speaks before it reads.
    pub async fn start(&self) -> Option<String> {
        self.publish().await;
        let mut undisturbed_reads = usize::from(self.compare().await);
        // The statements that count may have been hidden. An older one of a sink may not know the workers yet.
        for (pauses, pause_ms) in PAUSES_MS.into_iter().enumerate() {
            let own = self.own.borrow().clone();
            let is_informed = own.is_worker() && own.settings_in(self.heard().sinks.values()).is_some();
            let has_seen_all = pauses >= MIN_PAUSES && undisturbed_reads >= 2;
            if !own.refuses || is_informed || has_seen_all || !own.differences.is_empty() {
                break;
            }
            tokio::time::sleep(Duration::from_millis(pause_ms + u64::from(own.pid % 32))).await;
            undisturbed_reads = if self.compare().await { undisturbed_reads + 1 } else { 0 };
        }
        // The other process is soon accepted or refused. If it was killed, its statement expires.
        while self.has_rival() {
            tokio::time::sleep(INTERVAL / 10).await;
            self.compare().await;
        }
        let own = self.own.borrow().clone();
        own.problem().filter(|_| own.refuses)
    }

    fn has_rival(&self) -> bool {
        let own = self.own.borrow().clone();
        let is_undecided = own.refuses && own.differences.is_empty() && self.queue.is_connected();
        is_undecided && self.heard().lately.iter().any(|(other, _)| own.waits_for(other))
    }

    /// Compares again and again.
    pub async fn keep_comparing(&self) -> Infallible {
        let started = Instant::now();
        for turn in 0_u64.. {
            // Soon after the start, the processes that were hidden or a little slower are there.
            tokio::time::sleep(if turn < 2 { INTERVAL / 5 } else { INTERVAL }).await;
            let own = self.own.borrow().clone();
            let is_calm = own.is_worker() && own.differences.is_empty();
            if !is_calm || self.is_needed(&own) {
                self.publish().await;
            }
            if !is_calm || started.elapsed() < START || turn.is_multiple_of(3) {
                self.compare().await;
            }
        }
        std::future::pending().await
    }

    /// Whether later workers have to compare themselves with this one.
    fn is_needed(&self, own: &Statement) -> bool {
        let heard = self.heard();
        let lately: Vec<Statement> = heard.lately.iter().map(|(statement, _)| statement.clone()).collect();
        own.settings_in(heard.sinks.values()).is_none() && own.earlier_peer(&lately).is_none()
    }

    /// What the `submit` of each other unfinished part has said. Its claim stays when it has ended.
    async fn claims(&self, parts: u32) -> Vec<Statement> {
        let mut statements = Vec::new();
        for (part, name) in &self.claims {
            // A part that has not begun has no queue.
            let claim = self.queue.claim_of(name).await.unwrap_or_default();
            if let Some(run) = claim.and_then(|claim| serde_json::from_slice(&claim).ok()) {
                statements.push(Statement {
                    program: "submit".into(),
                    parts,
                    part: *part,
                    run: Some(run),
                    ..Statement::default()
                });
            }
        }
        statements
    }

    /// Returns false if another reader seems to have hidden statements. At the start, the own one must be among them.
    async fn compare(&self) -> bool {
        let before = self.own.borrow().clone();
        let (statements, has_gaps) = match read_statements(&self.queue).await {
            Ok(read) => read,
            Err(reason) => {
                if self.queue.is_connected() && !std::mem::replace(&mut self.heard().has_failed, true) {
                    tracing::warn!(%reason, "cannot compare the settings with those of the run; docs/legacy.md has the permission for it");
                }
                return true;
            }
        };
        let has_own = statements.iter().any(|it| is_same(it, &before));
        let (mut others, sinks) = self.heard().add(statements, &before);
        let sink = sinks.iter().find(|it| it.parts == before.parts && !it.is_finished && !it.refuses);
        self.sink_settings.send_replace(sink.map(|it| it.settings.clone()));
        others.extend(self.claims(before.parts).await);
        let own = Statement { differences: before.compare(&others, &sinks), ..before.clone() };
        self.metric.reset();
        let reported = others.iter().filter(|_| own.program == "sink").chain([&own]);
        for (process, difference) in
            reported.flat_map(|process| process.differences.iter().map(move |it| (process, it)))
        {
            self.metric.with_label_values(&[&process.program, &process.host, &difference.setting]).set(1);
        }
        if let Some(problem) = own.problem().filter(|problem| self.log_throttle.allows(problem)) {
            tracing::warn!("{problem}");
        }
        if own.differences != before.differences {
            self.update(|statement| statement.differences = own.differences);
            self.publish().await;
        }
        has_own && !has_gaps
    }
}

/// Whether one process has made both statements.
fn is_same(one: &Statement, other: &Statement) -> bool {
    (&one.program, &one.host, one.pid) == (&other.program, &other.host, other.pid)
}

impl Heard {
    /// Returns the statements that count, and the last one of each sink.
    fn add(&mut self, mut statements: Vec<Statement>, own: &Statement) -> (Vec<Statement>, Vec<Statement>) {
        statements.retain(|statement| !is_same(statement, own));
        // While the latest statement of a sink is hidden, an older one may be there.
        let recency = |it: &Statement| (it.since_unix_ms, it.is_finished, it.run.is_some(), it.workers.len());
        for sink in statements.iter().filter(|it| it.program == "sink") {
            if self.sinks.get(&(sink.parts, sink.part)).is_none_or(|known| recency(known) <= recency(sink)) {
                self.sinks.insert((sink.parts, sink.part), sink.clone());
            }
        }
        self.lately.retain_mut(|(old, misses)| {
            *misses += 1;
            *misses < MAX_MISSES && !statements.iter().any(|new| is_same(new, old))
        });
        self.lately.extend(statements.into_iter().map(|statement| (statement, 0)));
        let others = self.lately.iter().map(|(statement, _)| statement).chain(&self.lasting);
        (others.cloned().collect(), self.sinks.values().cloned().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::{Heard, Statement};
    use crate::legacy::statement::WorkerSettings;

    #[test]
    fn an_older_statement_of_a_sink_does_not_replace_a_later_one() {
        let older = Statement { program: "sink".into(), ..Statement::default() };
        let later = Statement { workers: vec![WorkerSettings::new("worker-exec", [])], ..older.clone() };
        let (mut heard, own) = (Heard::default(), Statement::default());
        heard.add(vec![later.clone()], &own);
        assert_eq!(heard.add(vec![older], &own).1, [later]);
    }
}
