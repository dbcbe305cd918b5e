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
from .restrict import libc

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, NoReturn, TextIO

# What the runner uses of the recursion limit. Up to Python 3.11, its two calls of `exec` count too.
RUNNER_FRAMES = 8 if sys.version_info < (3, 12) else 6
# Python's own shutdown takes longer than most scripts. Only those with one of these words can notice it.
SHUTDOWN_WORDS = ("open", "__del__", "IO", "Buffered", "atexit", "yield")


def connect_stdio(stdin: str) -> tuple[TextIO, TextIO]:
    """Gives the process standard streams that read and write these files. Returns those for output."""
    data = stdin.encode("utf-8", "surrogatepass")
    while data:
        data = data[posix.write(0, data) :]
    posix.lseek(0, 0, 0)

    def stream(fd: int, mode: str, buffer: Any, errors: str, **options: bool) -> Any:
        text: Any = _io.TextIOWrapper(buffer(_io.FileIO(fd, mode, closefd=False)), "utf-8", errors, "\n", **options)
        text.mode, text.buffer.raw.name = mode, ("<stdin>", "<stdout>", "<stderr>")[fd]
        return text

    sys.stdin = sys.__stdin__ = stream(0, "r", _io.BufferedReader, "surrogateescape")  # type: ignore[misc]
    sys.stdout = sys.__stdout__ = stream(1, "w", _io.BufferedWriter, "surrogateescape")  # type: ignore[misc]
    sys.stderr = sys.__stderr__ = stream(2, "w", _io.BufferedWriter, "backslashreplace", line_buffering=True)  # type: ignore[misc]
    return sys.stdout, sys.stderr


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


def hide_runner_frames() -> None:
    """Lets the script recurse as deeply as if no frames were below its own."""
    get_limit, set_limit = sys.getrecursionlimit, sys.setrecursionlimit
    sys.getrecursionlimit = lambda: get_limit() - (RUNNER_FRAMES if get_limit() < 1 << 30 else 0)
    sys.setrecursionlimit = lambda limit: set_limit(limit + RUNNER_FRAMES if 0 < limit < 1 << 30 else limit)
    set_limit(get_limit() + RUNNER_FRAMES)


def save(path: str, data: bytes) -> None:
    fd = posix.open(path, posix.O_WRONLY | posix.O_CREAT | posix.O_TRUNC, 0o644)
    while data:
        data = data[posix.write(fd, data) :]
    posix.close(fd)


def run_script(job: Job, is_extended: bool) -> NoReturn:
    """Runs a script and ends the process with its exit status."""
    status = 1
    try:
        own_streams = connect_stdio(job.stdin)
        folder, source = posix.getcwd(), job.program.encode()
        path = folder + "/script.py"
        # Most scripts cannot notice their file or the modules of the runner, and start faster without this work.
        can_look_around = is_extended or "import" in job.program or "open" in job.program
        if can_look_around:
            save(path, source)
            sys.path.insert(0, folder)
            for name in ("random", "numpy.random"):
                if name in modules and (is_extended or "random" in job.program):
                    modules[name].seed()
        hide_runner_frames()
        sys.argv[0] = "script.py"
        names = new_module("__main__")
        names.update(__file__=path, __builtins__=builtins, __cached__=None, __annotations__={})
        try:
            exec(compile(source, path, "exec", 0, True), names)
            status = 0
        except SystemExit as error:
            status = exit_status(error.code)
        except BaseException as error:
            if not can_look_around:
                save(path, source)
            print_traceback(error)
        del names
        if is_extended or any(map(job.program.__contains__, SHUTDOWN_WORDS)):
            del own_streams  # what finalizers print is flushed when the streams are freed
            libc.Py_Exit(status)  # joins threads, calls `atexit` and finalizers, and flushes files
        # The script may have replaced or closed some of them.
        for stream in (sys.stdout, sys.stderr, *own_streams):
            if stream is not None and not getattr(stream, "closed", False):
                stream.flush()
    finally:
        exit_process(status)
