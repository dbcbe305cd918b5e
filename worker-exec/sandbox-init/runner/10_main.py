# The main loop of the runner: receives requests and forks a process for each.

def run_program(job_fd, results_fd, stdio, uid):
    """Runs one program, in a process that has just been forked. Never returns."""
    status = 70
    try:
        restrict_program(results_fd, stdio, uid)
        job = marshal.loads(posix.pread(job_fd, posix.fstat(job_fd).st_size, 0))
        posix.close(job_fd)
        gc.enable()
        run(type(sys.implementation)(**job))
        status = 0
    except MemoryError:
        status = EXIT_OUT_OF_MEMORY
    finally:
        exit_process(status)


def warm_up():
    """Runs a harmless program some times. Python optimises code while it runs. Without this, each new process would do so
    again, and would have to copy the memory that this changes."""
    control_fd, null = posix.dup(CONTROL_FD), posix.open("/dev/null", posix.O_WRONLY)
    posix.dup2(null, RESULTS_FD)
    job = dict.fromkeys(("example_indices", "is_unbuffered", "is_evaluation", "is_script"))
    job.update(function_name="f", program="def f(x):\n    return [x]\n", examples="examples = [{'x': 1}, {'x': 2}, {}]")
    job.update(has_canonical_results=True, mutant_count=2, skipped_examples=[], skipped_mutants=[])
    for is_second_run in [False, True] * 10:
        mutants = "" if is_second_run else "def f(x):\n    return [x] if _mutant_ < 2 else x\n"
        run(type(sys.implementation)(**job, is_second_run=is_second_run, mutants=mutants, candidates=[dump_value({"x": 3})]))
        compiled.clear()
    del modules["program"], modules["examples"]
    program_code.clear()
    lines.clear()
    set_digit_limit(DEFAULT_DIGIT_LIMIT)
    posix.dup2(control_fd, CONTROL_FD)
    posix.close(control_fd)
    posix.close(null)


def main():
    preload()
    saved_names.update(globals())
    warm_up()
    control = _socket.socket(fileno=CONTROL_FD)
    version = ".".join(map(str, sys.version_info[:3]))
    sys.modules["__main__"] = type(sys)("__main__")
    has_landlock = restrict_runner()
    # Keeps the memory small and unchanged, so that forks are fast.
    gc.collect()
    getattr(libc, "malloc_trim", int)(0)  # only glibc has it
    gc.disable()
    gc.freeze()
    control.send(("%s\nlandlock=%d" % (version, has_landlock)).encode())
    flags = SIGCHLD | CLONE_PARENT | (CLONE_NEWPID if HAS_PID_NAMESPACE_PER_PROGRAM else 0)
    while True:
        request, ancillary, _, _ = control.recvmsg(4, _socket.CMSG_SPACE(20))
        if not request:
            posix._exit(0)
        fds = ancillary[0][2]
        fds = [int.from_bytes(fds[at : at + 4], sys.byteorder) for at in range(0, len(fds), 4)]
        job_fd, results_fd, *stdio = fds
        pid = syscall(CLONE, flags, 0, 0, 0, 0)
        if pid == 0:
            run_program(job_fd, results_fd, stdio, int.from_bytes(request, "little"))
        for fd in fds:
            posix.close(fd)
        control.send(str(pid).encode())


main()
