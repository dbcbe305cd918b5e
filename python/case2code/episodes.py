"""Episodes for TRL's ``GRPOTrainer``, in which a model may call the hidden function before it answers."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ._answers import sendable_answer
from ._server import THREADS, Unavailable, post, sendable

__all__ = ["HiddenFunction", "episode_reward"]

# The columns of a row that the server needs.
COLUMNS = "id level function_name code given generator examples task timeout partial max_calls max_checks".split()


class HiddenFunction:
    """The ``environment_factory`` for rows of ``case2code make-episodes``. ``episode_reward`` gives its rewards.

    TRL offers each public method except ``reset`` to the model, with its docstring. Each request carries the whole
    episode, so it does not matter which server gets it, or whether that has been restarted.
    """

    def __init__(self) -> None:
        self._row: dict[str, Any] = {}
        self._state: Any = None
        self._has_lost_tools = False
        self._verdict: tuple[Any, float] | None = None

    def reset(self, **row: Any) -> None:
        """Begins the episode of a row."""
        self._row = {name: row[name] for name in COLUMNS if row.get(name) is not None}
        self._state, self._has_lost_tools, self._verdict = None, False, None
        if "code" not in self._row:
            raise ValueError("the row has no column `code`; `case2code make-episodes` writes suitable rows")
        with contextlib.suppress(Unavailable):
            self._post("/seed_session", {})

    @classmethod
    def _resumed(cls, row: dict[str, Any], saved: str | None) -> HiddenFunction:
        """The episode that ``_saved`` has returned, or a new one."""
        episode = cls()
        episode._row = {name: row[name] for name in COLUMNS if row.get(name) is not None}
        episode._state, episode._has_lost_tools = json.loads(saved) if saved else (None, False)
        return episode

    def _saved(self) -> str:
        return json.dumps([self._state, self._has_lost_tools])

    def call(self, input: str) -> str:
        """Calls the hidden function and returns its result.

        Args:
            input: The arguments as Python values, by position or by name, such as: 7, 'a b'
        """
        return self._use("/call", {"input": sendable(input)})

    def check(self, draft: str) -> str:
        """Looks for an input on which a draft differs from the hidden function.

        Args:
            draft: Python code that defines the function.
        """
        return self._use("/check", {"draft": sendable(draft)})

    def _use(self, path: str, message: dict[str, Any]) -> str:
        try:
            return json.dumps(self._post(path, message), ensure_ascii=False)
        except Unavailable:
            self._has_lost_tools = True
            return json.dumps({"error": "the tool is not available"})

    def _post(self, path: str, message: dict[str, Any]) -> Any:
        if not self._row:
            raise RuntimeError("no episode has begun; call reset(**row) first")
        response = post(path, json.dumps({**message, "episode": {"row": self._row, "state": self._state}}).encode())
        if "state" not in response:
            raise RuntimeError("the server has begun no episode; is it older than this package?")
        self._state = response.pop("state")
        return response

    def _reward(self, completion: Any) -> float | None:
        """Only the first answer counts."""
        completion = sendable_answer(completion)
        if self._verdict is None:
            try:
                self._verdict = completion, float(self._post("/verify", {"completion": completion})["reward"])
            except Unavailable:
                return None
        first, reward = self._verdict
        if first != completion:
            return 0.0
        return None if self._has_lost_tools and reward < 1 else reward


def episode_reward(completions: Sequence[Any], environments: Sequence[HiddenFunction], **_: Any) -> list[float | None]:
    """Ends the episodes. Returns 1.0 for each completion whose last definition equals the hidden function, else 0.0.

    The reward is ``None`` if it is unknown, because no server has answered. TRL leaves it out only if all reward
    functions return ``None``; ``case2code.rewards.with_bonus`` sees to that.
    """
    if len(completions) != len(environments):
        raise ValueError(f"{len(completions)} completions for {len(environments)} environments")
    with ThreadPoolExecutor(THREADS) as pool:
        return list(pool.map(HiddenFunction._reward, environments, completions))
