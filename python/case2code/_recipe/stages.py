"""The stages of the recipe. Each runs in a process of its own, and keeps its results in files."""

from __future__ import annotations

import hashlib
import statistics
from argparse import Namespace
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from . import data, stored, training
from .data import Row
from .scoring import Examiner

# The answers in a step, without ``--batch``.
SFT_BATCH, GRPO_BATCH = 4, 16
# The curve has so many points within fine-tuning. Each is scored on this share of the tasks.
INNER_POINTS, INNER_SHARE = 2, 1 / 3


class Stages:
    def __init__(self, options: Namespace) -> None:
        self.options = options
        self.out: Path = options.out
        self.sft_batch, self.grpo_batch = options.batch or SFT_BATCH, options.batch or GRPO_BATCH
        # If a stage has no steps, the next one begins with the model of the stage before.
        self.tuned = str(self.out / "sft") if options.sft_steps else options.model
        self.final = str(self.out / "grpo") if options.grpo_steps else self.tuned

    def once(self, name: str, compute: Callable[[], Any]) -> Any:
        return stored.once(self.out, name, compute)

    def sets(self) -> Any:
        return self.once("sets", lambda: data.scored_sets(self.options.tasks))

    def lessons(self) -> Any:
        size = self.options.sft_steps * self.sft_batch
        return self.once("lessons", lambda: data.lessons(size, data.Reserved(self.sets())))

    def examiner(self, model: str) -> Examiner:
        return Examiner(*training.load(model), self.options.max_tokens)

    def scores(self, stage: str) -> Any:
        """Those of the model after a stage. The figures of the held-out functions also stand at the top."""

        def compute() -> Row:
            print(f"{stage}: scoring", flush=True)
            examiner = self.examiner(self.options.model if stage == "before" else str(self.out / stage))
            sets = {name: examiner.score(rows) for name, rows in self.sets().items()}
            return {**sets["held-out"], "loss": examiner.loss(self.sets()["held-out"]), "sets": sets}

        return self.once(f"{stage}-scores", compute)

    def fine_tune(self, stage: str) -> Any:
        """Trains ``sft`` or ``control``. Returns the inner points of its curve."""
        steps = self.options.sft_steps
        inner = sorted({steps * (1 + at) // (1 + INNER_POINTS) for at in range(INNER_POINTS)} - {0})

        def compute() -> list[Row]:
            model, tokenizer = training.load(self.options.model)
            examiner = Examiner(model, tokenizer, self.options.max_tokens)

            def point(step: int) -> Any:
                count = max(1, round(INNER_SHARE * self.options.tasks))
                sets = self.sets().items()
                scores = self.once(f"{stage}-{step}", lambda: {name: examiner.score(it[:count]) for name, it in sets})
                return {"samples": step * self.sft_batch, "sets": scores}

            def after_step(step: int, logs: Row) -> None:
                if step % 25 == 0:
                    print(f"{stage}: step {step} of {steps}, loss {logs['loss']:.3f}", flush=True)
                if step in inner:
                    solved = ", ".join(f"{name} {it['share']:.0%}" for name, it in point(step)["sets"].items())
                    print(f"{stage}: step {step} solves {solved}", flush=True)

            rows = []
            for lesson in self.lessons():
                prompt = data.conversation(lesson["control_prompt" if stage == "control" else "prompt"], tokenizer)
                rows.append({"prompt": prompt, "completion": [{"role": "assistant", "content": lesson["completion"]}]})
            trainer = training.fine_tuner(model, tokenizer, rows, self.out / stage, self.sft_batch)
            training.train(trainer, self.out / stage, after_step)
            return [point(step) for step in inner]

        points = self.once(stage, compute)
        stored.delete_checkpoints(self.out / stage)
        self.scores(stage)
        return points

    def reinforce(self) -> Any:
        """Trains with GRPO. Returns the share of groups with mixed rewards in each step."""
        options, folder = self.options, self.out / "grpo"

        def after_step(step: int, logs: Row) -> None:
            print(f"grpo: step {step} of {options.grpo_steps}, mean reward {logs['reward']:.2f}", flush=True)

        def compute() -> Row:
            model, tokenizer = training.load(self.tuned)
            tasks = data.UnreservedTasks(str(self.out / "curriculum.json"), data.Reserved(self.sets()), tokenizer)
            trainer = training.reinforcer(model, tasks, folder, options.grpo_steps, self.grpo_batch, options.max_tokens)
            steps = training.train(trainer, folder, after_step)
            shares = [1 - step["frac_reward_zero_std"] for step in steps]
            return {"groups": self.group_count(), "mixed": statistics.mean(shares), "mixed_by_step": shares}

        result = self.once("grpo", compute)
        stored.delete_checkpoints(folder)
        return result

    def group_count(self) -> int:
        return int(self.options.grpo_steps * max(1, self.grpo_batch // training.GROUP))

    def uniform(self) -> Any:
        """The same share without a curriculum, for the model with which GRPO begins."""

        def compute() -> Row:
            print("uniform: drawing groups of answers", flush=True)
            rows, size = data.uniform_tasks(self.group_count()), min(training.GROUP, self.grpo_batch)
            groups = self.examiner(self.tuned).groups(rows, size)
            return {"groups": len(groups), "mixed": statistics.mean(len(set(it)) > 1 for it in groups)}

        return self.once("uniform", compute)

    def test_set(self, when: str) -> Any:
        """The score ``before`` or ``after`` all training."""
        name = f"test-set-{hashlib.sha256(self.options.test_set.read_bytes()).hexdigest()[:8]}-{when}"

        def compute() -> Row:
            print(f"{when}: answering the test set", flush=True)
            examiner = self.examiner(self.options.model if when == "before" else self.final)
            return examiner.test_set(self.options.test_set, self.out / name)

        return self.once(name, compute)

    def rounds(self) -> list[list[Callable[[], Any]]]:
        """The jobs of one round do not depend on each other. The longest come first."""
        options = self.options
        rounds: list[list[Callable[[], Any]]] = [[], [], []]
        if options.sft_steps:
            rounds[0] += [partial(self.fine_tune, "sft"), partial(self.fine_tune, "control")]
        if options.grpo_steps:
            rounds[1] += [self.reinforce, self.uniform]
            rounds[2].append(partial(self.scores, "grpo"))
        rounds[1].append(partial(self.scores, "before"))
        if options.test_set:
            rounds[1].append(partial(self.test_set, "before"))
            rounds[2].append(partial(self.test_set, "after"))
        return rounds

    def results(self) -> Row:
        """What ``scores.json`` has, once all jobs have run."""
        options = self.options
        tuned = ["control", "sft"] if options.sft_steps else []
        reinforced = ["grpo"] if options.grpo_steps else []
        return {
            "scores": {stage: self.scores(stage) for stage in ["before", *tuned, *reinforced]},
            "samples": options.sft_steps * self.sft_batch,
            "curves": {stage: self.fine_tune(stage) for stage in reversed(tuned)},
            "groups": {"adaptive": self.reinforce(), "uniform": self.uniform()} if reinforced else {},
            "test_set": {when: self.test_set(when) for when in ("before", "after") if options.test_set},
        }
