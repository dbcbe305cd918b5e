#!/usr/bin/env python3
"""Watches runs of `run --fleet` with a real Prometheus, and compares the panels with run.json and the mock's counts.

It also prints how right the time left was. CASE2CODE_BIN=DIR takes other programs than those of target/debug.
needs: prometheus and RabbitMQ
"""

import contextlib
import json
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench/common"))
import dashboards
import replay
from grafana import DEPLOY, SCRAPE_S, Screen, ask, expect, prometheus
from mock_model import MockModel, source_of

SLOTS = 4
REJECTED = "".join(f"def show_{number}(text):\n    print(text)\n" for number in range(20))


def soon(condition, what):
    return replay.wait_for(condition, what, seconds=900, pause=1)


class WatchedFleet:
    """Only coordinators get a price, and each process has its own address, as a pod does."""

    def __init__(self, stack):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.amqp = stack.enter_context(replay.broker())
        self.model = MockModel(SLOTS, 0.5)
        job = {"job_name": "case2code", "file_sd_configs": [{"files": ["*.target.json"], "refresh_interval": "5s"}]}
        config = {
            "global": dict.fromkeys(("scrape_interval", "evaluation_interval"), f"{SCRAPE_S}s"),
            "rule_files": [str(DEPLOY / "prometheus/alerts.yml")],
            "scrape_configs": [job],
        }
        self.server = stack.enter_context(prometheus(self.folder, config))
        self.start("worker-llm", "--llm-url", self.model.url, "--model", "mock", "--concurrency", SLOTS)
        self.start("worker-exec", "--sandbox", "namespace")

    def start(self, program, *words):
        address = f"127.0.0.1:{replay.free_port()}"
        (self.folder / "new").write_text(json.dumps([{"targets": [address]}]))
        (self.folder / "new").rename(self.folder / f"{address}.target.json")
        command = [replay.BIN / program, *map(str, words), "--amqp-url", self.amqp, "--metrics-addr", address]
        process = self.stack.enter_context(subprocess.Popen(command, cwd=self.folder))
        self.stack.callback(process.kill)
        return process

    def run(self, name, functions, *flags):
        rows = [json.dumps({"id": str(number), "content": REJECTED + source_of(number)}) for number in range(functions)]
        (self.folder / f"{name}.jsonl").write_text("\n".join(rows))
        usual = ["--fleet", "--run", name, "--out", name, "--review", "on", "--price", "1,4", "--startup-wait", 600]
        return self.start("case2code", "run", f"{name}.jsonl", *usual, *flags)

    def shown(self, name, title):
        return Screen(self.server, name).values(title)

    def wait_for_state(self, name, state):
        soon(lambda: self.shown(name, "State") == {f"{name}: {state}": 1}, f"{name} is {state}")

    def check_finished(self, *names):
        ended = time.time()
        query = f"timestamp(up) > {ended + 6 * SCRAPE_S}"
        soon(lambda: ask(self.server, "query", query=query)["result"], "the rates have fallen to 0")
        for name in names:
            screen = Screen(self.server, name)
            dashboards.check_queries(screen, is_complete=False)
            shares = dashboards.check_finished(screen, json.loads((self.folder / name / "run.json").read_text()))
            print(f"{name}: totals are right; areas / totals:", {title: round(it, 3) for title, it in shares.items()})


def a_run_of_a_minute(fleet):
    process, begun, estimates = fleet.run("minute", 160), time.time(), {}
    while process.poll() is None:
        query = 'case2code_run_time_left_seconds{run="minute"}[1m]'
        for row in ask(fleet.server, "query", query=query)["result"]:
            estimates.update((at, float(left)) for at, left in row["values"])
        time.sleep(SCRAPE_S)
    assert process.returncode == 0
    ended = (fleet.folder / "minute/run.json").stat().st_mtime
    pairs = [f"{left:.0f}/{ended - at:.0f}" for at, left in estimates.items() if at < ended]
    print(f"a run of {ended - begun:.0f} s; seconds left, as shown/true:", *pairs)


def short_runs_beside_a_disturbed_one(fleet):
    assert fleet.run("disturbed", 150, "--max-cost", 0.05).wait() == 5
    fleet.wait_for_state("disturbed", "out_of_budget")
    assert fleet.shown("disturbed", "Budget used")["disturbed"] >= 1
    process = fleet.run("disturbed", 150, "--max-cost", 1000)
    short_runs = [fleet.run("short", 4), fleet.run("builtin", 8, "--writer", "builtin")]
    soon(lambda: fleet.shown("disturbed", "Time left"), "the time left is known")
    dashboards.check_running(Screen(fleet.server, "disturbed"))
    process.terminate()
    assert process.wait() == 130
    fleet.wait_for_state("disturbed", "stopped")
    expect("Time left", fleet.shown("disturbed", "Time left"), {})
    assert [run.wait() for run in short_runs] == [0, 0]
    process = fleet.run("disturbed", 150)
    fleet.wait_for_state("disturbed", "running")
    process.kill()
    fleet.wait_for_state("disturbed", "silent")
    assert fleet.run("disturbed", 150).wait() == 0
    assert fleet.run("short", 4).wait() == 0  # it finds its run finished


with contextlib.ExitStack() as stack:
    fleet = WatchedFleet(stack)
    a_run_of_a_minute(fleet)
    short_runs_beside_a_disturbed_one(fleet)
    fleet.check_finished("minute", "disturbed", "short", "builtin")
    tokens = sum(fleet.shown(None, "Tokens of the run").values())
    print(f"the runs show {tokens:.0f} tokens, and the mock has counted {fleet.model.tokens}")
    expect("Tokens of the run", {"all": tokens}, {"all": fleet.model.tokens}, 0.002)  # probes belong to no run
    # This broker has no metrics.
    query = 'last_over_time(ALERTS{alertstate="firing", alertname!="BrokerDown"}[1h])'
    fired = ask(fleet.server, "query", query=query)["result"]
    assert not fired, fired
