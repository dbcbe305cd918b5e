//! Watches the progress of a history. A run may stall only while a fault stops it, and `status` must then name a fault.

use std::{process::Output, thread::JoinHandle, time::Duration};

use super::{
    clock::{Stopwatch, fleet_seconds},
    schedule::{Blow, Fault, FaultKind},
    stage::Stage,
};
use crate::{llm::Condition, process::WithFastTimers as _};

/// A run has stalled if no further request is answered for this many of the fleet's seconds, plus its mean latency.
const STALL_S: u64 = 90;
/// Beside a sound server, a stall must end after this many further latencies. It takes that long to tell a server that
/// hangs from a slow one.
const LATENCIES_TO_MOVE_ON: u64 = 6;
/// A fault may still show for this long after its end.
const AFTERMATH_S: u64 = 120;
/// `status` must name a fault that has lasted for this long.
const NOTICING_S: u64 = 60;
/// After the last fault, the run has this long to recover, and `LATENCIES_OF_RUN` for all of its work.
const RECOVERY_S: u64 = 240;
const LATENCIES_OF_RUN: u64 = 12;
/// `status` shows one moment, so it may miss a repeated fault. It must not do so this often in a row.
const MAX_MISSES: u32 = 4;

#[derive(Default)]
pub struct Watch {
    distinct_answers: usize,
    since_progress: Stopwatch,
    since_last_fault: Stopwatch,
    /// The `status` that is running, and when it began.
    status: Option<(JoinHandle<Output>, Duration)>,
    /// When `status` last named a fault.
    explained_at: Duration,
    misses: u32,
}

impl Watch {
    pub fn check(&mut self, stage: &Stage) -> Result<(), String> {
        let now = stage.begun.elapsed();
        if now < stage.schedule.end() {
            self.since_last_fault = Stopwatch::default();
        }
        let latency_s = stage.schedule.latency_s;
        let time_to_end_s = RECOVERY_S + LATENCIES_OF_RUN * latency_s;
        if self.since_last_fault.tick() > fleet_seconds(time_to_end_s) {
            return Err(format!("the run has not ended {time_to_end_s} s after the last fault"));
        }

        let distinct_answers = stage.distinct_answers();
        if distinct_answers > self.distinct_answers {
            self.distinct_answers = distinct_answers;
            self.since_progress = Stopwatch::default();
            self.misses = 0;
        }
        let stall = self.since_progress.tick();
        if stall < fleet_seconds(STALL_S + latency_s) {
            return Ok(());
        }

        let max_stall_s = STALL_S + LATENCIES_TO_MOVE_ON * latency_s;
        let stall_start = now.saturating_sub(fleet_seconds(max_stall_s));
        if stall > fleet_seconds(max_stall_s) && now < stage.schedule.end() && has_sound_path(stage, stall_start, now) {
            return Err(format!("the run has stalled for {max_stall_s} s beside a sound server"));
        }
        self.check_status(stage, now)
    }

    /// Runs `status` in the background, because the faults must go on meanwhile.
    fn check_status(&mut self, stage: &Stage, now: Duration) -> Result<(), String> {
        if self.status.is_none() && now > self.explained_at + fleet_seconds(NOTICING_S) {
            let mut command = stage.context.command("status --startup-wait 0");
            let running = std::thread::spawn(move || command.with_fast_timers().output().expect("it starts"));
            self.status = Some((running, now));
        }
        let Some((finished, asked_at)) = self.status.take_if(|(running, _)| running.is_finished()) else {
            return Ok(());
        };

        let output = finished.join().expect("no panic");
        let said = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        let faults = &stage.schedule.faults;
        let lasts = |fault: &Fault| fault.start() + fleet_seconds(NOTICING_S) <= asked_at && now < fault.end();
        let is_recent =
            |fault: &&Fault| fault.is_active_between(asked_at.saturating_sub(fleet_seconds(AFTERMATH_S)), now);

        if !faults.iter().any(lasts) || faults.iter().filter(is_recent).any(|fault| names(&said, fault.kind, stage)) {
            self.explained_at = now;
            self.misses = 0;
            return Ok(());
        }

        self.misses += 1;
        if self.misses < MAX_MISSES { Ok(()) } else { Err(format!("`status` names no active fault:\n{said}")) }
    }
}

/// Whether only LLM servers have had faults during the stall, and one of them none.
fn has_sound_path(stage: &Stage, stall_start: Duration, now: Duration) -> bool {
    let mut is_sound = vec![true; stage.servers.len()];

    for fault in stage.schedule.faults.iter().filter(|fault| fault.is_active_between(stall_start, now)) {
        let FaultKind::Server(server, _) = fault.kind else { return false };
        is_sound[server] = false;
    }
    is_sound.contains(&true)
}

/// Whether the diagnosis in the output of `status` names a fault. Its tables do not count.
fn names(status: &str, fault: FaultKind, stage: &Stage) -> bool {
    let is_diagnosis = |line: &&str| ["PROBLEM", "limited by", "error"].iter().any(|start| line.starts_with(start));
    let says = |words: &str| status.lines().filter(is_diagnosis).any(|line| line.contains(words));

    match fault {
        FaultKind::Server(_, Condition::Limited | Condition::Overloaded { .. }) => says("HTTP 429"),
        FaultKind::Server(server, _) => says(&stage.servers[server].url()),
        FaultKind::BrokerDown | FaultKind::BlackHole => says("broker") || says("no answer"),
        FaultKind::Repeated(Blow::Cut, _) => says("set aside") || says("connection"),
        FaultKind::Absent(role)
        | FaultKind::Frozen(role)
        | FaultKind::Repeated(Blow::Kill(role) | Blow::Restart(role), _) => match role {
            "run" => says("the run is stopped") || says("there is no run") || says("coordinator"),
            "exec-0" => says("set aside") || says("no worker-exec"),
            _ => says("set aside") || says("no worker-llm"),
        },
    }
}
