"""Rewards for reinforcement learning. Each sample carries examples that its prompt does not show; they are the tests."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from ._answers import sendable_answer
from ._server import THREADS, Unavailable, post, sendable

__all__ = ["held_out_tests", "with_bonus"]

# The columns of a sample that the server needs.
COLUMNS = ("function_name", "examples", "shown", "code", "given", "task", "timeout", "partial", "level")


def held_out_tests(prompts: Any = None, completions: Any = (), **columns: Any) -> list[float | None]:
    """Returns 1.0 for each completion that passes the held-out tests of its sample, and 0.0 for the others.

    The column ``task`` says whether a completion is a function, an output (deduction) or a call (abduction).

    The signature is that of reward functions for TRL's ``GRPOTrainer``. The dataset must have the columns that
    ``case2code.load`` returns. With a column ``partial`` that is true, the reward is the share of the tests that pass.

    Programs run in the sandboxes of ``case2code serve`` at the address ``CASE2CODE_URL``. Without that variable, this
    process starts a server for itself. A reward is ``None`` if it is unknown, because no server has answered.
    TRL leaves it out only if all reward functions return ``None``; ``with_bonus`` sees to that.
    """
    if prompts is not None and len(prompts) and not len(completions):
        raise TypeError("the first argument is the prompts: pass the answers as `completions`, or use case2code.score")
    known = {name: columns[name] for name in COLUMNS if columns.get(name) is not None}
    if prompts is not None and len(prompts) == len(completions):
        # The server needs it to see whether a chat template has begun the model's thoughts.
        known["prompt_end"] = [sendable(prompt[-100:]) if isinstance(prompt, str) else None for prompt in prompts]
    answers = [
        {"completion": sendable_answer(completion), **{name: values[index] for name, values in known.items()}}
        for index, completion in enumerate(completions)
    ]
    with ThreadPoolExecutor(THREADS) as pool:
        return list(pool.map(_reward, answers))


def with_bonus(
    reward: Callable[..., Sequence[float | None]], bonus: Callable[..., Sequence[float | None]], weight: float = 1.0
) -> Callable[..., list[float | None]]:
    """One reward function for TRL: ``reward`` plus ``weight`` times ``bonus``. It is unknown wherever ``reward`` is.

    In a list of several reward functions, TRL would count an unknown reward as 0.
    """
    total = partial(_total, reward, bonus, weight)  # Unlike an inner function, this can be pickled.
    total.__dict__["__name__"] = getattr(reward, "__name__", "reward") + "_with_bonus"
    return total


def _total(
    reward: Callable[..., Sequence[float | None]],
    bonus: Callable[..., Sequence[float | None]],
    weight: float,
    /,
    **columns: Any,
) -> list[float | None]:
    pairs = zip(reward(**columns), bonus(**columns))
    return [None if own is None else own + weight * (extra or 0.0) for own, extra in pairs]


def _reward(answer: dict[str, Any]) -> float | None:
    try:
        return float(post("/verify", json.dumps(answer).encode())["reward"])
    except Unavailable:
        return None
