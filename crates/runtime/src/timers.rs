//! The timers of the fleet and of the LLM client. They stand together because many depend on each other.
//!
//! A test can run them all faster: debug builds divide them by `CASE2CODE_TIMER_SPEED`. All processes of a fleet need
//! the same speed, because some timers are arguments of their queues. Flags and the sandbox's limits keep their values.

use std::{sync::LazyLock, time::Duration};

/// A duration that tests can shorten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timer(Duration);

impl Timer {
    /// Returns the duration at the speed of this process.
    pub fn get(self) -> Duration {
        self.at_speed(*SPEED)
    }

    /// Returns the duration for a process whose timers run `speed` times as fast.
    pub fn at_speed(self, speed: u32) -> Duration {
        self.0 / speed
    }
}

/// The environment variable that says how many times as fast the timers run.
pub const SPEED_VARIABLE: &str = "CASE2CODE_TIMER_SPEED";

static SPEED: LazyLock<u32> = LazyLock::new(|| {
    let given = if cfg!(debug_assertions) { std::env::var(SPEED_VARIABLE).ok() } else { None };
    given.and_then(|text| text.parse().ok()).unwrap_or(1).max(1)
});

const fn milliseconds(count: u64) -> Timer {
    Timer(Duration::from_millis(count))
}

const fn seconds(count: u64) -> Timer {
    Timer(Duration::from_secs(count))
}

const fn minutes(count: u64) -> Timer {
    seconds(60 * count)
}

// A message, from its delivery to its acknowledgement.

/// RabbitMQ takes back a message that is not acknowledged in this time. It is the broker's setting, not ours.
pub const CONSUMER_TIMEOUT: Timer = minutes(30);
/// A message that has waited this long in a worker without being begun goes back to its queue.
pub const MAX_PREFETCH_WAIT: Timer = minutes(1);
/// How long one attempt at a record may take.
pub const ATTEMPT_DEADLINE: Timer = minutes(20);
/// An attempt that has waited this long for a service is not to blame if it passes its deadline.
pub const EXCUSING_WAIT: Timer = seconds(30);
/// How long a record waits for another attempt on a fleet.
pub const RETRY_DELAY: Timer = seconds(5);
/// The pause before any other call that has failed is repeated.
pub const RETRY_PAUSE: Timer = seconds(1);
/// A message that could not be acknowledged is expected again within this time. An equal message that comes later is
/// processed, because a coordinator publishes the same message once more when its result got lost.
pub const REDELIVERY_WINDOW: Timer = minutes(10);
/// How long a stopping worker waits for records that cost nothing. Kubernetes gives a pod 30 seconds to end.
pub const SHUTDOWN_GRACE: Timer = seconds(25);
/// That wait ends early if the worker's stage has had an outage for this long.
pub const GRACE_DURING_OUTAGE: Timer = seconds(3);
/// A record that is set aside after lost deliveries returns within this time.
pub const MAX_SET_ASIDE_DELAY: Timer = seconds(20);

// The broker.

/// The interval of heartbeats, unless the URL says otherwise. A connection counts as lost after two missed ones.
pub const HEARTBEAT: Timer = seconds(15);
/// How long to wait until the broker accepts a connection, unless the URL says otherwise.
pub const CONNECT_TIMEOUT: Timer = seconds(10);
/// How long to wait for the broker's answer to a call, or for its confirmation of a message.
pub const BROKER_TIMEOUT: Timer = seconds(30);
/// A consumer that holds no message and receives none for this long is replaced by a new one. When the leader of a
/// queue changes, the broker may silently forget a consumer, or believe that it holds messages which never arrived.
pub const CONSUMER_IDLE_TIMEOUT: Timer = seconds(60);
/// How long the broker keeps the status of a process, or the ping of a coordinator.
pub const SIGN_OF_LIFE_TTL: Timer = seconds(15);
/// How often `eval`, `solve` and `serve` check that none of their requests to workers is lost.
pub const CALL_CHECK_INTERVAL: Timer = seconds(10);
/// Requests to workers seem to be lost if their queue is empty, and no reply has arrived for this long.
pub const CALL_SILENCE: Timer = seconds(20);

// Coordinators and standing workers.

/// How often a coordinator announces its run.
pub const ANNOUNCE_INTERVAL: Timer = seconds(3);
/// How far a worker looks back when it begins to read announcements.
pub const ANNOUNCEMENT_LOOK_BACK: Timer = seconds(10);
/// A run that is not announced for this long has lost its coordinator.
pub const RUN_SILENCE: Timer = seconds(30);
/// How often a worker reports to the coordinator, and how often each process publishes its status.
pub const REPORT_INTERVAL: Timer = seconds(5);
/// A running worker answers an announcement within this time.
pub const ANSWER_TIME: Timer = seconds(6);
/// A worker that has not reported for this long is gone. The broker has requeued its messages by then.
pub const WORKER_SILENCE: Timer = seconds(45);
/// A worker tries a refused plan again after this time, because a server may have another model by then.
pub const PLAN_REFUSAL_PAUSE: Timer = seconds(30);
/// How often a coordinator publishes the status of its run.
pub const RUN_STATUS_INTERVAL: Timer = seconds(2);
/// How often a coordinator sends the ping that shows whether it owns its run.
pub const OWNER_PING_INTERVAL: Timer = seconds(2);
/// A ping that comes back proves the ownership for this long after it was sent.
pub const OWNER_LEASE: Timer = seconds(10);
/// The functions under way count as lost if no queue and no worker has had any of them for at least this long.
pub const LOST_WHEN_IDLE: Timer = seconds(15);
/// In a busy run, a function counts as lost once it has been under way for this long, while very many later ones have
/// finished.
pub const LOST_WHEN_OVERTAKEN: Timer = minutes(30);
/// A run in which nothing finishes declares its queues again at least this often.
pub const MAX_DECLARE_INTERVAL: Timer = minutes(2);

