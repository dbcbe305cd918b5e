"""Chooses the tasks to train on, and those to score on."""

from __future__ import annotations

import json
import random
from collections.abc import Iterator
from itertools import count, islice
from pathlib import Path
from typing import Any

from .._tasks import tasks
from ..adaptive import LENGTH, AdaptiveTasks

Row = dict[str, Any]
# The sets that a model is scored on. Their prompts list no rules.
SETS = {
    "seen": "One rule: seen variants, new calls",
    "unseen": "Two rules: unseen variants",
    "held-out": "One rule: held-out functions",
}
# The kinds of tasks for fine-tuning, with their shares. A few have a list, because the curriculum has such levels.
MIXTURE: list[tuple[float, Row]] = [
    (0.58, {"rules": 1, "hide_rules": True}),
    (0.30, {"rules": 2, "hide_rules": True}),
    (0.04, {"rules": 1, "distractors": 0}),
    (0.04, {"rules": 1}),
    (0.04, {"rules": 2}),
]
# These seeds differ from those of the scored tasks (0) and of fine-tuning (below 5,000), so they give other calls.
SPARE_SEED, UNIFORM_SEED = 9_000, 10_000


def scored_sets(size: int) -> dict[str, list[Row]]:
    """Up to so many tasks for each of ``SETS``."""
    one_rule = tasks(size="small", rules=1, hide_rules=True)
    two_rules = tasks(size="small", rules=2, hide_rules=True)
    held_out = tasks(size="small", rules=1, hide_rules=True, split="held-out")
    # Half of the variants with two rules stay for training.
    chosen = {"seen": one_rule, "unseen": two_rules[: len(two_rules) // 2], "held-out": held_out}
    return {name: [task.row for task in own[:size]] for name, own in chosen.items()}


def shown_calls(row: Row) -> set[tuple[str, str]]:
    return {(row["id"], row["examples"][at]["input"]) for at in row["shown"]}


class Reserved:
    """What no training may show: the unseen variants, and the scored calls of the seen ones."""

    def __init__(self, sets: dict[str, list[Row]]) -> None:
        self.variants = {row["id"] for row in sets["unseen"]}
        self.calls = {call for row in sets["seen"] for call in shown_calls(row)}

    def __contains__(self, row: Row) -> bool:
        return row["id"] in self.variants or bool(shown_calls(row) & self.calls)


def endless(options: Row, first_seed: int) -> Iterator[Row]:
    """The variants come again and again, with other calls."""
    for seed in count(first_seed):
        for task in tasks(size="small", seed=seed, **options):
            yield task.row


def lessons(size: int, reserved: Reserved) -> list[Row]:
    """Prompts with their answers. ``control_prompt`` has the examples of another variant of the function."""
    rng = random.Random(0)
    kinds = rng.choices(range(len(MIXTURE)), [share for share, _ in MIXTURE], k=size)
    rows: list[Row] = []
    for kind, (_, options) in enumerate(MIXTURE):
        allowed = (row for row in endless(options, 1 + 1000 * kind) if row not in reserved)
        rows += islice(allowed, kinds.count(kind))
    by_function: dict[str, list[Row]] = {}
    # With few lessons, a function may lack a second variant.
    spare = [task.row for task in tasks(size="small", rules=1, hide_rules=True, seed=SPARE_SEED)]
    for row in rows + spare:
        by_function.setdefault(row["family"], []).append(row)
    result = []
    for row in rows:
        other = rng.choice([it for it in by_function[row["family"]] if it["id"] != row["id"]])
        # The examples are the last paragraph of a prompt.
        control = row["prompt"].rpartition("\n\n")[0] + "\n\n" + other["prompt"].rpartition("\n\n")[2]
        result.append({"prompt": row["prompt"], "control_prompt": control, "completion": row["completion"]})
    return result


def uniform_tasks(size: int) -> list[Row]:
    """What a training without a curriculum would take: 1 to 3 rules, with and without the list, in turn."""
    kinds = [{"rules": rules, "hide_rules": hidden} for rules in (1, 2, 3) for hidden in (False, True)]
    streams = [endless(options, UNIFORM_SEED + at) for at, options in enumerate(kinds)]
    return [next(streams[at % len(streams)]) for at in range(size)]


def read_test_set(file: Path) -> list[Row]:
    """Raises ``OSError``, or ``ValueError`` if the file is no test set."""
    columns = ("id", "prompt", "example_outputs")
    try:
        rows = [json.loads(line) for line in file.read_text(encoding="utf-8-sig").splitlines() if line.strip()]
    except ValueError:
        rows = []
    if not rows or not all(isinstance(row, dict) and row.keys() >= set(columns) for row in rows):
        form = f"JSON Lines with the columns {', '.join(columns)} and others, as `case2code make-test` writes them"
        raise ValueError(f"{file} is no test set. That is {form}")
    return rows


def conversation(prompt: str, tokenizer: Any) -> list[Row]:
    """Some chat templates add a system prompt, unless there is one. It would be a fifth of a task's tokens."""
    question = [{"role": "user", "content": prompt.rstrip()}]
    with_system = [{"role": "system", "content": ""}, *question]
    try:
        usual, other = (tokenizer.apply_chat_template(it, tokenize=False) for it in (question, with_system))
    except Exception:  # some templates refuse a system prompt, each with its own error
        return question
    return with_system if len(other) < len(usual) else question


class UnreservedTasks(AdaptiveTasks):
    """Adaptive tasks without those that a model is scored on."""

    def __init__(self, state: str, reserved: Reserved, tokenizer: Any) -> None:
        super().__init__(state, chat=False)
        self.reserved, self.tokenizer = reserved, tokenizer

    def task(self, index: int) -> Row:
        row = super().task(index)
        if row in self.reserved:
            return self.task(index + LENGTH)
        return {**row, "prompt": conversation(row["prompt"], self.tokenizer)}
