"""Chooses the built-in tasks to train on, and those to score on."""

from __future__ import annotations

import random
from collections.abc import Iterator
from itertools import count, islice
from typing import Any

from .._tasks import tasks
from ..adaptive import LENGTH, AdaptiveTasks
from .chat import conversation
from .stored import Row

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
# This seed differs from those of the scored tasks (0) and of fine-tuning (below 5,000), so it gives other calls.
UNIFORM_SEED = 10_000
# The answers to one task in GRPO.
GROUP = 4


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
    """So many samples for fine-tuning."""
    rng = random.Random(0)
    kinds = rng.choices(range(len(MIXTURE)), [share for share, _ in MIXTURE], k=size)
    rows: list[Row] = []
    for kind, (_, options) in enumerate(MIXTURE):
        allowed = (row for row in endless(options, 1 + 1000 * kind) if row not in reserved)
        rows += islice(allowed, kinds.count(kind))
    return rows


def uniform_tasks(size: int) -> list[Row]:
    """What a training without a curriculum would take: 1 to 3 rules, with and without the list, in turn."""
    kinds = [{"rules": rules, "hide_rules": hidden} for rules in (1, 2, 3) for hidden in (False, True)]
    streams = [endless(options, UNIFORM_SEED + at) for at, options in enumerate(kinds)]
    return [next(streams[at % len(streams)]) for at in range(size)]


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
