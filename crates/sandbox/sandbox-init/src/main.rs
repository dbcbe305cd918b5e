//! The first process inside a sandbox (PID 1). It supervises the programs of the worker.
//!
//! It starts Python runners, which fork a process for each program. It passes the job to that process and the results
//! back to the worker, enforces the time limits, and reports how the process ended. It never evaluates anything that a
//! program wrote: results are only passed on as bytes.
//!
//! It reads jobs from stdin and writes results to stdout. The current folder is the scratch folder of the programs.
//!
//! - [`namespace`]: creates the namespaces and the file system, unless a container engine has done so
//! - [`mount_flags`]: makes mounts read-only
//! - [`frame`]: the messages from and to the worker
//! - [`protocol`]: numbers that the worker has to know as well
//! - [`runner`]: starts a Python interpreter and asks it to fork a process for each program
//! - [`seccomp`]: the system call filters of the runner and its programs
//! - [`socket`]: waits for one worker after another, in containers that the workers did not start
//! - [`supervisor`]: runs one program from its job to its end
//! - [`dialog`]: passes further messages to a process that waits for them
//! - [`meter`]: measures the time and the memory of a script and its child processes
//! - [`cleanup`]: removes what a program left behind

mod cleanup;
mod dialog;
mod frame;
mod meter;
mod mount_flags;
mod namespace;
#[expect(dead_code, reason = "most frames are only passed on to the worker")]
mod protocol;
mod runner;
mod seccomp;
mod socket;
mod supervisor;

use std::{
    collections::{BTreeMap, btree_map::Entry},
    fs::File,
    path::Path,
    process::ExitCode,
};

use frame::{JobReader, RunnerKind};
use runner::Runner;
use supervisor::Supervisor;

/// How the processes of different programs are kept apart. In addition, a system call filter always forbids programs to
/// signal or trace other processes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Separation {
    /// Each program has a uid of its own.
    Uids,
    /// Each program has a pid namespace of its own.
    PidNamespaces,
    /// Nothing else. Programs have the rights of the user who started the worker, and see the host's file system.
    None,
}

/// The kind of runner that starts before the first job arrives.
const FIRST_KIND: RunnerKind =
    RunnerKind { hash_seed: 0, has_preloaded_modules: false, import_count: 0, is_extended: false };
/// `/dev/shm` is a link to this name in the scratch folder. The runner creates it for extended scripts.
const SHARED_MEMORY: &str = ".shm";
const USAGE: &str = "usage: sandbox-init container PYTHON SCRATCH, listen FOLDER PYTHON SCRATCH, \
     namespace PYTHON [VISIBLE_PATH…], process PYTHON, or none PYTHON";

fn main() -> ExitCode {
    hide_inherited_descriptors();
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let result = match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["container", python, scratch] => serve_container(python, scratch),
        ["listen", folder, python, scratch] => socket::wait_for_worker(Path::new(folder))
            .map_err(|error| format!("{folder}: {error}"))
            .and_then(|()| serve_container(python, scratch))
            .and_then(|()| Err(format!("cannot start over: {}", socket::start_over()))),
        ["process", python] => serve_in_current_folder(python, check_landlock()),
        ["none", python] => serve_in_current_folder(python, Ok(())),
        ["namespace", python, ref visible_paths @ ..] => namespace::enter(python, visible_paths),
        _ => Err(USAGE.to_owned()),
    };
    let Err(message) = result else { return ExitCode::SUCCESS };
    let mut output = Vec::new();
    frame::push(&mut output, protocol::frame_kind::FATAL, message.as_bytes());
    let _ = frame::flush(&mut output);
    ExitCode::FAILURE
}

/// The worker may have inherited open files and sockets, for example from a scheduler. Runners must not get them, also
/// on kernels without `close_range`.
fn hide_inherited_descriptors() {
    let entries = std::fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let descriptors = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<libc::c_int>().ok());
    for descriptor in descriptors.filter(|descriptor| *descriptor > 2) {
        // SAFETY: the call takes only numbers.
        unsafe { libc::fcntl(descriptor, libc::F_SETFD, libc::FD_CLOEXEC) };
    }
}

