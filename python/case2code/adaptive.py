"""Tasks without end for TRL's ``GRPOTrainer``. Their difficulty follows the rewards that come back."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import socket
import uuid
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

from ._server import THREADS, Unavailable, borrow, local_address, post
from .episodes import episode_reward
from .rewards import held_out_tests

if TYPE_CHECKING:
    from datasets import Dataset

__all__ = ["AdaptiveTasks"]

# The length of the dataset. A further epoch gets new tasks too.
LENGTH = 1_000_000
# So many tasks stay in memory, because a trainer loads each once for every rollout.
CACHED_TASKS = 512


def _name_of_training(*options: object) -> str:
    """A name on which the processes of one ``torchrun`` or ``accelerate launch`` agree."""
    host, port, run = (os.environ.get(it, "") for it in ("MASTER_ADDR", "MASTER_PORT", "TORCHELASTIC_RUN_ID"))
    if host in ("127.0.0.1", "localhost", "::1"):
        host = socket.gethostname()
    return hashlib.sha256(repr([host, port, run, *options]).encode()).hexdigest()[:16]


class AdaptiveTasks:
    """Gives new variants of functions with switches, as hard as the trainee can just manage.

    ``state`` is the file that keeps the level of each function. All processes of a training must name the same one,
    and a restarted training goes on from it. ``functions`` is a Python file, a folder of such files, or the output of
    ``run(…, variants=N)``. The default is the starter set, which begins with its small functions.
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
        self._cache: dict[str, dict[str, Any]] = {}
        # The keys of the last call of `reward`, and of those before it.
        self._rewarded: set[str] = set()
        self._used_up: set[str] = set()
        self._processes = int(os.environ.get("WORLD_SIZE") or 1)
        self._training = _name_of_training(episodes, os.path.basename(functions or ""))
        status = self._post("/curriculum", {"training": self._training})
        self._round: int = status.get("round", 0)
        # The keys of the tasks begin with this. All processes of a training agree on it, and a restart has another.
        self._start = f"{self._training}/{self._round}" if self._processes > 1 else str(status["scored"])

    def __getstate__(self) -> tuple[dict[str, Any], str]:
        return self.__dict__, local_address(self._flags)

    def __setstate__(self, state: tuple[dict[str, Any], str]) -> None:
        """A worker of a dataloader uses the server of its parent."""
        self.__dict__, url = state
        borrow(self._flags, url)

    @property
    def dataset(self) -> Dataset:
        """The ``train_dataset``. A row is made when it is loaded. This needs the package ``datasets``."""
        from datasets import Dataset

        from ._dataset import AdaptiveDataset

        return AdaptiveDataset.of(Dataset.from_dict({"index": range(LENGTH)}).with_transform(self._columns))

    def task(self, index: int) -> dict[str, Any]:
        """One row. Every process that asks for this index gets the same one, so the rollouts of a group agree.

        A second training repeats the indices of the first. So an index gets a new task once a later group is rewarded.
        """
        key = f"{self._start}/{index}"
        repeats = 0
        while key in self._used_up:
            repeats += 1
            key = f"{self._start}+{repeats}/{index}"
        row = self._cache.get(key)
        if row is None:
            row = {**self._post("/task", {"key": key, "episodes": self._episodes}), "task_key": key}
            if self._chat and not self._episodes:
                row["prompt"] = [{"role": "user", "content": row["prompt"].rstrip()}]
            self._cache[key] = row
            for oldest in list(self._cache)[:-CACHED_TASKS]:
                self._cache.pop(oldest, None)
        return row

    def reward(
        self, completions: Sequence[Any], task_key: Sequence[str | None] | None = None, **columns: Any
    ) -> list[float | None]:
        """The ``reward_funcs``. It scores as ``held_out_tests`` or ``episode_reward`` do, and adapts the levels.

        Rows without a ``task_key``, such as those of an ``eval_dataset``, are only scored.
        """
        if self._episodes:
            rewards = episode_reward(completions, **columns)
        else:
            rewards = held_out_tests(completions=completions, **columns)
        groups: dict[str, list[float | None]] = {}
        for at, key in enumerate(() if task_key is None else task_key):
            if key is not None:
                groups.setdefault(key, []).append(rewards[at])
        if groups:
            # A trainer loads the rows of a step again after their rewards.
            self._used_up |= self._rewarded - groups.keys()
            self._rewarded = set(groups)
            with contextlib.suppress(Unavailable):
                self._post("/task_rewards", {"groups": groups, **self._next_round()})
        return rewards

    def functions_by_level(self, size: str = "normal") -> list[int]:
        """The number of functions at each level of a size, from the easiest to the hardest."""
        fields = {"small": "small_functions_by_level", "normal": "functions_by_level"}
        if size not in fields:
            raise ValueError(f'size must be "small" or "normal", not {size!r}')
        return list(self._post("/curriculum", {})[fields[size]])

    def _next_round(self) -> dict[str, Any]:
        """Names a report. So the server can join it with those of the other processes, and counts it only once."""
        if self._processes == 1:
            return {"training": uuid.uuid4().hex, "round": 0, "rank": 0, "processes": 1}
        self._round += 1
        rank = int(os.environ.get("RANK") or 0)
        return {"training": self._training, "round": self._round - 1, "rank": rank, "processes": self._processes}

    def _columns(self, batch: dict[str, list[int]]) -> dict[str, list[Any]]:
        indices = list(dict.fromkeys(batch["index"]))
        with ThreadPoolExecutor(THREADS) as pool:
            tasks = list(pool.map(self.task, indices))
        rows = [tasks[indices.index(index)] for index in batch["index"]]
        return {name: [row.get(name) for row in rows] for name in (rows[0] if rows else ())}

    def _post(self, path: str, message: dict[str, Any]) -> Any:
        return post(path, json.dumps(message).encode(), self._flags)
