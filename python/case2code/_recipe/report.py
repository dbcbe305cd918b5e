"""Prints the figures of ``scores.json``, and draws its curves."""

from __future__ import annotations

from pathlib import Path

from matplotlib.figure import Figure

from .data import SETS, Row

LINES = {"sft": ("model", "tab:blue"), "control": ("control", "tab:gray")}


def with_interval(share: float, low: float, high: float) -> str:
    return f"{share:.0%} ({low:.0%} to {high:.0%})"


def table(results: Row) -> str:
    lines = [f"{'solved':10}" + "".join(f"{name:>22}" for name in SETS)]
    for stage, scores in results["scores"].items():
        cells = [with_interval(it["share"], it["low"], it["high"]) for it in map(scores["sets"].get, SETS)]
        lines.append(f"{stage:10}" + "".join(f"{cell:>22}" for cell in cells))
    lines.append("")
    for name, it in results["groups"].items():
        lines.append(f"groups with mixed rewards, {name}: {it['mixed']:.0%} of {it['groups']}")
    for when, it in results["test_set"].items():
        share = with_interval(it["share"], it["low"], it["high"])
        lines.append(f"test set {when} training: {it['solved']} of {it['tasks']}, {share}")
    return "\n".join(lines)


def plot(results: Row, file: Path) -> None:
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
