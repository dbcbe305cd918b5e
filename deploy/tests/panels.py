#!/usr/bin/env python3
"""Checks the value of every panel with made-up series, for runs of ten seconds and of ten days.

needs: prometheus and promtool
"""

import unittest

from grafana import DEPLOY, PANELS, SCRAPE_S, Screen, expect
from made_up_fleet import NODES, ORIGIN, MadeUpFleet

DAY = 86_400
# What the graphs of the run `a` show while it works. The area under these is that of one function, times their number.
RATES = {
    "Functions a second": {"a": 1},
    "Records a second, by stage": {"execute": 1, "write-inputs": 3.5},
    "Rejections by the workers": {"write-inputs: no_examples": 0.5},
    "Items collected": {"a": 40},
    "Failed attempts": {"execute: failed": 4},
    "Disk errors": {"a": 0},
    "Cost an hour": {"a": 36},
    "Tokens a second": {"prompt": 800, "completion": 200, "of the prompt, cached by the server": 300},
    "Tokens a second, by step": {"review": 400},
    "Requests that wait for a server": {"m": 5},
    "Calls and retries": {"gpu": 6, "gpu again": 7},
    "Refused requests": {"gpu: 429": 13},
    "Asked again, by reason": {"salvaged": 8},
    "Functions that got inputs, by method": {"plain": 9},
    "Repairs": {"answer: inputs": 10},
    "Derived functions": {"taken": 11},
    "Variants": {"variants": 12, "functions": 11},
    "Review: rewrites": {"equal": 13},
    "Review: generators and questions": {"generator: taken": 14},
    "Review: blind attempts": {"passed": 15},
    "Review: verdicts of the model": {"usable": 16},
    "Review: answers in later steps": {"calls: usable": 17},
    "Programs a second, by how they ended": {"done": 18},
    "Sandboxes made": {"opened": 1, "failed": 19},
    "Sandboxes retired, by reason": {"used_up": 20},
    "Publishes": {"inputs confirmed": 21},
    "Answers a second": {"level 1: won": 4, "level 1: unknown": 1},
    "Requests to `case2code serve`": {"/verify 200": 22},
    "Curriculum: groups of rewards": {"mixed": 23},
}
LEVELS = {
    "Load of LLM servers and sandboxes": {"LLM servers": 0.75, "sandboxes": 0.25, "LLM servers down": 0},
    "Messages in queues": {"a.functions": 5},
    "Time for one record": {"execute 50 %": 5, "execute 90 %": 9},
    "Duplicates and dead letters": {"a: duplicates": 3, "a: dead letters": 1},
    "Shards": {"a: written": 7, "a: open": 2},
    "Free disk space of the coordinator": {"a": 9e9},
    "The collector waits for the workers": {"a": 1},
    "Processes": {"worker 1": 1},
    "Requests at the servers, of the limit": {"gpu": 0.75},
    "Requests at the servers": {"gpu": 6, "gpu limit": 8},
    "Time to an answer": {"gpu 50 %": 5, "gpu 90 %": 9},
    "Functions that wait": {"a.functions": 5},
    "Servers that are down": {"gpu": 0},
    "Workers that review": {"m": 1},
    "Slots in use": {"worker": 0.25},
    "Time of a program": {"50 %": 5, "99 %": 9.9},
    "Opening a sandbox, 90 %": {"open": 9},
    "Ready": {"a.functions": 3},
    "Unacknowledged": {"a.functions": 2},
    "Consumers": {"a.functions": 4},
    "Dead letters and retries": {"a.part-1-of-2.dead": 1},
    "Confirm, 99 %": {"inputs": 9.9},
    "Publishes in flight": {"worker": 2},
    "Broker memory": {f"{node} used": 10 for node in NODES} | {f"{node} limit": 20 for node in NODES},
    "Broker disk": {f"{node} free": 40 for node in NODES} | {f"{node} limit": 30 for node in NODES},
    "Connections": dict.fromkeys(NODES, 6),
    "Mean reward, by level": {"level 1": 0.75},
    "Uses of tools for each answer": {"level 1: call result": 2},
    "Time to score an answer, 90 %": {"level 1": 9},
    "Curriculum: functions at each level": {"level 1": 9},
    "Time of a request to `case2code serve`": {"/verify 50 %": 5, "/verify 99 %": 9.9},
    "Alerts": {},
}


