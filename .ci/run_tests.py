"""Runs the quick tests that can run on this machine, each in a process of its own. `make test` runs this.

With --slow, it runs those of .ci/slow_tests.txt instead.
With NAMES, it runs the tests of both sets whose names contain one.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from machine import REMEDIES, Machine

DEADLINE_S = 1800
SLOW_TESTS = Path(".ci/slow_tests.txt")
CORES = len(os.sched_getaffinity(0))
# Many tests wait for servers and timers. So more run at once than there are cores, and further ones if a core is idle.
MIN_JOBS = min(CORES + 2, 12)
MAX_JOBS = min(4 * CORES, 16)
LOOK_INTERVAL_S = 0.5
MIN_IDLE_CORES = 0.3
# These take longest. If they began last, the other cores would wait for them.
FIRST = ("coordinator/chaos", "coordinator/suite", "queue/suite", "sandbox/suite")


@dataclass
class Test:
    group: str
    name: str
    program: str
    folder: Path
    is_long: bool

    def __str__(self) -> str:
        return f"{self.group} {self.name}"


@dataclass
class Result:
    test: Test
    has_passed: bool
    # The need for which the test was left out.
    lacks: str | None
    output: str
    seconds: float
    cpu_seconds: float


def listed(program: str, *flags: str) -> list[str]:
    lines = subprocess.check_output([program, "--list", "--format=terse", *flags], text=True).splitlines()
    return [line.removesuffix(": test") for line in lines]


def build() -> list[Test]:
    command = ["cargo", "test", "--locked", "--workspace", "--no-run", "--message-format=json-render-diagnostics"]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    if done.returncode:
        sys.exit("The tests do not compile.")
    tests = []
    for event in map(json.loads, done.stdout.splitlines()):
        program = event.get("executable")
        if program and event["profile"]["test"]:
            folder = Path(event["manifest_path"]).parent
            group = f"{folder.name}/{event['target']['name']}"
            long_names = listed(program, "--ignored")
            tests += [Test(group, name, program, folder, name in long_names) for name in listed(program)]
    return sorted(tests, key=lambda test: (test.group not in FIRST, test.group))


def slow_ones(tests: list[Test]) -> list[Test]:
    """The tests of SLOW_TESTS, in its order."""
    by_name = {str(test): test for test in tests if not test.is_long}
    names = [line for line in SLOW_TESTS.read_text().splitlines() if line and not line.startswith("#")]
    if unknown := [name for name in names if name not in by_name]:
        sys.exit("\n  ".join([f"{SLOW_TESTS} names tests that do not exist, or that are long:", *unknown]))
    return [by_name[name] for name in dict.fromkeys(names)]


class IdleMeter:
    """Measures how idle the cores of this process are."""

    def __init__(self) -> None:
        self.cores = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        self.measured_at = time.monotonic()
        self.idle_s = self.total_idle_s()

    def total_idle_s(self) -> float:
        rows = map(str.split, Path("/proc/stat").read_text().splitlines())
        idle_ticks = (int(row[4]) for row in rows if row[0] in self.cores)
        return sum(idle_ticks) / os.sysconf("SC_CLK_TCK")

    def has_room(self) -> bool:
        """Whether the cores had time left since the last measurement. It measures at most once in an interval."""
        elapsed_s = time.monotonic() - self.measured_at
        if elapsed_s < LOOK_INTERVAL_S:
            return False
        earlier_idle_s, self.idle_s = self.idle_s, self.total_idle_s()
        self.measured_at += elapsed_s
        return (self.idle_s - earlier_idle_s) / elapsed_s >= MIN_IDLE_CORES


class Runner:
    def __init__(self, machine: Machine, shared: Path) -> None:
        self.shared = shared
        self.running: set[int] = set()
        self.variables = {**os.environ, **machine.variables(), "TEST_SHARED": str(shared)}
        # The shim of a version manager takes longer to start than Python itself.
        self.variables["PATH"] = f"{Path(machine.python).parent}:{os.environ['PATH']}"
        # Clearing huge pages takes longer than the work of most short processes.
        self.variables["MIMALLOC_ALLOW_THP"] = "0"

    def run(self, test: Test) -> Result:
        folder = Path(tempfile.mkdtemp(dir=self.shared))
        log = folder / "log"
        left_out = folder / "left-out"
        variables = {**self.variables, "CARGO_MANIFEST_DIR": str(test.folder), "TMPDIR": str(folder)}
        variables["TEST_LEFT_OUT"] = str(left_out)
        begun = time.monotonic()
        with log.open("w") as file:
            process = subprocess.Popen(
                [test.program, "--exact", test.name, "--nocapture"],
                cwd=test.folder,
                env=variables,
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                start_new_session=True,
            )
        self.running.add(process.pid)
        deadline = threading.Timer(DEADLINE_S, self.kill, [process.pid])
        deadline.start()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        deadline.cancel()
        self.kill(process.pid)
        lacks = left_out.read_text() if left_out.exists() else None
        output = f"{log.read_text(errors='replace')}exit code {process.returncode}"
        shutil.rmtree(folder, ignore_errors=True)
        has_passed = process.returncode == 0 and not lacks
        return Result(test, has_passed, lacks, output, time.monotonic() - begun, usage.ru_utime + usage.ru_stime)

    def kill(self, pid: int) -> None:
        """Ends a test, and the processes that it has left."""
        self.running.discard(pid)
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(pid, signal.SIGKILL)

    def run_all(self, tests: list[Test]) -> list[Result]:
        fixed_jobs = int(os.environ.get("RUST_TEST_THREADS") or 0)
        min_jobs, max_jobs = fixed_jobs or MIN_JOBS, fixed_jobs or MAX_JOBS
        results: list[Result] = []
        waiting = tests[::-1]
        begun: set[Future[Result]] = set()
        meter = IdleMeter()
        pool = ThreadPoolExecutor(max_jobs)
        try:
            while waiting or begun:
                has_room = meter.has_room()
                jobs = min(max(min_jobs, len(begun) + has_room), max_jobs)
                while waiting and len(begun) < jobs:
                    begun.add(pool.submit(self.run, waiting.pop()))

                ended, begun = wait(begun, LOOK_INTERVAL_S, FIRST_COMPLETED)
                for future in ended:
                    results.append(future.result())
                    show(results[-1], f"{len(results)}/{len(tests)}")
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
            for pid in list(self.running):
                self.kill(pid)
        return results


def show(result: Result, count: str) -> None:
    if result.lacks:
        print(f"{count:>7} {'left out':<30} {result.test}")
        return
    word = "ok" if result.has_passed else "FAILED"
    print(f"{count:>7} {word:<8} {result.seconds:6.1f} s {result.cpu_seconds:6.1f} CPU s {result.test}")
    if not result.has_passed:
        print(result.output)


def summarise(results: list[Result], machine: Machine, seconds: float) -> bool:
    """Returns whether no test has failed."""
    for need, reason in machine.missing.items():
        if names := sorted(str(result.test) for result in results if result.lacks == need):
            print(f"\n{len(names)} left out, because {reason}:", *names, sep="\n  ")
            print(REMEDIES[need])
    failed = [result.test for result in results if not result.has_passed and not result.lacks]
    if failed:
        print("\nThese have failed. `make test ONLY='NAME'` runs one again.", *failed, sep="\n  ")
    passed = sum(result.has_passed for result in results)
    print(f"\nThe tests took {seconds:.0f} s.")
    print(f"{passed} passed, {len(failed)} failed, {len(results) - passed - len(failed)} skipped")
    return not failed


def joined(words: list[str], tests: list[Test]) -> list[str]:
    """The names in `words`. A printed name has two words, which must not select a test each."""
    printed = set(map(str, tests))
    names: list[str] = []
    for word in words:
        if names and f"{names[-1]} {word}" in printed:
            names[-1] += f" {word}"
        else:
            names.append(word)
    return names


def refuse_unknown(name: str, tests: list[Test]) -> None:
    """Exits unless a quick or slow test has this in its name."""
    named = [test for test in tests if name in str(test)]
    if not named:
        sys.exit(f"No test has `{name}` in its name. `cargo test --workspace -- --list` lists all.")
    if all(test.is_long for test in named):
        sys.exit(f"`{named[0]}` is a long test. `cargo test --workspace -- --include-ignored {named[0].name}` runs it.")


def choose(tests: list[Test], names: list[str], wants_slow: bool) -> tuple[list[Test], list[str]]:
    """The tests to run, and a sentence about each set that is left out."""
    slow = slow_ones(tests)
    quick = [test for test in tests if not test.is_long and test not in slow]
    for name in names:
        refuse_unknown(name, tests)

    def is_named(test: Test) -> bool:
        return any(name in str(test) for name in names or [""])

    notes = []
    if names:
        chosen = list(filter(is_named, slow + quick))
    elif wants_slow:
        chosen = slow
        notes.append(f"Left out: {len(quick)} quick tests, which `make test` runs.")
    else:
        chosen = quick
        notes.append(f"Left out: {len(slow)} slow tests, which `make test-slow` runs.")
    if long_count := sum(test.is_long and is_named(test) for test in tests):
        notes.append(f"Left out: {long_count} long tests, which only `make test-all` runs.")
    return chosen, notes


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAMES")
    parser.add_argument("--slow", action="store_true", help="run the slow tests instead of the quick ones")
    parser.add_argument("--complete", action="store_true", help="fail if the machine cannot run all tests")
    arguments = parser.parse_args()
    os.chdir(Path(__file__).resolve().parent.parent)
    machine = Machine(Path(os.environ.get("CARGO_TARGET_DIR", "target")).resolve())
    machine.look()
    for reason in machine.missing.values():
        print(f"On this machine, {reason}.")
    print(f"Tests that only need some sandbox use `{machine.sandbox()}`.")
    preparing = threading.Thread(target=machine.prepare, daemon=True)
    preparing.start()
    tests = build()
    preparing.join()
    if arguments.complete and machine.missing:
        sys.exit("\n".join(f"All tests must run, but {why}. {REMEDIES[need]}" for need, why in machine.missing.items()))
    chosen, notes = choose(tests, joined(arguments.names, tests), arguments.slow)

    shared = Path(tempfile.mkdtemp())
    begun = time.monotonic()
    try:
        results = Runner(machine, shared).run_all(chosen)
    finally:
        shutil.rmtree(shared, ignore_errors=True)  # this also ends the brokers
    has_passed = summarise(results, machine, time.monotonic() - begun)
    for note in notes:
        print(note)
    sys.exit(0 if has_passed else 1)


if __name__ == "__main__":
    for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, lambda *_: sys.exit(130))
    main()
