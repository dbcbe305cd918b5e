"""The ``Dataset`` of ``AdaptiveTasks``."""

from __future__ import annotations

from typing import Any, NoReturn

from datasets import Dataset


class AdaptiveDataset(Dataset):  # type: ignore[misc]
    """Its rows are made when they are loaded."""

    @classmethod
    def of(cls, dataset: Dataset) -> Dataset:
        dataset.__class__ = cls
        return dataset

    def select(self, *arguments: Any, **options: Any) -> Dataset:
        return self.of(super().select(*arguments, **options))

    def map(self, *arguments: Any, **options: Any) -> NoReturn:
        raise NotImplementedError(
            "`map` and `filter` would make all tasks in advance, so they could not follow the trainee; "
            "to change the rows, override the method `task` in a subclass of AdaptiveTasks"
        )
