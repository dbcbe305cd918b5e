//! The `case2code` command.

use std::{process::ExitCode, thread};

use runtime::error::{Failure, exit};

/// Samples are many small strings, made on all cores. With this allocator, that takes a third less time than with glibc's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    // The Python package contains a single program, and starts it under the names of the workers too.
    match std::env::args_os().next() {
        Some(name) if name == "worker-llm" => return worker_llm::process::main(),
        Some(name) if name == "worker-exec" => return worker_exec::process::main(),
        _ => {}
    }
    // `case2code probe` only checks the health of a running process, for containers.
    if let Some(exit_code) = runtime::telemetry::probe() {
        return exit_code;
    }
    runtime::telemetry::init_logs();
    runtime::descriptors::raise_limit();
    // The stack of the main thread is as large as the calling shell says (`ulimit -s`), which may be too small.
    let command = thread::Builder::new().stack_size(8 << 20).spawn(coordinator::cli::main);
    match command.map(thread::JoinHandle::join) {
        Ok(Ok(result)) => exit(result),
        Ok(Err(panic)) => std::panic::resume_unwind(panic),
        Err(error) => exit(Err(Failure::Other(error.into()))),
    }
}
