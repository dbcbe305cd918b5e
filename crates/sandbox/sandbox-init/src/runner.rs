//! Starts a Python runner and asks it to fork processes. The runner is an interpreter that has already started, so a fork
//! of it can run a program at once.
//!
//! The interpreter runs the package `runner/case2code_runner`, which the build bundles into this program. Its modules
//! leave `sys.modules` before the first program runs, and their globals are repaired after each call.

use std::{
    fs::File,
    io::{self, PipeWriter, Read},
    mem::zeroed,
    os::{
        fd::{AsRawFd, FromRawFd, RawFd},
        unix::{net::UnixStream, process::CommandExt},
    },
    process::{Command, Stdio},
    time::Duration,
};

use crate::{
    Separation,
    frame::{RunnerKind, SandboxSettings},
    protocol::{CONTROL_FD, LIBRARIES_VARIABLE, MAX_SCRIPT_TASKS, SCRATCH_BYTES},
    seccomp::{self, Rights},
};

/// Time in which the runner must load its modules, and in which it must fork.
const ANSWER_DEADLINE: Duration = Duration::from_secs(30);
/// Limit for all steps of a process together. It is far below the broker's consumer timeout of 30 minutes.
pub const PROCESS_WALL_LIMIT: Duration = Duration::from_secs(8 * 60);
/// Stack size of a program. It influences outcomes, because the recursion depth and the addresses of objects depend on
/// it.
const STACK_BYTES: u64 = 8 << 20;
/// Additional address space for the stacks of a script's threads. What they really use counts as its memory.
const THREAD_STACKS_BYTES: u64 = 1 << 30;

/// Imports [`PACKAGE`] from its arguments and runs it.
const BOOT: &str = include_str!("../runner/boot.py");
/// The name and the source of each module of `case2code_runner`.
const PACKAGE: &[[&str; 2]] = include!(concat!(env!("OUT_DIR"), "/runner.rs"));

/// A running Python runner. It has one thread and never reads anything from a program.
pub struct Runner {
    control: UnixStream,
    /// The Python version, and whether Landlock is active, on one line each.
    pub greeting: String,
    /// Whether its programs may start threads and processes.
    pub has_tasks: bool,
}

