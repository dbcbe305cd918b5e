"""The steps of an experiment. The name of a stored result has the settings that may change within a folder."""

from __future__ import annotations

import sys
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, Protocol

from .._recipe.data import Row, read_test_set
from .._recipe.scorer import evaluate, write_rows
from .._recipe.stored import delete_checkpoints, once
from . import exams, measures, samples

# The number of held-out repositories or files whose names are printed. scores.json lists all of them.
NAMED_GROUPS = 5


class Learner(Protocol):
    def count(self, text: str) -> int:
        """The number of tokens."""

    def train(self, lessons: list[tuple[str, str]], seed: int, folder: Path) -> list[float]:
        """Saves a model that is tuned on these prompts and answers. Returns the loss of each step."""

    def attempts(self, model: str, tasks: list[Row]) -> list[Row]:
        """For each task, the ``answer``, and the bits per byte after ``true`` and after ``shuffled`` outputs."""


@dataclass(frozen=True)
class Model:
    """``label`` is for people, and ``name`` for files."""

    label: str
    name: str
    data: Path | None = None
    seed: int = 0
    is_control: bool = False


UNTRAINED = Model("untrained", "untrained")


class Experiment:
    def __init__(self, options: Namespace, learner: Learner) -> None:
        self.options, self.learner = options, learner
        self.out: Path = options.out
        self.limits = samples.Limits(learner.count, options.max_prompt, options.max_tokens)
        files = [*options.data, options.test_set] if options.test_set else options.data
        self.fingerprints = {file: samples.fingerprint(file) for file in files}
        fixed = [options.model, options.tasks, options.max_prompt, options.max_tokens]
        self.split = samples.digest(self.fingerprints[options.data[0]], fixed)[:8]

    def held_out(self) -> Any:
        def compute() -> Row:
            with samples.opened(self.options.data[0], self.out) as dataset:
                return samples.hold_out(dataset, self.limits, self.options.tasks)

        return once(self.out, f"held-out-{self.split}", compute)

    def pool(self, data: Path) -> Any:
        def compute() -> Row:
            scored = write_rows(self.out / "held-out.jsonl", self.held_out()["rows"])
            with samples.opened(data, self.out, f"--exclude={scored}") as dataset:
                return samples.pool(dataset, self.held_out(), self.limits)

        return once(self.out, f"pool-{self.split}-{self.fingerprints[data]}", compute)

    def exams(self) -> dict[str, Row]:
        found = {exams.HELD_OUT: exams.of_samples(self.held_out()["rows"])}
        if file := self.options.test_set:
            name = f"test-set-{self.split}-{self.fingerprints[file]}"
            found.update(once(self.out, name, lambda: exams.of_test_set(read_test_set(file), self.limits)))
        return found

    def prepare(self) -> None:
        """Reads all inputs, and says what is used of them."""
        held_out = self.held_out()
        print(f"limits in tokens: --max-prompt {self.limits.prompt}, --max-tokens {self.limits.answer}")
        groups = held_out["groups"]
        names = ", ".join(groups[:NAMED_GROUPS]) + (", …" if len(groups) > NAMED_GROUPS else "")
        print(f"held-out {held_out['unit']}: {len(groups):,} ({names})")
        for name, exam in self.exams().items():
            print(f"{name}: {len(exam['tasks']):,} tasks. Left out: {samples.reasons(exam['left_out'])}")
        for data in self.options.data:
            pool = self.pool(data)
            tokens = sum(row["tokens"] for row in pool["rows"])
            size = f"{len(pool['rows']):,} samples with {tokens:,} tokens"
            print(f"{data}: {size} can be trained on. Left out: {samples.reasons(pool['left_out'])}")
            if tokens < self.options.tokens:
                print(f"{data}: each sample is used {self.options.tokens / tokens:.1f} times to reach --tokens")
        sys.stdout.flush()

    def model(self, data: Path, seed: int, is_control: bool = False) -> Model:
        options = self.options
        key = samples.digest(self.fingerprints[data], options.tokens, options.rate, options.batch)[:8]
        label, kind = ("control", "control") if is_control else (f"trained on {data}", "trained")
        return Model(f"{label}, seed {seed}", f"{kind}-{key}-{seed}", data, seed, is_control)

    def comparisons(self) -> list[tuple[Model, Model]]:
        """A single dataset is compared with its control, and further datasets are compared with the first."""
        first, *others = self.options.data
        pairs = []
        for seed in range(self.options.seeds):
            main = self.model(first, seed)
            pairs.append((UNTRAINED, main))
            if others:
                pairs += [(main, self.model(other, seed)) for other in others]
            else:
                pairs.append((self.model(first, seed, is_control=True), main))
        return pairs

    def models(self) -> list[Model]:
        return list(dict.fromkeys(model for pair in self.comparisons() for model in pair))

    def train(self, model: Model) -> Any:
        """Returns where the model is, and what it was trained on."""
        if (data := model.data) is None:
            return {"model": self.options.model}
        folder = self.out / "models" / model.name

        def compute() -> Row:
            print(f"{model.name}: training ({model.label})", flush=True)
            rows = samples.lessons(self.pool(data)["rows"], self.options.tokens, model.seed)
            lessons = [(it["control_prompt" if model.is_control else "prompt"], it["completion"]) for it in rows]
            return {
                "samples": len(rows),
                "functions": len({samples.function(row) for row in rows}),
                "tokens": sum(row["tokens"] for row in rows),
                "losses": self.learner.train(lessons, model.seed, folder),
            }

        trained = once(self.out, model.name, compute)
        delete_checkpoints(folder)
        return {"model": str(folder), **trained}

    def verdicts(self, model: Model, exam: str) -> Path:
        """The output folder of ``case2code eval``."""
        version = "" if exam == exams.HELD_OUT else f"-{self.fingerprints[self.options.test_set]}"
        return self.out / "scores" / f"{model.name}-{exam}{version}"

    def attempts(self, model: Model, name: str) -> Any:
        def compute() -> list[Row]:
            trained = self.train(model)["model"]
            print(f"{model.name}: answering {name}", flush=True)
            return self.learner.attempts(trained, self.exams()[name]["tasks"])

        return once(self.out, f"{self.verdicts(model, name).name}-attempts", compute)

    def solved(self, model: Model, name: str) -> Any:
        exam, folder = self.exams()[name], self.verdicts(model, name)

        def compute() -> Row:
            answers = [attempt["answer"] for attempt in self.attempts(model, name)]
            folder.parent.mkdir(exist_ok=True)
            return evaluate(write_rows(folder.with_suffix(".tasks.jsonl"), exam["rows"]), exam["rows"], answers, folder)

        return once(self.out, f"{folder.name}-solved", compute)

    def bits(self, model: Model, name: str) -> list[Row]:
        """Those of each task whose outputs can be shuffled."""
        pairs = zip(self.exams()[name]["tasks"], self.attempts(model, name))
        return [{**attempt, "function": task["function"]} for task, attempt in pairs if task["control_prompt"]]

    def score(self, model: Model, name: str) -> Row:
        report = str(self.verdicts(model, name).relative_to(self.out))
        return {
            **self.solved(model, name),
            "unfinished": sum(not it["answer"].endswith("```") for it in self.attempts(model, name)),
            "report": report,
            "bits_per_byte": measures.bits(self.bits(model, name)),
        }

    def jobs(self) -> list[Callable[[], object]]:
        """They can run side by side. One that needs a model waits for its training."""
        training = [partial(self.train, model) for model in self.models()]
        scoring = [partial(self.score, model, name) for name in self.exams() for model in self.models()]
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
        for name in self.exams():
            scores = {model.label: self.score(model, name) for model in self.models()}
            sets[name] = {"scores": scores, "differences": [self.difference(*it, name) for it in self.comparisons()]}
        return {
            "training": {name: getattr(self.options, name) for name in ("tokens", "rate", "batch", "seeds")},
            "held_out": {name: self.held_out()[name] for name in ("unit", "groups")},
            "models": {model.label: self.train(model) for model in self.models()},
            "sets": sets,
        }
