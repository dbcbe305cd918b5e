//! Workers that only half work. Beside sound ones, they must change no byte of any run.

use std::{path::Path, time::Duration};

use basics::random::Random;

use crate::{
    context::{DEADLINE, assignments},
    fleet::{Fleet, FleetPlan},
    llm::{Condition, Llm},
    process::wait_until,
    work::Work,
};

const LATENCY: Duration = Duration::from_millis(300);

/// Its server drains now and then, and the worker itself is replaced as in a rolling update.
const DRAINING: &str = "llm-draining";

/// These are killed soon after each start, as by a memory limit.
const CRASHING: [&str; 2] = ["llm-crashing", "exec-crashing"];

/// The workers and their servers. They are killed when dropped.
pub struct HalfWorking {
    fleet: Fleet,
    slow: Llm,
    small: Llm,
    limited: Llm,
    draining: Llm,
}

impl HalfWorking {
    pub fn start(work: &Work, amqp_url: &str, folder: &Path) -> Self {
        let conditions = [Condition::Slow, Condition::Small, Condition::Limited, Condition::Sound];
        let [slow, small, limited, draining] = conditions.map(|condition| {
            let server = Llm::start(LATENCY);
            server.set_condition(condition);
            server
        });

        let roles = vec![
            ("llm-slow", "worker-llm", format!("{} --llm-timeout 5", slow.flags())),
            ("llm-small", "worker-llm", small.flags()),
            ("llm-limited", "worker-llm", limited.flags()),
            (DRAINING, "worker-llm", draining.flags()),
            (CRASHING[0], "worker-llm", work.llm.flags()),
            (CRASHING[1], "worker-exec", work.sandbox_flags()),
        ];
        let fleet = Fleet::start(FleetPlan::of_roles(roles, amqp_url, folder), &CRASHING);
        Self { fleet, slow, small, limited, draining }
    }

    /// Lets workers crash and drain in turn, until the runs are over.
    pub fn keep_restarting(&self, seed: u64, is_over: impl Fn() -> bool) {
        let mut random = Random::new(seed, "half working");
        let mut pause = |most_ms| std::thread::sleep(Duration::from_millis(random.between(200, most_ms) as u64));

        while !is_over() {
            for role in CRASHING {
                let earlier = assignments(&self.fleet, role);
                self.fleet.start_again(role);
                wait_until("it works for a run", DEADLINE, || assignments(&self.fleet, role) > earlier || is_over());
                pause(3_000);
                self.fleet.kill_and_hold(role);
            }

            self.draining.set_condition(Condition::Draining);
            pause(4_000);
            self.draining.set_condition(Condition::Sound);
            pause(8_000);

            self.fleet.hold_when_ended(DRAINING);
            self.fleet.signal(DRAINING, libc::SIGTERM);
            let status = self.fleet.wait_for_exit(DRAINING, DEADLINE);
            assert!(status.success(), "{DRAINING} ended with {status} on SIGTERM");
            self.fleet.start_again(DRAINING);
        }
    }

    /// Checks that each server has failed on some request, and that no worker has given up.
    pub fn check(&self) -> Result<(), String> {
        let servers =
            [("slow", &self.slow), ("small", &self.small), ("limited", &self.limited), ("draining", &self.draining)];
        if let Some((name, _)) = servers.iter().find(|(_, server)| server.unanswered() == 0) {
            return Err(format!("the {name} server left no trace"));
        }

        match &self.fleet.unexpected_exit_codes()[..] {
            [] => Ok(()),
            codes => Err(format!("unexpected exit codes {codes:?}")),
        }
    }
}
