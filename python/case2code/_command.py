"""Runs a command of the program with options from Python."""

from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import IO, Any

from ._messages import Messages, is_notebook
from ._program import environment, program

# After an interrupt, the program gets this time to store the answers that are under way.
STOP_S = 30


class CommandError(subprocess.CalledProcessError):
    """A command has failed. ``returncode`` is its exit code, and ``stderr`` has its last messages."""

    @property
    def reason(self) -> str:
        """The program's own words."""
        messages: list[str] = re.split(r"(?m)^(?:error|paused): ", self.stderr or "")
        if len(messages) == 1:
            return messages[0].strip().rpartition("\n")[2]
        return re.split(r"\n+(?:Usage:|For more information)", messages[-1])[0].strip()

    def __str__(self) -> str:
        return f"{self.reason} (exit code {self.returncode})"


def _plain(name: str, value: Any) -> object:
    """The value in the types of JSON."""
    if hasattr(value, "tolist"):  # arrays and scalars of numpy
        value = value.tolist()
    if isinstance(value, float) and value.is_integer() and name != "extra_body":  # such as 1e6
        return int(value)
    if value is None or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, (bytes, os.PathLike)):
        return os.fsdecode(value)
    if isinstance(value, Mapping) and name in ("extra_body", "llm_header", "reviewer", "reader"):
        return {str(key): _plain(name, item) for key, item in value.items()}
    if isinstance(value, (set, frozenset)):
        value = sorted(value, key=str)
    if isinstance(value, (list, tuple)):
        return [_plain(name, item) for item in value]
    if callable(value) or isinstance(value, Iterable):
        raise TypeError(f"{name} takes a text, a number, a tuple or a path, not {type(value).__name__}")
    return str(value)


@contextlib.contextmanager
def running(
    arguments: Sequence[str], options: Mapping[str, object], stdin: IO[bytes] | None = None, is_read: bool = False
) -> Iterator[Iterable[bytes]]:
    """Starts a command, and waits for it at the end. With ``is_read``, it gives the lines of its standard output."""
    command = [program(), *arguments]
    # The program knows what a truth value, a list or a dict means for each flag.
    structured = {}
    for name, given in options.items():
        value = _plain(name, given)
        if value is None or isinstance(value, (bool, list, dict)):
            structured[name.replace("-", "_")] = value
        else:
            command.append(f"--{name.replace('_', '-')}={value}")
    variables = {**environment(), "_CASE2CODE_PYTHON_OPTIONS": json.dumps(structured, allow_nan=False)}
    messages = Messages()
    stdout = subprocess.PIPE if is_read else None
    if is_notebook():
        variables["TERM"] = "xterm"
        stdout = stdout or messages.writer
    try:
        process = subprocess.Popen(command, stdin=stdin, stdout=stdout, stderr=messages.writer, env=variables)
    finally:
        os.close(messages.writer)
    with process:
        try:
            yield process.stdout or ()
            process.wait()
        except KeyboardInterrupt:
            # A terminal and a notebook send the signal to the program too.
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0 if is_read else STOP_S)
            raise
        finally:
            process.kill()
    said = messages.finish()
    if process.returncode:
        raise CommandError(process.returncode, command, None, said)


def call(arguments: Sequence[str], options: Mapping[str, object], stdin: IO[bytes] | None = None) -> None:
    """Runs a command to its end. Raises ``CommandError`` if it fails."""
    with running(arguments, options, stdin):
        pass
