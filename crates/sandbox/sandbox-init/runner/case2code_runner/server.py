"""The main loop of the runner: receives requests and forks a process for each."""

from __future__ import annotations

import _socket
import gc
import posix
import sys
from marshal import dumps as dump_value
from marshal import loads as load_value
from posix import _exit as exit_process
from sys import modules

from .dispatch import run
from .fork import fork_orphan, fork_sibling, has_clone_parent
from .frames import RESULTS_FD
from .guard import hide_package
from .job import Budget, Job
from .lines import lines, program_code
from .preload import preload
from .program import DEFAULT_DIGIT_LIMIT, compiled, set_digit_limit
from .protocol import CALLS, CONTROL_FD, EXIT_OUT_OF_MEMORY, EXPLORE, FIRST_RUN, SCRIPT, SEARCH, SECOND_RUN
from .restrict import Filter, libc, restrict_program, restrict_runner
from .script_job import run_job
from .settings import Settings

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn


def run_program(
    settings: Settings, program_filter: Filter, job_fd: int, results_fd: int, stdio: list[int], uid: int
) -> NoReturn:
    """Runs one program, in a process that has just been forked. Never returns."""
    status = 70
    dialog_fd = stdio.pop() if len(stdio) == 1 else None
    try:
        restrict_program(settings, program_filter, results_fd, stdio, uid)
        job = load_value(posix.pread(job_fd, posix.fstat(job_fd).st_size, 0))
        posix.close(job_fd)
        gc.enable()
        if job["kind"] == SCRIPT:
            run_job(Job(job), settings)
        run(Job(job), dialog_fd)
        status = 0
    except MemoryError:
        status = EXIT_OUT_OF_MEMORY
    finally:
        exit_process(status)


def warm_up() -> None:
    """Runs a harmless program some times. Python optimises code while it runs. Without this, each new process would do so
    again, and would have to copy the memory that this changes."""
    control_fd, null = posix.dup(CONTROL_FD), posix.open("/dev/null", posix.O_WRONLY)
    posix.dup2(null, RESULTS_FD)
    job = dict(kind=CALLS, function_name="f", example_indices=None, is_unbuffered=False, sends_inputs=True)
    job["is_scored"] = False
    job.update(program="def f(x):\n    return [x]\n", examples="examples = [{'x': 1}, {'x': 2}, {}]")
    job.update(literal_examples=None)
    mutants = {
        "program": "def f(x):\n    return x if _mutant_ == 0 else [x]\n",
        "has_state": False,
        "goal": EXPLORE,
        "candidates": [(dump_value({"x": 3}), 0, [])],
        "first_candidate": 0,
        "wanted_kills": [1, 1],
        "first_screened": 0,
        "seen": [],
        "max_steps": 100,
        "steps_left": 1000,
        "skipped_mutants": [],
        "budget": dict.fromkeys(Budget.__annotations__, 100),  # more than this program needs
    }
    for turn in [FIRST_RUN, SECOND_RUN] * 10:
        run(Job(dict(job, run=turn, mutants=None)))
        run(Job(dict(job, kind=SEARCH, run=FIRST_RUN, mutants=dict(mutants))))
        compiled.clear()
    del modules["program"], modules["examples"]
    program_code.clear()
    lines.clear()
    set_digit_limit(DEFAULT_DIGIT_LIMIT)
    posix.dup2(control_fd, CONTROL_FD)
    posix.close(control_fd)
    posix.close(null)


def main() -> NoReturn:
    settings = Settings(sys.argv[1:])
    sys.argv[:] = [""]
    program_filter = Filter(settings.program_filter)  # created before the first fork, so that programs start faster
    fork = fork_orphan if settings.has_uid_per_program and not has_clone_parent(settings) else fork_sibling
    preload(settings)
    hide_package()
    warm_up()
    control = _socket.socket(fileno=CONTROL_FD)
    version = ".".join(map(str, sys.version_info[:3]))
    sys.modules["__main__"] = type(sys)("__main__")
    has_landlock = restrict_runner(settings)
    # Keeps the memory small and unchanged, so that forks are fast.
    gc.collect()
    getattr(libc, "malloc_trim", int)(0)  # only glibc has it
    gc.disable()
    gc.freeze()
    control.send(("%s\nlandlock=%d" % (version, has_landlock)).encode())
    while True:
        request, ancillary, _, _ = control.recvmsg(4, _socket.CMSG_SPACE(20))
        if not request:
            posix._exit(0)
        data = ancillary[0][2]
        fds = [int.from_bytes(data[at : at + 4], sys.byteorder) for at in range(0, len(data), 4)]
        job_fd, results_fd, *stdio = fds
        pid = fork(settings)
        if pid == 0:
            run_program(settings, program_filter, job_fd, results_fd, stdio, int.from_bytes(request, "little"))
        for fd in fds:
            posix.close(fd)
        control.send(str(pid).encode())
