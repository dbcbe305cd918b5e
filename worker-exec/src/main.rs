//! `worker-exec`, as a program of its own.

/// Samples are many small strings, made on all cores. With this allocator, that takes a third less time than with glibc's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    worker_exec::process::main()
}
