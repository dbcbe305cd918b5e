//! Compares the settings of a process with those of its run, at its start and from then on.
//!
//! Each process publishes a [`Statement`] about its settings to the queue `{run}.settings`. All parts of a run share
//! that queue, and its messages expire soon. A worker publishes only while its settings differ from the run's, or while
//! other workers need its settings to compare with, so that the queue stays short however large the fleet is.
//!
//! While one process reads the queue, the broker hides those messages from all other processes. So a process that must
//! see all statements reads again and again until no other reader disturbs it, for about 8 seconds at most.
//!
//! A process *refuses* if it does no work because its settings differ.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant, UNIX_EPOCH},
};

use lapin::BasicProperties;
use parking_lot::Mutex;
use prometheus::{IntGaugeVec, Opts};
use runtime::{error::Failure, format::VERSION, log_throttle::LogThrottle, telemetry::Telemetry, timers};
use tokio::sync::watch;

pub use super::heard::statements;
use super::{
    heard::{HeardStatements, KnownStatements, is_same_process, read_statements},
    statement::{Settings, Statement},
};
use crate::{
    QueueError,
    rabbitmq::{BrokerSettings, RabbitQueue, processes::host, publisher::IfUnroutable},
};

/// After this time, a worker that agrees with its run reads the statements only in every third round.
const STARTUP_PERIOD: Duration = Duration::from_secs(60);

/// The pauses between the reads at the start of a process that may have to refuse its work.
const START_PAUSES_MS: [u64; 12] = [40, 80, 160, 320, 500, 500, 1000, 1000, 1000, 1000, 1000, 1000];

/// A starting process assumes that it has seen all statements only after this many of those pauses.
const MIN_START_PAUSES: usize = 4;
/// It also needs this many reads in a row during which no other process was reading.
const MIN_UNDISTURBED_READS: usize = 2;

/// The settings that the sink has stated last. `None` while no unfinished sink was heard. Clones share the value.
pub type SinkSettings = watch::Sender<Option<Settings>>;

/// Creates the metric that shows the differences.
pub fn settings_metric() -> prometheus::Result<IntGaugeVec> {
    let help = "1 for each setting in which a process differs from its run. A sink also reports other processes. `case2code \
                status` names the values.";
    IntGaugeVec::new(Opts::new("case2code_settings_differ", help), &["program", "host", "setting"])
}

/// Publishes the statement of this process, and compares it with those of the other processes.
pub struct SettingsWatch {
    queue: RabbitQueue,
    /// The statement of this process, with its latest differences.
    statement: watch::Sender<Statement>,
    heard: Mutex<HeardStatements>,
    /// The parts whose claims a `submit` or a sink reads. Empty for a worker.
    other_parts: Vec<OtherPart>,
    metric: IntGaugeVec,
    log_throttle: LogThrottle,
    has_warned_of_failed_read: AtomicBool,
    /// Gets the settings of an unfinished sink after each read.
    pub(crate) sink_settings: SinkSettings,
}

/// A part of the run that this process does not work on.
struct OtherPart {
    number: u32,
    /// The name with which its queues begin.
    name: String,
}

/// Says whether a read may have missed statements, because another process was reading them at the same time.
enum ReadQuality {
    Undisturbed,
    Disturbed,
}

impl SettingsWatch {
    /// Prepares the watch. `statement` has the name of the program and its settings, and this adds what identifies the
    /// process. If [`Statement::refuses`] is set, a difference will keep the process from working.
    pub fn new(
        queue: RabbitQueue,
        broker: &BrokerSettings,
        statement: Statement,
        telemetry: &Telemetry,
    ) -> Result<Self, Failure> {
        let metric = settings_metric()?;
        telemetry.registry.register(Box::new(metric.clone()))?;

        let statement = Statement {
            version: VERSION.into(),
            host: host(),
            pid: std::process::id(),
            since_unix_ms: UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64,
            parts: broker.parts,
            part: broker.part.unwrap_or(0),
            ..statement
        };
        let other_parts = if statement.is_worker() { Vec::new() } else { parts_other_than(statement.part, broker)? };

        Ok(Self {
            queue,
            statement: watch::Sender::new(statement),
            heard: Mutex::default(),
            other_parts,
            metric,
            log_throttle: LogThrottle::default(),
            has_warned_of_failed_read: AtomicBool::new(false),
            sink_settings: SinkSettings::default(),
        })
    }

    /// Includes these statements in all later comparisons. They stand for parts that are finished.
    pub fn remember(&self, statements: Vec<Statement>) {
        self.heard.lock().of_finished_parts = statements;
    }

