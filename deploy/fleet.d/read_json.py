"""Prints what deploy/fleet shows: `progress` from `case2code status --json`, or `samples` from run.json."""

import json
import math
import sys
from typing import Any


def count_of(sink: dict[str, Any]) -> str:
    functions = sink["functions"]
    total = functions["expected"]
    of_total = "" if total is None else f"/{total}" if functions["is_exact"] else f"/~{total}"
    return f"{functions['done']}{of_total} functions, {sink['samples']} samples written"


def print_progress(status: dict[str, Any]) -> None:
    if sink := status["sink"]:
        line = count_of(sink)
        usage = sink.get("usage", {})
        if usage.get("cost"):
            line += f", cost {usage['cost']:.2f}"
        elif usage.get("tokens"):
            line += f", {usage['tokens']} tokens"
        if (seconds := status["seconds_left"]) and not status["problems"]:
            line += f", {math.ceil(seconds)} s left" if seconds < 300 else f", {round(seconds / 60)} min left"
        print(line)
    for problem in status["problems"]:
        # An LLM server may have written a part of it, and control codes must not reach the terminal.
        print("PROBLEM:", "".join(filter(str.isprintable, problem)))


if sys.argv[1] == "progress":
    print_progress(json.load(sys.stdin))
else:
    print(json.load(sys.stdin)["counts"]["samples"])
