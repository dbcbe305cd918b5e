"""A trial on the user's samples, which is scored on held-out repositories."""

from __future__ import annotations

import sys
from argparse import Namespace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import exams, samples
from .published import read_test_set
from .scorer import write_rows
from .stored import Row, delete_checkpoints, once
from .trial import Model, Trial

if TYPE_CHECKING:
    from .learner import Learner

# The samples in a step, without ``--batch``.
BATCH = 8
# The number of held-out repositories or files whose names are printed. scores.json lists all of them.
NAMED_GROUPS = 5
UNTRAINED = Model("untrained", "untrained")


class DataTrial(Trial):
    def __init__(self, options: Namespace, learner: Learner) -> None:
        super().__init__(options, learner)
        self.limits = samples.Limits(learner.count, options.max_prompt, options.max_tokens, options.wording)
        files = [*options.data, options.test_set, options.wording]
        self.fingerprints = {file: samples.fingerprint(file) for file in files if file}
        fixed = [options.model, options.tasks, options.max_prompt, options.max_tokens]
        if options.wording:
            fixed.append(self.fingerprints[options.wording])
        self.split = samples.digest(self.fingerprints[options.data[0]], fixed)[:8]

    def held_out(self) -> Any:
        def compute() -> Row:
            with samples.opened(self.options.data[0], self.out) as dataset:
                return samples.hold_out(dataset, self.limits, self.options.tasks)

        return once(self.out, f"held-out-{self.split}", compute)

    def pool(self, data: Path) -> Any:
        def compute() -> Row:
            with samples.opened(data, self.out) as dataset:
                return samples.pool(dataset, self.held_out(), self.limits)

        return once(self.out, f"pool-{self.split}-{self.fingerprints[data]}", compute)

    def make_exams(self) -> dict[str, Row]:
        rows = self.held_out()["rows"]
        write_rows(self.out / "held-out.jsonl", rows)
        learnt = [row for model in self.models() if not model.is_control for row in self.samples(model)]
        new = samples.without_twin(rows, learnt, self.out)
        found = {exams.HELD_OUT: {**exams.of_samples(rows), "twins": len(rows) - len(new)}}
        if 0 < len(new) < len(rows):
            found[exams.WITH_TWIN] = exams.part_of_held_out([row for row in rows if row["id"] not in new])
            found[exams.WITHOUT_TWIN] = exams.part_of_held_out([row for row in rows if row["id"] in new])
        if file := self.options.test_set:
            version = self.fingerprints[file]
            name = f"test-set-{self.split}-{version}"
            notations = once(self.out, name, lambda: exams.of_test_set(read_test_set(file), self.limits))
            found.update({name: {**exam, "version": version} for name, exam in notations.items()})
        return found

    def prepare(self) -> None:
        held_out = self.held_out()
        print(f"limits in tokens: --max-prompt {self.limits.prompt}, --max-tokens {self.limits.answer}")
        groups = held_out["groups"]
        names = ", ".join(groups[:NAMED_GROUPS]) + (", …" if len(groups) > NAMED_GROUPS else "")
        print(f"held-out {held_out['unit']}: {len(groups):,} ({names})")
        for name, exam in self.exams.items():
            if name == exams.HELD_OUT:
                print(f"{name}: {len(exam['tasks']):,} tasks, of which {exam['twins']:,} have a twin in training")
            elif "part_of" not in exam:
                print(f"{name}: {len(exam['tasks']):,} tasks. Left out: {samples.reasons(exam['left_out'])}")
        for data in self.options.data:
            self.describe(data)
        sys.stdout.flush()

    def describe(self, data: Path) -> None:
        pool = self.pool(data)
        tokens = sum(row["tokens"] for row in pool["rows"])
        size = f"{len(pool['rows']):,} samples with {tokens:,} tokens"
        print(f"{data}: {size} can be trained on. Left out: {samples.reasons(pool['left_out'])}")
        if reworded := sum(bool(row.get("is_reworded")) for row in pool["rows"]):
            print(f"{data}: {reworded:,} prompts have an unknown notation, and are worded anew.")
            print("To keep them as they are, give their --wording and another --out.")
        if tokens < self.options.tokens:
            print(f"{data}: each sample is used {self.options.tokens / tokens:.1f} times to reach --tokens")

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

    def samples(self, model: Model) -> list[Row]:
        if model.data is None:
            return []
        return samples.lessons(self.pool(model.data)["rows"], self.options.tokens, model.seed)

    def train(self, model: Model) -> Row:
        if model.data is None:
            return {"model": self.options.model}
        folder = self.out / "models" / model.name

        def compute() -> Row:
            print(f"{model.name}: training ({model.label})", flush=True)
            rows = self.samples(model)
            return {
                "samples": len(rows),
                "functions": len({samples.function(row) for row in rows}),
                "tokens": sum(row["tokens"] for row in rows),
                "losses": self.learner.train(self.lessons(model), model.seed, folder),
            }

        trained = once(self.out, model.name, compute)
        delete_checkpoints(folder)
        return {"model": str(folder), **trained}

    def results(self) -> Row:
        held_out = {name: self.held_out()[name] for name in ("unit", "groups")}
        return {
            "training": {name: getattr(self.options, name) for name in ("tokens", "rate", "batch", "seeds")},
            "held_out": {**held_out, "twins": self.exams[exams.HELD_OUT]["twins"]},
            **super().results(),
        }