    /// Changes the statement of this process.
    pub fn update(&self, change: impl FnOnce(&mut Statement)) {
        self.statement.send_modify(change);
    }

    /// Returns a receiver of the statement of this process, with its differences.
    pub fn subscribe(&self) -> watch::Receiver<Statement> {
        self.statement.subscribe()
    }

    fn current_statement(&self) -> Statement {
        self.statement.borrow().clone()
    }

    /// Publishes the statement of this process once.
    pub async fn publish(&self) {
        let mut statement = self.current_statement();
        // Inside this process, `refuses` means that it would stop if it found a difference. In the published statement,
        // the flag is set only if the process has really found one.
        if statement.differences.is_empty() {
            statement.refuses = false;
        }

        // A statement is plain data with string keys, so writing it as JSON cannot fail.
        let body = serde_json::to_vec(&statement).unwrap_or_default();
        let to = self.queue.topology().settings_queue();
        let published = self.queue.publisher().publish(to, IfUnroutable::Drop, &body, BasicProperties::default()).await;
        if let Err(error) = published {
            tracing::debug!(%error, "could not publish the settings of this process");
        }
    }

    /// Makes the first comparison. Returns the problem if the process must not work.
    ///
    /// If two processes start together, the later one sees the other, because each publishes before it reads.
    pub async fn start(&self) -> Option<String> {
        self.publish().await;
        self.compare_until_certain().await;

        // This loop ends soon: the other `submit` is accepted or refused, or it was killed and its statement expires.
        while self.must_wait_for_other_submit() {
            tokio::time::sleep(timers::REPORT_INTERVAL.get() / 10).await;
            self.compare().await;
        }

        let statement = self.current_statement();
        if statement.refuses { statement.problem() } else { None }
    }

    /// Compares until it is certain enough whether this process must refuse its work. One read does not suffice,
    /// because the statements that count may be hidden, and an older statement of a sink may not know the workers yet.
    async fn compare_until_certain(&self) {
        let mut undisturbed_reads = match self.compare().await {
            ReadQuality::Undisturbed => 1,
            ReadQuality::Disturbed => 0,
        };

        for (pauses_so_far, pause_ms) in START_PAUSES_MS.into_iter().enumerate() {
            let statement = self.current_statement();
            // The process would refuse its work if it differed, but has found no difference so far.
            let is_undecided = statement.refuses && statement.differences.is_empty();
            let has_answer_of_sink = statement.is_worker() && self.heard.lock().has_settings_for(&statement);
            let has_seen_all = pauses_so_far >= MIN_START_PAUSES && undisturbed_reads >= MIN_UNDISTURBED_READS;
            if !is_undecided || has_answer_of_sink || has_seen_all {
                return;
            }

            // The jitter keeps processes that have started together from reading at the same moments.
            let jitter_ms = u64::from(statement.pid % 32);
            tokio::time::sleep(Duration::from_millis(pause_ms + jitter_ms)).await;

            match self.compare().await {
                ReadQuality::Undisturbed => undisturbed_reads += 1,
                ReadQuality::Disturbed => undisturbed_reads = 0,
            }
        }
    }

    /// Whether a `submit` with other settings was launched before this process, and is not yet accepted or refused.
    fn must_wait_for_other_submit(&self) -> bool {
        let statement = self.current_statement();
        let is_undecided = statement.refuses && statement.differences.is_empty();
        if !is_undecided || !self.queue.is_connected() {
            return false;
        }

        self.heard.lock().recent_statements().any(|other| statement.waits_for(other))
    }

    /// Publishes and compares every few seconds. A worker that agrees with its run does both less often.
    pub async fn keep_comparing(&self) -> ! {
        let started = Instant::now();
        let mut round: u64 = 0;
        loop {
            // The first two rounds come early, in order to see the processes that were hidden or started a little
            // later.
            tokio::time::sleep(if round < 2 {
                timers::REPORT_INTERVAL.get() / 5
            } else {
                timers::REPORT_INTERVAL.get()
            })
            .await;

            let statement = self.current_statement();
            let is_agreeing_worker = statement.is_worker() && statement.differences.is_empty();
            if !is_agreeing_worker || self.is_reference_for_workers(&statement) {
                self.publish().await;
            }
            if !is_agreeing_worker || started.elapsed() < STARTUP_PERIOD || round.is_multiple_of(3) {
                self.compare().await;
            }
            round += 1;
        }
    }

    /// Whether later workers have to compare themselves with this worker, because neither a sink nor an earlier worker
    /// says what their settings should be.
    fn is_reference_for_workers(&self, statement: &Statement) -> bool {
        let heard = self.heard.lock();
        let recent: Vec<Statement> = heard.recent_statements().cloned().collect();

        !heard.has_settings_for(statement) && statement.earlier_peer(&recent).is_none()
    }