// Requests to LLM servers.

/// How long the requests for one function may wait for a server that works. It is also the highest `--llm-timeout`.
pub const MAX_SERVER_WAIT: Timer = minutes(9);
/// The longest timeout of a request, for a model that thinks. A stopping worker-llm waits this long for its answers,
/// and for the broker to take them.
pub const LONGEST_REQUEST: Timer = minutes(18);
/// The pauses between the tries of a request double from the first value to the second.
pub const FIRST_REQUEST_PAUSE: Timer = milliseconds(150);
/// See [`FIRST_REQUEST_PAUSE`].
pub const MAX_REQUEST_PAUSE: Timer = seconds(5);
/// A try that has failed after this time is not repeated if an equally slow one would end after the deadline.
pub const SLOW_FAILURE: Timer = seconds(60);
/// The longest pause that a server can ask for. Some ask for days when a quota is used up, but the user may provide a
/// new key sooner.
pub const MAX_RETRY_AFTER: Timer = minutes(5);
/// The period of rate limits.
pub const RATE_PERIOD: Timer = minutes(1);
/// A run pauses on a server whose rate limit has let nothing through for this long. Other workers then get the work.
pub const MAX_RATE_LIMIT_WAIT: Timer = seconds(15);
/// A server that refuses all requests for this long has another reason than a rate limit.
pub const MAX_TOTAL_REFUSAL: Timer = minutes(2);
/// The refusals that a request has met are forgotten if it does not come again within this time.
pub const REFUSAL_MEMORY: Timer = minutes(30);

// The health of LLM servers.

/// How long a command waits at its start for a server that is loading its model.
pub const MAX_LOADING_TIME: Timer = minutes(30);
/// A worker leaves its work to other workers when all its servers have failed for longer than this.
pub const MAX_DOWNTIME: Timer = seconds(5);
/// A server that was working this recently may be back soon. So a request that no other server can answer waits for it.
pub const SERVER_MEMORY: Timer = minutes(5);
/// A server's list of models is read again after this time, because a server may come back with another model
/// unnoticed.
pub const MODEL_LIST_AGE: Timer = minutes(1);
/// A server that was too slow for a step gets requests of that step again after this time.
pub const SLOW_STEP_PAUSE: Timer = minutes(10);
/// A server gets a ping when it has had requests but no answer for this long, or for longer if its answers are slow.
pub const MIN_SERVER_SILENCE: Timer = seconds(30);
/// A server that does not answer a ping in this time, and shows no other sign of life, gets no work until it answers.
pub const PING_PATIENCE: Timer = seconds(15);
/// A late ping stays open for this long, because its answer may still come.
pub const MAX_PING_TIME: Timer = minutes(3);
/// How long a client waits for the answer to a short request with the settings of its run.
pub const CANARY_TIMEOUT: Timer = seconds(30);
/// The first pause before a failing server is tried again. It doubles up to one of the next three values.
pub const FIRST_PROBE_PAUSE: Timer = seconds(1);
/// The longest pause between pings, which cost nothing while they fail.
pub const MAX_PING_PAUSE: Timer = seconds(10);
/// After a server has loaded its model, a run waits this long for the offer of its worker.
pub const LOADED_SERVER_WAIT: Timer = seconds(30);
/// The longest pause of a run whose own requests fail on a server.
pub const MAX_SETBACK_PAUSE: Timer = seconds(15);

/// A repeated warning is logged again after this time.
pub const LOG_REPEAT: Timer = seconds(30);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_timer_ends_before_those_that_wait_for_it() {
        let rules: [(&str, &[Timer], Timer); _] = [
            ("a wait and an answer fit into an attempt", &[MAX_SERVER_WAIT, MAX_SERVER_WAIT], ATTEMPT_DEADLINE),
            ("so does the longest request", &[LONGEST_REQUEST], ATTEMPT_DEADLINE),
            (
                "a result is published in time",
                &[MAX_PREFETCH_WAIT, ATTEMPT_DEADLINE, RETRY_DELAY, BROKER_TIMEOUT],
                CONSUMER_TIMEOUT,
            ),
            ("a server's pause does not outlast the wait", &[MAX_RETRY_AFTER], MAX_SERVER_WAIT),
            ("a run pauses before it gives a server up", &[MAX_RATE_LIMIT_WAIT], MAX_TOTAL_REFUSAL),
            ("a new worker sees the last announcement", &[ANNOUNCE_INTERVAL; 2], ANNOUNCEMENT_LOOK_BACK),
            ("a new worker sees no dead run", &[ANNOUNCEMENT_LOOK_BACK], RUN_SILENCE),
            ("workers can answer an announcement", &[REPORT_INTERVAL], ANSWER_TIME),
            ("a silent worker has lost its messages", &[HEARTBEAT, HEARTBEAT, REPORT_INTERVAL], WORKER_SILENCE),
            ("a status is renewed before it expires", &[REPORT_INTERVAL; 2], SIGN_OF_LIFE_TTL),
            ("a busy worker is heard before its work counts as lost", &[REPORT_INTERVAL; 2], LOST_WHEN_IDLE),
            ("an owner may miss pings", &[OWNER_PING_INTERVAL; 3], OWNER_LEASE),
            ("a ping outlives its lease", &[OWNER_LEASE], SIGN_OF_LIFE_TTL),
            ("a worker can be down during a setback", &[MAX_DOWNTIME], MAX_SETBACK_PAUSE),
        ];
        for (rule, earlier, later) in rules {
            assert!(earlier.iter().map(|timer| timer.0).sum::<Duration>() < later.0, "{rule}");
        }
    }
}