fn serve_container(python: &str, scratch: &str) -> Result<(), String> {
    erase_environment();
    std::env::set_current_dir(scratch).map_err(|error| format!("{scratch}: {error}"))?;
    cleanup::remove_leftovers().map_err(|error| format!("{scratch}: {error}"))?;
    // Fails if the engine has created the folder. Scripts that need it then get a note.
    let _ = std::os::unix::fs::symlink(Path::new(scratch).join(SHARED_MEMORY), "/dev/shm");
    serve(python, Separation::Uids, File::open("/proc").ok())
}

/// Moves the variables out of the memory that `/proc/1/environ` shows. On gVisor, programs can read that file.
fn erase_environment() {
    let variables: Vec<_> = std::env::vars_os().collect();
    // SAFETY: this process has one thread. `environ` is a list of writable C strings that ends with a null pointer.
    unsafe {
        unsafe extern "C" {
            static environ: *const *mut libc::c_char;
        }
        for text in (0..).map(|at| *environ.add(at)).take_while(|text| !text.is_null()) {
            text.write_bytes(0, libc::strlen(text));
        }
        libc::clearenv();
        variables.into_iter().for_each(|(name, value)| std::env::set_var(name, value));
    }
}

/// Runs jobs in the current folder, unless a check has failed, and then removes it. The worker has created the folder for
/// this process.
fn serve_in_current_folder(python: &str, check: Result<(), String>) -> Result<(), String> {
    let result = check.and_then(|()| serve(python, Separation::None, File::open("/proc").ok()));
    let _ = std::env::current_dir().and_then(std::fs::remove_dir);
    result
}

/// Checks that Landlock can protect the user's files. Before version 3, it does not prevent that a program truncates
/// them.
fn check_landlock() -> Result<(), String> {
    // SAFETY: with these arguments, the call only returns the version.
    let version = unsafe { libc::syscall(libc::SYS_landlock_create_ruleset, 0, 0, 1) };
    if version >= 3 {
        return Ok(());
    }
    Err("this needs Linux 6.2 or later with `landlock` in the kernel parameter lsm=, because nothing else would protect \
         your files from the programs; install Docker instead"
        .to_owned())
}

/// Runs jobs until the worker closes stdin. `proc` is the folder `/proc`, if there is one.
fn serve(python: &str, separation: Separation, proc: Option<File>) -> Result<(), String> {
    let lost_worker = |error| format!("lost the connection to the worker: {error}");
    let mut jobs = JobReader::from_stdin().map_err(lost_worker)?;
    // Threads and child processes are safe only if all of them can be counted, measured and killed.
    let can_contain_tasks = separation != Separation::None && proc.is_some() && std::process::id() == 1;
    let start = |settings: &_, kind: RunnerKind| {
        Runner::start(python, separation, settings, kind, kind.is_extended && can_contain_tasks)
    };
    let first_runner = start(&jobs.settings, FIRST_KIND)?;
    let mut output = Vec::new();
    frame::push(&mut output, protocol::frame_kind::GREETING, first_runner.greeting.as_bytes());
    frame::flush(&mut output).map_err(lost_worker)?;
    // The other kinds start when a job needs them.
    let mut runners = BTreeMap::from([(FIRST_KIND, first_runner)]);
    let mut supervisor = Supervisor::new(separation, proc).map_err(|error| format!("scratch folder: {error}"))?;
    while let Some(job) = jobs.next().map_err(lost_worker)? {
        let runner = match runners.entry(job.runner_kind) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(start(&jobs.settings, job.runner_kind)?),
        };
        let ran = supervisor.run(runner, job, &mut jobs, &mut output);
        ran.map_err(|error| format!("cannot run a program: {error}"))?;
        if !jobs.has_buffered_data() {
            frame::flush(&mut output).map_err(lost_worker)?;
        }
    }
    Ok(())
}
