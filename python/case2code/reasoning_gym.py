"""Offers the tasks to ``reasoning_gym``, and so to the tools that wrap it. This needs that package."""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from reasoning_gym.coaching import BaseCurriculum, RangeAttributeDefinition, ScalarAttributeDefinition
from reasoning_gym.dataset import ProceduralDataset
from reasoning_gym.factory import DATASETS, register_dataset

from ._server import Unavailable
from ._tasks import score, tasks
from .rewards import COLUMNS

__all__ = ["Case2CodeConfig", "Case2CodeCurriculum", "Case2CodeDataset", "register"]

NAME = "case2code"
# reasoning_gym makes a new dataset for each change of a curriculum.
_sequence = lru_cache(maxsize=32)(tasks)


@dataclass
class Case2CodeConfig:
    """The options are those of ``case2code.tasks``."""

    min_rules: int = 1
    max_rules: int = 6
    distractors: int | None = None
    functions: str | None = None
    split: str = "train"
    seed: int | None = None
    size: int = 500

    def validate(self) -> None:
        if not 0 <= self.min_rules <= self.max_rules:
            raise ValueError("min_rules must be from 0 to max_rules")


class Case2CodeDataset(ProceduralDataset):  # type: ignore[misc]
    """Item ``i`` is task ``i`` of ``case2code.tasks``. Beyond the last one, the tasks of the next seed follow."""

    def __init__(self, config: Case2CodeConfig) -> None:
        super().__init__(config=config, seed=config.seed, size=config.size)

    def __getitem__(self, idx: int) -> dict[str, Any]:
        config, rules = self.config, (self.config.min_rules, self.config.max_rules)
        options = {"rules": rules, "distractors": config.distractors, "split": config.split}
        rounds, index = divmod(idx, len(_sequence(config.functions, seed=self.seed, **options)))
        task = _sequence(config.functions, seed=self.seed + rounds, **options)[index]
        metadata = {
            "source_dataset": NAME,
            "source_index": idx,
            "id": task.row["id"],
            "rules": task.row["rules"],
            "difficulty": {"rules": rules, "distractors": config.distractors},
            "tests": {name: task.row[name] for name in COLUMNS if name in task.row},
        }
        return {"question": task.prompt, "answer": task.answer, "metadata": metadata}

    def score_answer(self, answer: str | None, entry: dict[str, Any]) -> float:
        """Raises ``RuntimeError`` if the score is unknown, because ``reasoning_gym`` has no value for that."""
        result = score(entry["metadata"]["tests"], answer)
        if result is None:
            raise Unavailable("no server has scored the answer")
        return result


class Case2CodeCurriculum(BaseCurriculum):  # type: ignore[misc]
    """More rules are on, and more wrong ones are listed."""

    def __init__(self) -> None:
        super().__init__(type(self).__name__, Case2CodeConfig)
        self._define_attributes(
            RangeAttributeDefinition(
                name="rules",
                levels=[1, 2, 3, 4, 5, 6],
                description="The number of rules that are on",
                lower_field_name="min_rules",
                upper_field_name="max_rules",
            ),
            ScalarAttributeDefinition(
                name="distractors",
                levels=[0, 1, 2, 16],
                description="The most rules that a prompt lists although they are off",
                field_name="distractors",
            ),
        )


def register() -> None:
    """Registers the dataset ``case2code`` with its curriculum. A second call does nothing."""
    if NAME not in DATASETS:
        register_dataset(NAME, Case2CodeDataset, Case2CodeConfig, Case2CodeCurriculum)
