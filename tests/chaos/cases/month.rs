//! The same workers serve many overlapping runs, while faults come and go. Only a kill restarts a worker.
//! Further workers only half work all the time.

use std::{
    fs::{self, OpenOptions},
    path::PathBuf,
    sync::atomic::{AtomicBool, AtomicUsize, Ordering},
    time::{Duration, Instant},
};

use basics::random::Random;
use testing::script::Course;

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, tail},
    fleet::{Fleet, FleetPlan, WORKERS},
    half_working::HalfWorking,
    llm::{CRASHING_FIELD, Condition, Llm, REFUSED_FIELD},
    oracle::expected_output,
    process::{Running, command, wait_until},
    proxy::ConnectionFault,
    work::{Job, Work},
};

pub const CASES: &[Case] =
    &[Case { name: "many-runs", is_quick: false, broker: BrokerNeeds::Configured(""), run: many_runs }];

const SOUND_RUNS: usize = 50;
const RUNS_AT_ONCE: usize = 4;

/// What happens to a run.
#[derive(Clone, Copy, Debug)]
enum Fate {
    Undisturbed,
    /// Its coordinator gets this signal, and is started again later.
    Signalled(i32),
    /// It stops at a limit, and goes on without one.
    Limited,
    /// It has this field in `--extra-body`, so it cannot succeed. Its user gives it up.
    Doomed(&'static str),
}

const FATES: [Fate; 8] = [
    Fate::Undisturbed,
    Fate::Undisturbed,
    Fate::Undisturbed,
    Fate::Signalled(libc::SIGINT),
    Fate::Signalled(libc::SIGKILL),
    Fate::Limited,
    Fate::Doomed(REFUSED_FIELD),
    Fate::Doomed(CRASHING_FIELD),
];

/// What the threads of the case share.
struct Month<'a> {
    folder: PathBuf,
    amqp_url: String,
    seed: u64,
    work: &'a Work,
    jobs: Vec<Job>,
    begun_runs: AtomicUsize,
    sound_runs: AtomicUsize,
    has_failed: AtomicBool,
}

fn many_runs(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::usual();
    work.llm.release();
    let second_llm = Llm::start(Duration::from_millis(300));
    let servers = [&work.llm, &second_llm];
    let mut fleet = Fleet::start(FleetPlan::of_workers(&work, servers, &context.proxy.url(), context.folder), &[]);
    let job = |courses: &[Course], flags| Job { flags, ..Job::of_courses(courses) };
    let month = Month {
        folder: context.folder.to_owned(),
        amqp_url: context.proxy.url(),
        seed: context.seed,
        work: &work,
        jobs: vec![
            job(&[Course::Mended, Course::Unusable, Course::Kept], "--mutants 5"),
            job(&[Course::Repaired, Course::Declined, Course::Unreviewed], "--mutants 5 --seed 1"),
            job(&[Course::Questioned, Course::Buggy], "--mutants 5 --review on --temperature 0.7"),
            job(&[Course::Kept, Course::Unusable, Course::Repaired, Course::Searched], "--mutants 0 --review off"),
        ],
        begun_runs: 0.into(),
        sound_runs: 0.into(),
        has_failed: false.into(),
    };
    month.jobs.iter().for_each(|job| _ = expected_output(&work, job));

    let half_working = HalfWorking::start(&work, &context.proxy.url(), context.folder);
    let (faults, kills) = std::thread::scope(|scope| {
        let users: Vec<_> = (0..RUNS_AT_ONCE).map(|_| scope.spawn(|| month.keep_running())).collect();
        let is_over = || users.iter().all(|user| user.is_finished());
        let counts = std::thread::scope(|scope| {
            scope.spawn(|| half_working.keep_restarting(month.seed, is_over));
            cause_faults(context, &fleet, servers, is_over)
        });
        users.into_iter().try_for_each(|user| user.join().expect("no panic")).map(|()| counts)
    })?;
    half_working.check()?;
    drop(half_working);

    let listed = month.command("status --json").output().expect("it starts").stdout;
    if listed.trim_ascii() != b"[]" {
        return Err(format!("runs have left queues: {}", String::from_utf8_lossy(&listed)));
    }
    let names = context.broker.queue_names();
    if let Some(name) = names.iter().find(|name| !name.starts_with('_')) {
        return Err(format!("the queue {name} is left"));
    }
    wait_until("the killed workers are back", DEADLINE, || fleet.restarts() >= kills);
    if fleet.restarts() != kills || fleet.finish(DEADLINE).values().any(|code| *code != Some(0)) {
        return Err(format!("{} restarts for {kills} kills: {:?}", fleet.restarts(), fleet.unexpected_exit_codes()));
    }
    Ok(CaseReport {
        faults: format!("{} runs, {faults} faults, --seed {}", month.begun_runs.into_inner(), context.seed),
        restarts: kills,
        reconnects: fleet.reconnects(),
        redelivered: 0,
        duplicates: 0,
        items: month.sound_runs.into_inner() as u64,
        repeated_requests: 0,
    })
}

