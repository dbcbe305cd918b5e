"""A trial on the built-in tasks. It adds GRPO, and a learning curve."""

from __future__ import annotations

import shutil
import statistics
import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from ..rewards import COLUMNS, held_out_tests
from . import builtin_tasks, control, exams, samples
from .builtin_tasks import GROUP, SETS, Reserved
from .published import read_test_set
from .scorer import Failure, evaluate
from .stored import Row, delete_checkpoints, once
from .trial import Model, Trial

# The answers in a step, without ``--batch``.
SFT_BATCH, GRPO_BATCH = 4, 16
# The curve has so many points within fine-tuning. Each is scored on this share of the tasks.
INNER_POINTS, INNER_SHARE = 2, 1 / 3
# Older folders have checkpoints with this order of lessons.
SEED = 42
BEFORE, GRPO = Model("untrained", "before"), Model("after GRPO", "grpo")
SFT, CONTROL = Model("fine-tuned", "sft"), Model("control", "control", is_control=True)


class VariantTrial(Trial):
    def sets(self) -> Any:
        return once(self.out, "sets", lambda: builtin_tasks.scored_sets(self.options.tasks))

    def prepare(self) -> None:
        print("making the tasks", flush=True)
        self.samples(SFT)
        for name, exam in self.exams.items():
            print(f"{name}: {len(exam['tasks']):,} tasks", flush=True)

    def make_exams(self) -> dict[str, Row]:
        found = {name: exams.of_samples(control.added_to(rows)) for name, rows in self.sets().items()}
        if file := self.options.test_set:
            notations = exams.of_test_set(read_test_set(file), samples.Limits(len, sys.maxsize, sys.maxsize))
            found[exams.OWN_PROMPTS] = {**notations[exams.OWN_PROMPTS], "version": samples.fingerprint(file)}
        return found

    def tuned(self) -> Model:
        """The model with which GRPO begins."""
        return SFT if self.options.sft_steps else BEFORE

    def models(self) -> list[Model]:
        tuned = [CONTROL, SFT] if self.options.sft_steps else []
        return [BEFORE, *tuned, GRPO] if self.options.grpo_steps else [BEFORE, *tuned]

    def comparisons(self) -> list[tuple[Model, Model]]:
        pairs = [(BEFORE, SFT), (CONTROL, SFT), (self.tuned(), GRPO)]
        return [(first, second) for first, second in pairs if second in self.models()]

    def samples(self, model: Model) -> Any:
        def compute() -> list[Row]:
            rows = builtin_tasks.lessons(self.options.sft_steps * self.learner.batch, Reserved(self.sets()))
            columns = ("prompt", "control_prompt", "completion")
            return [{name: row[name] for name in columns} for row in control.added_to(rows)]

        return once(self.out, "lessons", compute) if model in (SFT, CONTROL) else []

    def train(self, model: Model) -> Row:
        if model == BEFORE:
            return {"model": self.options.model}
        if model == GRPO:
            self.reinforce()
        else:
            self.fine_tune(model)
        delete_checkpoints(self.out / model.name)
        return {"model": str(self.out / model.name)}

    def fine_tune(self, model: Model) -> Any:
        """Returns the inner points of its curve."""
        steps, folder = self.options.sft_steps, self.out / model.name
        inner = sorted({steps * (1 + at) // (1 + INNER_POINTS) for at in range(INNER_POINTS)} - {0})

        def compute() -> list[Row]:
            self.learner.train(self.lessons(model), SEED, folder, inner)
            points = []
            for step in inner:
                sets = once(self.out, f"{model.name}-{step}", partial(self.score_snapshot, model, step))
                points.append({"samples": step * self.learner.batch, "sets": sets})
                shutil.rmtree(folder / f"step-{step}", ignore_errors=True)
            return points

        return once(self.out, model.name, compute)

    def score_snapshot(self, model: Model, step: int) -> Row:
        print(f"{model.name}: scoring step {step}", flush=True)
        snapshot = self.out / model.name / f"step-{step}"
        count, scores = max(1, round(INNER_SHARE * self.options.tasks)), {}
        for name in SETS:
            exam = self.exams[name]
            answers = [it["answer"] for it in self.learner.attempts(str(snapshot), exam["tasks"][:count])]
            scores[name] = {**evaluate(exam["rows"][:count], answers, snapshot / name), "answers": answers}
        return scores

    def groups(self) -> tuple[int, int]:
        """The number of GRPO's groups, and the answers in each."""
        batch = self.options.batch or GRPO_BATCH
        return self.options.grpo_steps * max(1, batch // GROUP), min(GROUP, batch)

    def reinforce(self) -> Any:
        """Trains with GRPO. Returns the share of groups with mixed rewards in each step."""

        def compute() -> Row:
            steps = self.learner.reinforce(
                start=self.train(self.tuned())["model"],
                reserved=Reserved(self.sets()),
                state=self.out / "curriculum.json",
                folder=self.out / GRPO.name,
                steps=self.options.grpo_steps,
                batch=self.options.batch or GRPO_BATCH,
            )
            shares = [1 - step["frac_reward_zero_std"] for step in steps]
            return {"groups": self.groups()[0], "mixed": statistics.mean(shares), "mixed_by_step": shares}

        return once(self.out, GRPO.name, compute)

    def uniform(self) -> Any:
        """The same share without a curriculum, for the model with which GRPO begins."""

        def compute() -> Row:
            print("uniform: drawing groups of answers", flush=True)
            count, size = self.groups()
            rows = [row for row in builtin_tasks.uniform_tasks(count) for _ in range(size)]
            answers = self.learner.random_answers(self.train(self.tuned())["model"], [row["prompt"] for row in rows])
            rewards = held_out_tests(completions=answers, **{name: [row.get(name) for row in rows] for name in COLUMNS})
            if None in rewards:
                raise Failure("no server has scored the answers; the same command tries again")
            groups = [set(rewards[first : first + size]) for first in range(0, len(rewards), size)]
            return {"groups": count, "mixed": statistics.mean(len(group) > 1 for group in groups)}

        return once(self.out, "uniform", compute)

    def jobs(self) -> list[Callable[[], object]]:
        return [*super().jobs(), self.uniform] if self.options.grpo_steps else super().jobs()

    def by_stage(self, model: Model) -> Row:
        """The scores with their answers. Those of the held-out functions also stand at the top."""
        sets = {}
        for name in SETS:
            sets[name] = {**self.solved(model, name), "answers": [it["answer"] for it in self.attempts(model, name)]}
        loss = statistics.mean(it["loss"] for it in self.attempts(model, exams.HELD_OUT))
        return {**sets[exams.HELD_OUT], "loss": loss, "sets": sets}

    def results(self) -> Row:
        models = self.models()
        tested = {"before": BEFORE, "after": models[-1]} if self.options.test_set else {}
        return {
            **super().results(),
            "scores": {model.name: self.by_stage(model) for model in models},
            "samples": self.options.sft_steps * self.learner.batch,
            "curves": {model.name: self.fine_tune(model) for model in (SFT, CONTROL) if model in models},
            "groups": {"adaptive": self.reinforce(), "uniform": self.uniform()} if GRPO in models else {},
            "test_set": {when: self.solved(model, exams.OWN_PROMPTS) for when, model in tested.items()},
        }