def headlines(state, done, total, run="a", idle_s=0):
    return {
        "State": {f"{run}: {state}": 1},
        "Functions done": {run: done / total},
        "Time left": {run: total - done} if state == "running" else {},
        "Samples written": {run: 0.75 * done},
        "Yield": {run: 0.75},
        "Since the last outcome": {run: idle_s} if state in ("running", "silent", "failed") else {},
        "Cost of the run": {run: 0.01 * done},
        "Tokens of the run": {run: 1000 * done},
        "Prompt tokens of the run": {run: 800 * done},
        "Completion tokens of the run": {run: 200 * done},
        "Requests of the run": {run: 6 * done},
        "Budget used": {run: 0.5 * done / total},
        "Rejected, by reason": {"collect: getter": 39 * done, "assemble: buggy": 0.25 * done},
    }


def check(screen, panels, tolerance=1e-9):
    for title, expected in panels.items():
        expect(title, screen.values(title), expected, tolerance)


def check_areas(screen, functions, tolerance):
    for title, rates in RATES.items():
        expect(title, screen.areas(title), {name: rate * functions for name, rate in rates.items()}, tolerance)


class Panels(unittest.TestCase):
    def test_every_panel_has_an_expected_value(self):
        self.assertCountEqual(PANELS, RATES | LEVELS | headlines("running", 1, 2))

    def test_nine_of_ten_queries_are_short(self):
        lengths = sorted(len(target["expr"]) for panel in PANELS.values() for target in panel["targets"])
        short = sum(length < 300 for length in lengths)
        print(f"{short} of {len(lengths)} queries have under 300 characters; the longest has {lengths[-1]}")
        self.assertGreaterEqual(short, 0.9 * len(lengths))

    def test_without_a_run(self):
        with MadeUpFleet(SCRAPE_S, 100).served() as server:
            check(Screen(server, end=ORIGIN + 100), {"State": {"no run": 1}})

    def test_grafana_knows_the_interval_of_scrapes(self):
        self.assertIn(f"scrape_interval: {SCRAPE_S}s", (DEPLOY / "prometheus/prometheus.yml").read_text())

    def test_ten_seconds_beside_another_run(self):
        # With the chart's interval, the run is scraped once. kube-prometheus-stack tells Grafana of 30 seconds.
        for scrape_s, told_s in (SCRAPE_S, SCRAPE_S), (15, 15), (15, 30):
            fleet = MadeUpFleet(scrape_s, 2000)
            for run, since, until in ("a", 603, 613), ("another", 500, 700):
                fleet.workers(run, since, until)
                fleet.coordinator(run, since, until, until - since, "finished")
            with fleet.served() as server:
                screen = Screen(server, "a", ORIGIN + 2000, scrape_s=told_s)
                check(screen, LEVELS | headlines("finished", 10, 10))
                check_areas(screen, 10, 0.4)
                check(Screen(server, end=ORIGIN + 2000), {"Samples written": {"a": 7.5, "another": 150}})

    def test_ten_days_with_a_stop_at_the_budget(self):
        scrape_s, total = 120, 9 * DAY
        fleet = MadeUpFleet(scrape_s, 12 * DAY)
        fleet.workers("a", DAY, 5 * DAY)
        fleet.coordinator("a", DAY, 5 * DAY, total, "out_of_budget")
        fleet.workers("a", 6 * DAY, 11 * DAY)
        fleet.coordinator("a", 6 * DAY, 11 * DAY, total, "finished", before=4 * DAY)
        fleet.workers("another", 2 * DAY, 3 * DAY)
        with fleet.served() as server:

            def screen(day, range_s=14 * DAY):
                return Screen(server, "a", ORIGIN + day * DAY + 2, range_s, scrape_s)

            for range_s in 3600, 14 * DAY:
                check(screen(3, range_s), RATES | LEVELS | headlines("running", 2 * DAY + 2, total))
                check(screen(7, range_s), RATES | headlines("running", 5 * DAY + 2, total))
            check(screen(5.5), headlines("out_of_budget", 4 * DAY, total))
            check(screen(12), headlines("finished", total, total))
            check_areas(screen(12), total, 0.01)

    def test_the_ways_to_end_and_to_begin_again(self):
        fleet = MadeUpFleet(SCRAPE_S, 2000)
        last_words = {"stopped": "stopped", "failed": "failed", "silent": "running"}
        for state, said in last_words.items():
            fleet.coordinator(state, 400, 500, 400, said)
        fleet.coordinator("reused", 400, 800, 400, "finished")
        fleet.coordinator("reused", 900, 940, 40, "finished")
        fleet.coordinator("moved", 400, 500, 400, "running")
        fleet.coordinator("moved", 900, 900, 400, "out_of_budget")  # it ends before it has restored the run
        fleet.add("ALERTS alertname=CoordinatorGone alertstate=firing run=silent", 1500, 2000, 1)
        fleet.add("ALERTS alertname=ProcessDown alertstate=pending", 1500, 2000, 1)
        with fleet.served() as server:
            for state in last_words:
                check(Screen(server, state, ORIGIN + 2000), headlines(state, 100, 400, state, idle_s=1500))
            check(Screen(server, "reused", ORIGIN + 2000), headlines("finished", 40, 40, "reused"))
            moved = {"State": {"moved: out_of_budget": 1}, "Samples written": {"moved": 75}}
            check(Screen(server, "moved", ORIGIN + 2000), moved | {"Alerts": {"CoordinatorGone silent": 1}})

    def test_a_restart_at_the_same_address_loses_no_work(self):
        fleet = MadeUpFleet(SCRAPE_S, 2000)
        fleet.workers("a", 603, 662)
        fleet.workers("a", 666, 672)
        with fleet.served() as server:
            areas = Screen(server, "a", ORIGIN + 2000).areas("Records a second, by stage")
        self.assertAlmostEqual(areas["execute"], 65, delta=10)

    def test_a_late_prometheus_shows_no_peak(self):
        fleet = MadeUpFleet(SCRAPE_S, 300)
        fleet.workers("a", 0, 300, before=9000)
        with fleet.served() as server:
            points = Screen(server, "a", ORIGIN + 300).lines("Records a second, by stage")["execute"]
        self.assertEqual(max(value for _, value in points), 1)

    def test_parts(self):
        fleet = MadeUpFleet(SCRAPE_S, 3000)
        for part, total in enumerate((400, 1600)):
            fleet.coordinator(f"a.part-{part}-of-2", 2, 2 + total, total, "finished")
        with fleet.served() as server:
            late = {"State": {"a: running": 1, "a: parts missing in this view": 1}}
            check(Screen(server, "a", ORIGIN + 1002, range_s=300), late)
            halfway = {
                "State": {"a: finished": 1, "a: running": 1},
                "Functions done": {"a": 0.7},
                "Time left": {"a": 600},
                "Samples written": {"a": 1050},
            }
            check(Screen(server, "a", ORIGIN + 1002), halfway)
            check(Screen(server, "a.part-1-of-2", ORIGIN + 1002), {"Samples written": {"a": 750}})
            check(Screen(server, "a", ORIGIN + 3000), {"State": {"a: finished": 2}, "Time left": {}})


if __name__ == "__main__":
    unittest.main()