/// Returns the number of faults, and how many of them were kills.
fn cause_faults(context: &CaseContext, fleet: &Fleet, servers: [&Llm; 2], is_over: impl Fn() -> bool) -> (u32, u32) {
    let mut random = Random::new(context.seed, "faults");
    let (mut faults, mut kills) = (0, 0);
    while !is_over() {
        std::thread::sleep(Duration::from_millis(random.between(2_000, 8_000) as u64));
        let (struck, condition) = match random.below(7) {
            0 => (&servers[..], Condition::Failing),
            1 | 2 => (std::slice::from_ref(random.pick(&servers)), Condition::Failing),
            3 => (std::slice::from_ref(random.pick(&servers)), Condition::Hanging),
            4 => {
                context.proxy.cause(ConnectionFault::Cut);
                (&servers[..0], Condition::Sound)
            }
            _ => {
                fleet.kill_and_wait(random.pick::<&str>(&WORKERS));
                kills += 1;
                (&servers[..0], Condition::Sound)
            }
        };
        faults += 1;
        struck.iter().for_each(|server| server.set_condition(condition));
        std::thread::sleep(Duration::from_secs(random.between(1, 10) as u64) * struck.len().min(1) as u32);
        struck.iter().for_each(|server| server.set_condition(Condition::Sound));
    }
    (faults, kills)
}

impl Month<'_> {
    fn command(&self, line: &str) -> std::process::Command {
        command(&self.folder, &format!("{line} --amqp-url {}", self.amqp_url))
    }

    fn keep_running(&self) -> Result<(), String> {
        while self.sound_runs.load(Ordering::SeqCst) < SOUND_RUNS && !self.has_failed.load(Ordering::SeqCst) {
            let number = self.begun_runs.fetch_add(1, Ordering::SeqCst);
            let mut random = Random::new(self.seed, &format!("run {number}"));
            let fate = *random.pick(&FATES);
            let out = format!("out-{number}");
            if let Err(problem) = self.make_run(&out, fate, &mut random) {
                self.has_failed.store(true, Ordering::SeqCst);
                return Err(format!("{out}, {fate:?}: {problem}\n{}", tail(&self.log(&out))));
            }
        }
        Ok(())
    }

    fn log(&self, out: &str) -> String {
        fs::read_to_string(self.folder.join(format!("{out}.log"))).unwrap_or_default()
    }

    fn start(&self, out: &str, job: &Job, flags: &str) -> Running {
        let log = OpenOptions::new().create(true).append(true).open(self.folder.join(format!("{out}.log")));
        let mut command = self.command(&format!("run {} --fleet --out {out} {flags}", job.arguments()));
        Running(command.stderr(log.expect("a log")).spawn().expect("it starts"))
    }

    fn make_run(&self, out: &str, fate: Fate, random: &mut Random) -> Result<(), String> {
        let job = random.pick(&self.jobs);
        let lifetime = Duration::from_millis(random.between(0, 12_000) as u64);
        match fate {
            Fate::Undisturbed => {}
            Fate::Signalled(signal) => {
                end_after(self.start_until_named(out, job, "")?, lifetime, signal);
                std::thread::sleep(Duration::from_millis(random.between(0, 5_000) as u64));
            }
            Fate::Limited => match self.start(out, job, "--max-tokens-total 500").wait(DEADLINE) {
                Some(5) => {}
                code => return Err(format!("exit code {code:?} at the limit")),
            },
            Fate::Doomed(field) => {
                let flags = format!("--extra-body {{\"{field}\":1}} --startup-wait 5");
                end_after(self.start_until_named(out, job, &flags)?, 2 * lifetime, libc::SIGINT);
                return self.give_up(out);
            }
        }
        match self.start(out, job, crate::process::HIGH_LIMIT).wait(DEADLINE) {
            Some(0) => expected_output(self.work, job).compare(&self.folder.join(out))?,
            code => return Err(format!("exit code {code:?}")),
        }
        self.sound_runs.fetch_add(1, Ordering::SeqCst);
        // A cut connection may have kept it from deleting its queues. It has said so then.
        if self.log(out).contains("may be left") { self.give_up(out) } else { Ok(()) }
    }

    /// A run exits if a cut keeps it from the broker for all of its `--startup-wait`. It is then started again.
    fn start_until_named(&self, out: &str, job: &Job, flags: &str) -> Result<Running, String> {
        let is_named = || self.log(out).contains("name on the fleet is");
        loop {
            let mut run = self.start(out, job, flags);
            wait_until("the run has its name", DEADLINE, || is_named() || has_ended(&mut run));
            if is_named() {
                return Ok(run);
            }
            if !self.log(out).lines().last().is_some_and(|line| line.contains("no broker at")) {
                return Err("it has ended without a name".into());
            }
            println!("many-runs: {out} found no broker in time, and starts again");
        }
    }

    /// Deletes the queues of a run, if it has left any.
    fn give_up(&self, out: &str) -> Result<(), String> {
        let log = self.log(out);
        let name = log.split("name on the fleet is ").nth(1).and_then(|rest| rest.lines().next()).ok_or("no name")?;
        wait_until("the run is gone", DEADLINE, || {
            let purged = self.command(&format!("purge --run {name} --yes")).output().expect("it starts");
            purged.status.success() || String::from_utf8_lossy(&purged.stderr).contains("there is no run")
        });
        Ok(())
    }
}

fn has_ended(run: &mut Running) -> bool {
    run.0.try_wait().expect("a child of ours").is_some()
}

fn end_after(mut run: Running, lifetime: Duration, signal: i32) {
    let named = Instant::now();
    wait_until("its time is over", DEADLINE, || named.elapsed() >= lifetime || has_ended(&mut run));
    if !has_ended(&mut run) {
        run.signal(signal);
        run.wait(DEADLINE);
    }
}
