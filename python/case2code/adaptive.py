"""Tasks without end for TRL's ``GRPOTrainer``. Their difficulty follows the rewards that come back."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

from ._server import THREADS, Unavailable, post
from .episodes import episode_reward
from .rewards import held_out_tests

if TYPE_CHECKING:
    from datasets import Dataset

__all__ = ["AdaptiveTasks"]

# The length of the dataset. A further epoch gets new tasks too.
LENGTH = 1_000_000
# So many tasks stay in memory, because a trainer loads each once for every rollout.
CACHED_TASKS = 512


class AdaptiveTasks:
    """Gives new variants of functions with switches, as hard as the trainee can just manage.

    ``state`` is the file that keeps the level of each function. All processes of a training must name the same one,
    and a restarted training goes on from it. ``functions`` is a Python file, a folder of such files, or the output of
    ``run(…, variants=N)``. The default is the starter set.
    If ``CASE2CODE_URL`` names a server, its flags ``--curriculum`` and ``--curriculum-from`` count.

    With ``episodes``, the tasks are rows for ``case2code.episodes.HiddenFunction``. Without ``chat``, prompts are text.
    """

    def __init__(
        self,
        state: str | os.PathLike[str] = "curriculum.json",
        *,
        functions: str | os.PathLike[str] | None = None,
        episodes: bool = False,
        chat: bool = True,
    ) -> None:
        self._flags = [f"--curriculum={os.path.abspath(state)}"]
        if functions is not None:
            self._flags.append(f"--curriculum-from={os.path.abspath(functions)}")
        self._episodes, self._chat = episodes, chat
        self._cache: dict[int, dict[str, Any]] = {}
        # All processes start before the first reward, so they agree on this number. A restart has another.
        self._start = self._post("/curriculum", {})["scored"]

    @property
    def dataset(self) -> Dataset:
        """The ``train_dataset``. A row is made when it is loaded. This needs the package ``datasets``."""
        from datasets import Dataset

        from ._dataset import AdaptiveDataset

        return AdaptiveDataset.of(Dataset.from_dict({"index": range(LENGTH)}).with_transform(self._columns))

    def task(self, index: int) -> dict[str, Any]:
        """One row. Every process that asks for this index gets the same one, so the rollouts of a group agree."""
        row = self._cache.get(index)
        if row is None:
            key = f"{self._start}/{index}"
            row = {**self._post("/task", {"key": key, "episodes": self._episodes}), "task_key": key}
            if self._chat and not self._episodes:
                row["prompt"] = [{"role": "user", "content": row["prompt"].rstrip()}]
            self._cache[index] = row
            for oldest in list(self._cache)[:-CACHED_TASKS]:
                self._cache.pop(oldest, None)
        return row

    def reward(self, completions: Sequence[Any], task_key: Sequence[str], **columns: Any) -> list[float | None]:
        """The ``reward_funcs``. It scores as ``held_out_tests`` or ``episode_reward`` do, and adapts the levels."""
        if self._episodes:
            rewards = episode_reward(completions, **columns)
        else:
            rewards = held_out_tests(completions=completions, **columns)
        groups: dict[str, list[float | None]] = {}
        for at, key in enumerate(task_key):
            groups.setdefault(key, []).append(rewards[at])
        for key, group in groups.items():
            with contextlib.suppress(Unavailable):
                self._post("/task_rewards", {"key": key, "rewards": group})
        return rewards

    def functions_by_level(self) -> list[int]:
        """The number of functions at each level, from the easiest to the hardest."""
        return list(self._post("/curriculum", {})["functions_by_level"])

    def _columns(self, batch: dict[str, list[int]]) -> dict[str, list[Any]]:
        indices = list(dict.fromkeys(batch["index"]))
        with ThreadPoolExecutor(THREADS) as pool:
            tasks = list(pool.map(self.task, indices))
        rows = [tasks[indices.index(index)] for index in batch["index"]]
        return {name: [row.get(name) for row in rows] for name in (rows[0] if rows else ())}

    def _post(self, path: str, message: dict[str, Any]) -> Any:
        return post(path, json.dumps(message).encode(), self._flags)
