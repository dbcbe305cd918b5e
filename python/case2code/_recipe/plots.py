"""Draws the results of a trial."""

from __future__ import annotations

from pathlib import Path

from matplotlib.figure import Figure

from .builtin_tasks import SETS
from .report import has_too_few, share
from .stored import Row

MEASURES = ["share of tasks solved", "bits per byte (fewer are better)", "bits saved by outputs (more are better)"]
COLOURS = {"untrained": "black", "control": "tab:gray"}
LINES = {"sft": ("model", "tab:blue"), "control": ("control", "tab:gray")}


def draw_scores(results: Row, file: Path) -> None:
    sets, labels = results["sets"], list(results["models"])
    figure = Figure(figsize=(11, len(sets) * (1 + 0.3 * len(labels))), layout="constrained")
    rows = figure.subplots(len(sets), 3, sharey=True, squeeze=False)
    for panels, (name, own) in zip(rows, sets.items()):
        for at, label in enumerate(labels):
            score, colour = own["scores"][label], COLOURS.get(label.partition(",")[0], "tab:blue")
            bits = score["bits_per_byte"]
            for panel, it in zip(panels, [share(score), bits["true"], bits["saved"]]):
                panel.plot([it["mean"]], [-at], "o", color=colour)
                panel.plot([it["low"], it["high"]], [-at, -at], color=colour)
        for panel, measure in zip(panels, MEASURES):
            panel.set(xlabel=measure, ylim=(0.5 - len(labels), 0.5))
            panel.locator_params(axis="x", nbins=5)
            panel.spines[["top", "right"]].set_visible(False)
        panels[2].axvline(0, color="lightgray", zorder=0)
        if has_too_few(own):
            panels[1].set_title("too few functions for intervals", loc="left", color="tab:red")
        panels[0].set_title(f"{name}: {own['scores'][labels[0]]['tasks']} tasks", loc="left")
        panels[0].set_yticks([-at for at in range(len(labels))], labels)
    figure.savefig(file, dpi=110)


def draw_curves(results: Row, file: Path) -> None:
    scores, end = results["scores"], results["samples"]
    figure = Figure(figsize=(11, 3.6), layout="constrained")
    panels = figure.subplots(1, len(SETS), sharey=True)
    for panel, (name, title) in zip(panels, SETS.items()):
        for stage, inner in results["curves"].items():
            points = [{"samples": 0, **scores["before"]}, *inner, {"samples": end, **scores[stage]}]
            places, (label, colour) = [it["samples"] for it in points], LINES[stage]
            share, low, high = ([100 * it["sets"][name][key] for it in points] for key in ("share", "low", "high"))
            panel.plot(places, share, marker="o", color=colour, label=label)
            panel.fill_between(places, low, high, color=colour, alpha=0.15, linewidth=0)
        if "grpo" in scores:
            share, low, high = (100 * scores["grpo"]["sets"][name][key] for key in ("share", "low", "high"))
            errors = [[max(0, share - low)], [max(0, high - share)]]
            panel.errorbar(1.08 * end, share, errors, fmt="D", color="tab:orange", label="model after GRPO")
        panel.set(title=title, xlabel="samples of fine-tuning", ylim=(0, 100))
        panel.spines[["top", "right"]].set_visible(False)
    panels[0].set_ylabel("tasks solved, % (95% interval)")
    if results["curves"] or "grpo" in scores:
        panels[1].legend(loc="upper left", frameon=False)
    figure.savefig(file, dpi=110)
