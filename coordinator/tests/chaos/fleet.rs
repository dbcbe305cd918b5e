//! A whole fleet as processes. A supervisor restarts every process that dies, as Kubernetes would.

use std::{
    collections::BTreeMap,
    fs::{File, OpenOptions},
    path::{Path, PathBuf},
    process::{Child, ExitStatus, Stdio},
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicBool, AtomicI32, Ordering},
    },
    thread::JoinHandle,
    time::Duration,
};

use crate::{
    llm::Llm,
    process::{handles_sigterm, program, wait_until},
};

/// The roles in a fleet. Each has one process.
pub const ROLES: [&str; 6] = ["submit", "llm-0", "llm-1", "exec-0", "exec-1", "sink"];

#[derive(Clone)]
pub struct FleetPlan {
    pub run: String,
    pub input: PathBuf,
    pub amqp_url: String,
    /// The flags of the LLM workers.
    pub writer: Vec<String>,
    pub sandbox: Vec<String>,
    pub folder: PathBuf,
    /// With standing workers, the roles `sink` and `submit` are the coordinators of two runs at once.
    pub is_standing: bool,
}

/// Flags for collecting functions, both in a fleet and in one process. They let functions of 3 MB pass.
pub const COLLECT_FLAGS: [&str; 4] = ["--shard-size", "25", "--max-code-chars", "8388608"];

/// The usual `--in-flight` of submit. It is small, so that submit has to wait for the workers.
const IN_FLIGHT: (&str, &str) = ("CASE2CODE_IN_FLIGHT", "40");

/// A running fleet. It is killed when dropped.
pub struct Fleet {
    plan: FleetPlan,
    shared: Arc<Shared>,
    supervisor: Option<JoinHandle<()>>,
}

struct Shared {
    processes: Mutex<BTreeMap<&'static str, Process>>,
    is_ended: AtomicBool,
    /// An exit code that the fault of this case may cause.
    allowed_exit_code: AtomicI32,
}

struct Process {
    child: Child,
    /// Whether it has ended successfully.
    is_done: bool,
    /// Whether the supervisor must not restart it.
    is_held: bool,
    starts: u32,
    /// Exit codes other than 0. Deaths by a signal have none.
    unexpected_exit_codes: Vec<i32>,
    environment: Vec<(String, String)>,
}

impl Fleet {
    /// Starts all processes. `environment` gives the additional environment variables of each role.
    pub fn start(plan: FleetPlan, environment: impl Fn(&str) -> Vec<(String, String)>) -> Self {
        let start = |role: &'static str| {
            let environment = environment(role);
            let child = spawn(&plan, role, &environment);
            let unexpected_exit_codes = Vec::new();
            (role, Process { child, is_done: false, is_held: false, starts: 1, unexpected_exit_codes, environment })
        };
        let processes = Mutex::new(ROLES.into_iter().map(start).collect());
        let shared =
            Arc::new(Shared { processes, is_ended: AtomicBool::default(), allowed_exit_code: AtomicI32::default() });
        let (supervised, supervisor_plan) = (Arc::clone(&shared), plan.clone());
        let supervisor = std::thread::spawn(move || {
            while !supervised.is_ended.load(Ordering::SeqCst) {
                supervised.restart_dead_processes(&supervisor_plan);
                std::thread::sleep(Duration::from_millis(20));
            }
        });
        Self { plan, shared, supervisor: Some(supervisor) }
    }

    pub fn out(&self) -> PathBuf {
        self.plan.folder.join("out")
    }

    /// Kills a process with SIGKILL. The supervisor restarts it.
    pub fn kill(&self, role: &str) {
        let mut processes = self.shared.processes();
        let process = processes.get_mut(role).expect("a role");
        if !process.is_done {
            let _ = process.child.kill();
        }
    }

    /// Kills a process, and keeps it from being restarted until [`Self::start_again`].
    pub fn kill_and_hold(&self, role: &str) {
        let mut processes = self.shared.processes();
        let process = processes.get_mut(role).expect("a role");
        process.is_held = true;
        let _ = process.child.kill();
        let _ = process.child.wait();
    }

    /// Keeps a process from being restarted once it has ended, until [`Self::start_again`].
    pub fn hold_when_ended(&self, role: &str) {
        self.shared.processes().get_mut(role).expect("a role").is_held = true;
    }

    /// Starts a held process again, with other environment variables.
    pub fn start_again(&self, role: &'static str, environment: &[(String, String)]) {
        let mut processes = self.shared.processes();
        let process = processes.get_mut(role).expect("a role");
        process.environment = environment.to_vec();
        process.is_done = false;
        process.is_held = false;
        process.starts += 1;
        process.child = spawn(&self.plan, role, environment);
    }

    pub fn signal(&self, role: &str, signal: i32) {
        let pid = i32::try_from(self.shared.processes()[role].child.id()).expect("a pid");
        // SAFETY: no memory is involved; the child is ours, and whoever reaps it starts another in its place.
        unsafe { libc::kill(pid, signal) };
    }

    /// Waits until a held process has ended, and returns its status.
    pub fn wait_for_exit(&self, role: &str, deadline: Duration) -> ExitStatus {
        let status =
            || self.shared.processes().get_mut(role).expect("a role").child.try_wait().expect("a child of ours");
        wait_until("the process has ended", deadline, || status().is_some());
        status().expect("it has ended")
    }

    pub fn is_done(&self, role: &str) -> bool {
        self.shared.processes()[role].is_done
    }

    /// How often processes were started again, over all roles.
    pub fn restarts(&self) -> u32 {
        self.shared.processes().values().map(|process| process.starts - 1).sum()
    }

    pub fn starts(&self, role: &str) -> u32 {
        self.shared.processes()[role].starts
    }

    /// All exit codes that should not have occurred, with the roles.
    pub fn unexpected_exit_codes(&self) -> Vec<(&'static str, i32)> {
        let processes = self.shared.processes();
        let codes = |(role, process): (&&'static str, &Process)| {
            process.unexpected_exit_codes.iter().map(|code| (*role, *code)).collect::<Vec<_>>()
        };
        processes.iter().flat_map(codes).collect()
    }

    pub fn allow_exit_code(&self, code: i32) {
        self.shared.allowed_exit_code.store(code, Ordering::SeqCst);
    }

    pub fn reconnects(&self) -> usize {
        ROLES.iter().map(|role| self.log(role).matches("connected to the broker again").count()).sum()
    }

    pub fn log(&self, role: &str) -> String {
        std::fs::read_to_string(log_path(&self.plan.folder, role)).unwrap_or_default()
    }

    /// Waits until the sink is done, then ends all other processes with SIGTERM. Returns their exit codes.
    pub fn finish(&mut self, deadline: Duration) -> BTreeMap<&'static str, Option<i32>> {
        wait_until("the sink is done", deadline, || self.is_done("sink"));
        wait_until("the second run is done", deadline, || !self.plan.is_standing || self.is_done("submit"));
        self.shared.is_ended.store(true, Ordering::SeqCst);
        if let Some(supervisor) = self.supervisor.take() {
            supervisor.join().expect("the supervisor does not panic");
        }
        let mut processes = self.shared.processes();
        let mut codes = BTreeMap::new();
        for (role, process) in processes.iter_mut().filter(|(_, process)| !process.is_done) {
            wait_until("a worker can be stopped", Duration::from_secs(300), || {
                handles_sigterm(process.child.id()) || process.child.try_wait().expect("a child of ours").is_some()
            });
            let pid = i32::try_from(process.child.id()).expect("a pid");
            // SAFETY: no memory is involved; the child is ours and not reaped yet.
            unsafe { libc::kill(pid, libc::SIGTERM) };
            wait_until("a worker has ended", Duration::from_secs(300), || {
                process.child.try_wait().expect("a child of ours").is_some()
            });
            codes.insert(*role, process.child.wait().expect("a child of ours").code());
        }
        codes
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        self.shared.is_ended.store(true, Ordering::SeqCst);
        if let Some(supervisor) = self.supervisor.take() {
            let _ = supervisor.join();
        }
        for process in self.shared.processes().values_mut() {
            let _ = process.child.kill();
            let _ = process.child.wait();
        }
    }
}

