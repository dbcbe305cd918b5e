"""Runs all tests that can run on this machine, each in a process of its own. `make test` runs this.

With NAMES, it runs only the tests whose names contain one of them.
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
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from machine import REMEDIES, Machine

DEADLINE_S = 1800
# Many tests wait for servers and processes, so more run at once than there are cores.
DEFAULT_JOBS = min(len(os.sched_getaffinity(0)) + 3, 12)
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
        results = []
        pool = ThreadPoolExecutor(int(os.environ.get("RUST_TEST_THREADS") or DEFAULT_JOBS))
        try:
            for future in as_completed([pool.submit(self.run, test) for test in tests]):
                result = future.result()
                results.append(result)
                show(result, f"{len(results)}/{len(tests)}")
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


def summarise(results: list[Result], machine: Machine) -> bool:
    """Returns whether no test has failed."""
    for need, reason in machine.missing.items():
        if names := sorted(str(result.test) for result in results if result.lacks == need):
            print(f"\n{len(names)} left out, because {reason}:", *names, sep="\n  ")
            print(REMEDIES[need])
    failed = [result.test for result in results if not result.has_passed and not result.lacks]
    if failed:
        print("\nThese have failed. `make test ONLY=NAME` runs one again.", *failed, sep="\n  ")
    passed = sum(result.has_passed for result in results)
    print(f"\n{passed} passed, {len(failed)} failed, {len(results) - passed - len(failed)} skipped")
    return not failed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAMES")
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
    tests = [test for test in build() if any(name in str(test) for name in arguments.names or [""])]
    preparing.join()
    if arguments.complete and machine.missing:
        sys.exit("\n".join(f"All tests must run, but {why}. {REMEDIES[need]}" for need, why in machine.missing.items()))
    quick = [test for test in tests if not test.is_long]
    for name in arguments.names:
        if not any(name in str(test) for test in quick):
            sys.exit(f"No test of `make test` has `{name}` in its name. `cargo test --workspace -- --list` lists all.")
    shared = Path(tempfile.mkdtemp())
    try:
        results = Runner(machine, shared).run_all(quick)
    finally:
        shutil.rmtree(shared, ignore_errors=True)  # this also ends the brokers
    if len(quick) < len(tests):
        print(f"\nLong tests, which only `make test-all` runs: {len(tests) - len(quick)}")
    sys.exit(0 if summarise(results, machine) else 1)


if __name__ == "__main__":
    for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, lambda *_: sys.exit(130))
    main()
