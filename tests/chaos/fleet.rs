//! A whole fleet as processes. A supervisor restarts every process that dies, as Kubernetes would.

use std::{
    collections::BTreeMap,
    fs::{File, OpenOptions},
    os::unix::process::ExitStatusExt as _,
    path::{Path, PathBuf},
    process::{Child, ExitStatus, Stdio},
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicBool, Ordering},
    },
    thread::JoinHandle,
    time::Duration,
};

use crate::{
    context::DEADLINE,
    llm::Llm,
    process::{FAST_TIMERS, handles_sigterm, program, wait_until},
    work::{Job, Work},
};

/// Each role has one process. The roles `run` and `neighbour` are the coordinators.
pub const WORKERS: [&str; 4] = ["llm-0", "llm-1", "exec-0", "exec-1"];

/// How the processes are started.
#[derive(Clone)]
pub struct FleetPlan {
    /// The program and the arguments of each role.
    commands: BTreeMap<&'static str, (&'static str, String)>,
    folder: PathBuf,
    /// The factor by which the timers of all processes are sped up. 1 is real time.
    timer_speed: u32,
    /// The Docker engine of all processes, if it is not that of the machine.
    docker_host: Option<String>,
}

impl FleetPlan {
    pub fn new(work: &Work, name: &str, amqp_url: &str, folder: &Path) -> Self {
        let mut commands = BTreeMap::new();
        let common = format!(" --amqp-url {amqp_url} --startup-wait 600");
        let run = |job: &Job, places: &str| ("case2code", format!("run {} --fleet {places}", job.arguments()));
        commands.insert("run", run(&work.job, &format!("--out out --run {name}")));
        if let Some(neighbour) = &work.neighbour {
            // This one has a work folder, and the default name.
            commands.insert("neighbour", run(neighbour, &format!("--out file://{}/neighbour", folder.display())));
        }
        commands.extend(["llm-0", "llm-1"].map(|role| (role, ("worker-llm", work.llm.flags()))));
        commands.extend(["exec-0", "exec-1"].map(|role| (role, ("worker-exec", work.sandbox_flags()))));
        commands.values_mut().for_each(|(_, arguments)| *arguments += &common);
        Self { commands, folder: folder.to_owned(), timer_speed: 1, docker_host: None }
    }

    /// Standing workers without a run. Each worker-llm has a server of its own.
    pub fn of_workers(work: &Work, servers: [&Llm; 2], amqp_url: &str, folder: &Path) -> Self {
        let mut plan = Self::new(work, "", amqp_url, folder);
        plan.commands.retain(|role, _| WORKERS.contains(role));
        for (role, server) in WORKERS.into_iter().zip(servers) {
            let (_, arguments) = plan.commands.get_mut(role).expect("a role");
            *arguments = arguments.replace(&work.llm.flags(), &server.flags());
        }
        plan
    }

    /// Any processes. Each has a role, a program and its flags.
    pub fn of_roles(roles: Vec<(&'static str, &'static str, String)>, amqp_url: &str, folder: &Path) -> Self {
        let common = format!("--amqp-url {amqp_url} --startup-wait 600");
        let commands = roles.into_iter().map(|(role, program, flags)| (role, (program, format!("{flags} {common}"))));
        Self { commands: commands.collect(), folder: folder.to_owned(), timer_speed: 1, docker_host: None }
    }

    pub fn with_fast_timers(self) -> Self {
        self.with_timer_speed(FAST_TIMERS)
    }

    pub fn with_timer_speed(self, timer_speed: u32) -> Self {
        Self { timer_speed, ..self }
    }

    pub fn with_docker_host(self, host: String) -> Self {
        Self { docker_host: Some(host), ..self }
    }
}

/// A running fleet. It is killed when dropped.
pub struct Fleet {
    plan: FleetPlan,
    shared: Arc<Shared>,
    supervisor: Option<JoinHandle<()>>,
}

struct Shared {
    processes: Mutex<BTreeMap<&'static str, Process>>,
    is_ended: AtomicBool,
    /// The exit codes that the faults of this case may cause.
    allowed_exit_codes: Mutex<Vec<i32>>,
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
    failpoint: &'static str,
}