impl Runner {
    /// Starts a runner and waits until it has loaded its modules.
    pub fn start(
        python: &str,
        separation: Separation,
        sandbox_settings: &SandboxSettings,
        kind: RunnerKind,
        has_tasks: bool,
    ) -> Result<Self, String> {
        let (control, theirs) = socket_pair().map_err(|error| format!("cannot create a socket: {error}"))?;
        let hex = |filter: Vec<u8>| filter.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
        let rights = match (kind.is_extended, has_tasks) {
            (false, _) => Rights::Function,
            (true, false) => Rights::Script,
            (true, true) => Rights::ScriptWithTasks,
        };
        let stacks_bytes = if has_tasks { THREAD_STACKS_BYTES } else { 0 };
        // `settings.py` reads these.
        let settings = [
            format!("has_preloaded_modules={}", kind.has_preloaded_modules),
            format!("has_uid_per_program={}", separation == Separation::Uids),
            format!("has_pid_namespace_per_program={}", separation == Separation::PidNamespaces),
            format!("imports={}", sandbox_settings.imports[..kind.import_count].join(" ")),
            format!("libraries={}", std::env::var(LIBRARIES_VARIABLE).unwrap_or_default()),
            format!("runner_filter={}", hex(seccomp::for_runner(separation, rights))),
            format!("program_filter={}", hex(seccomp::for_programs(separation, rights))),
            format!("is_extended={}", kind.is_extended),
            format!("max_tasks={}", if has_tasks { MAX_SCRIPT_TASKS } else { 0 }),
            format!("thread_stacks_bytes={stacks_bytes}"),
            format!("clone={}", libc::SYS_clone),
            format!("capset={}", libc::SYS_capset),
            format!("seccomp={}", libc::SYS_seccomp),
        ];
        let control_fd = theirs.as_raw_fd();
        let memory_bytes = sandbox_settings.memory_bytes + stacks_bytes;
        let after_fork = move || {
            // SAFETY: all calls are async-signal-safe, and `theirs` stays open until the child has started.
            unsafe {
                libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
                // Fixes the addresses of objects. The order of plain objects in a set depends on them. gVisor does not
                // support this, so there only the second run shows that the outcome of such a function is not stable.
                // Fixed addresses leave only 128 MiB for the stack, which extended scripts may enlarge.
                if !kind.is_extended {
                    libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong);
                }
                check(libc::dup2(control_fd, CONTROL_FD))?;
                // The worker may have inherited descriptors from its own parent, for example from a shell.
                if libc::syscall(libc::SYS_close_range, CONTROL_FD + 1, u32::MAX, libc::CLOSE_RANGE_CLOEXEC) != 0 {
                    // gVisor and kernels before 5.11 lack the call.
                    (CONTROL_FD + 1..1024).for_each(|fd| _ = libc::fcntl(fd, libc::F_SETFD, libc::FD_CLOEXEC));
                }
            }
            let limits = [
                (libc::RLIMIT_CORE, 0),
                (libc::RLIMIT_FSIZE, SCRATCH_BYTES),
                (libc::RLIMIT_NOFILE, 64),
                (libc::RLIMIT_MEMLOCK, 0),
                (libc::RLIMIT_MSGQUEUE, 0),
                (libc::RLIMIT_SIGPENDING, 64),
                (libc::RLIMIT_STACK, STACK_BYTES),
                (libc::RLIMIT_AS, memory_bytes),
                // Ends a program if the supervisor does not.
                (libc::RLIMIT_CPU, 2 * PROCESS_WALL_LIMIT.as_secs()),
            ];
            limits.iter().try_for_each(|(resource, value)| {
                let mut limit = libc::rlimit { rlim_cur: *value, rlim_max: *value };
                if kind.is_extended && *resource == libc::RLIMIT_STACK {
                    // Keeps the hard limit. The stack is part of the address space, which is limited.
                    // SAFETY: the struct outlives the call.
                    check(unsafe { libc::getrlimit(*resource, &mut limit) })?;
                    limit.rlim_cur = *value;
                }
                // SAFETY: the struct outlives the call.
                let result = check(unsafe { libc::setrlimit(*resource, &limit) });
                // gVisor refuses these two. The filter denies message queues and queued signals in any case.
                if [libc::RLIMIT_MSGQUEUE, libc::RLIMIT_SIGPENDING].contains(resource) { Ok(()) } else { result }
            })
        };
        let mut command = Command::new(python);
        command.args(["-s", "-S", "-B", "-c", BOOT]).args(PACKAGE.as_flattened()).arg("--").args(settings);
        command.stdin(Stdio::null()).stdout(Stdio::null());
        command.env_clear().env("PYTHONHASHSEED", kind.hash_seed.to_string()).env("PYTHONUTF8", "1").env("TZ", "UTC");
        // The image sets PATH. The runner removes both variables again.
        command.env("PATH", std::env::var_os("PATH").unwrap_or_default());
        if let Some(folders) = std::env::var_os("LD_LIBRARY_PATH").filter(|folders| !folders.is_empty()) {
            command.env("LD_LIBRARY_PATH", folders);
        }
        if kind.is_extended {
            // Otherwise each thread reserves 64 MiB of address space, and numpy starts one for each core.
            command.envs(["MALLOC_ARENA_MAX", "OPENBLAS_NUM_THREADS", "OMP_NUM_THREADS"].map(|name| (name, "1")));
        }
        if kind.import_count > 0 || kind.is_extended {
            command.env("PYTHONPATH", std::env::var_os("PYTHONPATH").unwrap_or_default());
        }
        command.stderr(Stdio::piped());
        // SAFETY: `after_fork` makes only async-signal-safe calls.
        unsafe { command.pre_exec(after_fork) };
        let mut process = command.spawn().map_err(|error| match error.raw_os_error() {
            // Lower limits would change outcomes, so this is an error.
            Some(libc::EPERM) => format!(
                "the hard limits of this process are too low: programs need a stack of {} MiB and the memory of \
                 --memory-limit (see ulimit -Ha)",
                STACK_BYTES >> 20
            ),
            _ => format!("cannot start Python {python}: {error}"),
        })?;
        drop(theirs);
        let mut runner = Self { control, greeting: String::new(), has_tasks };
        let greeting = runner.control.set_read_timeout(Some(ANSWER_DEADLINE)).and_then(|()| runner.receive());
        runner.greeting = greeting.map_err(|error| {
            let _ = process.kill();
            let mut errors = String::new();
            let _ = process.stderr.take().map(|mut stderr| stderr.read_to_string(&mut errors));
            format!("Python did not start: {}", errors.lines().last().unwrap_or(&error.to_string()))
        })?;
        Ok(runner)
    }

    /// Asks the runner to fork a process for a program. The process reads its job from `job`, writes its results to
    /// `results` and switches to `uid`, unless that is 0. `further` holds nothing, the messages of a dialog, or its
    /// stdin, stdout and stderr, which are `/dev/null` otherwise. The process becomes a child of this process.
    pub fn request_fork(&self, job: File, results: PipeWriter, further: &[File], uid: u32) -> io::Result<()> {
        let fds: Vec<RawFd> =
            [job.as_raw_fd(), results.as_raw_fd()].into_iter().chain(further.iter().map(File::as_raw_fd)).collect();
        send_with_fds(self.control.as_raw_fd(), &uid.to_le_bytes(), &fds)
    }

    /// The pid of the process that the runner was asked to fork.
    pub fn forked_pid(&mut self) -> io::Result<libc::pid_t> {
        let answer = self.receive()?;
        let pid = answer.parse().ok().filter(|pid| *pid > 0);
        pid.ok_or_else(|| io::Error::other("the runner could not fork"))
    }

    /// Waits for an answer of the runner.
    fn receive(&mut self) -> io::Result<String> {
        let mut buffer = [0; 100];
        let count = self.control.read(&mut buffer)?;
        if count == 0 {
            return Err(io::Error::other("the runner has ended"));
        }
        Ok(String::from_utf8_lossy(&buffer[..count]).into_owned())
    }
}

