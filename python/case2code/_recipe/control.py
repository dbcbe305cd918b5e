"""Asks the program's renderer for the controls of prompts, which have their outputs shuffled among the calls."""

from __future__ import annotations

import json
from pathlib import Path

from . import published
from .scorer import call
from .stored import Row


def shown_examples(row: Row) -> list[Row]:
    """The columns of ``--format reference`` do not say which they are, but its prompts do."""
    try:
        return [row["examples"][at] for at in row.get("shown", [])] or published.shown_examples(row)
    except ValueError:
        return []


def pairs(rows: list[Row], wording: Path | None = None) -> list[Row | None]:
    """For each sample, its ``prompt`` and its ``control_prompt``, or None if its examples cannot be read.

    A prompt is worded anew if neither the file ``wording`` nor a built-in wording has its notation.
    """
    lines = []
    for row in rows:
        texts = {name: row.get(name) or "" for name in ("prompt", "function_name", "code", "given")}
        lines.append(json.dumps({**texts, "examples": shown_examples(row)}) + "\n")
    flags = [f"--wording={wording}"] if wording else []
    printed = call("controls", *flags, stdin="".join(lines))
    return [json.loads(line) for line in printed.split("\n") if line]


def added_to(rows: list[Row]) -> list[Row]:
    """Each row keeps its prompt, and gets a ``control_prompt``. That is None for an unknown notation."""
    result = []
    for row, pair in zip(rows, pairs(rows)):
        shuffled = pair["control_prompt"] if pair and pair["prompt"] == row["prompt"] else None
        result.append({**row, "control_prompt": shuffled})
    return result