impl Fleet {
    /// Starts all processes. Those of the `held` roles end before they do anything, and wait for [`Self::start_again`].
    pub fn start(plan: FleetPlan, held: &[&str]) -> Self {
        let start = |role: &'static str| {
            let is_held = held.contains(&role);
            let mut child = spawn(&plan, role, "");
            if is_held {
                child.kill().and_then(|()| child.wait()).expect("a child of ours");
            }
            let starts = u32::from(!is_held);
            (role, Process { child, is_done: false, is_held, starts, unexpected_exit_codes: Vec::new(), failpoint: "" })
        };
        let processes = Mutex::new(plan.commands.keys().copied().map(start).collect());
        let shared =
            Arc::new(Shared { processes, is_ended: AtomicBool::default(), allowed_exit_codes: Mutex::default() });
        let (supervised, supervisor_plan) = (Arc::clone(&shared), plan.clone());
        let supervisor = std::thread::spawn(move || {
            while !supervised.is_ended.load(Ordering::SeqCst) {
                supervised.restart_dead_processes(&supervisor_plan);
                std::thread::sleep(Duration::from_millis(20));
            }
        });
        Self { plan, shared, supervisor: Some(supervisor) }
    }

    pub fn roles(&self) -> impl Iterator<Item = &'static str> + Clone + use<> {
        Vec::from_iter(self.plan.commands.keys().copied()).into_iter()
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

    /// Kills a process, and waits until the supervisor has restarted it.
    pub fn kill_and_wait(&self, role: &str) {
        let starts = self.starts(role);
        self.kill(role);
        wait_until("the process is started again", DEADLINE, || self.starts(role) > starts);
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

    /// Starts a held process again.
    pub fn start_again(&self, role: &str) {
        self.start_with_failpoint(role, "");
    }

    /// The same with a failpoint, which also holds for each restart.
    pub fn start_with_failpoint(&self, role: &str, failpoint: &'static str) {
        let mut processes = self.shared.processes();
        let process = processes.get_mut(role).expect("a role");
        process.failpoint = failpoint;
        process.is_done = false;
        process.is_held = false;
        process.starts += 1;
        process.child = spawn(&self.plan, role, failpoint);
    }

    /// Starts a held process once for each failpoint, and waits until it has aborted there. `name=3` means the third time
    /// that it gets to a point.
    pub fn crash_at(&self, role: &str, failpoints: &[&str]) {
        for failpoint in failpoints {
            if let Some(process) = self.shared.processes().get_mut(role) {
                process.starts += 1;
                process.child = spawn(&self.plan, role, failpoint);
            }
            assert_eq!(self.wait_for_exit(role, DEADLINE).signal(), Some(libc::SIGABRT), "{role} at {failpoint}");
        }
    }

    /// Sends a signal to the process of a role, unless it has ended.
    pub fn signal(&self, role: &str, signal: i32) {
        let mut processes = self.shared.processes();
        let child = &mut processes.get_mut(role).expect("a role").child;
        if child.try_wait().expect("a child of ours").is_none() {
            // SAFETY: no memory is involved; the child is ours and not reaped yet.
            unsafe { libc::kill(i32::try_from(child.id()).expect("a pid"), signal) };
        }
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
        self.shared.processes().values().map(|process| process.starts.saturating_sub(1)).sum()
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
        self.shared.allowed_exit_codes.lock().expect("no panic").push(code);
    }

    pub fn reconnects(&self) -> usize {
        self.roles().map(|role| self.log(role).matches("connected to the broker again").count()).sum()
    }

    pub fn log(&self, role: &str) -> String {
        std::fs::read_to_string(log_path(&self.plan.folder, role)).unwrap_or_default()
    }

    /// Waits until all runs are done, then ends the workers with SIGTERM. Returns their exit codes.
    pub fn finish(&mut self, deadline: Duration) -> BTreeMap<&'static str, Option<i32>> {
        let are_runs_done = || self.roles().all(|role| WORKERS.contains(&role) || self.is_done(role));
        wait_until("all runs are done", deadline, || are_runs_done() || !self.unexpected_exit_codes().is_empty());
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
            let allowed = self.allowed_exit_codes.lock().expect("no panic");
            process.unexpected_exit_codes.extend(status.code().filter(|code| !allowed.contains(code)));
            process.starts += 1;
            process.child = spawn(plan, role, process.failpoint);
        }
    }
}

fn log_path(folder: &Path, role: &str) -> PathBuf {
    folder.join(format!("{role}.log"))
}

fn spawn(plan: &FleetPlan, role: &str, failpoint: &str) -> Child {
    let (name, arguments) = &plan.commands[role];
    let path = log_path(&plan.folder, role);
    let log: File = OpenOptions::new().create(true).append(true).open(path).expect("a log");
    let stderr = log.try_clone().expect("a log");
    let mut command = program(name);
    command.args(arguments.split_whitespace()).current_dir(&plan.folder).env("CASE2CODE_FAILPOINT", failpoint);
    command.env(runtime::timers::SPEED_VARIABLE, plan.timer_speed.to_string());
    command.envs(plan.docker_host.iter().map(|host| ("DOCKER_HOST", host)));
    command.stdout(Stdio::from(log)).stderr(Stdio::from(stderr)).spawn().expect("it starts")
}