impl Shared {
    fn processes(&self) -> MutexGuard<'_, BTreeMap<&'static str, Process>> {
        self.processes.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn restart_dead_processes(&self, plan: &FleetPlan) {
        for (role, process) in self.processes().iter_mut().filter(|(_, process)| !process.is_done && !process.is_held) {
            let Some(status) = process.child.try_wait().expect("a child of ours") else { continue };
            if status.success() {
                process.is_done = true;
                continue;
            }
            let allowed = self.allowed_exit_code.load(Ordering::SeqCst);
            process.unexpected_exit_codes.extend(status.code().filter(|code| *code != allowed));
            process.starts += 1;
            process.child = spawn(plan, role, &process.environment);
        }
    }
}

fn log_path(folder: &Path, role: &str) -> PathBuf {
    folder.join(format!("{role}.log"))
}

fn spawn(plan: &FleetPlan, role: &str, environment: &[(String, String)]) -> Child {
    let (name, arguments) = command(plan, role);
    let path = log_path(&plan.folder, role);
    let log: File = OpenOptions::new().create(true).append(true).open(path).expect("a log");
    let stderr = log.try_clone().expect("a log");
    let mut command = program(name);
    command.args(arguments).args(["--amqp-url", &plan.amqp_url, "--startup-wait", "600"]);
    if !plan.is_standing || role == "sink" {
        command.args(["--run", &plan.run]);
    }
    command
        .env(IN_FLIGHT.0, IN_FLIGHT.1)
        .envs(environment.iter().cloned())
        .stdout(Stdio::from(log))
        .stderr(Stdio::from(stderr));
    command.spawn().expect("it starts")
}

/// The program of a role and its flags, without those that all roles have.
fn command(plan: &FleetPlan, role: &str) -> (&'static str, Vec<String>) {
    let text = |path: PathBuf| path.display().to_string();
    match role {
        "submit" | "sink" if plan.is_standing => {
            let out = text(plan.folder.join(if role == "sink" { "out" } else { "second" }));
            let arguments = ["run", &text(plan.input.clone()), "--fleet", "--out", &out].map(str::to_owned);
            ("case2code", [&arguments[..], &COLLECT_FLAGS.map(str::to_owned), &plan.writer].concat())
        }
        "submit" => {
            let (input, state) = (text(plan.input.clone()), text(plan.folder.join("state")));
            let arguments = ["submit", &input, "--state", &state].map(str::to_owned);
            ("case2code", [&arguments[..], &COLLECT_FLAGS.map(str::to_owned)].concat())
        }
        "sink" => ("case2code", vec!["sink".into(), "--out".into(), text(plan.folder.join("out"))]),
        "llm-0" | "llm-1" => ("worker-llm", plan.writer.clone()),
        _ => ("worker-exec", plan.sandbox.clone()),
    }
}

pub fn writer_flags(llm: Option<&Llm>) -> Vec<String> {
    match llm.map(|llm| (llm.url(), if llm.reviews { "on" } else { "off" })) {
        // Every function needs the model, so a fault of the LLM concerns all workers.
        Some((url, review)) => ["--writer", "openai", "--llm-url", &url, "--concurrency", "8", "--review", review]
            .map(str::to_owned)
            .into(),
        None => ["--writer", "builtin"].map(str::to_owned).into(),
    }
}
