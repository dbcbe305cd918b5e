"""Scores and compares models. The name of a stored result has the settings that may change within a folder."""

from __future__ import annotations

import time
from abc import ABC, abstractmethod
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import measures
from .scorer import evaluate
from .stored import Row, once

if TYPE_CHECKING:
    from .learner import Learner, Lesson

# Attempts are stored in pieces of so many tasks, so that a stop loses little.
PIECE = 96


@dataclass(frozen=True)
class Model:
    """``label`` is for people, and ``name`` for files."""

    label: str
    name: str
    data: Path | None = None
    seed: int = 0
    is_control: bool = False


class Trial(ABC):
    def __init__(self, options: Namespace, learner: Learner) -> None:
        self.options, self.learner = options, learner
        self.out: Path = options.out

    @abstractmethod
    def prepare(self) -> None:
        """Reads all inputs, and says what is used of them."""

    @abstractmethod
    def make_exams(self) -> dict[str, Row]:
        """The sets of tasks, by their names. The first is the main one."""

    @abstractmethod
    def models(self) -> list[Model]:
        """The first is the untrained one."""

    @abstractmethod
    def comparisons(self) -> list[tuple[Model, Model]]:
        """Each has a baseline, and the model that should beat it."""

    @abstractmethod
    def samples(self, model: Model) -> list[Row]:
        """Those that the model is fine-tuned on."""

    @abstractmethod
    def train(self, model: Model) -> Row:
        """Trains it, unless that is done. Returns where the ``model`` is, and what it was trained on."""

    @cached_property
    def exams(self) -> dict[str, Row]:
        return self.make_exams()

    def lessons(self, model: Model) -> list[Lesson]:
        column = "control_prompt" if model.is_control else "prompt"
        return [(row[column], row["completion"]) for row in self.samples(model)]

    def verdicts(self, model: Model, name: str) -> Path:
        """The output folder of ``case2code eval``."""
        parts = [model.name, name, self.exams[name].get("version")]
        return self.out / "scores" / "-".join(filter(None, parts))

    def piece(self, model: Model, name: str, first: int) -> Any:
        """The ``attempts`` from this task on, and their ``seconds``."""

        def compute() -> Row:
            trained, tasks = self.train(model)["model"], self.exams[name]["tasks"]
            own, begun = tasks[first : first + PIECE], time.monotonic()
            print(f"{model.name}: answering {name}, {first + 1} to {first + len(own)} of {len(tasks)}", flush=True)
            return {"attempts": self.learner.attempts(trained, own), "seconds": time.monotonic() - begun}

        return once(self.out, f"{self.verdicts(model, name).name}-from-{first}", compute)

    def attempts(self, model: Model, name: str) -> Any:
        exam = self.exams[name]
        if whole := exam.get("part_of"):
            by_id = {task["id"]: it for task, it in zip(self.exams[whole]["tasks"], self.attempts(model, whole))}
            return [by_id[task["id"]] for task in exam["tasks"]]

        def compute() -> list[Row]:
            pieces = [self.piece(model, name, first) for first in range(0, len(exam["tasks"]), PIECE)]
            return [attempt for piece in pieces for attempt in piece["attempts"]]

        return once(self.out, f"{self.verdicts(model, name).name}-attempts", compute)

    def solved(self, model: Model, name: str) -> Any:
        rows, folder = self.exams[name]["rows"], self.verdicts(model, name)

        def compute() -> Row:
            return evaluate(rows, [attempt["answer"] for attempt in self.attempts(model, name)], folder)

        return once(self.out, f"{folder.name}-solved", compute)

    def bits(self, model: Model, name: str) -> list[Row]:
        return measures.with_bits(self.exams[name]["tasks"], self.attempts(model, name))

    def score(self, model: Model, name: str) -> Row:
        return {
            **self.solved(model, name),
            "unfinished": sum(not it["answer"].endswith("```") for it in self.attempts(model, name)),
            "report": str(self.verdicts(model, name).relative_to(self.out)),
            "bits_per_byte": measures.bits(self.bits(model, name)),
        }

    def jobs(self) -> list[Callable[[], object]]:
        """They can run side by side. One that needs a model waits for its training."""
        training = [partial(self.train, model) for model in self.models()]
        scoring = [partial(self.score, model, name) for name in self.exams for model in self.models()]
        return [*training, *scoring]

    def difference(self, first: Model, second: Model, name: str) -> Row:
        return {
            "of": second.label,
            "minus": first.label,
            "solved": measures.solved_difference(self.verdicts(first, name), self.verdicts(second, name)),
            "bits_per_byte": measures.bits_difference(self.bits(first, name), self.bits(second, name)),
        }

    def results(self) -> Row:
        """What ``scores.json`` has."""
        sets = {}
        for name in self.exams:
            scores = {model.label: self.score(model, name) for model in self.models()}
            sets[name] = {"scores": scores, "differences": [self.difference(*it, name) for it in self.comparisons()]}
        return {"models": {model.label: self.train(model) for model in self.models()}, "sets": sets}
