#!/usr/bin/env python3
"""Evaluates every panel with the Prometheus of a real fleet, and checks its alert rules.

usage: dashboards.py http://127.0.0.1:9099 --run NAME [--finished run.json] [--complete] [--picture FILE.png]

With --finished, the totals must equal those of run.json, and the run must show in the graphs. With --complete, the fleet must
have reviews and a reward server: each query must then return something, and each metric must be in a scrape.
--picture draws the first screen (needs matplotlib).
"""
import argparse
import json
import pathlib
import re

from grafana import PANELS, Screen, ask, boards, expect

# Panels that can be empty in a run without problems.
EMPTY = {"State", "Time left", "Since the last outcome", "Budget used", "Alerts", "Rejections by the workers",
         "Asked again, by reason", "Repairs", "Mean reward, by level", "Uses of tools for each answer", "Time to score an answer, 90 %"}
# Metrics that appear only after their event has happened.
UNSEEN = re.compile("case2code_(writer_asked_again|writer_repairs)")
NAME = re.compile(r"\b((?:case2code|rabbitmq|process)_[a-z0-9_]+)\b")
FIRST_SCREEN_ROWS = 24


def check_running(screen):
    expect("State", screen.values("State"), {f"{screen.run}: running": 1})
    for title in ("Time left", "Functions done", "Cost of the run"):
        assert screen.values(title).get(screen.run, 0) > 0, f"{title} shows {screen.values(title)}"
    assert screen.values("Functions done")[screen.run] < 1


def check_finished(screen, manifest):
    """Compares the panels with run.json. Returns the area under each rate, as a share of its total."""
    run, counts, usage = screen.run, manifest["counts"], manifest["usage"]
    functions = counts["items"] - counts["rejected_by_stage"].get("collect", 0)
    expect("State", screen.values("State"), {f"{run}: finished": 1})
    totals = {"Samples written": counts["samples"], "Yield": counts["accepted"] / functions, "Functions done": 1,
              "Tokens of the run": usage["prompt_tokens"] + usage["completion_tokens"], "Requests of the run": usage["calls"],
              "Prompt tokens of the run": usage["prompt_tokens"], "Completion tokens of the run": usage["completion_tokens"]}
    areas = {("Functions a second", run): functions}
    if usage["calls"]:
        totals["Cost of the run"] = usage["cost"]
        areas |= {("Cost an hour", run): 3600 * usage["cost"], ("Tokens a second", "completion"): usage["completion_tokens"]}
    for title, total in totals.items():
        expect(title, screen.values(title), {run: total})
    for title in "Time left", "Since the last outcome":
        expect(title, screen.values(title), {})
    reasons = {name.split(": ")[1]: count for name, count in screen.values("Rejected, by reason").items()}
    expect("Rejected, by reason", reasons, counts["rejected_by_reason"])
    # `rate` extrapolates, and lacks what a process did after its last scrape. So a short run only has to show.
    stages = screen.areas("Records a second, by stage")
    assert min(stages["write-inputs"], stages["execute"]) > 0, stages
    shares = {title: screen.areas(title)[line] / total for (title, line), total in areas.items()}
    assert all(0 < share < 2 for share in shares.values()), shares
    return shares


def check_queries(screen, is_complete):
    named = set()
    for title, panel in PANELS.items():
        screen.lines(title)
        for target in panel["targets"]:
            named |= set(NAME.findall(target["expr"]))
            assert not is_complete or title in EMPTY or screen.rows(title, target), f"{title} is empty: {target['expr']}"
    [group] = ask(screen.server, "rules", type="alert")["groups"]
    for rule in group["rules"]:
        named |= set(NAME.findall(rule["query"]))
        assert rule["health"] == "ok", rule
    unknown = [name for name in named - set(ask(screen.server, "label/__name__/values")) if not UNSEEN.match(name)]
    assert not (is_complete and unknown), f"no scrape has {unknown}"


def draw(screen, file):
    import matplotlib
    matplotlib.use("Agg")
    from matplotlib import pyplot
    figure = pyplot.figure(figsize=(18, 10), layout="constrained")
    grid = figure.add_gridspec(FIRST_SCREEN_ROWS, 24)
    [home] = [board for board in boards() if board["uid"] == "case2code-pipeline"]
    for panel in home["panels"]:
        title, (x, y, w, h) = panel["title"], map(panel["gridPos"].get, "xywh")
        if y >= FIRST_SCREEN_ROWS:
            break
        axis = figure.add_subplot(grid[y:y + h, x:x + w], title=title)
        if panel["type"] == "timeseries":
            for name, points in screen.lines(title).items():
                axis.plot([at % 86_400 / 60 for at, _ in points], [value for _, value in points], label=name)
                axis.legend(fontsize=7)
        else:
            text = "\n".join(f"{name} = {value:.6g}" for name, value in screen.values(title).items())
            axis.text(0.05, 0.5, text or panel["fieldConfig"]["defaults"].get("noValue"), va="center")
            axis.set(xticks=[], yticks=[])
    figure.savefig(file, dpi=80)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("server")
    parser.add_argument("--run", required=True)
    parser.add_argument("--finished", type=pathlib.Path)
    parser.add_argument("--complete", action="store_true")
    parser.add_argument("--picture")
    options = parser.parse_args()
    screen = Screen(options.server, options.run)
    if options.picture:
        draw(screen, options.picture)
    check_queries(screen, is_complete=False)
    check_queries(Screen(options.server), options.complete)
    if options.finished:
        print(f"{options.run}: totals are right; areas / totals:", check_finished(screen, json.loads(options.finished.read_text())))
    else:
        check_running(screen)


if __name__ == "__main__":
    main()
