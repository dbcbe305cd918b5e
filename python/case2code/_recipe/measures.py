"""Means of bits per byte, and paired differences between two models."""

from __future__ import annotations

import json
import math
import statistics
from pathlib import Path

from .scorer import call
from .stored import Row

# With fewer functions, the normal approximation gives too narrow an interval.
MIN_FUNCTIONS = 30
NORMAL = statistics.NormalDist()


def estimate(values: list[tuple[str, float]]) -> Row:
    """The mean over functions, with its 95% interval and the p-value against 0. What is unknown is None."""
    by_function: dict[str, list[float]] = {}
    for function, value in values:
        by_function.setdefault(function, []).append(value)
    means = [statistics.fmean(own) for own in by_function.values()]
    result: Row = {"mean": None, "low": None, "high": None, "p": None, "functions": len(means)}
    if means:
        result["mean"] = statistics.fmean(means)
    if len(means) >= MIN_FUNCTIONS and (error := statistics.stdev(means) / math.sqrt(len(means))):
        mean, margin = result["mean"], NORMAL.inv_cdf(0.975) * error
        result.update(low=mean - margin, high=mean + margin, p=2 * NORMAL.cdf(-abs(mean) / error))
    return result


def with_bits(tasks: list[Row], attempts: list[Row]) -> list[Row]:
    """The attempts at tasks that have code and a control, each with its ``function``."""
    pairs = zip(tasks, attempts)
    return [{**it, "function": task["function"]} for task, it in pairs if task["code"] and task["control_prompt"]]


def bits(tasks: list[Row]) -> Row:
    """``saved`` is what the true outputs save, compared with the shuffled ones."""
    return {
        "true": estimate([(it["function"], it["true"]) for it in tasks]),
        "shuffled": estimate([(it["function"], it["shuffled"]) for it in tasks]),
        "saved": estimate([(it["function"], it["shuffled"] - it["true"]) for it in tasks]),
    }


def bits_difference(first: list[Row], second: list[Row]) -> Row:
    """The second model minus the first, task by task."""
    pairs = zip(first, second)
    return bits([{**a, "true": b["true"] - a["true"], "shuffled": b["shuffled"] - a["shuffled"]} for a, b in pairs])


def solved_difference(first: Path, second: Path) -> Row:
    """The same for two output folders of ``case2code eval``."""
    paired = json.loads(call("compare", "--json", str(first), str(second)))["paired"]
    main = next(it for it in paired if it["kind"] in ("clean", "reward"))
    return {**main["difference"], "p": main["p"], "functions": main["functions"]}
