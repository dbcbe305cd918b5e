"""Prints what deploy/fleet shows: `progress` from `case2code status --json`, or `samples` from run.json."""

import json
import math
import sys
from typing import Any


def print_progress(status: dict[str, Any]) -> None:
    if sink := status["sink"]:
        total = "so far" if sink["items"] is None else f"of {sink['items']}"
        line = f"items done: {sink['outcomes']} {total}, {sink['rate_per_s']:.1f}/s"
        if status["seconds_left"] and not status["problems"]:
            line += f", {math.ceil(status['seconds_left'] / 60)} min left"
        if tokens := sink.get("usage", {}).get("tokens"):
            line += f", {tokens} tokens"
        print(line)
    for problem in status["problems"]:
        # An LLM server may have written a part of it, and control codes must not reach the terminal.
        print("PROBLEM:", "".join(filter(str.isprintable, problem)))


if sys.argv[1] == "progress":
    print_progress(json.load(sys.stdin))
else:
    print(json.load(sys.stdin)["counts"]["samples"])