    /// Reads the statements once, and updates the differences of this process.
    ///
    /// The returned quality is meaningful only at the start, when the process has just published its own statement.
    async fn compare(&self) -> ReadQuality {
        let statement = self.current_statement();
        let read = match read_statements(&self.queue).await {
            Ok(read) => read,
            Err(error) => {
                self.warn_once_of_failed_read(&error);
                // No other reader is to blame, so this is no reason to keep reading.
                return ReadQuality::Undisturbed;
            }
        };
        // If even the statement that this process has just published is missing, another reader is hiding it.
        let has_read_own_statement = read.statements.iter().any(|other| is_same_process(other, &statement));

        let KnownStatements { mut others, sinks } = self.heard.lock().add(read.statements, &statement);
        self.share_sink_settings(&sinks, statement.parts);
        others.extend(self.claims_of_other_parts(statement.parts).await);

        let compared = Statement { differences: statement.compare(&others, &sinks), ..statement.clone() };
        self.report_differences(&compared, &others);
        if compared.differences != statement.differences {
            self.update(|statement| statement.differences = compared.differences);
            self.publish().await;
        }

        if has_read_own_statement && !read.has_gaps { ReadQuality::Undisturbed } else { ReadQuality::Disturbed }
    }

    /// Warns only while the broker is connected. If the settings queue cannot be read despite a connection, the process
    /// probably lacks a permission.
    fn warn_once_of_failed_read(&self, reason: &QueueError) {
        if !self.queue.is_connected() {
            return;
        }

        let has_warned_before = self.has_warned_of_failed_read.swap(true, Ordering::Relaxed);
        if !has_warned_before {
            tracing::warn!(%reason, "cannot compare the settings with those of the run; docs/legacy.md has the permission for it");
        }
    }

    fn share_sink_settings(&self, sinks: &[Statement], parts: u32) {
        let working_sink = sinks.iter().find(|sink| sink.parts == parts && !sink.is_finished && !sink.refuses);
        self.sink_settings.send_replace(working_sink.map(|sink| sink.settings.clone()));
    }

    /// Makes a statement from the claim of each other unfinished part. Unlike the statement of a `submit`, its claim
    /// stays on the broker after the process has ended.
    async fn claims_of_other_parts(&self, parts: u32) -> Vec<Statement> {
        let mut statements = Vec::new();
        for part in &self.other_parts {
            // Reading fails if the part has not begun, because it has no queue then.
            let Ok(Some(claim)) = self.queue.claim_of(&part.name).await else { continue };
            let Ok(run) = serde_json::from_slice(&claim) else { continue };

            statements.push(Statement {
                program: "submit".into(),
                parts,
                part: part.number,
                run: Some(run),
                ..Statement::default()
            });
        }
        statements
    }

    /// Shows the differences of this process in the metric and in the log. The metric of a sink also shows the
    /// differences of all other processes.
    fn report_differences(&self, statement: &Statement, others: &[Statement]) {
        self.metric.reset();
        if statement.is_sink() {
            for other in others {
                self.add_to_metric(other);
            }
        }
        self.add_to_metric(statement);

        if let Some(problem) = statement.problem()
            && self.log_throttle.allows(&problem)
        {
            tracing::warn!("{problem}");
        }
    }

    fn add_to_metric(&self, statement: &Statement) {
        for difference in &statement.differences {
            self.metric.with_label_values(&[&statement.program, &statement.host, &difference.setting]).set(1);
        }
    }
}

fn parts_other_than(own_part: u32, broker: &BrokerSettings) -> Result<Vec<OtherPart>, Failure> {
    let mut other_parts = Vec::new();
    for number in (0..broker.parts).filter(|number| *number != own_part) {
        let name = BrokerSettings { part: Some(number), ..broker.clone() }.part_name()?;
        other_parts.push(OtherPart { number, name });
    }
    Ok(other_parts)
}

#[cfg(test)]
mod tests {
    use super::{HeardStatements, Statement};
    use crate::legacy::statement::WorkerSettings;

    #[test]
    fn an_older_statement_of_a_sink_does_not_replace_a_later_one() {
        let older = Statement { program: "sink".into(), ..Statement::default() };
        let later = Statement { workers: vec![WorkerSettings::new("worker-exec", [])], ..older.clone() };
        let (mut heard, own) = (HeardStatements::default(), Statement::default());
        heard.add(vec![later.clone()], &own);
        assert_eq!(heard.add(vec![older], &own).sinks, [later]);
    }
}
