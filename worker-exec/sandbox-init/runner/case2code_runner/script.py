"""Runs a script like `python script.py`, with text on stdin. `sandbox-init` has connected the descriptors 0, 1 and 2 to
files in memory. It reads what the script printed from them, however the process ends."""

from __future__ import annotations

import _io
import builtins
import posix
import sys
from posix import _exit as exit_process
from sys import modules

from .job import Job
from .program import new_module

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, NoReturn, TextIO


def connect_stdio(stdin: str) -> tuple[TextIO, TextIO]:
    """Gives the process standard streams that read and write these files. Returns those for output."""
    data = stdin.encode("utf-8", "surrogatepass")
    while data:
        data = data[posix.write(0, data) :]
    posix.lseek(0, 0, 0)

    def stream(fd: int, mode: str, buffer: Any, errors: str, **options: bool) -> Any:
        text: Any = _io.TextIOWrapper(buffer(_io.FileIO(fd, mode, closefd=False)), "utf-8", errors, "\n", **options)
        text.mode = mode
        return text

    sys.stdin = sys.__stdin__ = stream(0, "r", _io.BufferedReader, "strict")  # type: ignore[misc]
    sys.stdout = sys.__stdout__ = stream(1, "w", _io.BufferedWriter, "strict")  # type: ignore[misc]
    sys.stderr = sys.__stderr__ = stream(2, "w", _io.BufferedWriter, "backslashreplace", line_buffering=True)  # type: ignore[misc]
    return sys.stdout, sys.stderr


def run_threads_in_turn() -> None:
    """Programs cannot start threads. Many scripts start one thread, only to get a larger stack, and wait for it."""
    import threading

    def start(thread: threading.Thread) -> None:
        try:
            thread.run()
        except SystemExit:
            pass
        except BaseException as error:
            print_traceback(error)

    threading.Thread.start = start  # type: ignore[method-assign, assignment]
    threading.Thread.join = lambda thread, timeout=None: None  # type: ignore[method-assign, assignment]


def print_traceback(error: BaseException) -> None:
    # The first frame is that of the caller.
    sys.excepthook(
        type(error), error.with_traceback(error.__traceback__ and error.__traceback__.tb_next), error.__traceback__
    )


def exit_status(code: object) -> int:
    """The exit status for the argument of `sys.exit`."""
    if code is None or isinstance(code, int):
        return (code or 0) & 0xFF
    sys.stderr.write("%s\n" % (code,))
    return 1


def run_script(job: Job) -> NoReturn:
    """Runs a script and ends the process with its exit status."""
    status = 1
    try:
        own_streams = connect_stdio(job.examples)
        if "threading" in job.program:
            run_threads_in_turn()
        names = new_module("__main__")
        names["__file__"] = sys.argv[0] = "script.py"
        names["__builtins__"] = builtins
        try:
            exec(compile(job.program, "script.py", "exec", 0, True), names)
            status = 0
        except SystemExit as error:
            status = exit_status(error.code)
        except BaseException as error:
            print_traceback(error)
        if "atexit" in modules:
            modules["atexit"]._run_exitfuncs()
        # The script may have replaced some of them.
        for stream in (sys.stdout, sys.stderr, *own_streams):
            if stream is not None:
                stream.flush()
    finally:
        exit_process(status)
