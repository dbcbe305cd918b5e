#!/usr/bin/env python3
"""Sends every query of every dashboard to the Prometheus of a fleet, as Grafana does, and checks its alert rules.

usage: dashboards.py http://127.0.0.1:9099 [--run NAME] [--finished run.json] [--picture FILE.png --only pipeline]

Fails if a query is refused, if one returns nothing that is not in EMPTY below, or if a metric is named that no scrape
has. With --finished, the headline panels must agree with run.json. --picture draws the graphs (needs matplotlib).
"""
import argparse
import json
import math
import pathlib
import re
import sys
import time
import urllib.parse
import urllib.request

from panels import RANGE_S, STEP_S, boards, filled

# Panels that can be empty in a run without problems.
EMPTY = {"Pipeline/Tokens of the run", "Pipeline/Cost of the run", "Pipeline/Alerts", "Pipeline/Rejected, by reason",
         "Execution/Opening a sandbox, 90 %", "Rewards/Time of a request to `case2code serve`",
         "Rewards/Mean reward, by level", "Rewards/Uses of tools for each answer", "Rewards/Time to score an answer, 90 %"}
# Metrics that appear only after their event has happened.
UNSEEN = {"case2code_run_usage", "case2code_writer_asked_again_total", "case2code_writer_repairs_total"}
NAME = re.compile(r"\b((?:case2code|rabbitmq|process)_[a-z0-9_]+)\b")


def ask(server, path, **parameters):
    url = f"{server}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
    try:
        with urllib.request.urlopen(url, timeout=30) as answer:
            return json.load(answer)["data"]
    except urllib.error.HTTPError as error:
        raise SystemExit(f"{parameters.get('query', path)}: {error.read().decode()}")


def panels():
    for board in boards():
        for panel in board["panels"]:
            yield board["title"].split(": ")[-1], panel


def series(server, target, run, end):
    """The series that a panel gets for this query, each with its `values`. Series without a number are left out."""
    query = filled(target["expr"], run)
    if target["instant"]:
        rows = [{**row, "values": [row["value"]]} for row in ask(server, "query", query=query, time=end)["result"]]
    else:
        end -= end % STEP_S
        rows = ask(server, "query_range", query=query, start=end - RANGE_S, end=end, step=STEP_S)["result"]
    return [row for row in rows if any(math.isfinite(float(value)) for _, value in row["values"])]


def wrong_headlines(server, run, end, finished):
    """Compares the numbers at the top of the home dashboard with run.json, or with what a run that goes on must show."""
    shown = {panel["title"]: [float(row["values"][0][1]) for row in series(server, panel["targets"][0], run, end)]
             for board, panel in panels() if board == "Pipeline" and panel["type"] == "stat"}
    print(shown)
    expected = {"Time left": lambda value: value > 0, "Items done": lambda value: 0 < value < 1,
                "Since the last outcome": lambda value: value >= 0, "Cost in the time range": lambda value: value > 0}
    if finished:
        counts = json.loads(finished.read_text())["counts"]
        # deploy/tests/fleet restarts no worker, so the counters have all tokens.
        spent = " + ".join(f'sum(case2code_llm_{kind}_tokens_total) * max(case2code_llm_price{{kind="{kind}"}}) / 1e6'
                           for kind in ("prompt", "completion"))
        cost = float(ask(server, "query", query=spent, time=end)["result"][0]["value"][1])
        print(f"the tokens have cost {cost}")
        expected |= {"Cost in the time range": lambda value: math.isclose(value, cost, rel_tol=0.2),
                     "Time left": lambda value: value == 0, "Items done": lambda value: value == 1,
                     "Since the last outcome": lambda value: value == -1,
                     "Samples written": lambda value: value == counts["samples"],
                     "Yield": lambda value: math.isclose(value, counts["accepted"] / counts["items"])}
    return [f"Pipeline/{title} shows {shown[title]}" for title, is_right in expected.items()
            if len(shown[title]) != 1 or not is_right(shown[title][0])]


def legend(target, labels):
    return re.sub(r"\{\{(\w+)\}\}", lambda match: labels.get(match[1], ""), target["legendFormat"])


def draw(server, run, end, only, file):
    import matplotlib
    matplotlib.use("Agg")
    from matplotlib import pyplot
    chosen = [panel for board, panel in panels() if board.lower() == only.lower() and panel["type"] == "timeseries"]
    figure, axes = pyplot.subplots(-(-len(chosen) // 3), 3, figsize=(22, 3.4 * -(-len(chosen) // 3)))
    for axis, panel in zip(axes.flat, chosen):
        for target in panel["targets"]:
            for row in series(server, target, run, end):
                moments = [(at - end) / 60 for at, _ in row["values"]]
                axis.plot(moments, [float(value) for _, value in row["values"]], label=legend(target, row["metric"]))
        axis.set_title(f"{panel['title']} [{panel['fieldConfig']['defaults']['unit']}]", fontsize=10)
        axis.set_ylim(bottom=0)
        if axis.lines:
            axis.legend(fontsize=6)
    figure.tight_layout()
    figure.savefig(file, dpi=55)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("server")
    parser.add_argument("--run", default=".*")
    parser.add_argument("--finished", type=pathlib.Path)
    parser.add_argument("--picture")
    parser.add_argument("--only", default="pipeline")
    options = parser.parse_args()
    end, wrong, asked, empty = time.time(), [], 0, []
    known = set(ask(options.server, "label/__name__/values"))
    named = set()
    for board, panel in panels():
        for target in panel["targets"]:
            named |= set(NAME.findall(target["expr"]))
            asked += 1
            if not series(options.server, target, options.run, end):
                place = f"{board}/{panel['title']}"
                names = set(NAME.findall(target["expr"]))
                (empty if place in EMPTY or names <= UNSEEN else wrong).append(f"{place}: {filled(target['expr'], options.run)}")
    wrong += wrong_headlines(options.server, options.run, end, options.finished)
    alerts = 0
    for group in ask(options.server, "rules", type="alert")["groups"]:
        for rule in group["rules"]:
            alerts += 1
            named |= set(NAME.findall(rule["query"]))
            if rule["health"] != "ok":
                wrong.append(f"alert {rule['name']}: {rule['health']} {rule.get('lastError', '')}")
    if not alerts:
        wrong.append("Prometheus has no alert rules")
    wrong += [f"no scrape has {name}" for name in sorted(named - known - UNSEEN)]
    if options.picture:
        draw(options.server, options.run, end, options.only, options.picture)
    print(f"{asked} queries, {len(empty)} empty as they may be, {alerts} alerts, {len(named)} metrics, {len(wrong)} wrong")
    print("\n".join(wrong), file=sys.stderr)
    sys.exit(bool(wrong))


main()
