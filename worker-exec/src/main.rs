//! `worker-exec`, as a program of its own.

/// Making samples allocates many small strings on all cores. With this allocator, it takes a third less time than with
/// that of glibc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    worker_exec::process::main()
}
