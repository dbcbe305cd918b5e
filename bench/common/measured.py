"""Measures the CPU time and the peak memory of a process, without those of its children."""

from __future__ import annotations

import os
import pathlib
import subprocess
import threading
import time
from contextlib import suppress

HEADER = f"{'':44}{'seconds':>9}{'CPU s':>9}{'MiB':>7}"


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mib(pid: int) -> float:
    """0 for a process that has ended."""
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return max((int(line.split()[1]) / 1024 for line in lines if line.startswith("VmHWM:")), default=0)


class Measured:
    """A process whose output goes to `log`, or to a pipe if that is None."""

    def __init__(self, command: list[object], log: pathlib.Path | None) -> None:
        self.log = log
        self.begun = time.monotonic()
        self.seconds = 0.0
        self.cpu_s = 0.0
        self.mib = 0.0
        words = [str(word) for word in command]
        if log is None:
            self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        else:
            with log.open("w") as file:
                self.process = subprocess.Popen(words, stdout=file, stderr=file)
        self.watcher = threading.Thread(target=self.watch, daemon=True)
        self.watcher.start()

    def watch(self) -> None:
        # The process is not reaped here, so its last CPU time can still be read.
        while os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
            self.look()
            time.sleep(min(0.5, 0.005 + self.seconds / 50))
        self.look()

    def look(self) -> None:
        self.seconds = time.monotonic() - self.begun
        with suppress(OSError):
            self.cpu_s = cpu_seconds(self.process.pid)
            self.mib = max(self.mib, peak_mib(self.process.pid))

    def is_running(self) -> bool:
        return self.watcher.is_alive()

    def kill(self) -> Measured:
        if self.is_running():
            self.look()
            os.kill(self.process.pid, 9)
        self.watcher.join()
        self.process.wait()
        return self

    def succeed(self) -> Measured:
        self.watcher.join()
        if self.process.wait() != 0:
            raise SystemExit(f"{self.output()[-3000:]}\nexit code {self.process.returncode}: {self.process.args!r}")
        return self

    def output(self) -> str:
        return self.log.read_text() if self.log else ""

    def print(self, name: str, note: str = "") -> None:
        print(f"{name:44}{self.seconds:9.1f}{self.cpu_s:9.1f}{self.mib:7.0f}  {note}".rstrip(), flush=True)