/// Two connected sockets. They carry packets, because with a stream, the runner would wake up each time this process reads
/// one of its answers.
fn socket_pair() -> io::Result<(UnixStream, UnixStream)> {
    let mut fds = [0; 2];
    // SAFETY: the call fills the array, and nothing else owns the new descriptors.
    unsafe {
        check(libc::socketpair(libc::AF_UNIX, libc::SOCK_SEQPACKET | libc::SOCK_CLOEXEC, 0, fds.as_mut_ptr()))?;
        Ok((UnixStream::from_raw_fd(fds[0]), UnixStream::from_raw_fd(fds[1])))
    }
}

/// Sends one packet together with up to five descriptors.
fn send_with_fds(socket: RawFd, bytes: &[u8], fds: &[RawFd]) -> io::Result<()> {
    #[repr(align(8))]
    struct ControlBuffer([u8; 64]);
    let mut control = ControlBuffer([0; 64]);
    let mut data = libc::iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
    let fds_bytes = size_of_val(fds) as u32;
    // SAFETY: one header and five descriptors take 36 bytes, so they fit into the control buffer.
    unsafe {
        let mut message: libc::msghdr = zeroed();
        message.msg_iov = &mut data;
        message.msg_iovlen = 1;
        message.msg_control = control.0.as_mut_ptr().cast();
        message.msg_controllen = libc::CMSG_SPACE(fds_bytes) as _;
        let header = libc::CMSG_FIRSTHDR(&message);
        (*header).cmsg_level = libc::SOL_SOCKET;
        (*header).cmsg_type = libc::SCM_RIGHTS;
        (*header).cmsg_len = libc::CMSG_LEN(fds_bytes) as _;
        libc::CMSG_DATA(header).copy_from_nonoverlapping(fds.as_ptr().cast(), size_of_val(fds));
        check(libc::sendmsg(socket, &message, libc::MSG_NOSIGNAL) as libc::c_int)
    }
}

/// Converts the return value of a system call into a `Result`.
pub fn check(result: libc::c_int) -> io::Result<()> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}
